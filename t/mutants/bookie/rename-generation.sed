# bk-bookied/cluster/identity/cookie.c
# A renamed bookie keeps its generation record.
# test: t/unit/bookie/cluster/dir_rules.c
# case: a renamed bookie takes its records to its new id
# expect: the generation has moved
s/generation_rename(k->tree, c->bookie_id, k->expected.bookie_id)/BK_OK/
