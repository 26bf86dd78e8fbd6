# lib/meta/store/acl.c
# Only its creator may change the ACL of an ephemeral node.
# test: t/unit/meta/acl.c
# case: an ephemeral node grants no more than its parent
# expect: the node has the expected rights
/^bk_acl_inherit(/,/^}/s/ephemeral ?/false ?/
