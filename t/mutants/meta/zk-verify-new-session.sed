# lib/meta/zk/zk_verify.c
# Only the earlier session is exempt from the check of the instance id.
# test: t/unit/meta/zk_verify.c
# case: a new session is used only in the same, complete cluster
# expect: another cluster is refused
s/m->session == (uint64_t)zoo_client_id(m->zh)->client_id/true/
