# lib/daemon/http/http_server.c
# An idle search ends when its client leaves.
# test: t/system/bk-web/searches.bats
# case: a command cannot forge the end, and a closed connection ends an idle one
# expect: has_searches 0
s/c->closed = closed;/c->closed = NULL;/
