# hub-relay/shard/subscribers/pause.c
# A timed pause ends although another pause lasts.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong pause
s/while (!has_expired(s, pause_of(s, prefs)));/while (!is_paused(s, prefs)); if (!has_expired(s, pause_of(s, prefs))) return;/
