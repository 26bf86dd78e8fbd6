/* topic.c - keeps the state of each topic, and frees idle ones to save memory. */
#include "hub-sub/subscribe/session_impl.h"

#include "base/log/log.h"
#include "client/hub/hub_consumer.h"
#include "hub-sub/subscribe/ack_tracker.h"
#include "hub-sub/subscribe/span.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

/* The shortest and longest delay between two searches for idle topics. */
#define SWEEP_MIN (250 * BK_MS)
#define SWEEP_MAX (60 * BK_SECOND)

void
topic_added(struct bk_sub_topic *base)
{
	struct session *s = base->owner;

	((struct topic *)base)->session = s;
	if (++s->nresident == s->sweep_at) {
		s->sweep_delay = SWEEP_MIN;
		bk_timer_set(s->sweep, 0);
	}
}

void
topic_removed(struct bk_sub_topic *base)
{
	struct topic *t = (struct topic *)base;

	t->session->nresident--;
	ack_tracker_free(t->tracker);
	span_free(t->span);
	bk_id_set_fini(&t->skipped);
	bk_id_set_fini(&t->expedited);
	free(t->filter);
	if (t->finished != NULL)
		bk_buf_fini(t->finished);
	free(t->finished);
}

struct bk_bytes
topic_name(const struct topic *t)
{
	return (t->base.name);
}

bool
topic_is_named(const struct topic *t)
{
	return (t->base.origin == BK_TOPIC_NAMED);
}

bool
topic_is_skipped(const struct topic *t)
{
	return (t->is_skipped);
}

bool
topic_is_halted(const struct topic *t)
{
	return (bk_hub_is_halted(t->base.sub));
}

bool
topic_has_ended(const struct topic *t)
{
	return (t->has_ended);
}

size_t
session_reserve_topic_data(struct session *s, size_t size)
{
	return (
	    bk_subscriber_reserve(s->topics, roundup(size, sizeof(uint64_t))));
}

void *
topic_data(struct topic *t, size_t key)
{
	return ((char *)t + key);
}

void
topic_ref(struct topic *t, size_t n)
{
	t->busy += (unsigned)n;
}

void
topic_unref(struct topic *t, size_t n)
{
	assert(t->busy >= n);
	t->busy -= (unsigned)n;
}

void
topics_sweep(void *arg)
{
	struct session *s = arg;
	struct topic *t, *next;

	for (t = bk_subscriber_next(s->topics, NULL); t != NULL; t = next) {
		next = bk_subscriber_next(s->topics, t);
		if (t->busy != 0 || t->beginning || t->worker_refs != 0)
			continue;
		if (t->has_ended)
			bk_sub_topic_remove(&t->base);
		else if (!t->is_skipped && !topic_awaits_search(t) &&
		    !s->ending && s->o->task == TASK_READ)
			bk_sub_topic_park(&t->base);
	}
	s->sweep_at = MAX(s->nresident + s->nresident / 4, RESIDENT_MAX) + 1;
	if (s->nresident > RESIDENT_MAX)
		bk_timer_set(s->sweep, s->sweep_delay);
	if (s->sweep_delay < SWEEP_MAX / 2)
		s->sweep_delay *= 2;
}

void
topic_end(struct topic *t, int status)
{
	struct destination *d = t->session->destination;
	bool was_halted = bk_hub_is_halted(t->base.sub);

	bk_sub_topic_detach(&t->base);
	t->has_ended = true;
	/* No event will end the pause now, so the jobs that wait for one must be dropped. */
	if (was_halted && status == 0 && d != NULL)
		d->ops->pause_changed(d, t);
	session_topic_ended(t->session, status);
}

static const char *
reason(const struct session *s, enum bk_status status)
{
	switch (status) {
	case BK_ENOENTRY:
		return ("no such subscription");
	case BK_EEXIST:
		return ("the subscription already exists");
	case BK_EHELD:
		if (s->o->shared &&
		    (s->o->seek != BK_SEEK_NONE || s->o->prefs.has_filter))
			return (
			    "the subscription is in use by another process; "
			    "a --shared consumer cannot join others with "
			    "--since, --seek, -n or a different --where; omit "
			    "that option or use --force");
		return ("the subscription is in use by another process; use "
			"--shared in every process to share it, or --force to "
			"take it over");
	case BK_EFENCED:
		return ("another process took over the subscription");
	case BK_EBADVERSION:
		if (s->o->shared && bk_buf_len(&s->o->order) > 0)
			return (
			    "the hub does not support --priority; use hub-relay 0.9.0 or later");
		if (s->o->prefs.has_per_topic)
			return (
			    "the hub does not support --per-topic, or --in-order with --shared; use hub-relay");
		if (s->o->drain)
			return (
			    "the hub does not support --drain; use hub-relay");
		if (s->o->shared)
			return (
			    "the hub does not support --shared; use hub-relay");
		return ("the hub does not support --since; use hub-relay");
	case BK_EINVAL:
		return ("the hub does not support the subscription's message "
			"filter");
	default:
		return (bk_hubs_status_text(s->hubs, status));
	}
}

void
report_failure(const struct session *s, struct bk_bytes name,
    enum bk_status status, const char *why)
{
	const char *subscriber = s->o->subscriber;

	bk_log(BK_LOG_ERROR, "%.*s%s%s: %s", (int)name.len,
	    (const char *)name.data, subscriber != NULL ? ": " : "",
	    subscriber != NULL ? subscriber : "",
	    why != NULL ? why : reason(s, status));
}

void
topic_report(const struct topic *t, enum bk_status status, const char *why)
{
	report_failure(t->session, topic_name(t), status, why);
}

void
topic_withdraw(struct topic *t, uint64_t id)
{
	if (id <= t->base.seen)
		t->base.seen = id - 1;
}

void
topic_resume(struct topic *t)
{
	if (!t->base.is_paused)
		return;
	t->base.is_paused = false;
	if (t->session->worker != NULL)
		session_wake(t->session);
	else
		bk_hub_sub_resume(t->base.sub);
}
