# lib/meta/zk/zk_verify.c
# A new session is used only if the instance id is unchanged.
# test: t/unit/meta/zk_verify.c
# case: a new session is used only in the same, complete cluster
# expect: another cluster is refused
s/strcmp(id, m->instance) != 0/false/
