# lib/loop/conn/secure_policy.c
# A connection ends when the rights of its key change.
# test: t/system/bk-ledger/admission.bats
# case: a hub names the missing right, and a change of rights reaches a subscriber
# expect: await sub
s/line->since > s->epoch/false/
