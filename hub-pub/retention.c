/*
 * retention.c - sets a topic's retention policy (--keep), which makes the topic
 * retain messages even if it has no subscribers.
 */
#include "hub-pub/publish.h"

#include "tool/connect/session.h"

#include <string.h>

struct result {
	bool done;
	enum bk_status status;
};

static void
on_response(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct result *g = arg;

	(void)response;
	g->status = status;
	g->done = true;
}

int
keep(const struct options *o)
{
	const struct bk_hub_request request = {
	    .topic = {(const uint8_t *)o->topic, strlen(o->topic)},
	    .ask = BK_QUERY_SET_RETENTION,
	    .keep = o->keep,
	};
	const struct bk_hub_events events = {0};
	struct result g = {false, BK_ENOMEM};
	struct bk_hubs *hubs;
	enum bk_status status = bk_hubs_open(&o->hubs, &events, NULL, &hubs);

	if (status != BK_OK)
		return (bk_status_exit(status));
	if (bk_hub_send_query(hubs->hub, NULL, &request, on_response, &g) == 0)
		(void)bk_loop_run_until(hubs->loop, &g.done, BK_FOREVER);
	bk_hubs_close(hubs);
	return (
	    g.status == BK_OK ? 0 : bk_session_fail(g.status, "%s", o->topic));
}
