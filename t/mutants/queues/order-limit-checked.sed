# lib/client/hub/ops/hub_match.c
# A worker sets a pattern's limit only after every shard has agreed.
# test: t/system/hub-sub/jobs/order.bats
# case: a pattern's worker that one topic refuses changes no limit
# expect: select(.per_topic)
s/? BK_MATCH_CHECK_LIMIT :/? 0 :/
