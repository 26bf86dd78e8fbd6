# bk-add/bk-listen/http.c
# A body whose gzip data is corrupt is not confirmed.
# test: t/system/bk-add/listen-http.bats
# case: web pages, other methods and encodings, and bodies of unknown length are refused
# expect: the status is 200, not 400
s/if (status == BK_OK)$/if (status == BK_OK || status == BK_EPROTO)/
