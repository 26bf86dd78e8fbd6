# lib/meta/zk/zk_request.c
# A change of a node's data passes its version to ZooKeeper.
# test: t/unit/meta/meta_suite.c
# case: zookeeper: set and delete check the version
# expect: a stale version is rejected
s/data, len, call->version/data, len, -1/
