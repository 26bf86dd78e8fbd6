# bk-read/bk-web/query.c
# A log name is never an option.
# test: t/system/bk-web/access.bats
# case: a request adds no other option, file or ledger id
# expect: 'not a valid log name'
s/!bk_operand_parse(name, &operand) ||/bk_operand_parse(name, \&operand) \&\&/
