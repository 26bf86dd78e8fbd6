# bk-add/bk-listen/receiver.c
# Entries do not linger while a request waits for them.
# test: t/system/bk-add/listen-saved.bats
# case: --linger holds back a steady flow, but no confirmation
# expect: the reply is delayed
s/!http_awaits_confirmation(r->http)/true/
