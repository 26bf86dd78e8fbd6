# lib/quorum/quorum.c
# Errors from all replicas do not show that an entry is absent.
# test: t/unit/base/quorum.c
# case: recovery verdicts follow from the response counts
# expect: errors do not count as missing replicas
s/return (BK_VERDICT_UNDECIDED)/return (BK_VERDICT_ABSENT)/
