# hub-relay/persistence/log_replay.c
# A replay fails if it cannot recover a ledger.
# test: t/unit/hub/log/hub_needed.c
# case: a shard does not open without its whole log
# expect: a ledger must be recovered
s/if (status == BK_ENOLEDGER)$/if (status != BK_OK)/
