# bk-bookied/server/client.c
# A right with a pattern covers only the ledgers of matching logs.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for an add
# expect: it is refused with 'add=other read=other'
/^client_may_by_name(/,/^}/s/!bk_server_conn_has_right(&c->peer, right, name)/false/
