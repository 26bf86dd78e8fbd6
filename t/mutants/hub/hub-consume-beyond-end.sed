# hub-relay/shard/state/positions.c
# An acknowledgement beyond the last message does not cover later messages.
# test: t/unit/hub/requests/hub_shard.c
# case: CONSUME moves the position forwards, and it survives a takeover
# expect: a CONSUME beyond the end does not skip later messages
s/if (id > last)/if (false)/
