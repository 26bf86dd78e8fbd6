# bk-ledger/common/health/zookeeper_split.c
# A server that cannot commit is no evidence of a split quorum.
# test: t/unit/client/zookeeper_split.c
# case: a healthy or electing ensemble is not split
# expect: a deposed leader does not count
s/m->digests.session == 0/false/
