# bk-bookied/store/store_redundant.c
# A log without an index is deleted only if the journal holds its contents.
# test: t/unit/bookie/store/store_manifest.c
# case: unlisted log 2 of 2 is kept on a full disk if its index is lost (0 newer entries in the journal)
# expect: the storage does not open
/^store_log_is_redundant(/,/^}/s/journal_holds(s, checkpoint, scan\.position)/true/
