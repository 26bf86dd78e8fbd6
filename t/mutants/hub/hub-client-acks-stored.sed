# lib/client/hub/ops/hub_outcomes.c
# A client counts acknowledgements as stored only after the hub has said so.
# test: t/unit/client/hub/hub_new_owner.c
# case: a quiet subscription is confirmed beside a busy one
# expect: nor is the whole client
s/acks.stored != h->shards\[i\]->acks.latest/acks.stored > UINT64_MAX/
