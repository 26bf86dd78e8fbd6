/*
 * retention.c - sets a topic's retention policy (--keep), which makes the topic
 * retain messages even if it has no subscribers.
 */
#include "hub-pub/publish.h"

#include "base/log.h"
#include "tool/connect/await.h"

static void
on_response(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	(void)response;
	bk_await_done(arg, status);
}

int
keep(const struct options *o)
{
	const struct bk_hub_request request = {
	    .topic = bk_text_bytes(o->topic),
	    .query = BK_QUERY_SET_RETENTION,
	    .keep = o->keep,
	};
	const struct bk_hub_events events = {0};
	struct bk_await w = {0};
	struct bk_hubs *hubs;
	enum bk_status status = bk_hubs_open(&o->hubs, &events, NULL, &hubs);

	if (status != BK_OK)
		return (bk_status_exit(status));
	if (bk_hub_send_query(hubs->hub, NULL, &request, on_response, &w) == 0)
		status = bk_await(&w, hubs->loop);
	else
		status = BK_ENOMEM;
	if (status != BK_OK)
		bk_log(BK_LOG_ERROR, "%s: %s", o->topic,
		    bk_hubs_status_text(hubs, status));
	bk_hubs_close(hubs);
	return (bk_status_exit(status));
}
