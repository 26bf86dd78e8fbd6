/*
 * hub_mark.c - marks a subscription as accepting only encrypted messages.
 *
 * A consumer's key proves nothing about an existing subscription, because it may have been
 * given by mistake. The mark therefore waits until the key has decrypted a message.
 */
#include "client/hub/hub_impl.h"

#include "client/hub/hub_consumer.h"
#include "client/hub/hub_match.h"

void
bk_hub_sub_decrypted(struct bk_hub_sub *s)
{
	if (!s->lacks_mark)
		return;
	bk_hub_match_mark(s->hub, bk_hub_sub_topic(s), bk_hub_sub_name(s));
	/* Without memory, the next message causes another attempt. */
	s->lacks_mark =
	    bk_hub_request_topic(s->hub,
		&(struct bk_hub_request){.type = BK_HUB_REQ_SUBSCRIBE,
		    .topic = bk_hub_sub_topic(s),
		    .subscriber = bk_hub_sub_name(s),
		    .mode = BK_HUB_ATTACH,
		    .sub_flags = BK_SUB_EXTENDED | BK_SUB_QUIET,
		    .prefs = {.is_encrypted = true, .sets_encrypted = true},
		    .needs_features = true},
		NULL, NULL) == NULL;
}
