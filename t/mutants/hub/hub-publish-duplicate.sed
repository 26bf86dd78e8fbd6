# hub-relay/shard/topics/publish.c
# A message that its publisher sends again is stored only once.
# test: t/unit/hub/requests/hub_shard.c
# case: a resent message is stored only once
# expect: a message sent twice has one id
s/!producers_all_new(/false \&\& !producers_all_new(/
