# bk-bookied/server/response.c
# A sync releases only the responses that it covers.
# test: t/unit/bookie/server/bookie_order.c
# case: adds that await many syncs are not acknowledged early
# expect: the last two share the last position
/^pending_take_durable(/,/^}/s/h->marks\[h->first\]\.position <= synced/true/
