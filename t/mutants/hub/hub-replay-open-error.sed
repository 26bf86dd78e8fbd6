# hub-relay/persistence/log_replay.c
# A replay takes only a deleted ledger for lost.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: is told of a wrong pause
s/if (status == BK_ENOLEDGER)/if (status != BK_OK)/
