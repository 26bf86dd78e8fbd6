# lib/client/ledger/recovery/recover_read.c
# A recovery skips an entry only if each replica is damaged or lacks it.
# test: t/unit/client/ledger/recover_rules.c
# case: accepting loss gives up no entry of a registered bookie
# expect: the ledger is not closed
s/f->damaged + f->negative < rec->ledger.quorum.write_quorum/false/
