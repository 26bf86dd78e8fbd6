/*
 * topic.c - sends the requests for one topic and passes its messages to the
 * sink.
 *
 * To peek at a subscription, hub-sub first queries its position. It then reads
 * from there as a live subscriber, which acknowledges nothing, up to the
 * message that was last at the start.
 */
#include "hub-sub/topic.h"

#include "base/log.h"
#include "client/hub/hub_seal.h"
#include "hub-sub/print.h"
#include "tool/keys/seal_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static const struct bk_hub_sub_events sub_events, place_events;

struct topic *
topic_new(struct run *r, struct bk_bytes name)
{
	struct topic *t = calloc(1, sizeof(*t) + name.len);

	if (t == NULL)
		return (NULL);
	t->run = r;
	t->len = name.len;
	memcpy(t->name, name.data, name.len);
	return (t);
}

void
topic_free(struct topic *t)
{
	bk_hub_sub_free(t->sub);
	marks_free(t->marks);
	free(t->filter);
	free(t);
}

/* Ending a topic. */

static void
over(struct topic *t, int status)
{
	bk_hub_sub_free(t->sub);
	t->sub = NULL;
	t->state = TOPIC_OVER;
	run_topic_over(t->run, status);
}

static const char *
reason(enum bk_status status)
{
	switch (status) {
	case BK_ENOENTRY:
		return ("no such subscription");
	case BK_EEXIST:
		return ("the subscription already exists");
	case BK_EHELD:
		return ("the subscription is in use by another process; use "
			"--force to take it over");
	case BK_EFENCED:
		return ("another process took over the subscription");
	case BK_EINVAL:
		return ("the hub does not support the subscription's message "
			"filter");
	default:
		return (bk_status_text(status));
	}
}

static void
fail(struct topic *t, enum bk_status status)
{
	const char *subscriber = t->run->o->subscriber;

	bk_log(BK_LOG_ERROR, "%.*s%s%s: %s", (int)t->len, (char *)t->name,
	    subscriber != NULL ? ": " : "",
	    subscriber != NULL ? subscriber : "", reason(status));
	over(t, bk_status_exit(status));
}

/* Subscribing. */

static void
subscribe(struct topic *t, struct bk_hub_sub_params *p,
    const struct bk_hub_sub_events *events)
{
	p->topic = topic_name(t);
	p->subscriber =
	    (p->flags & BK_SUB_LIVE) != 0 ? t->run->self : t->run->subscriber;
	t->sub = bk_hub_subscribe(t->run->hubs->hub, p, events, t);
	if (t->sub != NULL)
		return;
	run_begun(t);
	if (errno == EEXIST) /* the topic was listed twice */
		over(t, 0);
	else
		fail(t, errno == EMSGSIZE ? BK_ETOOBIG : BK_ENOMEM);
}

/* Request messages, on a subscription or live. */
static void
deliver(struct topic *t)
{
	const struct options *o = t->run->o;
	struct bk_hub_sub_params p = {
	    .mode = o->mode,
	    .force = o->force,
	    .prefs = o->prefs,
	    .seek = o->seek,
	    .seek_to = o->seek_to,
	};

	if (o->subscriber == NULL || o->task == TASK_PEEK) {
		p.mode = BK_HUB_CREATE_OR_ATTACH;
		p.flags = BK_SUB_LIVE;
	}
	if (o->count == 0)
		p.flags |= BK_SUB_QUIET;
	if (t->placed) {
		p.seek = BK_SEEK_ID;
		p.seek_to = t->seen + 1;
	}
	subscribe(t, &p, &sub_events);
}

/* Query the subscription's position without starting delivery. */
static void
ask_place(struct topic *t)
{
	struct bk_hub_sub_params p = {
	    .mode = BK_HUB_ATTACH,
	    .flags = BK_SUB_QUIET,
	};

	subscribe(t, &p, &place_events);
}

static void
on_unsubscribed(void *arg, enum bk_status status,
    const struct bk_hub_response *answer)
{
	struct topic *t = arg;

	(void)answer;
	run_begun(t);
	if (status == BK_OK)
		over(t, 0);
	else
		fail(t, status);
}

void
topic_begin(struct topic *t)
{
	struct run *r = t->run;

	t->state = TOPIC_FLOWS;
	if (r->o->task == TASK_UNSUBSCRIBE) {
		if (bk_hub_unsubscribe(r->hubs->hub, topic_name(t),
			r->subscriber, on_unsubscribed, t) == 0)
			return;
		run_begun(t);
		fail(t, errno == EMSGSIZE ? BK_ETOOBIG : BK_ENOMEM);
	} else if (r->o->task == TASK_LAG ||
	    (r->o->task == TASK_PEEK && r->o->subscriber != NULL &&
		r->o->seek == BK_SEEK_NONE))
		ask_place(t);
	else
		deliver(t);
}

/* Events. */

/*
 * Copy the subscription's filter, so that --peek shows only the messages that
 * the subscriber would get.
 */
static int
take_filter(struct topic *t, const struct bk_hub_prefs *prefs)
{
	if (!prefs->has_filter || prefs->filter.len == 0 ||
	    prefs->options.len == 0)
		return (0);
	if ((t->filter = malloc(prefs->options.len)) == NULL)
		return (-1);
	memcpy(t->filter, prefs->options.data, prefs->options.len);
	t->filter_len = prefs->options.len;
	return (0);
}

