# lib/meta/store/acl.c
# A new node grants no more than its parent.
# test: t/unit/meta/acl.c
# case: a persistent node grants no more than its parent
# expect: the node has the expected rights
/^bk_acl_inherit(/,/^}/s/e->rights & rights/rights/
