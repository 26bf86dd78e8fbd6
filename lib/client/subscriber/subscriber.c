/* subscriber.c - attaches to the topics of a subscription, and closes them. */
#include "client/subscriber/subscriber.h"

#include "client/hub/hub_consumer.h"
#include "client/hub/hub_match.h"
#include "client/subscriber/sub_rules.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct bk_subscriber {
	struct bk_hub *hub;
	struct bk_subscriber_params params;
	struct bk_subscriber_events events;
	void *arg;
	struct bk_hub_match *match;
	LIST_HEAD(, bk_sub_topic) topics;
	/* ready() waits for the list of topics, and for `awaited` of them. */
	bool is_listed, is_ready, has_failed;
	size_t awaited;
	/* The state of bk_subscriber_close(). */
	size_t closing;
	enum bk_status close_status;
	void (*closed)(void *arg, enum bk_status status);
	void *closed_arg;
	uint8_t names[];
};

static void
fail(void *subscriber, enum bk_status status, const char *why)
{
	struct bk_subscriber *s = subscriber;

	if (s->has_failed)
		return;
	s->has_failed = true;
	s->events.failed(s->arg, status, why);
}

static void
announce_if_ready(struct bk_subscriber *s)
{
	if (s->is_ready || s->has_failed || !s->is_listed || s->awaited > 0)
		return;
	s->is_ready = true;
	s->events.ready(s->arg);
}

/* The hubs store a consumer's window, so each consumer must state its own. */
static struct bk_hub_prefs
prefs_of(const struct bk_subscriber *s)
{
	return ((struct bk_hub_prefs){.has_window = !s->params.is_shared,
	    .window = s->params.window});
}

/* The functions below handle one topic. */

static int
attach(struct bk_sub_topic *t)
{
	struct bk_subscriber *s = t->subscriber;
	const struct bk_hub_sub_params p = {
	    .topic = t->name,
	    .subscriber = s->params.name.subscriber,
	    .mode =
		bk_sub_mode(BK_HUB_CREATE_OR_ATTACH, s->params.name.is_pattern),
	    .force = s->params.force,
	    .prefs = prefs_of(s),
	};

	bk_hub_sub_free(t->sub);
	t->sub = bk_hub_subscribe(s->hub, &p, &s->events.delivery, t);
	if (t->sub == NULL)
		return (-1);
	/* Consumers free a full disk, so the default must not lock them out. */
	if (s->params.window == 0)
		bk_hub_allow_stored_window(t->sub);
	return (0);
}

/* Return 0, or -1 with errno. */
static int
add_topic(struct bk_subscriber *s, struct bk_bytes name, bool is_awaited)
{
	struct bk_sub_topic *t = calloc(1, s->params.topic_size + name.len + 1);

	if (t == NULL)
		return (-1);
	t->owner = s->arg;
	t->subscriber = s;
	t->name.data =
	    memcpy((char *)t + s->params.topic_size, name.data, name.len);
	t->name.len = name.len;
	t->seen = UINT64_MAX;
	if (attach(t) == -1) {
		free(t);
		return (-1);
	}
	t->is_awaited = is_awaited;
	s->awaited += is_awaited;
	LIST_INSERT_HEAD(&s->topics, t, link);
	return (0);
}

static void
remove_topic(struct bk_sub_topic *t)
{
	t->subscriber->events.removed(t);
	LIST_REMOVE(t, link);
	bk_hub_sub_free(t->sub);
	free(t);
}

static void
end_topic(struct bk_sub_topic *t, enum bk_status status)
{
	t->is_open = false;
	if (bk_sub_is_released(status, t->subscriber->params.name.is_pattern))
		remove_topic(t);
	else
		fail(t->subscriber, status, NULL);
}

static void
on_topic_ready(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct bk_sub_topic *t = arg;
	struct bk_subscriber *s = t->subscriber;

	if (status == BK_EUNREACHABLE && !t->is_awaited) {
		if (attach(t) == -1)
			fail(s, BK_ENOMEM, NULL);
		return;
	}
	s->awaited -= t->is_awaited;
	t->is_open = status == BK_OK;
	if (t->is_open)
		s->events.attached(t, response);
	else
		end_topic(t, status);
	announce_if_ready(s);
}

