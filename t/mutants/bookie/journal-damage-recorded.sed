# bk-bookied/journal/journal.c
# Accepted damage of the journal is recorded in the manifest before any segment is released.
# test: t/unit/bookie/journal/replay_rules.c
# case: accepted damage is recorded, and its segment is set aside
# expect: the manifest records the loss
/^replay(/,/^}/s/manifest_set_limbo(config->manifest, true) == -1/false/
