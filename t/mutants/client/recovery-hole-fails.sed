# lib/client/ledger/recovery/recover_read.c
# A recovery does not close a ledger with a hole unless it accepts loss.
# test: t/unit/client/ledger/recover_rules.c
# case: a restored ledger is not closed at or across a hole
# expect: the ledger is not closed
s/if (!rec->lose) {/if (false) {/
