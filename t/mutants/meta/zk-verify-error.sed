# lib/meta/zk/zk_verify.c
# A failed test request does not verify a connection.
# test: t/unit/meta/zk_verify.c
# case: a new session is used only in the same, complete cluster
# expect: an unchecked restore is refused
s/rc == ZOK || rc == ZNONODE || rc == ZNOAUTH ? m : NULL/m/
