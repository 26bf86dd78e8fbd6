# bk-bookied/cluster/identity/cookiefile.c
# The name of the directory that holds a cookie is synced.
# test: t/unit/bookie/cluster/cookie_rules.c
# case: a new bookie syncs its cookies and their directories
# expect: each cookie is synced, and then its parents
/^write_at(/,/^}/s/fsync(at)/0/
