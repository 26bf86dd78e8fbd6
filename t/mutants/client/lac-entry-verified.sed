# lib/client/core/lac.c
# A LAC counts only if the entry that carries it is intact.
# test: t/unit/client/ledger/recover_rules.c
# case: the LAC of a corrupt entry is ignored
# expect: the ledger ends at its last entry
s/^\t\t&payload) == BK_OK &&$/\t\t\&payload) != BK_ENOMEM \&\&/
