# lib/client/ledger/writer/writer_park.c
# A ledger is claimed only if it has the requested quorums and encryption.
# test: t/unit/client/ledger/writer_rules.c
# case: a parked ledger with a lower ack quorum is not claimed
# expect: the check fails
s/!matches(m, p) || //
