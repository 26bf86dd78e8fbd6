# hub-relay/ownership/old_hubs.c
# A hub does not start beside a hub whose feature level is too low.
# test: t/system/hub-relay/old-releases.bats
# case: a hub does not start beside an old hub
# expect: expected exit code 76
s/if (hub_is_old(bk_hub_list_at(list, i)))/if (false)/
