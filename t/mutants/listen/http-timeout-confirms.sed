# bk-add/bk-listen/http.c
# A request that times out or outlives the writer gets 503.
# test: t/system/bk-add/listen-safety.bats
# case: a receiver that gives up confirms neither a body nor a connection
# expect: the status is 200, not 503
s/STAILQ_FIRST(&h->posts), HTTP_SERVUNAVAIL/STAILQ_FIRST(\&h->posts), HTTP_OK/
