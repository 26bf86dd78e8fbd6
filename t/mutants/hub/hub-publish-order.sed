# hub-relay/shard/topics/publish.c
# A message is refused if the publisher's previous message was not stored.
# test: t/unit/hub/requests/hub_shard.c
# case: a resent message is stored only once
# expect: a message whose predecessor is missing is refused
s/else if (overtakes(s, b))/else if (false)/
