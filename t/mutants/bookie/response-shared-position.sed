# bk-bookied/server/response.c
# Responses that share a mark wait for the latest of their positions.
# test: t/unit/bookie/server/bookie_order.c
# case: adds that await many syncs are not acknowledged early
# expect: the last two share the last position
/^pending_mark(/,/^}/s/position > h->marks\[last\]\.position/false/
