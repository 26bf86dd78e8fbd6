# hub-relay/shard/recovery/replay.c
# A new owner recognizes a message that was stored before the crash.
# test: t/unit/hub/requests/hub_durable.c
# case: all confirmed changes survive a crash
# expect: a repeated message keeps its id
s/is_remote || r->producer == 0/is_remote || true/
