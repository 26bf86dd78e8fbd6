# hub-relay/persistence/log_replay.c
# A replay skips only entries that were given up, and fails at any other unreadable entry.
# test: t/unit/hub/log/hub_needed.c
# case: a shard does not open without its whole log
# expect: an entry must be read
s/if (status == BK_OK)$/if (status == BK_OK || lost < 0)/
