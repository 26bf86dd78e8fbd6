# hub-relay/index/reclaim.c
# An unneeded ledger is deleted only after the shard's node has stopped listing it.
# test: t/unit/hub/log/hub_needed.c
# case: a ledger stays while the shard's node lists it
# expect: the ledger stays if the node cannot change
/^delete_unneeded/,/^}/s/status = claim_update(/(void)claim_update(/
