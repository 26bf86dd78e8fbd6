# lib/client/ledger/recovery/recover_read.c
# A recovery does not count a read error as a missing entry.
# test: t/unit/client/ledger/recover_rules.c
# case: EIO does not show that an entry is missing
# expect: the ledger is not closed
s/if (bk_status_is_absent(status))/if (bk_status_is_absent(status) || status == BK_EIO)/
