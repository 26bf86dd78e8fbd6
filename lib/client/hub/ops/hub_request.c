/*
 * hub_request.c - one-shot requests of the hub client: UNSUBSCRIBE, CLOSE,
 * retention checks and administrative queries.
 */
#include "client/hub/hub_impl.h"

#include "client/hub/hub_consumer.h"

#include <errno.h>
#include <stdlib.h>

static struct bk_hub_call *
call_new(struct bk_hub *h, const struct bk_hub_request *request,
    bk_hub_done_cb *cb, void *arg)
{
	struct bk_hub_call *c = bk_hub_call_alloc(h, BK_CALL_OTHER);

	if (c == NULL)
		return (NULL);
	c->other.cb = cb;
	c->other.arg = arg;
	c->other.request = calloc(1, sizeof(*request));
	if (c->other.request == NULL ||
	    bk_buf_put(&c->content, request->topic.data, request->topic.len) ==
		-1 ||
	    bk_buf_put(&c->content, request->subscriber.data,
		request->subscriber.len) == -1 ||
	    bk_buf_put(&c->content, request->outcomes.data,
		request->outcomes.len) == -1 ||
	    bk_buf_put(&c->content, request->match.data, request->match.len) ==
		-1) {
		bk_hub_call_free(h, c);
		return (NULL);
	}
	*c->other.request = *request;
	c->topic_len = request->topic.len;
	c->body_len = request->subscriber.len;
	return (c);
}

/* Apache's hubs ignore BK_SUB_QUIET and start delivering messages, so close such a
 * subscription again. Return false if nothing was sent; *status is then the final result. */
static bool
continue_quiet(struct bk_hub *h, const struct bk_hub_call *c,
    enum bk_status *status)
{
	const struct bk_hub_request next = {
	    .type = BK_HUB_REQ_CLOSE,
	    .topic = c->other.request->topic,
	    .subscriber = c->other.request->subscriber,
	};

	if (*status != BK_OK || h->region != BK_REGION_JAVA) {
		/* EHELD means that another client is using the subscription.
		 * The subscription therefore exists, which is all that the
		 * caller needs. */
		if (*status == BK_EHELD)
			*status = BK_OK;
		return (false);
	}
	if (bk_hub_request_topic(h, &next, c->other.cb, c->other.arg) != NULL)
		return (true);
	*status = BK_ENOMEM;
	return (false);
}

void
bk_hub_other_done(struct bk_hub *h, struct bk_hub_call *c,
    enum bk_status status, const struct bk_hub_response *response)
{
	bk_hub_done_cb *cb = c->other.cb;
	void *arg = c->other.arg;

	if ((c->other.request->type == BK_HUB_REQ_CHECK ||
		c->other.request->type == BK_HUB_REQ_SUBSCRIBE) &&
	    continue_quiet(h, c, &status))
		cb = NULL;
	/* Outcomes wait for a hub however long that takes. */
	if (c->other.request->outcomes.len > 0 &&
	    (status == BK_EUNREACHABLE || status == BK_EOUTCOME))
		(void)bk_hub_request_topic(h, bk_hub_other_request(c), NULL,
		    NULL);
	bk_hub_call_free(h, c);
	if (cb != NULL)
		cb(arg, status, response);
}

struct bk_hub_call *
bk_hub_request_route(struct bk_hub *h, struct bk_hub_route *route,
    const struct bk_hub_request *request, bk_hub_done_cb *cb, void *arg)
{
	struct bk_hub_call *c =
	    route != NULL ? call_new(h, request, cb, arg) : NULL;

	if (c != NULL)
		bk_hub_route_add(route, c);
	else
		errno = ENOMEM;
	return (c);
}

struct bk_hub_call *
bk_hub_request_topic(struct bk_hub *h, const struct bk_hub_request *request,
    bk_hub_done_cb *cb, void *arg)
{
	uint64_t hash;

	return (bk_hub_request_route(h,
	    bk_hub_route_of(h, request->topic, &hash), request, cb, arg));
}

