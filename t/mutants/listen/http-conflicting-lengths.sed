# lib/daemon/http/http_scan.c
# A request with conflicting lengths is refused.
# test: t/system/bk-add/listen-http.bats
# case: web pages, other methods and encodings, and bodies of unknown length are refused
# expect: conflicting lengths are accepted
s/(s->has_length && length != s->length)/false/
