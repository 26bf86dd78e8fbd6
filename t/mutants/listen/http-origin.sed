# bk-add/bk-listen/http.c
# A web page may not add entries.
# test: t/system/bk-add/listen-http.bats
# case: web pages, other methods and encodings, and bodies of unknown length are refused
# expect: the status is 200, not 403
s/has_header(req, "Origin")/false/
