# bk-ledger/admission/owned_logs.c
# A new name does not get a server's logs.
# test: t/system/bk-ledger/admission.bats
# case: a name that would own a server's log needs --force
# expect: run -73 admit a db
s/is_named_after(log, hosts + at)/false/
