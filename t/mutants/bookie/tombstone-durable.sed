# bk-bookied/store/maintenance/store_tasks.c
# The files of a deleted ledger are freed only after the deletion is synced.
# test: t/unit/bookie/store/store_rules.c
# case: each result waits for the sync of the change that it reveals
# expect: an unsynced deletion frees nothing
/^add_tombstone(/,/^}/s/> t->synced/== UINT64_MAX/
