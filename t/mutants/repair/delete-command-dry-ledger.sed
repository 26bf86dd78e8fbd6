# bk-ledger/ledgers/delete.c
# A dry run deletes no ledger.
# test: t/system/bk-ledger/guards.bats
# case: a ledger is deleted only as asked, and not while its log needs it
# expect: a dry run has deleted the ledger
s/if (!opt.dry_run && (status == BK_OK || /if ((status == BK_OK || /
