# hub-relay/network/request.c
# A hub delivers nothing to a client whose feature level is too low.
# test: t/system/hub-relay/old-releases.bats
# case: a consumer of the levels 1 to 3 is refused, and no other
# expect: upgrade the client
s/return (is_old && subscribes);/return (false \&\& is_old \&\& subscribes);/
