# lib/client/ledger/recovery/recover.c
# A recovery treats all entries up to the end in a parked ledger's note as confirmed.
# test: t/unit/client/ledger/recover_rules.c
# case: a parked ledger is not closed before the end in its note
# expect: an undisturbed recovery keeps all entries
s/floor = MAX(floor, note.last_entry);/;/
