/*
 * watermark.c - computes each topic's low watermark and starts reclamation
 * passes.
 *
 * The low watermark is the oldest message id that is still needed. It may rely
 * only on stored consume positions. So all positions are first appended to the
 * log, the watermarks are computed, and the pass starts when those records are
 * stored.
 *
 * A read-only shard cannot store positions, so it uses those in memory.
 * Consuming a backlog can then free the disk space that writes are waiting for.
 * If the hub crashes, the reclaimed messages are not redelivered, but they had
 * been consumed.
 */
#include "hub-relay/shard/shard_impl.h"

#include "base/log.h"
#include "hub-relay/subscriptions/bound.h"

#include <stdlib.h>

#define TICKS 10 /* minimum seconds between two reclamation passes */
/* Seconds between reclamation passes if no new snapshot triggers one. Passes
 * are still needed then, because messages also expire by age. */
#define TICKS_IDLE 60

/* Return the lowest message id that some subscription has not consumed, or
 * `first` if that is lower. */
static uint64_t
first_unconsumed(const struct shard *s, uint32_t topic, uint64_t first)
{
	const struct sub *subs = topics_subs(s->topics, topic);
	uint64_t id;

	for (uint32_t i = 0; i < topics_at(s->topics, topic)->nsubs; i++) {
		id = topics_consumed(s->topics, topic, &subs[i]) + 1;
		if (id < first)
			first = id;
	}
	return (first);
}

uint64_t
watermark_oldest_id(const struct shard *s, uint32_t topic, uint64_t limit)
{
	uint64_t marked = retention_oldest_id(s->retention, topic);

	return (first_unconsumed(s, topic, marked < limit ? marked : limit));
}

/* Return the oldest id that the topic's subscriptions or retention policy need,
 * or the last id plus 1 if they need none. */
static uint64_t
first_of_topic(const struct shard *s, uint32_t topic)
{
	const struct topic *t = topics_at(s->topics, topic);
	uint64_t first = first_unconsumed(s, topic, t->last + 1);
	uint64_t bound = bound_first(s->topics, topic), id;

	if (first < bound)
		first = bound;
	if (t->has_policy) {
		/* Messages are timestamped by the shard's clock, which may be
		 * ahead of the local clock. Use the earlier time, so that a
		 * message is removed only if it has expired by both clocks. */
		id = retention_first_id(s->retention, topic,
		    shard_clock_ms(s) - s->ahead_ms);
		if (id < first)
			first = id;
	}
	return (first);
}

/* Return the oldest message id that a topic still needs, according to the last
 * compute_watermarks(). For a topic that was created after that call, the
 * result is low enough to keep all of its messages. */
uint64_t
watermark_of(void *arg, uint32_t topic)
{
	const struct shard *s = arg;

	return (topic < s->watermarks.n ? s->watermarks.first[topic] : 0);
}

static void
compute_watermarks(struct shard *s)
{
	struct watermarks *w = &s->watermarks;
	uint32_t i, last = 0;

	for (i = topics_next(s->topics, 0); i != TOPIC_NONE;
	     i = topics_next(s->topics, i + 1))
		last = i;
	free(w->first);
	w->n = 0;
	if ((w->first = calloc((size_t)last + 1, sizeof(*w->first))) == NULL)
		return;
	w->n = last + 1;
	for (i = 0; i <= last; i++)
		w->first[i] = topics_has(s->topics, i) ?
		    first_of_topic(s, i) :
		    topics_floor(s->topics) + 1;
}

static void
on_reclaimed(void *arg, enum bk_status status)
{
	struct shard *s = arg;

	s->watermarks.running = false;
	/* BK_ENOTENOUGH needs no warning. It means that too few bookies are
	 * writable to compact ledgers now, and a later pass retries. */
	if (status != BK_OK && status != BK_ENOTENOUGH)
		bk_log(BK_LOG_WARNING, "shard %u: cannot reclaim log space: %s",
		    claim_shard(s->claim), bk_status_text(status));
}

void
watermark_stored(struct shard *s, uint64_t ticket)
{
	struct watermarks *w = &s->watermarks;

	if (!w->waits || w->ticket > ticket)
		return;
	w->waits = false;
	w->running = true;
	reclaim_run(w->reclaim,
	    s->observer->retention_floor(s->observer_arg).ledger, on_reclaimed,
	    s);
}

void
watermark_tick(struct shard *s)
{
	struct watermarks *w = &s->watermarks;

	/* The ledger that is being written is never reclaimed, so do not start
	 * a reclamation pass unless the shard has at least two ledgers. */
	if (++w->ticks < (w->due || s->is_read_only ? TICKS : TICKS_IDLE) ||
	    w->running || w->waits || claim_at(s->claim)->nledgers < 2)
		return;
	w->ticks = 0;
	w->due = false;
	positions_flush(s);
	compute_watermarks(s);
	if (w->first == NULL)
		return;
	w->waits = true;
	w->ticket = log_tickets(s->log);
	watermark_stored(s, log_stored(s->log));
}

void
watermark_fini(struct shard *s)
{
	reclaim_free(s->watermarks.reclaim);
	free(s->watermarks.first);
	s->watermarks = (struct watermarks){.reclaim = NULL};
}
