# bk-bookied/cluster/identity/cookie.c
# A rename does not accept another cluster's directories.
# test: t/unit/bookie/cluster/dir_rules.c
# case: a renamed bookie takes its records to its new id
# expect: a refused start changes nothing
s/!matches(k, &renamed) || //
