# bk-ledger/admission/owned_logs.c
# A new name does not get another machine's logs.
# test: t/system/bk-ledger/admission.bats
# case: a name that would own another machine's log needs --force
# expect: run -73 admit b app
s/is_named_after(log, l->keys\[i\].name)/false/
