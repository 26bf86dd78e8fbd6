# lib/client/ledger/recovery/recover_read.c
# Only a recovery that accepts loss skips an unreadable entry.
# test: t/unit/client/ledger/recover_rules.c
# case: EIO does not show that an entry is missing
# expect: the ledger is not closed
s/if (!rec->lose ||$/if (false ||/
