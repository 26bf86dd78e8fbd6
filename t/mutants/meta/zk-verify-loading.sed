# lib/meta/zk/zk_verify.c
# A new session is not used while the metadata is being loaded.
# test: t/unit/meta/zk_verify.c
# case: a new session is used only in the same, complete cluster
# expect: a partial restore is refused
s/if (m != NULL && rc == ZOK)/if (false)/
