# bk-read/bk-web/query.c
# Only the options of the table reach a command.
# test: t/system/bk-web/access.bats
# case: a request adds no other option, file or ledger id
# expect: expected the refusal 400
s/value != nullptr && is_listed(name, c->valued)/value != nullptr/
