# hub-relay/persistence/claim.c
# A hub syncs with the metadata store before it checks the result of a lost write.
# test: t/unit/hub/ownership/hub_claim.c
# case: a lost write is not confused with the write of another claim
# expect: the node is read only after a sync
/(void)bk_node_sync(/d
