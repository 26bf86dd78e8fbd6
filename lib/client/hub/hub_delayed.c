/* hub_delayed.c - the requests that list and cancel delayed messages. */
#include "client/hub/hub_delayed.h"

#include "client/hub/hub_query.h"
#include "wire/hedwig/hedwig_publish.h"

#include <sodium.h>

enum bk_status
bk_hub_list_delayed(struct bk_hub *h, struct bk_bytes topic,
    bk_hub_delayed_fn *visit, void *arg)
{
	struct bk_hub_request r = {.type = BK_HUB_REQ_DELAYED,
	    .topic = topic,
	    .cursor = 1};
	enum bk_status status = BK_OK;

	for (bool more = true; more && status == BK_OK;) {
		struct bk_hub_delayed d;
		struct bk_cursor page;
		struct bk_hub_reply reply;

		status = bk_hub_query_wait(h, &r, &reply);
		bk_cursor_init(&page, bk_buf_head(&reply.result),
		    bk_buf_len(&reply.result));
		while (more && bk_hub_delayed_next(&page, &d))
			more = visit(arg, &d);
		if (page.failed)
			status = BK_EPROTO;
		more = more && reply.last + 1 > r.cursor;
		r.cursor = reply.last + 1;
		bk_buf_fini(&reply.result);
	}
	/* A listing changes nothing, so its outcome is never in doubt. */
	return (status == BK_EOUTCOME ? BK_EUNREACHABLE : status);
}

/* The empty page at the end of the list has the count. */
enum bk_status
bk_hub_count_delayed(struct bk_hub *h, struct bk_bytes topic, uint64_t *n)
{
	const struct bk_hub_request r = {.type = BK_HUB_REQ_DELAYED,
	    .topic = topic,
	    .cursor = UINT64_MAX};
	struct bk_hub_reply reply;
	enum bk_status status = bk_hub_query_wait(h, &r, &reply);

	*n = reply.finished;
	bk_buf_fini(&reply.result);
	return (status);
}

enum bk_status
bk_hub_cancel_delayed(struct bk_hub *h, struct bk_bytes topic, uint64_t first,
    uint64_t last, uint64_t *n)
{
	struct bk_hub_request r = {.type = BK_HUB_REQ_CANCEL,
	    .topic = topic,
	    .cursor = first,
	    .number = last};
	enum bk_status status;
	struct bk_hub_reply reply;

	randombytes_buf(&r.producer, sizeof(r.producer));
	r.producer = r.producer % BK_HUB_PRODUCER_WAITS | 1;
	status = bk_hub_query_wait(h, &r, &reply);
	*n = reply.finished;
	bk_buf_fini(&reply.result);
	return (status);
}
