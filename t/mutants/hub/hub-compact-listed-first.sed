# hub-relay/index/reclaim.c
# Compacted ledgers are deleted only after the shard's node lists their copy.
# test: t/unit/hub/log/hub_cleanup_faults.c
# case: a shard frees only consumed messages despite a refused request
# expect: the shard lists no deleted ledger
/^compact(/,/^}/s/status = claim_update(/(void)claim_update(/
