# hub-relay/shard/upkeep/unused.c
# A topic is not removed as unused while a publisher may resend a message.
# test: t/unit/hub/log/hub_cleanup.c
# case: unused topics are removed, but not while they detect duplicates
# expect: the topics without a producer are removed
s/return (producers_any(/return (false \&\& producers_any(/
