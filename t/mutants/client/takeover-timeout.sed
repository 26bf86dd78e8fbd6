# lib/client/ledger/recovery/recover_read.c
# A recovery keeps an acknowledged entry whose bookies time out.
# expect: durability
# seed: 1
s/if (bk_status_is_absent(status))/if (bk_status_is_absent(status) || status == BK_ETIMEOUT)/
