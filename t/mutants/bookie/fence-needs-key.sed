# bk-bookied/server/read.c
# A fencing read needs a master key.
# test: t/unit/bookie/server/bookie_requests.c
# case: invalid and failing requests get the right error codes
# expect: a fencing read of version 1 has no key: EUA
/^fence_if_requested(/,/^}/s/(req->flags & BK_REQ_KEY) == 0/false/
