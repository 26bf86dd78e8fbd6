/*
 * topic.c - sends the requests for one topic and passes its messages on to
 * output.c or jobs.c.
 *
 * For --peek, hub-sub first queries the subscription's position. It then reads
 * from that position through a temporary subscription, which acknowledges
 * nothing. It stops at the message that was the newest when it subscribed.
 */
#include "hub-sub/topic.h"

#include "base/log.h"
#include "client/hub/hub_consumer.h"
#include "client/hub/hub_encrypt.h"
#include "config/keys/keyring_file.h"
#include "hub-sub/drain.h"
#include "hub-sub/hint.h"
#include "hub-sub/match.h"
#include "hub-sub/print.h"
#include "hub-sub/survey.h"
#include "hub-sub/worker.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

static const struct bk_hub_sub_events sub_events, worker_events,
    position_events;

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
	ack_tracker_free(t->tracker);
	free(t->filter);
	if (t->finished != NULL)
		bk_buf_fini(t->finished);
	free(t->finished);
	free(t);
}

bool
topic_release(struct topic *t)
{
	if (t->busy != 0 || t->beginning || t->worker_refs != 0)
		return (false);
	if (t->state == TOPIC_ENDED)
		return (true);
	if (t->state != TOPIC_ACTIVE || t->sub == NULL || t->run->ending ||
	    t->run->o->task != TASK_READ || t->run->worker != NULL ||
	    !bk_hub_sub_park(t->sub, t->run))
		return (false);
	t->sub = NULL;
	return (true);
}

/* The functions below stop work on a topic. */

static void
end_topic(struct topic *t, int status)
{
	bk_hub_sub_free(t->sub);
	t->sub = NULL;
	t->state = TOPIC_ENDED;
	run_topic_ended(t->run, status);
}

static const char *
reason(const struct run *r, enum bk_status status)
{
	switch (status) {
	case BK_ENOENTRY:
		return ("no such subscription");
	case BK_EEXIST:
		return ("the subscription already exists");
	case BK_EHELD:
		if (r->o->shared &&
		    (r->o->seek != BK_SEEK_NONE || r->o->prefs.has_filter))
			return (
			    "the subscription is in use by another process; "
			    "a --shared consumer cannot join others with "
			    "--since, --seek or a different --where; omit "
			    "that option or use --force");
		return ("the subscription is in use by another process; use "
			"--shared in every process to share it, or --force to "
			"take it over");
	case BK_EFENCED:
		return ("another process took over the subscription");
	case BK_EBADVERSION:
		if (r->o->drain)
			return (
			    "the hub does not support --drain; upgrade all hubs");
		if (r->o->shared)
			return ("the hub does not support --shared; upgrade "
				"all hubs");
		return ("the hub does not support --since; upgrade all hubs");
	case BK_EINVAL:
		return ("the hub does not support the subscription's message "
			"filter");
	default:
		return (bk_hubs_status_text(r->hubs, status));
	}
}

void
topic_report(const struct run *r, struct bk_bytes name, enum bk_status status,
    const char *why)
{
	const char *subscriber = r->o->subscriber;

	bk_log(BK_LOG_ERROR, "%.*s%s%s: %s", (int)name.len,
	    (const char *)name.data, subscriber != NULL ? ": " : "",
	    subscriber != NULL ? subscriber : "",
	    why != NULL ? why : reason(r, status));
}

static void
fail(struct topic *t, enum bk_status status)
{
	topic_report(t->run, topic_name(t), status, NULL);
	end_topic(t, bk_status_exit(status));
}

/* If the hub has removed a topic that matches a pattern, end the topic without
 * an error and return true. If the topic is recreated, matches_next() returns
 * it again. */
static bool
end_if_released(struct topic *t, enum bk_status status)
{
	if (status != BK_ENOENTRY ||
	    matches_count(t->run->o, topic_name(t)) == 0)
		return (false);
	end_topic(t, 0);
	return (true);
}

/* The functions below subscribe to a topic. */

