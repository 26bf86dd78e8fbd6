/*
 * sub_request.c - creates, measures and deletes subscriptions without attaching to them.
 *
 * Each operation sends one request to a topic, or to every topic of a pattern.
 */
#include "api/handle/consumer.h"

#include "base/log/log.h"
#include "client/hub/hub_match.h"
#include "client/subscriber/position.h"

#include <bsd/string.h>

#define PENDING_MAX 1024
#define NO_PER_TOPIC \
	"the hub does not support the setting per-topic; use hub-relay"
#define NO_START \
	"the hub does not support the setting seek or since; use hub-relay"

struct operation {
	struct bk_hubs *hubs;
	struct bk_sub_name name;
	unsigned match_flags;
	struct bk_hub_request request;
	/* Passes a status and a number to the receiver, which adds up the numbers. */
	bk_hub_done_cb *on_response;
	const char *refusal; /* The meaning of BK_EBADREQ. */
	uint64_t sum;

	/* The other members belong to run(). */
	struct bk_api_receiver *receiver;
	struct bk_hub_match *match;
	bool is_listed;
	enum bk_status status;
	char cause[BK_API_TEXT];
	struct bk_event progress;
};

static void
note(struct operation *o, enum bk_status status, const char *cause)
{
	if (o->status == BK_OK && cause != NULL)
		(void)strlcpy(o->cause, cause, sizeof(o->cause));
	if (o->status == BK_OK)
		o->status = status;
	bk_event_signal(&o->progress);
}

static void
on_result(void *arg, enum bk_status status, uint64_t number)
{
	struct operation *o = arg;

	o->sum += number;
	if (bk_sub_is_released(status, o->name.is_pattern))
		status = BK_OK;
	note(o, status, status == BK_EBADREQ ? o->refusal : NULL);
}

static void
on_matches(void *arg)
{
	note(arg, BK_OK, NULL);
}

static void
on_listed(void *arg, enum bk_status status, const char *why)
{
	struct operation *o = arg;

	o->is_listed = true;
	note(o, status, why);
}

static void
send_request(struct operation *o, struct bk_bytes topic)
{
	o->request.topic = topic;
	o->request.subscriber = o->name.subscriber;
	if (bk_hub_send_query(o->hubs->hub, NULL, &o->request, o->on_response,
		o->receiver) == 0)
		o->receiver->pending++;
	else
		o->status = BK_ENOMEM;
}

static void
begin(struct operation *o)
{
	static const struct bk_hub_match_events events = {
	    .readable = on_matches,
	    .ended = on_listed,
	};
	const struct bk_hub_match_params p = {
	    .pattern = o->name.topic,
	    .subscriber = o->name.subscriber,
	    .mode = BK_HUB_ATTACH,
	    .flags = o->match_flags,
	};

	o->is_listed = !o->name.is_pattern;
	if (o->is_listed)
		send_request(o, o->name.topic);
	else if ((o->match = bk_hub_match_new(o->hubs->hub, &p, &events, o)) ==
	    NULL)
		o->status = BK_ENOMEM;
}

static int
run(struct bk_api_call *call, struct operation *o)
{
	enum bk_status status;
	struct bk_bytes topic;
	bool is_new;

	if ((o->receiver = bk_api_receiver_new(call->c, on_result, o)) == NULL)
		return (bk_api_fail(call->why, BK_SYSTEM, "out of memory"));
	begin(o);
	while (
	    o->status == BK_OK && (!o->is_listed || o->receiver->pending > 0)) {
		if (!o->is_listed && o->receiver->pending < PENDING_MAX &&
		    bk_hub_match_next(o->match, &topic, &is_new))
			send_request(o, topic);
		else if ((status = bk_api_hubs_wait(call->c, o->hubs,
			      &o->progress, BK_FOREVER)) != BK_OK)
			o->status = status;
	}
	bk_hub_match_free(o->match);
	bk_api_receiver_release(o->receiver);
	return (bk_api_consumer_result(call->c, o->hubs, o->status,
	    *o->cause != '\0' ? o->cause : NULL, call->why));
}

/* Check the call, and run the operation with the connection's hub client. */
static int
run_call(struct bk_api_call *call, struct operation *o)
{
	int result = bk_api_consumer_check(call, BK_PATTERN, &o->name);

	if (result != BK_OK || (result = bk_api_need_hubs(call)) != BK_OK)
		return (result);
	o->hubs = call->c->hubs;
	return (run(call, o));
}

/* Apache's hubs take a quiet SUBSCRIBE for an ordinary one. The hub client then closes
 * the subscription, and the response to that has no preferences. */
