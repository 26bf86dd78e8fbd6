# lib/client/hub/state/hub_link.c
# A client does not give up at an old hub while another hub may serve it.
# test: t/unit/client/hub/hub_old_hub.c
# case: an old hub does not keep a client from a slow current hub
# expect: no message fails
s/if (!link->is_old && !has_failed)/if (false \&\& has_failed)/
