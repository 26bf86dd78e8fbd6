# bk-bookied/cluster/identity/cookie.c
# A known bookie refuses an empty directory.
# test: t/unit/bookie/cluster/cookie_rules.c
# case: a bookie starts only on its own directories
# expect: an empty directory is refused
/^check_complete(/,/^}/s/k->nwith == k->ndirs && k->stored/k->stored/
