# bk-bookied/store/store_change.c
# A force request depends on the sync of the ledger's last change.
# test: t/unit/bookie/store/store.c
# case: each change returns the journal position to wait for
# expect: a force waits for the last change
/^store_force(/,/^}/s/store_required_position(s, l)/0/
