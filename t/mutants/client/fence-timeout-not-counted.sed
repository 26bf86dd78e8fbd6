# lib/client/core/lac.c
# A bookie that times out does not count as fenced.
# test: t/unit/client/ledger/recover_rules.c
# case: ETIMEOUT does not show that a bookie is fenced
# expect: no entry is read
s/if (status == BK_OK || bk_status_is_absent(status))/if (status == BK_OK || status == BK_ETIMEOUT || bk_status_is_absent(status))/
