# bk-bookied/server/response.c
# A response waits until its journal position is durable.
# test: t/unit/bookie/server/bookie_order.c
# case: responses wait for the journal sync that they depend on
# expect: an add is not answered before its sync
/^buffer_for(/,/^}/s/position <= c->server->synced/true/
/^submit(/,/^}/s/position <= c->server->synced/true/
