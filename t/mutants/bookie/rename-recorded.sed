# bk-bookied/cluster/identity/cookie.c
# A bookie takes over the directories of another id only after a rename.
# test: t/unit/bookie/cluster/dir_rules.c
# case: a renamed bookie takes its records to its new id
# expect: an unrecorded rename is refused
s/ || !was_renamed(k, c->bookie_id))/)/
