/*
 * watermark.c - computes each topic's low watermark, the oldest message id that
 * is still needed.
 *
 * A transient attachment is a subscriber without a stored subscription, so
 * nothing guarantees that its messages are kept. Messages that it has yet to
 * receive are nevertheless kept for a limited time and log size, so that a
 * briefly slow subscriber misses nothing.
 */
#include "hub-relay/shard/shard_impl.h"

#include "base/array.h"
#include "hub-relay/subscriptions/bound.h"

#include <stdlib.h>
#include <string.h>

/* If a subscriber without a stored subscription stops reading, its messages are
 * kept until TRANSIENT_TICKS seconds have passed or the log has grown by
 * TRANSIENT_BYTES. */
#define TRANSIENT_TICKS 600
#define TRANSIENT_BYTES LOG_LEDGER_SIZE

/* Return the oldest message id that any subscription of the topic still has to
 * consume. If the argument `first` is lower than that id, return `first`. */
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

uint64_t
watermark_first_needed(const struct shard *s, uint32_t topic)
{
	const struct watermarks *w = &s->watermarks;
	const struct topic *t = topics_at(s->topics, topic);
	uint64_t first = first_unconsumed(s, topic, t->last + 1);
	uint64_t bound = bound_first(s->topics, topic), id;

	if (first < bound)
		first = bound;
	if (t->has_policy) {
		int64_t age_ms = topics_policy(s->topics, topic).age_ms;

		id = retention_first_id(s->retention, topic,
		    shard_cutoff_ms(s, age_ms) + age_ms);
		/* A new topic's ids start above topics_floor(), so this skips
		 * only the messages of a removed topic with the same number. */
		if (topic < w->removed_cap && id <= w->removed[topic])
			id = w->removed[topic] + 1;
		if (id < first)
			first = id;
	}
	return (first);
}

void
watermarks_note_removal(struct shard *s, uint32_t topic)
{
	struct watermarks *w = &s->watermarks;
	size_t before = w->removed_cap;

	if (BK_ARRAY_RESERVE(w->removed, w->removed_cap, (size_t)topic + 1) ==
	    -1)
		return;
	memset(w->removed + before, 0,
	    (w->removed_cap - before) * sizeof(*w->removed));
	w->removed[topic] = topics_at(s->topics, topic)->last;
}

uint64_t
watermark_first_stored(const struct shard *s, uint32_t topic,
    const struct index_hit *hits, size_t n)
{
	const struct bk_shard_ledger *g;
	uint64_t needed;
	size_t i = 0;

	while (i < n &&
	    (g = bk_shard_find(claim_at(s->claim), hits[i].pos.ledger)) !=
		NULL &&
	    !g->copy)
		i++;
	/* Expired messages count as deleted even if they are too few to free. */
	needed = topics_has(s->topics, topic) &&
		(i < n || topics_policy(s->topics, topic).age_ms != 0) ?
	    watermark_first_needed(s, topic) :
	    0;
	return (needed > hits[0].first ? needed : hits[0].first);
}

/* Return the oldest message id that a topic still needs, according to the last
 * watermarks_compute(). For a topic that was created after that call, the
 * result is low enough to keep all of its messages. */
uint64_t
watermark_of(void *arg, uint32_t topic)
{
	const struct watermarks *w = &((const struct shard *)arg)->watermarks;

	return (topic < w->n ? w->first[topic] : w->others);
}

/* Lower each topic's oldest needed id, to keep the messages that subscribers
 * without a stored subscription have yet to receive. */
static void
wait_for_transients(struct shard *s)
{
	struct watermarks *w = &s->watermarks;
	bool lagging = false;
	bool within_limits = s->ticks - w->free_tick < TRANSIENT_TICKS &&
	    s->cleanup.stored_bytes - w->free_bytes < TRANSIENT_BYTES;
	uint64_t id;

	for (uint32_t i = topics_next(s->topics, 0); i != TOPIC_NONE;
	     i = topics_next(s->topics, i + 1)) {
		if (deliver_first_unsent(s->deliver, i, true) >= w->first[i])
			continue;
		lagging = true;
		id = deliver_first_unsent(s->deliver, i, within_limits);
		if (id < w->first[i])
			w->first[i] = id;
	}
	if (!lagging) {
		w->free_tick = s->ticks;
		w->free_bytes = s->cleanup.stored_bytes;
	}
}

int
watermarks_compute(struct shard *s)
{
	struct watermarks *w = &s->watermarks;
	uint32_t n = topics_used(s->topics).numbers;
	uint64_t *first = reallocarray(w->first, (size_t)n + 1, sizeof(*first));

	if (first == NULL)
		return (-1);
	w->first = first;
	w->n = n;
	w->hash = w->others = topics_floor(s->topics) + 1;
	for (uint32_t i = 0; i < n; i++)
		first[i] = topics_has(s->topics, i) ?
		    watermark_first_needed(s, i) :
		    w->others;
	if (!s->is_read_only) {
		wait_for_transients(s);
		watch_keep_messages(s);
	}
	for (uint32_t i = 0; i < n; i++)
		w->hash = w->hash * UINT64_C(0x9e3779b97f4a7c15) + first[i];
	return (0);
}

static bool
is_needed(void *arg, uint32_t topic, const struct index_hit *hit, size_t bytes)
{
	(void)bytes;
	return (hit->last >= watermark_of(arg, topic));
}

void
watermarks_prune(struct shard *s)
{
	if (watermarks_compute(s) == 0)
		index_prune(s->index, is_needed, s);
}
