# lib/meta/zk/zk_request.c
# A check in a transaction passes its version to ZooKeeper.
# test: t/unit/meta/meta_suite.c
# case: zookeeper: a multi is atomic
# expect: a multi fails at a version check
s/zoo_check_op_init(zop, path, op->version/zoo_check_op_init(zop, path, -1/
