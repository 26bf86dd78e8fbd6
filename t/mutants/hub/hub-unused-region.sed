# hub-relay/shard/upkeep/unused.c
# A topic is not removed as unused while another region lacks its messages.
# test: t/unit/hub/log/hub_cleanup.c
# case: a topic stays for a region that fails during the check for unused topics
# expect: its topic stays
s/return (pos_compare(s->observer/return (false \&\& pos_compare(s->observer/
