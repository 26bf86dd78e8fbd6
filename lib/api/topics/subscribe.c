/* subscribe.c - opens and closes the handle of a subscription. */
#include "api/topics/subscription_impl.h"

#include "client/hub/hub_consumer.h"
#include "format/print/sub_settings.h"

#include <bsd/string.h>
#include <errno.h>

static struct bk_api_outage *
outage_of(struct bk_subscription *s)
{
	return (s->is_pattern ? &s->own_outage : &s->inbox.c->outage);
}

static void
explain_wait(void *handle, char *why)
{
	struct bk_subscription *s = handle;

	/* The last message of the window may be on its way to the inbox. */
	if (s->received != s->arrived ||
	    !bk_api_window_explain(&s->window, s->acknowledged, why))
		(void)strlcpy(why, outage_of(s)->cause, BK_API_TEXT);
	if (*why == '\0' && s->discards)
		(void)strlcpy(why,
		    "nothing has arrived; the subscription discards messages by a stored filter or bound",
		    BK_API_TEXT);
}

static void
on_ready(void *arg)
{
	struct bk_subscription *s = arg;

	bk_event_signal(&s->answered);
}

static void
on_failed(void *arg, enum bk_status status, const char *cause)
{
	struct bk_subscription *s = arg;

	s->ended =
	    bk_api_consumer_result(s->inbox.c, s->hubs, status, cause, s->why);
	bk_inbox_end(&s->inbox, s->ended, s->why);
	bk_event_signal(&s->answered);
}

static void
on_attached(struct bk_sub_topic *t, const struct bk_hub_response *response)
{
	struct bk_subscription *s = t->owner;

	if (!s->is_pattern)
		s->topic = t;
	if (bk_sub_discards(&response->prefs))
		s->discards = true;
	bk_sub_warn_inherited(t->name,
	    bk_subscriber_name(s->subscriber)->subscriber, &response->prefs,
	    "run hub-sub", &s->warnings);
}

/* Detach this connection's open handle for the call's subscription, because the
 * hub notifies only other connections. End the handle with `status`; BK_OK
 * detaches only a handle that has already ended. */
static void
displace(const struct bk_api_call *call, enum bk_status status)
{
	const struct bk_sub_topic *t = bk_hub_sub_arg(call->c->hubs->hub,
	    bk_text_bytes(call->name), bk_text_bytes(call->subscriber));
	struct bk_subscription *s = t != NULL ? t->owner : NULL;

	if (s == NULL || !s->is_open || (status == BK_OK && s->ended == BK_OK))
		return;
	bk_api_subscription_acknowledge(s);
	bk_subscriber_free(s->subscriber);
	s->subscriber = NULL;
	if (s->ended == BK_OK)
		on_failed(s, status, NULL);
}

/* Set s->hubs to a hub client that sends a consumer's heartbeats. */
static int
open_client(struct bk_api_call *call, struct bk_subscription *s)
{
	static const struct bk_hub_events events = {
	    .outage = bk_api_outage_event};
	struct bk_api_outage *o = outage_of(s);
	int result = s->is_pattern ?
	    bk_api_open_hubs(call, &events, o, &s->hubs) :
	    bk_api_need_hubs(call);

	if (result != BK_OK)
		return (result);
	if (!s->is_pattern)
		s->hubs = call->c->hubs;
	if (o->is_watching)
		return (BK_OK);
	if ((s->is_pattern &&
		bk_api_outage_init(o, call->c, s->hubs->hub) == -1) ||
	    bk_hub_set_consumer(s->hubs->hub, 0, NULL, NULL) == -1)
		return (bk_api_fail(call->why, BK_SYSTEM, "out of memory"));
	bk_api_outage_watch(o);
	return (BK_OK);
}

static int
attach(struct bk_api_call *call, struct bk_subscription *s,
    const struct bk_sub_name *name)
{
	static const struct bk_subscriber_events events = {
	    .ready = on_ready,
	    .failed = on_failed,
	    .attached = on_attached,
	    .removed = bk_api_topic_removed,
	    .delivery = {.message = bk_api_topic_message,
		.skipped = bk_api_topic_skipped,
		.steered = bk_api_topic_steered},
	};
	const struct bk_subscriber_params p = {
	    .name = *name,
	    .force = (call->flags & BK_FENCE) != 0,
	    .window = s->window.size,
	    .is_encrypted = s->inbox.settings.keyring != NULL,
	    .topic_size = sizeof(struct bk_api_topic),
	};
	enum bk_status status;

	if (!s->is_pattern)
		displace(call, p.force ? BK_EFENCED : BK_OK);
	if ((s->subscriber = bk_subscriber_new(s->hubs->hub, &p, &events, s)) ==
	    NULL)
		status = errno == EEXIST ? BK_EHELD : BK_ENOMEM;
	else
		status = bk_api_hubs_wait(call->c, s->hubs, &s->answered,
		    BK_FOREVER);
	if (s->ended != BK_OK)
		return (bk_api_fail(call->why, s->ended, "%s", s->why));
	return (
	    bk_api_consumer_result(call->c, s->hubs, status, NULL, call->why));
}

