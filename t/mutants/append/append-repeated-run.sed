# bk-bookied/store/store_append_only.c
# A repeated entry does not stand for the new entries of its run.
# test: t/unit/bookie/store/store_batches.c
# case: each run of an appended batch must keep the order of times
# expect: an old run that begins with a stored entry is refused
s/is_new = next->header.entry_id > o->last_entry/is_new = next->header.entry_id >= o->last_entry/
