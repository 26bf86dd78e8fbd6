# hub-relay/shard/subscribers/unsubscribe.c
# A CLOSE does not end the delivery to another connection.
# test: t/unit/hub/requests/hub_pairs.c
# case: a CLOSE does not end the delivery to another connection
# expect: the current one gets the next message
s/a != NULL && attachment_client(a) != c &&$/false \&\&/
