# lib/client/name/retention/log_remains.c
# The cleanup of an interrupted deletion applies only to a log that is marked as deleted.
# test: t/unit/client/log/deletion_rules.c
# case: a log that is not deleted has no remains
# expect: its ledger exists
s/chain.state == BK_CHAIN_DELETED && //
