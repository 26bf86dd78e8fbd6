# hub-relay/shard/upkeep/due.c
# A delayed message is not published before it is due.
# test: t/unit/hub/log/hub_needed.c
# case: a delayed message outlasts the ledger and the check for unused topics
# expect: the message arrives
s/left_ms <= 0 && !log_full(s->log)/s->delays.nwaiting > 0/
s/start_round(s, now_ms);/start_round(s, INT64_MAX \/ 2);/
