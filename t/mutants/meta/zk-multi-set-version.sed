# lib/meta/zk/zk_request.c
# A change of a node's data in a transaction passes its version to ZooKeeper.
# test: t/unit/meta/meta_suite.c
# case: zookeeper: a multi is atomic
# expect: a set in a multi checks its version
s/len, op->version/len, -1/
