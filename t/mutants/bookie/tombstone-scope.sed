# bk-bookied/table/tombstones.c
# A deletion hides only the entries that were stored before it.
# test: t/unit/bookie/store/store_rules.c
# case: a deletion does not hide the ledger's later entries
# expect: the restored entry is kept
/^tombstones_hide(/,/^}/s/&& log < tombstone->min_log//
