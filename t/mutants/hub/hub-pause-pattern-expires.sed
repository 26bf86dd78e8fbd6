# hub-relay/shard/subscribers/pause.c
# The timed pause of a pattern ends.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong pause
s/if (has_expired(s, whole))/if (false)/
