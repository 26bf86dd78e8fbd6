# lib/meta/zk/zk_request.c
# A deletion in a transaction passes its version to ZooKeeper.
# test: t/unit/meta/meta_suite.c
# case: zookeeper: a multi is atomic
# expect: a delete in a multi checks its version
s/zoo_delete_op_init(zop, path, op->version/zoo_delete_op_init(zop, path, -1/
