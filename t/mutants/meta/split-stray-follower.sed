# bk-ledger/common/health/zookeeper_split.c
# A follower that the listed leader does not count is in another quorum.
# test: t/unit/client/zookeeper_split.c
# case: a split quorum is reported
# expect: a leader lacks a follower
s/followers > leader->learners/false/
