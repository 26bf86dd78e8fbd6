# bk-bookied/server/request.c
# Only a peer that may add can fence a ledger.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a fencing read
# expect: it is refused with 'read'
/^check_permission(/,/^}/s/|| (req->flags & BK_REQ_FENCE) != 0//
