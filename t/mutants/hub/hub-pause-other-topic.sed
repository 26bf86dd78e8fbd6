# hub-relay/shard/topics/match.c
# A pattern's pause or limit applies only to the topics that it selects.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong pause
/^match_selected_sub(/,/^}/s/!patterns_match(.*))$/false)/
