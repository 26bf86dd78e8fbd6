# lib/client/name/retention/last_ledger.c
# An abandoned ledger is not recovered if a writer has locked the log since.
# test: t/unit/client/log/deletion_rules.c
# case: retention does not fence a writer that has just begun
# expect: the ledger stays open
s/(status = check_unchanged(l)) == BK_OK/true/
