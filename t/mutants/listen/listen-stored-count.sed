# bk-add/bk-listen/receiver.c
# Only the entries that the bookies have acknowledged count as stored.
# test: t/system/bk-add/listen-safety.bats
# case: a confirmed body survives a kill
# expect: the receiver has confirmed unstored input
s/http_confirm(r->http, r->stored);/http_confirm(r->http, bk_pending_pushed(bk_ingest_pending(r->f.feed)));/
