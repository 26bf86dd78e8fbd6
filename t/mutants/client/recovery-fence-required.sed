# lib/client/ledger/recovery/recover.c
# A recovery reads nothing before the fencing has succeeded.
# test: t/unit/client/ledger/recover_rules.c
# case: ETIMEOUT does not show that a bookie is fenced
# expect: no entry is read
s/^\treturn (BK_EUNDECIDED);/\treturn (BK_OK);/
