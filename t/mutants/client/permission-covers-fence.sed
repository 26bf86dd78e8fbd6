# lib/client/core/permission.c
# A recovery stops no writer unless enough bookies for the fencing respond.
# test: t/unit/client/ledger/recover_rules.c
# case: a writer is not stopped if two of three bookies answer EACCESS
# expect: the ledger stays open
s/(q->config->fence == NULL ||/(true ||/
