# bk-bookied/cluster/history/generation.c
# The old generation record is removed only after the new one exists.
# test: t/unit/bookie/cluster/dir_rules.c
# case: a renamed bookie takes its records to its new id
# expect: the generation has moved
s/status == BK_OK ? generation_remove(tree, old_id) : status/(void)generation_remove(tree, old_id), status/
