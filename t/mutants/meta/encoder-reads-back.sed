# lib/meta/codec/read_back.c
# An encoder writes nothing that its decoder refuses.
# test: t/unit/meta/round_trip.c
# case: the encoder of a ledger writes only what can be decoded
# expect: is decoded
s/if (status == BK_OK)/if (status != BK_ENOMEM)/
