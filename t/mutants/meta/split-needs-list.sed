# bk-ledger/common/health/zookeeper_split.c
# An unlisted leader is reported only on bk-server's servers.
# test: t/unit/client/zookeeper_split.c
# case: an unlisted leader is reported only if the list is complete
# expect: a client's list may be old
s/= servers->is_complete/= true/
