# bk-read/bk-web/query.c
# A request cannot recover a log, or add any other flag.
# test: t/system/bk-web/access.bats
# case: a request adds no other option, file or ledger id
# expect: expected the refusal 400
s/value == nullptr && is_listed(name, c->flags)/value == nullptr/