int
bk_hub_unsubscribe(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber, bk_hub_done_cb *cb, void *arg)
{
	const struct bk_hub_request r = {
	    .type = BK_HUB_REQ_UNSUBSCRIBE,
	    .topic = topic,
	    .subscriber = subscriber,
	};

	if (!bk_hub_names_fit(topic, subscriber)) {
		errno = EMSGSIZE;
		return (-1);
	}
	return (bk_hub_request_topic(h, &r, cb, arg) != NULL ? 0 : -1);
}

static int
send_quiet(struct bk_hub *h, struct bk_hub_request r, bk_hub_done_cb *cb,
    void *arg)
{
	if (!bk_hub_names_fit(r.topic, r.subscriber)) {
		errno = EMSGSIZE;
		return (-1);
	}
	r.sub_flags |= BK_SUB_EXTENDED | BK_SUB_QUIET;
	return (bk_hub_request_topic(h, &r, cb, arg) != NULL ? 0 : -1);
}

int
bk_hub_check_retained(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber, bk_hub_done_cb *cb, void *arg)
{
	return (send_quiet(h,
	    (struct bk_hub_request){.type = BK_HUB_REQ_CHECK,
		.topic = topic,
		.subscriber = subscriber,
		.mode = BK_HUB_ATTACH},
	    cb, arg));
}

int
bk_hub_predict_refusal(struct bk_hub *h, struct bk_bytes topic,
    bool is_encrypted, bk_hub_done_cb *cb, void *arg)
{
	/* The request's format requires a subscriber, which the hub ignores. */
	return (send_quiet(h,
	    (struct bk_hub_request){.type = BK_HUB_REQ_CHECK,
		.topic = topic,
		.subscriber = bk_text_bytes("-"),
		.mode = BK_HUB_ATTACH,
		.sub_flags = BK_SUB_PREDICT,
		.prefs.is_encrypted = is_encrypted,
		.needs_features = true},
	    cb, arg));
}

int
bk_hub_retain(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber, bk_hub_done_cb *cb, void *arg)
{
	return (send_quiet(h,
	    (struct bk_hub_request){.type = BK_HUB_REQ_SUBSCRIBE,
		.topic = topic,
		.subscriber = subscriber,
		.mode = BK_HUB_CREATE_OR_ATTACH},
	    cb, arg));
}

/* Return the request queue for the hub at `address`, or for any hub if
 * `address` is NULL. */
static struct bk_hub_route *
route_to(struct bk_hub *h, const char *address)
{
	struct bk_hub_link *link;

	if (address == NULL)
		return (h->any);
	link = bk_hub_link_get(h, bk_text_bytes(address));
	if (link == NULL)
		return (NULL);
	if (link->own == NULL) {
		link->own = bk_hub_route_new(h, (struct bk_bytes){NULL, 0});
		if (link->own != NULL)
			bk_hub_route_link(link->own, link);
	}
	return (link->own);
}

int
bk_hub_send_query(struct bk_hub *h, const char *address,
    const struct bk_hub_request *request, bk_hub_done_cb *cb, void *arg)
{
	enum bk_hub_destination to = bk_hub_types[request->type].destination;
	struct bk_hub_call *c = NULL;

	if (to == BK_TO_SHARD)
		c = bk_hub_request_route(h,
		    bk_hub_route_of_shard(h, request->shard), request, cb, arg);
	else if (to == BK_TO_ANY)
		c = bk_hub_request_route(h, route_to(h, address), request, cb,
		    arg);
	else if (request->topic.len > 0 && request->topic.len <= BK_TOPIC_MAX)
		c = bk_hub_request_topic(h, request, cb, arg);
	else
		errno = EMSGSIZE;
	return (c != NULL ? 0 : -1);
}
