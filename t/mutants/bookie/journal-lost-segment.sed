# bk-bookied/journal/syncer.c
# A batch in a deleted segment is durable only after a flush.
# test: t/unit/bookie/journal/replay_rules.c
# case: a batch in a deleted segment is not confirmed before a flush
# expect: the batch is not durable
/^write_slot(/,/^}/s/slot->number <= y->flushed/true/
