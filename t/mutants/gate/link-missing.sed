# lib/meta/zk/zk_request.c
# ZooKeeper checks that a node which a rule has missed is still missing.
# test: t/unit/meta/gate_link.c
# case: ZooKeeper checks the premises of a write
# expect: it has appeared
s/^\t\tif (p->exists) {/\t\tif (!p->exists) continue; else {/
