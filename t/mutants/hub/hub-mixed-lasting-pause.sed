# hub-relay/shard/subscribers/pause.c mixed
# A lasting pause outlasts the timed pause of its topic's other subscription.
# seed: 1
# expect: has lost a lasting pause
s/if (has_expired(s, pause_of(s, subs\[i\].prefs)))/if (true)/
