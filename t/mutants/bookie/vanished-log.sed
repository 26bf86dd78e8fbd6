# bk-bookied/store/store_inventory.c
# The ledgers of a deleted entry log enter limbo while the bookie runs.
# test: t/unit/bookie/files/file_loss.c
# case: a running storage notices that an entry log is deleted
# expect: the log's ledger enters limbo
/^assess_done(/,/^}/s/store_limbo_range(s, ids\[i\], ids\[i\]);/;/
