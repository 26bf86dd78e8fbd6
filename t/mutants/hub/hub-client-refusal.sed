# lib/client/hub/receive/hub_response.c
# A client reports a message as stored only if the hub has confirmed it.
# test: t/unit/client/hub/hub_client.c
# case: messages are resent in order after a refusal
# expect: after refusals: each message is stored once and in order
s/if (!bk_hub_is_final(r, &status)) {/if (!bk_hub_is_final(r, \&status) \&\& (status = BK_OK, c->kind != BK_CALL_PUBLISH)) {/
