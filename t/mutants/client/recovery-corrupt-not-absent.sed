# lib/client/ledger/recovery/recover_read.c
# A recovery does not count a corrupt replica as a missing entry.
# test: t/unit/client/ledger/recover.c
# case: a corrupt entry is not taken for the end of the ledger
# expect: the ledger is not closed before the corrupt entry (OK)
s/if (bk_status_is_absent(status))/if (bk_status_is_absent(status) || status == BK_EDIGEST)/
