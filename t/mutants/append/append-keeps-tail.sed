# bk-bookied/bk-gate/rules/evidence.c
# A key that may only append cannot close a ledger before an entry that an ack quorum stores.
# test: t/system/bk-read/dead-writer.bats
# case: a key that may only append cannot drop the entries that were printed
# expect: close_at 0
s/w->asked.last_entry < last_stored/false \&\& &/