/* End a topic whose request the hub client has refused with `error`. */
static void
refused(struct topic *t, int error)
{
	run_topic_started(t);
	if (error == EEXIST) /* the topic was listed twice */
		end_topic(t, 0);
	else
		fail(t, error == EMSGSIZE ? BK_ETOOBIG : BK_ENOMEM);
}

static void
subscribe(struct topic *t, struct bk_hub_sub_params *p,
    const struct bk_hub_sub_events *events)
{
	p->topic = topic_name(t);
	p->subscriber =
	    (p->flags & BK_SUB_LIVE) != 0 ? t->run->self : t->run->subscriber;
	t->sub = bk_hub_subscribe(t->run->hubs->hub, p, events, t);
	if (t->sub == NULL)
		refused(t, errno);
}

/* Subscribe and start receiving messages. With --peek or without -s, use a
 * temporary ("live") subscription that the hub does not store. */
static void
start_delivery(struct topic *t)
{
	const struct options *o = t->run->o;
	struct bk_hub_sub_params p = {
	    .mode = o->mode,
	    .force = o->force,
	    .prefs = o->prefs,
	    .seek = o->seek,
	    .seek_to = o->seek_to,
	};

	if (t->origin != TOPIC_NAMED)
		p.mode = BK_HUB_ATTACH;
	/* A topic that was created while hub-sub runs is read from its first
	 * message. A durable subscription already starts at that message, so
	 * only a temporary subscription needs a seek. */
	if (t->origin == TOPIC_CREATED)
		p.seek = o->subscriber != NULL ? BK_SEEK_NONE : BK_SEEK_START;
	if (o->subscriber == NULL || o->task == TASK_PEEK) {
		p.mode = BK_HUB_CREATE_OR_ATTACH;
		p.flags = BK_SUB_LIVE;
	}
	if (o->task == TASK_PEEK)
		p.flags |= BK_SUB_EXISTING;
	if (o->count == 0)
		p.flags |= BK_SUB_QUIET;
	if (t->positioned) {
		p.seek = BK_SEEK_ID;
		p.seek_to = t->seen + 1;
	}
	subscribe(t, &p, o->shared ? &worker_events : &sub_events);
}

/* Query the subscription's position without starting delivery. */
static void
query_position(struct topic *t)
{
	struct bk_hub_sub_params p = {
	    .mode = BK_HUB_ATTACH,
	    .flags = BK_SUB_QUIET,
	};

	subscribe(t, &p, &position_events);
}

static void
on_unsubscribed(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct topic *t = arg;
	char why[200];

	run_topic_started(t);
	/* The hub refuses a well-formed UNSUBSCRIBE only if the subscription
	 * was created by a --match pattern. Print the explanation that the hub
	 * has sent. */
	if (status == BK_EBADREQ && response != NULL &&
	    response->text.len > 0) {
		(void)snprintf(why, sizeof(why), "%.*s",
		    (int)response->text.len, (const char *)response->text.data);
		topic_report(t->run, topic_name(t), status, why);
		end_topic(t, EX_USAGE);
	} else if (status != BK_OK) {
		fail(t, status);
	} else {
		end_topic(t, 0);
	}
}

void
topic_begin(struct topic *t)
{
	struct run *r = t->run;

	t->state = TOPIC_ACTIVE;
	if (r->o->subscriber == NULL && r->o->task == TASK_READ)
		hint_no_subscription(t);
	if (r->o->task == TASK_UNSUBSCRIBE) {
		if (bk_hub_unsubscribe(r->hubs->hub, topic_name(t),
			r->subscriber, on_unsubscribed, t) == -1)
			refused(t, errno);
	} else if (r->o->task == TASK_LAG || r->o->task == TASK_SURVEY ||
	    hint_needs_position(t) ||
	    (r->o->task == TASK_PEEK && r->o->subscriber != NULL &&
		r->o->seek == BK_SEEK_NONE))
		query_position(t);
	else
		start_delivery(t);
}

/* The functions below handle the hub client's subscription callbacks. */

/* Copy the subscription's filter, so that --peek shows only the messages that
 * the subscriber would get. */
