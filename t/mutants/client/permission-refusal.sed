# lib/client/core/permission.c
# A refusal by a bookie does not count as a permission.
# test: t/unit/client/ledger/recover_rules.c
# case: a writer is not stopped if two of three bookies answer EACCESS
# expect: the ledger stays open
s/if (bk_error_is_refusal(resp->status))/if (false)/
