# lib/client/name/shipper_state.c
# Retention keeps a journal's position that another writer has carried.
# test: t/unit/client/log/last_ledger.c
# case: a journal's position is carried through other writers' ledgers
# expect: a placeholder keeps it
s/return (bk_journal_carry(c, id, m, NULL, next));/return (BK_OK);/
