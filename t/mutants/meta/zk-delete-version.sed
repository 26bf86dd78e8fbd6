# lib/meta/zk/zk_request.c
# A deletion passes its version to ZooKeeper.
# test: t/unit/meta/meta_suite.c
# case: zookeeper: set and delete check the version
# expect: delete with a stale version fails
s/zoo_adelete(m->zh, path, call->version/zoo_adelete(m->zh, path, -1/
