# bk-read/bk-web/server.c
# Searches beyond the limit are refused.
# test: t/system/bk-web/searches.bats
# case: a command cannot forge the end, and a closed connection ends an idle one
# expect: limit of 1 searches
s/searches_count(s->searches) >= s->max_searches/false/
