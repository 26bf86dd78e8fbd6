# bk-read/bk-web/query.c
# A log name is never a ledger id.
# test: t/system/bk-web/access.bats
# case: a request adds no other option, file or ledger id
# expect: 'not a valid log name'
s/ || !operand.is_name//
