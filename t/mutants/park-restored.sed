# lib/client/name/writer/named_log_reuse.c parking
# A parked ledger that was restored from a backup is not claimed.
# expect: the restored ledger
# seed: 1
s/bk_ledger_meta_custom(&claim.meta, BK_COPIED_KEY) == NULL/true/
