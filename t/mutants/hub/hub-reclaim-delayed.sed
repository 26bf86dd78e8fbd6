# hub-relay/index/reclaim_survey.c
# A ledger that has a waiting delayed message is not deleted.
# test: t/unit/hub/log/hub_needed.c
# case: a delayed message outlasts the ledger and the check for unused topics
# expect: the message arrives
s/^\t\tcount_delayed(r, r->delays);/\t\t;/
