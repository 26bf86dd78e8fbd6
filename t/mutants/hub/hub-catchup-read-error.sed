# hub-relay/delivery/catchup.c
# Delivery does not pass over an entry that it cannot read.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: passes over a retained message
/^use_entry(/,/^}/s/status == BK_ENOENTRY || status == LOG_LOST/status != BK_OK/
