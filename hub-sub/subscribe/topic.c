/* topic.c - keeps the list of topics, and frees idle ones to save memory. */
#include "hub-sub/subscribe/session_impl.h"

#include "base/log/log.h"
#include "client/hub/hub_consumer.h"
#include "hub-sub/subscribe/ack_tracker.h"
#include "hub-sub/subscribe/span.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* The shortest and longest delay between two searches for idle topics. */
#define SWEEP_MIN (250 * BK_MS)
#define SWEEP_MAX (60 * BK_SECOND)

struct topic *
topic_add(struct session *s, struct bk_bytes name)
{
	struct topic *t = calloc(1, sizeof(*t) + s->data_size + name.len);

	if (t == NULL) {
		session_out_of_memory(s);
		return (NULL);
	}
	t->session = s;
	t->len = name.len;
	t->name = t->data + s->data_size;
	memcpy(t->name, name.data, name.len);
	TAILQ_INSERT_TAIL(&s->topics, t, next);
	if (s->closing && s->unclosed == NULL)
		s->unclosed = t;
	if (++s->nresident == s->sweep_at) {
		s->sweep_delay = SWEEP_MIN;
		bk_timer_set(s->sweep, 0);
	}
	return (t);
}

void
topic_free(struct topic *t)
{
	bk_hub_sub_free(t->sub);
	ack_tracker_free(t->tracker);
	span_free(t->span);
	bk_id_set_fini(&t->skipped);
	bk_id_set_fini(&t->expedited);
	free(t->filter);
	if (t->finished != NULL)
		bk_buf_fini(t->finished);
	free(t->finished);
	free(t);
}

struct bk_bytes
topic_name(const struct topic *t)
{
	return ((struct bk_bytes){t->name, t->len});
}

bool
topic_is_named(const struct topic *t)
{
	return (t->origin == TOPIC_NAMED);
}

bool
topic_is_skipped(const struct topic *t)
{
	return (t->is_skipped);
}

size_t
session_reserve_topic_data(struct session *s, size_t size)
{
	size_t key = s->data_size;

	assert(TAILQ_EMPTY(&s->topics));
	s->data_size += roundup(size, sizeof(uint64_t));
	return (key);
}

void *
topic_data(struct topic *t, size_t key)
{
	return (t->data + key);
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
	    topic_awaits_search(t) || t->session->ending ||
	    t->session->o->task != TASK_READ || t->session->worker != NULL ||
	    !bk_hub_sub_park(t->sub, t->session))
		return (false);
	t->sub = NULL;
	return (true);
}

void
topics_sweep(void *arg)
{
	struct session *s = arg;
	struct topic *t, *next;

	TAILQ_FOREACH_SAFE(t, &s->topics, next, next) {
		if (!release(t))
			continue;
		if (s->unclosed == t)
			s->unclosed = next;
		assert(s->nresident > 0);
		TAILQ_REMOVE(&s->topics, t, next);
		topic_free(t);
		s->nresident--;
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
	bk_hub_sub_free(t->sub);
	t->sub = NULL;
	t->state = TOPIC_ENDED;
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
		if (s->o->drain)
			return (
			    "the hub does not support --drain; upgrade all hubs");
		if (s->o->shared)
			return ("the hub does not support --shared; upgrade "
				"all hubs");
		return ("the hub does not support --since; upgrade all hubs");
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
	if (id <= t->seen)
		t->seen = id - 1;
}

void
topic_resume(struct topic *t)
{
	if (t->state != TOPIC_PAUSED)
		return;
	t->state = TOPIC_ACTIVE;
	if (t->session->worker != NULL)
		session_wake(t->session);
	else
		bk_hub_sub_resume(t->sub);
}
