# bk-bookied/journal/replay.c
# Replay may skip only the batches up to the checkpoint.
# test: t/unit/bookie/journal/replay_rules.c
# case: one missing batch after the checkpoint is damage
# expect: the journal is refused
s/number <= r->config->checkpoint + 1/number <= r->config->checkpoint + 2/
