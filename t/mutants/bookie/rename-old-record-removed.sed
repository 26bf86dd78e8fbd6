# bk-bookied/cluster/history/generation.c
# A rename removes the generation record of the old id.
# test: t/unit/bookie/cluster/dir_rules.c
# case: a renamed bookie takes its records to its new id
# expect: the old record vouches for no copy
s/status == BK_OK ? generation_remove(tree, old_id) : status/status/
