# lib/client/ledger/recovery/recover_read.c
# Only a recovery that accepts loss gives up an unregistered bookie.
# test: t/unit/client/ledger/recover_rules.c
# case: an unregistered bookie's entries are given up only on request
# expect: the ledger is not closed
s/return (rec->lose &&$/return (true \&\&/
