# hub-relay/persistence/ledger.c
# A ledger that its shard lists is never deleted as an orphan.
# test: t/unit/hub/log/hub_cleanup.c
# case: only an earlier owner's unlisted ledger is an orphan
# expect: a listed ledger is no orphan
s/if (node->ledgers\[i\].ledger_id == ledger_id)/if (false)/