static enum bk_status
check_support(enum bk_status status, const struct bk_hub_response *r)
{
	return (status == BK_OK && !r->has_prefs ? BK_EBADREQ : status);
}

static void
on_position(void *receiver, enum bk_status status,
    const struct bk_hub_response *r)
{
	bk_api_receiver_done(receiver, check_support(status, r),
	    status == BK_OK ? bk_hub_lag(r) : 0);
}

static struct operation
lag_query(const char *refusal)
{
	return ((struct operation){
	    .request = {.type = BK_HUB_REQ_SUBSCRIBE,
		.mode = BK_HUB_ATTACH,
		.sub_flags = BK_SUB_EXTENDED | BK_SUB_QUIET},
	    .on_response = on_position,
	    .refusal = refusal,
	});
}

/* Return BK_OK if a subscription exists, or BK_NOT_FOUND if it can be created at a start
 * position. Apache's hubs would create it at the end instead. */
static int
probe(struct bk_api_call *call, struct bk_hubs *hubs,
    const struct bk_sub_name *name)
{
	struct operation o = lag_query(NO_START);
	int result;

	o.hubs = hubs;
	o.name = *name;
	result = run(call, &o);
	if (result == BK_NOT_FOUND && bk_hub_is_apache(hubs->hub))
		return (bk_api_consumer_result(call->c, hubs, BK_EBADREQ,
		    NO_START, call->why));
	return (result);
}

static void
on_created(void *receiver, enum bk_status status,
    const struct bk_hub_response *r)
{
	bk_api_receiver_done(receiver,
	    status == BK_EEXIST ? BK_OK : check_support(status, r),
	    status == BK_OK && r->not_kept);
}

/* A hub creates and positions a subscription in one step, and a pattern is stored only
 * afterwards. An interrupted call can therefore be repeated. */
int
bk_api_consumer_start(struct bk_api_call *call, struct bk_hubs *hubs,
    const struct bk_sub_name *name, struct bk_api_start start)
{
	struct operation o = {
	    .hubs = hubs,
	    .name = *name,
	    .match_flags = BK_MATCH_LIVE,
	    .request = {.type = BK_HUB_REQ_SUBSCRIBE,
		.mode = BK_HUB_CREATE,
		.prefs = start.prefs,
		.needs_features = start.prefs.has_per_topic,
		.sub_flags = BK_SUB_EXTENDED | BK_SUB_QUIET,
		.seek = start.seek,
		.seek_to = start.seek_to},
	    .on_response = on_created,
	    .refusal = start.prefs.has_per_topic ? NO_PER_TOPIC : NO_START,
	};
	int result;

	if (start.seek == BK_SEEK_NONE)
		return (BK_OK);
	if (!name->is_pattern &&
	    (result = probe(call, hubs, name)) != BK_NOT_FOUND)
		return (result);
	result = run(call, &o);
	if (o.sum > 0)
		bk_log(BK_LOG_WARNING,
		    "%.*s: the setting since may miss messages that are no longer retained; "
		    "a retention rule keeps more",
		    (int)name->topic.len, (const char *)name->topic.data);
	return (result);
}

static int
measure(struct bk_api_call *call)
{
	struct operation o =
	    lag_query("the hub does not report the lag; use hub-relay");
	int result = run_call(call, &o);

	if (result == BK_OK && call->arg != NULL)
		*(uint64_t *)call->arg = o.sum;
	return (result);
}

int
bk_lag(struct bk_connection *connection, const char *topic,
    const char *subscriber, unsigned flags, uint64_t *lag)
{
	struct bk_api_call call = {.c = connection,
	    .name = topic,
	    .subscriber = subscriber,
	    .flags = flags,
	    .arg = lag};

	if (lag != NULL)
		*lag = 0;
	return (bk_api_call(&call, measure));
}

static void
on_deleted(void *receiver, enum bk_status status,
    const struct bk_hub_response *r)
{
	(void)r;
	bk_api_receiver_done(receiver, status, 0);
}

int
bk_api_consumer_delete(struct bk_api_call *call)
{
	struct operation o = {
	    .match_flags = BK_MATCH_REMOVE,
	    .request = {.type = BK_HUB_REQ_UNSUBSCRIBE},
	    .on_response = on_deleted,
	    .refusal =
		"the subscription belongs to a pattern; unsubscribe from the pattern",
	};

	return (run_call(call, &o));
}

int
bk_unsubscribe_pattern(struct bk_connection *connection, const char *pattern,
    const char *subscriber)
{
	struct bk_api_call call = {.c = connection,
	    .name = pattern,
	    .subscriber = subscriber,
	    .flags = BK_PATTERN};

	return (bk_api_call(&call, bk_api_consumer_delete));
}
