/*
 * complete_hubs.c - queries the running hubs for topic names, for shell
 * completion.
 */
#include "tool/opt/complete.h"

#include "base/buf.h"
#include "tool/connect/await.h"
#include "tool/connect/hubs.h"
#include "tool/connect/local.h"
#include "tool/opt/common.h"

#include <stdlib.h>
#include <string.h>

struct query {
	struct bk_hubs *hubs;
	/* Waits for a hub's response, and stores its body in wait.data. */
	struct bk_await wait;
};

static void
on_response(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	struct query *q = arg;

	if (status == BK_OK && r->result.len > 0)
		(void)bk_buf_put(&q->wait.data, r->result.data, r->result.len);
	bk_await_done(&q->wait, status);
}

/* Send a query and wait for the response body, which is empty on failure. */
static struct bk_bytes
send_query(struct query *q, const struct bk_hub_request *r)
{
	bk_await_fini(&q->wait);
	if (bk_hub_send_query(q->hubs->hub, NULL, r, on_response, q) == 0)
		(void)bk_await(&q->wait, q->hubs->loop);
	return (bk_await_data(&q->wait));
}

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
offer_topics(struct query *q)
{
	struct bk_hub_request r = {.op = BK_HUB_PUBLISH,
	    .query = BK_QUERY_TOPICS};
	struct bk_hub_topics_page page;

	do {
		if (bk_hub_topics_page_decode(send_query(q, &r), &page) !=
		    BK_OK)
			return;
		offer_page(page.names);
		r.shard = page.shard;
		r.cursor = page.next;
	} while (page.next != 0);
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
	struct query q = {0};

	if (hub != NULL)
		config.hub = *(const char **)hub->value;
	if ((kinds & BK_COMPLETE_TOPICS) == 0 ||
	    (config.hub == NULL && config.cluster == NULL &&
		!local_hub_is_running()))
		return;
	if (bk_hubs_open(&config, &events, NULL, &q.hubs) != BK_OK)
		return;
	offer_topics(&q);
	bk_await_fini(&q.wait);
	bk_hubs_close(q.hubs);
}
