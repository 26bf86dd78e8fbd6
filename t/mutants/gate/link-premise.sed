# lib/meta/zk/zk_request.c
# ZooKeeper checks the version of each node that a rule has read.
# test: t/unit/meta/gate_link.c
# case: ZooKeeper checks the premises of a write
# expect: it has changed
s/path, p->version);/path, BK_ANY_VERSION);/
