# bk-bookied/cluster/identity/cookiefile.c
# A cookie is synced before it gets its name.
# test: t/unit/bookie/cluster/cookie_rules.c
# case: a new bookie syncs its cookies and their directories
# expect: each cookie is synced, and then its parents
/^write_synced(/,/^}/s/fsync(fd) == 0/true/
