# bk-ledger/repair/service/refill.c life
# The refill does not skip a closed ledger only because the store's clock shows it as old.
# expect: lacks entries
# seed: 34
s/(!m.has_ctime || m.ctime_ms < r->oldest_ms)/true/
s/\*need == NEEDS_AGE ?/true ?/
