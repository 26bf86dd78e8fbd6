# hub-relay/persistence/claim.c
# After a lost response, a claim counts as written only if the node has its epoch.
# test: t/unit/hub/ownership/hub_claim.c
# case: a lost write is not confused with the write of another claim
# expect: the earlier epoch's change fails
s/s.epoch != c->next->epoch || //