static void
on_place(void *arg, enum bk_status status, const struct bk_hub_response *answer)
{
	struct topic *t = arg;

	if (status != BK_OK) {
		run_begun(t);
		if (!run_again(t))
			fail(t, status);
		return;
	}
	if (t->run->o->task == TASK_PEEK) {
		t->seen = answer->consumed;
		t->placed = true;
		status =
		    take_filter(t, &answer->prefs) == 0 ? BK_OK : BK_ENOMEM;
		bk_hub_sub_free(t->sub);
		t->sub = NULL;
		if (status != BK_OK) {
			run_begun(t);
			fail(t, status);
			return;
		}
		deliver(t);
		return;
	}
	run_begun(t);
	print_lag(t->run->o, t,
	    answer->last > answer->consumed ? answer->last - answer->consumed :
					      0);
	over(t, 0);
}

static void
on_ready(void *arg, enum bk_status status, const struct bk_hub_response *answer)
{
	struct topic *t = arg;
	struct run *r = t->run;

	run_begun(t);
	t->standby = status == BK_EHELD || status == BK_ENOENTRY ||
	    (status == BK_EUNREACHABLE && t->standby);
	if (t->standby && run_again(t))
		return;
	/* For --create, a subscription that is in use already exists. */
	if (status == BK_EHELD && r->o->mode == BK_HUB_CREATE)
		status = BK_EEXIST;
	if (status != BK_OK) {
		fail(t, status);
		return;
	}
	t->last = answer->last;
	if (!t->placed && t->last > answer->consumed)
		r->behind += t->last - answer->consumed;
	if (r->o->count == 0 ||
	    (r->o->task == TASK_PEEK && answer->consumed >= t->last))
		over(t, 0);
}

/*
 * Decrypt a message, or end the run if that fails. The message then stays
 * unacknowledged until a consumer has the key or seeks past it.
 */
static bool
unseal(struct topic *t, struct bk_hub_message *m)
{
	struct bk_seal *seal = t->run->o->seal;
	enum bk_status status = bk_hub_unseal(seal, topic_name(t), m);

	if (status == BK_OK)
		return (true);
	bk_log(BK_LOG_ERROR, "%.*s: message %" PRIu64 ": %s", (int)t->len,
	    (char *)t->name, m->id, bk_unseal_text(seal, status));
	run_end(t->run, bk_status_exit(status));
	return (false);
}

/* End the topic and return true if --peek has reached its last message. */
static bool
is_looked_through(struct topic *t)
{
	if (t->run->o->task != TASK_PEEK || t->seen < t->last)
		return (false);
	over(t, 0);
	return (true);
}

static bool
on_message(void *arg, const struct bk_hub_response *delivery)
{
	struct bk_hub_response opened;
	struct topic *t = arg;
	struct run *r = t->run;
	uint64_t id = delivery->message.id;
	bool more;

	if (r->ending || r->left == 0)
		return (false);
	if (t->filter != NULL &&
	    !bk_hub_filter_passes((struct bk_bytes){t->filter, t->filter_len},
		delivery->message.header)) {
		t->seen = id;
		return (!is_looked_through(t));
	}
	if (r->o->seal != NULL ||
	    bk_hub_header_sealed(delivery->message.header)) {
		opened = *delivery;
		if (!unseal(t, &opened.message))
			return (false);
		delivery = &opened;
	}
	t->seen = id;
	t->placed = true;
	r->taken++;
	if (r->left > 0)
		r->left--;
	more = r->sink->ops->take(r->sink, t, delivery);
	if (r->left == 0) {
		run_end(r, 0);
		return (false);
	}
	if (is_looked_through(t))
		return (false);
	if (!more && t->state == TOPIC_FLOWS)
		t->state = TOPIC_PAUSED;
	return (more);
}

static void
on_ended(void *arg, enum bk_status status)
{
	struct topic *t = arg;

	/* A subscriber keeps reconnecting, however long the hubs are down. */
	if (status == BK_EUNREACHABLE) {
		bk_log(BK_LOG_INFO,
		    "%.*s: timed out waiting for a hub; subscribing again",
		    (int)t->len, (char *)t->name);
		bk_hub_sub_retry(t->sub);
		if (t->state == TOPIC_FLOWS)
			bk_hub_sub_resume(t->sub);
		return;
	}
	fail(t, status);
}

/* A peek must not wait for a last message that is lost. */
static void
on_skipped(void *arg, uint64_t received, uint64_t last)
{
	struct topic *t = arg;

	if (last >= t->last && received < t->last) {
		t->last = received;
		(void)is_looked_through(t);
	}
}

static const struct bk_hub_sub_events sub_events = {
    .skipped = on_skipped,
    .ready = on_ready,
    .message = on_message,
    .ended = on_ended,
};

static const struct bk_hub_sub_events place_events = {
    .ready = on_place,
    .message = on_message,
    .ended = on_ended,
};

/* Functions that sinks call. */

void
topic_consume(struct topic *t, uint64_t id)
{
	if (t->run->o->subscriber != NULL && t->sub != NULL)
		bk_hub_consume(t->sub, id);
}

void
topic_resume(struct topic *t)
{
	if (t->state != TOPIC_PAUSED)
		return;
	t->state = TOPIC_FLOWS;
	bk_hub_sub_resume(t->sub);
}

/* Closing. */

static void
on_closed(void *arg, enum bk_status status,
    const struct bk_hub_response *answer)
{
	struct topic *t = arg;

	(void)answer;
	run_closed(t->run, status);
}

bool
topic_close(struct topic *t)
{
	if (t->beginning || t->run->o->subscriber == NULL ||
	    t->run->o->task != TASK_READ)
		return (false);
	return (t->sub != NULL && bk_hub_sub_close(t->sub, on_closed, t) == 0);
}
