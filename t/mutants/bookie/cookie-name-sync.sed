# bk-bookied/cluster/identity/cookiefile.c
# A cookie's name is synced.
# test: t/unit/bookie/cluster/cookie_rules.c
# case: a new bookie syncs its cookies and their directories
# expect: each cookie is synced, and then its parents
/^write_at(/,/^}/s/fsync(current)/0/
