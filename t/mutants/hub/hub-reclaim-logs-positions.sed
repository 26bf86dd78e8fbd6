# hub-relay/shard/upkeep/cleanup.c
# A pass that frees space first appends the consume positions to the log.
# test: t/unit/hub/log/hub_needed.c
# case: consumed messages stay until the position is synced
# expect: the ledger stays during the sync
/^\tpositions_flush(s);/d
