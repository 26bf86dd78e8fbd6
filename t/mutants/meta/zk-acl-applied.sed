# lib/meta/zk/zk_acl.c
# An authenticated client creates no node that everyone may change.
# test: t/unit/meta/meta_zk.c
# case: credentials restrict access, and bad credentials files are rejected
# expect: an anonymous client cannot write it
/^bk_zk_acl_of(/,/^}/s/m->auth != NULL ?/false ?/
