# hub-relay/shard/state/responses.c hubs
# A hub that crashes before a sync has acknowledged none of the unsynced messages.
# expect: has the id of another message
# seed: 3
s/(struct response){log_tickets(/(struct response){log_stored(/
