# bk-add/bk-listen/http.c
# A body of unknown length is not confirmed as an empty one.
# test: t/system/bk-add/listen-http.bats
# case: web pages, other methods and encodings, and bodies of unknown length are refused
# expect: the status is 200, not 411
s/return (has_header(req, "Content-Length"));/return (true);/