static void
on_topic_ended(void *arg, enum bk_status status)
{
	struct bk_sub_topic *t = arg;

	if (!bk_sub_reconnect(t->sub, status, t->is_paused))
		end_topic(t, status);
}

/* The functions below handle the pattern. */

static void
on_matches(void *arg)
{
	struct bk_subscriber *s = arg;
	struct bk_bytes name;
	bool is_new;

	while (!s->has_failed && bk_hub_match_next(s->match, &name, &is_new))
		if ((s->events.wants == NULL ||
			s->events.wants(s->arg, name)) &&
		    add_topic(s, name, !s->is_listed) == -1 && errno != EEXIST)
			fail(s, BK_ENOMEM, NULL);
}

static void
on_listed(void *arg)
{
	struct bk_subscriber *s = arg;

	s->is_listed = true;
	announce_if_ready(s);
}

static int
watch(struct bk_subscriber *s)
{
	static const struct bk_hub_match_events events = {
	    .readable = on_matches,
	    .listed = on_listed,
	    .ended = fail,
	};
	const struct bk_hub_match_params p = {
	    .pattern = s->params.name.topic,
	    .subscriber = s->params.name.subscriber,
	    .mode = BK_HUB_CREATE_OR_ATTACH,
	    .flags = BK_MATCH_WATCH |
		(s->params.is_shared ? BK_MATCH_SHARED : 0U) |
		(s->params.force ? BK_MATCH_FORCE : 0U),
	    .prefs = prefs_of(s),
	};

	s->match = bk_hub_match_new(s->hub, &p, &events, s);
	return (s->match != NULL ? 0 : -1);
}

struct bk_subscriber *
bk_subscriber_new(struct bk_hub *h, const struct bk_subscriber_params *params,
    const struct bk_subscriber_events *events, void *arg)
{
	struct bk_bytes topic = params->name.topic,
			name = params->name.subscriber;
	struct bk_subscriber *s = calloc(1, sizeof(*s) + topic.len + name.len);

	if (s == NULL)
		return (NULL);
	s->hub = h;
	s->params = *params;
	s->params.name.topic.data = memcpy(s->names, topic.data, topic.len);
	s->params.name.subscriber.data =
	    memcpy(s->names + topic.len, name.data, name.len);
	s->events = *events;
	s->events.delivery.ready = on_topic_ready;
	s->events.delivery.ended = on_topic_ended;
	s->arg = arg;
	s->is_listed = !params->name.is_pattern;
	if ((s->is_listed ? add_topic(s, topic, true) : watch(s)) == 0)
		return (s);
	free(s);
	return (NULL);
}

const struct bk_sub_name *
bk_subscriber_name(const struct bk_subscriber *s)
{
	return (&s->params.name);
}

static void
on_closed(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct bk_sub_topic *t = arg;
	struct bk_subscriber *s = t->subscriber;

	(void)response;
	if (s->close_status == BK_OK)
		s->close_status = status;
	if (--s->closing == 0)
		s->closed(s->closed_arg, s->close_status);
}

void
bk_subscriber_close(struct bk_subscriber *s, bool must_store,
    void (*done)(void *arg, enum bk_status status), void *arg)
{
	struct bk_sub_topic *t, *next;

	s->closed = done;
	s->closed_arg = arg;
	bk_hub_match_free(s->match);
	s->match = NULL;
	LIST_FOREACH_SAFE(t, &s->topics, link, next) {
		if (!t->is_open ||
		    (!must_store && !bk_hub_attachment(t->sub).active))
			remove_topic(t);
		else if (bk_hub_sub_close_at(t->sub, t->seen, on_closed, t) ==
		    0)
			s->closing++;
		else
			s->close_status = BK_ENOMEM;
	}
	if (s->closing == 0)
		done(arg, s->close_status);
}

void
bk_subscriber_free(struct bk_subscriber *s)
{
	struct bk_sub_topic *t, *next;

	if (s == NULL)
		return;
	bk_hub_match_free(s->match);
	LIST_FOREACH_SAFE(t, &s->topics, link, next)
		remove_topic(t);
	free(s);
}
