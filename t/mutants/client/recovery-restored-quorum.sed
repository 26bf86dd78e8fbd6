# lib/client/core/lost.c
# An entry of a restored ledger is absent only if every replica lacks it.
# test: t/unit/client/ledger/recover_rules.c
# case: an entry of a restored ledger may be on a single bookie
# expect: the ledger is not closed
s/bk_is_restored_open(m) ? 1 : m->ack_quorum/m->ack_quorum/