static int
copy_filter(struct topic *t, const struct bk_hub_prefs *prefs)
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

/* Copy the ranges of acknowledged ids, so that --peek can omit those messages. */
static int
copy_finished(struct topic *t, struct bk_bytes ranges)
{
	if (ranges.len == 0)
		return (0);
	if ((t->finished = calloc(1, sizeof(*t->finished))) == NULL)
		return (-1);
	return (bk_buf_put(t->finished, ranges.data, ranges.len));
}

/* Return true if --peek omits a message, because the subscriber would not get it. */
static bool
is_omitted(struct topic *t, const struct bk_hub_message *m)
{
	struct bk_cursor c;
	uint64_t first;

	while (t->finished != NULL && bk_buf_len(t->finished) > 0) {
		bk_cursor_init(&c, bk_buf_head(t->finished),
		    bk_buf_len(t->finished));
		if ((first = bk_cursor_varint(&c)) == 0 || m->id < first)
			break;
		if (m->id <= bk_cursor_varint(&c))
			return (true);
		bk_buf_consume(t->finished,
		    bk_buf_len(t->finished) - bk_cursor_left(&c));
	}
	return (t->filter != NULL &&
	    !bk_hub_filter_passes((struct bk_bytes){t->filter, t->filter_len},
		m->header));
}

uint64_t
topic_lag(const struct bk_hub_response *position)
{
	uint64_t done = position->consumed + position->finished;

	return (position->last > done ? position->last - done : 0);
}

static void
on_position(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct topic *t = arg;

	if (t->run->survey != NULL) {
		int verdict = survey_topic(t, status, response);

		run_topic_started(t);
		end_topic(t, verdict);
		return;
	}
	if (status == BK_ENOENTRY)
		hint_no_subscription(t);
	if (t->run->o->task == TASK_READ && status != BK_EUNREACHABLE) {
		/* The subscription's position was queried only to decide
		 * whether to warn the user. Subscribe now even if the query
		 * failed; the SUBSCRIBE request reports any error that
		 * persists. */
		t->first_pending = status == BK_OK ? response->consumed + 1 : 0;
		bk_hub_sub_free(t->sub);
		t->sub = NULL;
		start_delivery(t);
		return;
	}
	if (status != BK_OK) {
		run_topic_started(t);
		if ((t->origin == TOPIC_NAMED || !end_if_released(t, status)) &&
		    !run_retry_topic(t, status, response))
			fail(t, status);
		return;
	}
	if (t->run->o->task == TASK_PEEK) {
		t->seen = response->consumed;
		t->positioned = true;
		status = copy_filter(t, &response->prefs) == 0 &&
			copy_finished(t, response->jobs) == 0 ?
		    BK_OK :
		    BK_ENOMEM;
		bk_hub_sub_free(t->sub);
		t->sub = NULL;
		if (status != BK_OK) {
			run_topic_started(t);
			fail(t, status);
			return;
		}
		start_delivery(t);
		return;
	}
	run_topic_started(t);
	print_lag(t->run->o, t, topic_lag(response));
	end_topic(t, 0);
}

/* Warn that --since may miss messages, because the hub has already deleted the
 * messages up to the id `removed`. */
static void
warn_incomplete(const struct topic *t, uint64_t removed)
{
	if (++t->run->incomplete <= WARNINGS_MAX)
		bk_log(BK_LOG_WARNING,
		    "%.*s: no message before id %" PRIu64
		    " is retained, so --since may miss earlier messages; "
		    "use hub-pub --keep to retain more",
		    (int)t->len, (const char *)t->name, removed + 1);
	else if (t->run->incomplete == WARNINGS_MAX + 1)
		bk_log(BK_LOG_WARNING,
		    "--since may also miss messages that are no longer "
		    "retained in other topics; further warnings of this kind "
		    "are suppressed");
}

/* End --peek for a topic that does not exist. That is not an error, because the
 * hubs remove topics that are empty and unused. */
