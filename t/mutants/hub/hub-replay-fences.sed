# hub-relay/persistence/log_replay.c
# A new owner fences and recovers each ledger before it replays it.
# test: t/unit/hub/ownership/hub_takeover.c
# case: the open flag of a subscription survives a takeover
# expect: a CREATE of the closed subscription fails
s/status = bk_recover(.*/status = BK_OK;/
