# lib/client/ledger/recovery/recover_read.c
# A recovery that accepts loss does not give up a registered bookie's entries.
# test: t/unit/client/ledger/recover_rules.c
# case: accepting loss gives up no entry of a registered bookie
# expect: the ledger is not closed
s/return (rec->lose &&$/return (rec->lose || false \&\&/
