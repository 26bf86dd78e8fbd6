/* topic.c - keeps the list of topics, and frees idle ones to save memory. */
#include "hub-sub/topic.h"

#include "base/log.h"
#include "client/hub/hub_consumer.h"
#include "hub-sub/span.h"
#include "hub-sub/state.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* The shortest and longest delay between two searches for idle topics. */
#define SWEEP_MIN (250 * BK_MS)
#define SWEEP_MAX (60 * BK_SECOND)

struct topic *
topic_add(struct run *r, struct bk_bytes name)
{
	struct topic *t = calloc(1, sizeof(*t) + name.len);

	if (t == NULL) {
		run_out_of_memory(r);
		return (NULL);
	}
	t->run = r;
	t->len = name.len;
	memcpy(t->name, name.data, name.len);
	TAILQ_INSERT_TAIL(&r->topics, t, next);
	if (r->closing && r->unclosed == NULL)
		r->unclosed = t;
	if (++r->nresident == r->sweep_at) {
		r->sweep_delay = SWEEP_MIN;
		bk_timer_set(r->sweep, 0);
	}
	return (t);
}

void
topic_free(struct topic *t)
{
	bk_hub_sub_free(t->sub);
	ack_tracker_free(t->tracker);
	span_free(t->span);
	free(t->filter);
	if (t->finished != NULL)
		bk_buf_fini(t->finished);
	free(t->finished);
	free(t);
}

/* Prepare to free a topic that has ended or is idle, and return whether it may be
 * freed. An idle topic stays subscribed at the hub; only its subscription object
 * is freed, by bk_hub_sub_park(). */
static bool
release(struct topic *t)
{
	if (t->busy != 0 || t->beginning || t->worker_refs != 0)
		return (false);
	if (t->state == TOPIC_ENDED)
		return (true);
	if (t->state != TOPIC_ACTIVE || t->sub == NULL || t->is_skipped ||
	    t->run->ending || t->run->o->task != TASK_READ ||
	    t->run->worker != NULL || !bk_hub_sub_park(t->sub, t->run))
		return (false);
	t->sub = NULL;
	return (true);
}

void
topics_sweep(void *arg)
{
	struct run *r = arg;
	struct topic *t, *next;

	TAILQ_FOREACH_SAFE(t, &r->topics, next, next) {
		if (!release(t))
			continue;
		if (r->unclosed == t)
			r->unclosed = next;
		assert(r->nresident > 0 && t->njobs == 0);
		TAILQ_REMOVE(&r->topics, t, next);
		topic_free(t);
		r->nresident--;
	}
	r->sweep_at = r->nresident + r->nresident / 4 + RESIDENT_MAX;
	if (r->nresident > RESIDENT_MAX)
		bk_timer_set(r->sweep, r->sweep_delay);
	if (r->sweep_delay < SWEEP_MAX / 2)
		r->sweep_delay *= 2;
}

void
topic_end(struct topic *t, int status)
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
			    "--since, --seek, -n or a different --where; omit "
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

void
topic_consume(struct topic *t, uint64_t id)
{
	assert(t->run->worker == NULL);
	if (t->run->o->subscriber != NULL && t->sub != NULL)
		bk_hub_consume(t->sub, id);
}

void
topic_resume(struct topic *t)
{
	if (t->state != TOPIC_PAUSED)
		return;
	t->state = TOPIC_ACTIVE;
	if (t->run->worker != NULL)
		run_wake_worker(t->run);
	else
		bk_hub_sub_resume(t->sub);
}

uint64_t
topic_lag(const struct bk_hub_response *position)
{
	uint64_t done = position->consumed + position->finished;

	return (position->last > done ? position->last - done : 0);
}
