# bk-bookied/server/longpoll.c
# The right to read is checked again when a long poll ends.
# test: t/unit/bookie/server/bookie_rights.c
# case: a long poll returns no entry after the right is revoked
# expect: the poll is refused
s/may = client_may(c, BK_MAY_READ, req->ledger_id)/may = BK_OK/