static void
end_missing(struct topic *t)
{
	if (t->run->o->hints || t->run->o->seek == BK_SEEK_TIME)
		bk_log(BK_LOG_WARNING, "%.*s: no such topic", (int)t->len,
		    (const char *)t->name);
	hint_no_subscription(t);
	end_topic(t, 0);
}

static void
on_ready(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct topic *t = arg;
	struct run *r = t->run;

	run_topic_started(t);
	if (t->origin != TOPIC_NAMED && end_if_released(t, status))
		return;
	if (status == BK_ENOENTRY && r->o->task == TASK_PEEK) {
		end_missing(t);
		return;
	}
	if ((status == BK_EHELD || status == BK_ENOENTRY ||
		status == BK_EUNREACHABLE) &&
	    run_retry_topic(t, status, response))
		return;
	/* With --create, report "already exists" rather than "in use" when
	 * another process is using the subscription. */
	if (status == BK_EHELD && r->o->mode == BK_HUB_CREATE)
		status = BK_EEXIST;
	if (status == BK_OK && r->drain != NULL && !bk_hub_keeps_jobs(t->sub))
		status = BK_EBADVERSION;
	if (status != BK_OK) {
		fail(t, status);
		return;
	}
	if (response->not_kept)
		warn_incomplete(t, response->consumed);
	hint_moved(t, response->consumed);
	t->last = response->last;
	if (!t->positioned)
		r->behind += topic_lag(response);
	if (topic_lag(response) > 0)
		drain_expect(t);
	if (r->o->count == 0 ||
	    (r->o->task == TASK_PEEK && response->consumed >= t->last))
		end_topic(t, 0);
}

/* Decrypt a message. On failure, shut down hub-sub and return false. The
 * message then stays unacknowledged until the user runs hub-sub with the right
 * key, or skips the message with --seek. */
static bool
decrypt(struct topic *t, struct bk_hub_message *m)
{
	struct bk_keyring *keyring = t->run->o->keyring;
	enum bk_status status = bk_hub_decrypt(keyring, topic_name(t), m);

	if (status == BK_OK)
		return (true);
	bk_log(BK_LOG_ERROR, "%.*s: message %" PRIu64 ": %s", (int)t->len,
	    (char *)t->name, m->id, bk_decrypt_status_text(keyring, status));
	run_end(t->run, bk_status_exit(status));
	return (false);
}

/* If --peek has reached the last message that it must print, stop reading the
 * topic and return true. */
static bool
end_if_peek_complete(struct topic *t)
{
	if (t->run->o->task != TASK_PEEK || t->seen < t->last)
		return (false);
	end_topic(t, 0);
	return (true);
}

bool
topic_take(void *arg, const struct bk_hub_response *delivery)
{
	struct bk_hub_response opened;
	struct topic *t = arg;
	struct run *r = t->run;
	uint64_t id = delivery->message.id;
	bool more;

	if (r->ending || r->left == 0)
		return (false);
	if (is_omitted(t, &delivery->message)) {
		t->seen = id;
		return (!end_if_peek_complete(t));
	}
	if (r->o->keyring != NULL ||
	    (delivery->message.header.len > 0 &&
		bk_hub_header_encrypted(delivery->message.header))) {
		opened = *delivery;
		if (!decrypt(t, &opened.message))
			return (false);
		delivery = &opened;
	}
	t->seen = id;
	t->positioned = true;
	r->taken++;
	if (r->left > 0)
		r->left--;
	drain_expect(t);
	more = r->destination->ops->take(r->destination, t, delivery);
	/* A worker's job may yet go back to the hub; see worker_conclude(). */
	if (r->left == 0 && (r->worker == NULL || !options_has_jobs(r->o))) {
		run_end(r, 0);
		return (false);
	}
	if (end_if_peek_complete(t))
		return (false);
	if (!more && t->state == TOPIC_ACTIVE)
		t->state = TOPIC_PAUSED;
	return (more);
}

/* Fast path: pass several consecutive message bodies to the destination, and
 * return how many it accepted. Messages that need individual handling are left
 * to topic_take(): all messages with --peek or --seal, and the message that
 * reaches --count. */
