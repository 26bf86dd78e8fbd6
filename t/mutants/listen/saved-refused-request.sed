# bk-add/bk-listen/receiver.c
# The lines of a request that gets an error are not saved.
# test: t/system/bk-add/listen-saved.bats
# case: saved lines are stored first, once and with their times, but not those of a refused request
# expect: other lines were saved
s/http_prefix(r->http), NOT_SAVED/http_prefix(r->http), 0/
