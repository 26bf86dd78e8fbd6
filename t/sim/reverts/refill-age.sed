# bk-ledger/repair/service/refill.c life
# The refill skips every closed ledger that the store's clock shows as a day old.
# expect: lacks entries
# seed: 34
s/(!m.has_ctime || m.ctime_ms < r->oldest_ms)/true/
s/\*need == NEEDS_AGE ?/true ?/
