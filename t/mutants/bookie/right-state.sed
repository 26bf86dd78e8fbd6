# bk-bookied/server/request.c
# The bookie describes its state only to a peer that may monitor.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie describes its state only to a monitor
# expect: another peer does not
/^bookie_info(/,/^}/s/bk_server_conn_has_right(&c->peer, BK_MAY_MONITOR, req->name)/true/
