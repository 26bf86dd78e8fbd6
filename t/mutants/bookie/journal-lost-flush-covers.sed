# bk-bookied/journal/syncer.c
# A batch in a lost segment is durable only if the flush includes it.
# test: t/unit/bookie/journal/replay_rules.c
# case: a batch in a deleted segment is not confirmed before a flush
# expect: the batch is not durable
s/slot->number <= y->flushed/slot->number <= y->flushed + 1/
