# lib/meta/zk/zk_request.c
# Each write of a link checks the version of its fence.
# test: t/unit/meta/gate_link.c
# case: each resumption fences the writes of earlier links
# expect: a write with an earlier version has no effect
s/m->link->fence_version);/BK_ANY_VERSION);/
