# hub-relay/shard/subscribers/pause.c
# A part of a pattern stays paused until its own time ends.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong pause
s/if (has_expired(s, part.pause))/if (part.pause.at_ms != 0)/
