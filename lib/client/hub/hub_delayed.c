/* hub_delayed.c - the requests that list and cancel delayed messages. */
#include "client/hub/hub_delayed.h"

#include "client/hub/hub_impl.h"
#include "env/fiber.h"
#include "wire/hedwig/hedwig_publish.h"

#include <errno.h>
#include <sodium.h>

struct reply {
	struct bk_event received;
	uint64_t last, finished;
	struct bk_buf result;
};

static void
on_response(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	struct reply *reply = arg;

	if (status == BK_OK) {
		reply->last = r->last;
		reply->finished = r->finished;
		if (bk_buf_put(&reply->result, r->result.data, r->result.len) ==
		    -1)
			status = BK_ENOMEM;
	}
	bk_event_complete(&reply->received, status);
}

/* Send a request, and wait for its response. The caller frees reply->result. */
static enum bk_status
query(struct bk_hub *h, const struct bk_hub_request *r, struct reply *reply)
{
	*reply = (struct reply){0};
	if (bk_hub_send_query(h, NULL, r, on_response, reply) == -1)
		return (errno == ENOMEM ? BK_ENOMEM : BK_EINVAL);
	return (
	    bk_event_wait(bk_loop_env(h->loop), &reply->received, BK_FOREVER));
}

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
		struct reply reply;

		status = query(h, &r, &reply);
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

enum bk_status
bk_hub_cancel_delayed(struct bk_hub *h, struct bk_bytes topic, uint64_t first,
    uint64_t last, uint64_t *n)
{
	struct bk_hub_request r = {.type = BK_HUB_REQ_CANCEL,
	    .topic = topic,
	    .cursor = first,
	    .number = last};
	enum bk_status status;
	struct reply reply;

	randombytes_buf(&r.producer, sizeof(r.producer));
	r.producer = r.producer % BK_HUB_PRODUCER_WAITS | 1;
	status = query(h, &r, &reply);
	*n = reply.finished;
	bk_buf_fini(&reply.result);
	return (status);
}
