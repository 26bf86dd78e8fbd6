# hub-relay/persistence/log_replay.c
# A replay takes only a deleted ledger for lost.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong last id
s/if (status == BK_ENOLEDGER)/if (status != BK_OK)/
