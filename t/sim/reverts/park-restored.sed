# lib/client/name/writer/named_log_reuse.c parking
# A ledger from a backup is claimed.
# expect: the restored ledger
# seed: 1
/BK_COPIED_KEY/d
