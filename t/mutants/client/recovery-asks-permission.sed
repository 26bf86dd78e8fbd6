# lib/client/ledger/recovery/recover.c
# A client that may not fence the bookies does not mark the ledger.
# test: t/unit/client/ledger/recover_rules.c
# case: a writer is not stopped if two of three bookies answer EACCESS
# expect: the ledger stays open
s/rec->permitted = !rec->c->asks_permission;/rec->permitted = true;/
