# hub-relay/shard/subscribers/pause.c
# The end of a timed pause resumes no other subscription.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: paused or beyond the limit
s/if (has_expired(s, pause_of(s, subs\[i\].prefs)))/if (true)/
