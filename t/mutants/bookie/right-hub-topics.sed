# lib/crypto/trust.c
# The right subscribe covers the hubs' ledgers only if it is unlimited.
# test: t/unit/bookie/server/bookie_rights.c
# case: no request reads a hub's ledger with only own and read
# expect: a read is refused
s/BK_MAY_SUBSCRIBE, all)/BK_MAY_SUBSCRIBE, bk_text_bytes("x"))/
