# lib/meta/ledger/ledger_node.c
# A client takes an existing ledger for its own only if the creation token matches.
# test: t/unit/meta/ledger_node.c
# case: ledgers are created with generated and explicit ids
# expect: a duplicate explicit id is rejected
/^create_node(/,/^}/s/found\.ctoken != token/false/
