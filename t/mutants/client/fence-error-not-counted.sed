# lib/client/core/lac.c
# A bookie that fails to answer does not count as fenced.
# test: t/unit/client/ledger/recover_rules.c
# case: ETIMEOUT does not show that a bookie is fenced
# expect: no entry is read
s/if (status == BK_OK || bk_status_is_absent(status))/if (true)/