/* Prepare the handle for an attempt to open it. detach() follows in any case. */
static int
prepare(struct bk_api_call *call, struct bk_subscription *s)
{
	s->is_pattern = (call->flags & BK_PATTERN) != 0;
	s->receipts.base = bk_receipts_base();
	s->inbox.explain = explain_wait;
	s->inbox.revise = bk_api_subscription_revise;
	s->acknowledge =
	    (struct bk_api_task){.run = bk_api_subscription_acknowledge,
		.arg = s};
	s->answered = (struct bk_event){0};
	s->ended = BK_OK;
	TAILQ_INIT(&s->paused);
	bk_inbox_reset(&s->inbox);
	s->ack_timer = bk_timer_new(call->c->loop, s->acknowledge.run, s);
	if (bk_api_window_init(&s->window, call->c, call->name,
		(uint32_t)s->inbox.settings.window) == -1 ||
	    s->ack_timer == NULL)
		return (bk_api_fail(call->why, BK_SYSTEM, "out of memory"));
	return (open_client(call, s));
}

static void
detach(struct bk_subscription *s)
{
	bk_receipts_fini(&s->receipts);
	bk_subscriber_free(s->subscriber);
	s->subscriber = NULL;
	if (s->is_pattern) {
		bk_api_outage_fini(&s->own_outage);
		bk_hubs_close(s->hubs);
	}
	s->hubs = NULL;
	bk_timer_free(s->ack_timer);
	bk_api_window_fini(&s->window);
	bk_inbox_stop(&s->inbox);
}

static int
open_subscription(struct bk_api_call *call)
{
	struct bk_subscription *s = call->arg;
	struct bk_api_start start = {0};
	struct bk_sub_name name;
	int result = bk_api_settings_load(call, &s->inbox.settings,
	    &(struct bk_api_extra_settings){.start = &start});

	if (result != BK_OK ||
	    (result = bk_api_consumer_check(call, BK_FENCE | BK_PATTERN,
		 &name)) != BK_OK)
		return (result);
	start.prefs.is_encrypted = s->inbox.settings.keyring != NULL;
	if ((result = prepare(call, s)) != BK_OK ||
	    (result = bk_api_consumer_start(call, s->hubs, &name, start)) !=
		BK_OK ||
	    (result = attach(call, s, &name)) != BK_OK)
		detach(s);
	s->is_open = result == BK_OK;
	return (result);
}

/* A pattern has its own hub client, whereas other handles share one. */
static bool
has_unsaved_acks(const struct bk_subscription *s)
{
	if (s->is_pattern)
		return (!bk_hub_acks_stored(s->hubs->hub));
	return (s->topic != NULL && !bk_hub_consumes_stored(s->topic->sub));
}

static int
close_subscription(struct bk_api_call *call)
{
	struct bk_subscription *s = call->arg;
	int result = BK_OK;

	s->is_open = false;
	bk_api_subscription_conclude(s);
	bk_inbox_stop(&s->inbox);
	if (s->subscriber != NULL)
		result = bk_api_consumer_close(call, s->hubs, s->subscriber,
		    has_unsaved_acks(s));
	s->subscriber = NULL;
	detach(s);
	if (s->ended == BK_NOT_FOUND)
		return (BK_OK);
	return (s->ended == BK_OK ?
		result :
		bk_api_fail(call->why, s->ended, "%s", s->why));
}

int
bk_subscribe(struct bk_connection *connection, const char *topic,
    const char *subscriber, unsigned flags, const char *settings,
    struct bk_subscription **subscription)
{
	struct bk_api_call call = {.c = connection,
	    .name = topic,
	    .subscriber = subscriber,
	    .flags = flags,
	    .settings = settings};
	int result;

	*subscription = bk_inbox_open(&call, sizeof(**subscription),
	    bk_api_subscription_resume, open_subscription, &result);
	return (result);
}

int
bk_subscription_close(struct bk_subscription *s)
{
	return (
	    s != NULL ? bk_inbox_close(&s->inbox, close_subscription) : BK_OK);
}

static int
unsubscribe(struct bk_api_call *call)
{
	int result = bk_api_consumer_delete(call);

	if (result == BK_OK)
		displace(call, BK_ENOENTRY);
	return (result);
}

int
bk_unsubscribe(struct bk_connection *connection, const char *topic,
    const char *subscriber)
{
	struct bk_api_call call = {.c = connection,
	    .name = topic,
	    .subscriber = subscriber};

	return (bk_api_call(&call, unsubscribe));
}
