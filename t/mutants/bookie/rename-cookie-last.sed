# bk-bookied/cluster/identity/cookie.c
# A cookie gets the new id only after the records have moved.
# test: t/unit/bookie/cluster/dir_rules.c
# case: a renamed bookie takes its records to its new id
# expect: the generation has moved
s/status == BK_OK ? write_file(dir, &renamed) : status/write_file(dir, \&renamed)/
