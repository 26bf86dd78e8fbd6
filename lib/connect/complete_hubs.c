/*
 * complete_hubs.c - queries the running hubs for topic names, for shell
 * completion.
 */
#include "config/opt/complete.h"

#include "base/buf.h"
#include "client/hub/hub_query.h"
#include "config/opt/common.h"
#include "connect/hubs.h"
#include "connect/local.h"

#include <stdlib.h>
#include <string.h>

static void
offer_page(struct bk_bytes names)
{
	struct bk_cursor c;
	struct bk_bytes name;
	char *text;

	bk_cursor_init(&c, names.data, names.len);
	while (bk_cursor_left(&c) > 0 && !c.failed) {
		name = bk_cursor_bytes(&c, bk_cursor_u16(&c));
		text = strndup((const char *)name.data, name.len);
		if (text != NULL && !c.failed)
			bk_complete_offer(text, "topic");
		free(text);
	}
}

/* Offer all topics as completion candidates. The hubs return them in pages. */
static void
offer_topics(struct bk_hubs *hubs)
{
	struct bk_hub_request r = {.type = BK_HUB_REQ_TOPICS};
	struct bk_hub_topics_page page;
	struct bk_hub_reply a;
	bool more = true;

	while (more && bk_hub_query_wait(hubs->hub, &r, &a) == BK_OK) {
		more = bk_hub_topics_page_decode(bk_buf_content(&a.result),
			   &page) == BK_OK;
		if (more) {
			offer_page(page.names);
			r.shard = page.shard;
			r.cursor = page.next;
			more = page.next != 0;
		}
		bk_buf_fini(&a.result);
	}
}

/* Return whether the local hub is running. Shell completion checks this first,
 * because it must not start a hub. */
static bool
local_hub_is_running(void)
{
	struct bk_local local = {.hub = true};
	bool runs = bk_local_open(&local, false) == BK_OK &&
	    bk_local_is_up(&local, BK_LOCAL_HUB);

	bk_local_close(&local);
	return (runs);
}

void
bk_complete_from_hubs(const struct bk_program *p, unsigned kinds)
{
	const struct bk_opt *hub = bk_opt_find(p, "hub");
	struct bk_hubs_config config = {.cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file};
	const struct bk_hub_events events = {0};
	struct bk_hubs *hubs;

	if (hub != NULL)
		config.hub = *(const char **)hub->value;
	if ((kinds & BK_COMPLETE_TOPICS) == 0 ||
	    (config.hub == NULL && config.cluster == NULL &&
		!local_hub_is_running()))
		return;
	if (bk_hubs_open(&config, &events, NULL, &hubs) != BK_OK)
		return;
	offer_topics(hubs);
	bk_hubs_close(hubs);
}
