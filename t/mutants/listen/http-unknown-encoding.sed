# bk-add/bk-listen/http.c
# A body in an unknown encoding is refused.
# test: t/system/bk-add/listen-http.bats
# case: web pages, other methods and encodings, and bodies of unknown length are refused
# expect: the status is 200, not 415
s/!has_known_encoding(req)/false/
