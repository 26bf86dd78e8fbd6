# lib/client/ledger/writer/writer_park.c parking
# A writer asks the bookies where a parked ledger ends before it claims the ledger.
# expect: is used again
# seed: 1
s/!all_end_at(c, /false \&\& &/