static size_t
on_bodies(void *arg, uint64_t first, const struct bk_bytes *bodies, size_t n)
{
	struct topic *t = arg;
	struct run *r = t->run;

	if (r->ending || r->left == 0 || r->o->task != TASK_READ ||
	    r->o->keyring != NULL || r->destination->ops->take_bodies == NULL)
		return (0);
	if (r->left > 0 && (uint64_t)r->left <= n)
		n = (size_t)r->left - 1;
	if ((n = r->destination->ops->take_bodies(r->destination, t, first,
		 bodies, n)) == 0)
		return (0);
	t->seen = first + n - 1;
	r->taken += n;
	if (r->left > 0)
		r->left -= (int64_t)n;
	return (n);
}

static void
on_ended(void *arg, enum bk_status status)
{
	struct topic *t = arg;

	/* Keep reconnecting, however long the hubs are down. */
	if (status == BK_EUNREACHABLE) {
		bk_log(BK_LOG_INFO,
		    "%.*s: timed out waiting for a hub; subscribing again",
		    (int)t->len, (char *)t->name);
		bk_hub_sub_retry(t->sub);
		if (t->state == TOPIC_ACTIVE)
			bk_hub_sub_resume(t->sub);
		return;
	}
	if (end_if_released(t, status))
		return;
	topic_report(t->run, topic_name(t), status,
	    status == BK_ENOENTRY ? "the subscription no longer exists" : NULL);
	end_topic(t, bk_status_exit(status));
}

/* Handle a notice that the hub has lost the messages with ids above `received`,
 * up to and including `last`. If --peek is waiting for one of them as its final
 * message, stop now instead of waiting forever. */
static void
on_skipped(void *arg, uint64_t received, uint64_t last)
{
	struct topic *t = arg;

	if (last >= t->last && received < t->last) {
		t->last = received;
		(void)end_if_peek_complete(t);
	}
}

static void *
on_unparked(void *owner, struct bk_hub_sub *sub, struct bk_bytes name)
{
	struct topic *t = NULL;

	if (sub == NULL)
		run_out_of_memory(owner);
	else if ((t = run_add_topic(owner, name)) != NULL)
		t->sub = sub;
	return (t);
}

static const struct bk_hub_sub_events sub_events = {
    .unparked = on_unparked,
    .skipped = on_skipped,
    .ready = on_ready,
    .message = topic_take,
    .bodies = on_bodies,
    .ended = on_ended,
};

static const struct bk_hub_sub_events worker_events = {
    .ready = on_ready,
    .message = worker_receive,
    .holding = worker_holding,
    .kept = worker_kept,
    .ended = on_ended,
};

static const struct bk_hub_sub_events position_events = {
    .ready = on_position,
    .message = topic_take,
    .ended = on_ended,
};

/* The functions below let output.c and jobs.c acknowledge messages and resume a
 * paused topic. */

void
topic_consume(struct topic *t, uint64_t id)
{
	if (t->run->worker != NULL)
		worker_acknowledge(t, id);
	else if (t->run->o->subscriber != NULL && t->sub != NULL)
		bk_hub_consume(t->sub, id);
}

void
topic_resume(struct topic *t)
{
	if (t->state != TOPIC_PAUSED)
		return;
	t->state = TOPIC_ACTIVE;
	if (t->run->worker != NULL)
		worker_schedule(t->run->worker);
	else
		bk_hub_sub_resume(t->sub);
}

/* The functions below close a topic's subscription. */

static void
on_closed(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct topic *t = arg;

	(void)response;
	t->state = TOPIC_ENDED;
	run_closed(t->run, status);
}

bool
topic_close(struct topic *t)
{
	if (t->beginning || t->run->o->subscriber == NULL ||
	    t->run->o->task != TASK_READ)
		return (false);
	/* Do not wait for a hub that has nothing to store. */
	if (t->sub != NULL && !bk_hub_attachment(t->sub).active &&
	    t->run->acks_stored)
		return (false);
	return (t->sub != NULL && bk_hub_sub_close(t->sub, on_closed, t) == 0);
}
