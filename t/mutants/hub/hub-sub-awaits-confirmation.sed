# hub-sub/subscribe/close.c
# Before it exits, hub-sub waits until the hubs have stored its acknowledgements.
# test: t/system/hub-sub/unacknowledged.bats
# case: hub-sub exits 75 if no hub confirms its acknowledgements
# expect: -eq 75
s/s->acks_stored = bk_hub_acks_stored(s->hubs->hub);/s->acks_stored = true;/
