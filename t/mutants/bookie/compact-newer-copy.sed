# bk-bookied/jobs/compact.c
# Compaction does not revive an entry that has a newer copy.
# test: t/unit/bookie/store/store_batches.c
# case: entries and batches may overlap in any way, and keep their times
# expect: is wrong
/^copy_live_entries(/,/^}/s/find_superseded(c, x) == -1/false/
