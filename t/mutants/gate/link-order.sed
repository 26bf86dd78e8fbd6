# lib/meta/zk/zk_request.c
# The calls of a link complete in order.
# test: t/unit/meta/gate_link.c
# case: a refusal does not overtake earlier results
# expect: each call gets its own result
s/if (m->link != NULL \&\& m->outstanding > 0) {/if (false) {/
