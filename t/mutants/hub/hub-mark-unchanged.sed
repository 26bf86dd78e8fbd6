# hub-relay/shard/subscribers/prefs.c
# Opening an existing subscription does not change its mark of encryption.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: wrong mark of encryption
s/if (creates ||/if (creates || given->is_encrypted ||/
