# bk-bookied/server/request.c
# A query for recovery succeeds only if the peer may also read.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a query for recovery
# expect: it is refused with 'add'
/^may_intend(/,/^}/s/bk_server_conn_has_right(peer, BK_MAY_READ, req->name)/true/
