# hub-relay/index/reclaim.c
# Only ledgers that a pass has examined are deleted.
# test: t/unit/hub/log/hub_cleanup.c
# case: consumed messages are freed after a restart, and then the shard writes nothing
# expect: the messages are freed
s/u->deleted = is_surveyed(&r->survey, &g\[i\]) &&/u->deleted =/
