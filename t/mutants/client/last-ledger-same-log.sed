# lib/client/name/retention/last_ledger.c
# The last ledger expires only in the log that the scan has examined.
# test: t/unit/client/log/deletion_rules.c
# case: a last ledger that the scan has not seen does not expire
# expect: the ledger stays open
s/expiry->chain_id == l.at.chain.id &&$//
s/expiry->count == l.at.chain.count;/true;/
