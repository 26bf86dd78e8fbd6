# bk-bookied/bk-gate/link.c
# Resuming a session raises the version of its fence.
# test: t/unit/meta/gate_link.c
# case: each resumption fences the writes of earlier links
# expect: the version has risen
s/bk_node_set(s->link, path, fence.data, fence.stat.version, stat);/bk_node_exists(s->link, path, BK_NO_WATCH, stat);/
