# hub-relay/shard/topics/match.c
# The removal of a pattern is logged.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: must not exist
/log_pattern(s, p, PATTERN_REMOVED)/d
