/*
 * sampling.c - finds the age and size of the subscriptions' backlogs.
 *
 * Only the log has the time and size of a message, and a hub can have millions of
 * backlogs. A shard therefore keeps a limited number of samples, each of which
 * describes one subscription. While it has no more backlogs than that, all are
 * sampled. Otherwise each round replaces up to half of the samples with the next
 * subscriptions in turn, and keeps those with the oldest messages.
 *
 * A sample needs a read only when its oldest message has changed. All shards share a
 * budget for these reads.
 */
#include "hub-relay/index/lookup.h"
#include "hub-relay/shard/upkeep/shard_upkeep.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define ROUND_TICKS 5
#define SAMPLES_MAX 128
/* In each round, the shards may read this many samples together, and each a few more. */
#define READS_SHARED 1024
#define READS_OWN 4
#define PLACES 3 /* the reads that estimate the size of a backlog's messages */
/* The most subscriptions that a periodic round examines. */
#define SCAN_MAX 16384

struct sample {
	struct sub_key of;
	uint64_t id; /* the oldest unfinished message, or 0 before it is read */
	int64_t time_ms; /* when that message was stored */
	size_t size;     /* the estimated size of one message */
	uint64_t count;  /* the size of the backlog when the round began */
	bool leads;      /* no sample of the same subscriber is older */
};

/* The messages that one read has found. */
struct reading {
	struct bk_event done;
	int64_t time_ms; /* of the first */
	size_t count, bytes;
};

/* A subscription that no longer exists has an empty backlog. */
static struct backlog
backlog_at(const struct shard *s, struct sub_key m)
{
	const struct sub *sub = topics_has(s->topics, m.topic) ?
	    topics_sub_find(s->topics, m.topic, m.subscriber) :
	    NULL;

	return (
	    sub != NULL ? shard_backlog(s, m.topic, sub) : (struct backlog){0});
}

static uint64_t
count_at(const struct shard *s, struct sub_key m)
{
	struct backlog b = backlog_at(s, m);

	return (backlog_count(&b));
}

/* The functions below choose the samples. */

static int
by_value(const void *left, const void *right)
{
	const struct sample *a = left, *b = right;

	if (a->leads != b->leads)
		return (a->leads ? -1 : 1);
	return (a->time_ms < b->time_ms ? -1 : a->time_ms > b->time_ms);
}

static int
by_count(const void *left, const void *right)
{
	const struct sample *a = left, *b = right;

	return (a->count > b->count ? -1 : a->count < b->count);
}

/* Put the most valuable samples first, and halve a full list. */
static void
rank_samples(struct sampling *p)
{
	size_t n = p->n;

	for (struct sample *a = p->samples; a < p->samples + n; a++) {
		a->leads = true;
		for (const struct sample *b = p->samples; b < p->samples + n;
		     b++)
			if (b->of.subscriber == a->of.subscriber &&
			    (b->time_ms < a->time_ms ||
				(b->time_ms == a->time_ms && b < a)))
				a->leads = false;
	}
	if (n > 0)
		qsort(p->samples, n, sizeof(*p->samples), by_value);
	if (n == SAMPLES_MAX)
		p->n /= 2;
}

/* Drop the samples without a backlog, and the outdated ones beyond the first `reads`.
 * Return how many outdated samples remain. */
static size_t
drop_samples(struct shard *s, size_t reads)
{
	struct sampling *p = &s->sampling;
	size_t n = 0, outdated = 0;

	for (size_t i = 0; i < p->n; i++) {
		struct backlog b = backlog_at(s, p->samples[i].of);
		uint64_t id = backlog_next(&b, 0);

		if (id > b.last ||
		    (id != p->samples[i].id && outdated == reads))
			continue;
		outdated += id != p->samples[i].id;
		p->samples[n++] = p->samples[i];
	}
	p->n = n;
	return (outdated);
}

static void
add_sample(struct shard *s, struct sub_key m)
{
	struct sampling *p = &s->sampling;

	assert(p->n < SAMPLES_MAX);
	for (size_t i = 0; i < p->n; i++)
		if (p->samples[i].of.topic == m.topic &&
		    p->samples[i].of.subscriber == m.subscriber)
			return;
	if (p->samples == NULL)
		p->samples = xcalloc(SAMPLES_MAX, sizeof(*p->samples));
	p->samples[p->n++] = (struct sample){.of = m};
}

/* Return the next subscription in turn, or a zeroed key if there is none. */
static struct sub_key
next_subscription(struct shard *s)
{
	struct sampling *p = &s->sampling;
	int passes = 0;

	while (!topics_has(s->topics, p->topic) ||
	    p->index >= topics_at(s->topics, p->topic)->nsubs) {
		p->topic = topics_next(s->topics, p->topic + 1);
		p->index = 0;
		if (p->topic != TOPIC_NONE)
			continue;
		p->topic = 0;
		if (++passes == 2)
			return ((struct sub_key){0, 0});
	}
	return ((struct sub_key){p->topic,
	    topics_subs(s->topics, p->topic)[p->index++].name});
}

static void
add_longest(struct shard *s)
{
	struct sub_key longest = {0, 0};
	uint64_t most = 0;

	for (size_t i = 0; i < s->subscriptions; i++) {
		struct sub_key m = next_subscription(s);
		uint64_t count = count_at(s, m);

		if (count > most) {
			most = count;
			longest = m;
		}
	}
	if (most > 0)
		add_sample(s, longest);
}

/* Examine up to `scan_max` subscriptions, until there are `n` samples. */
static void
add_next(struct shard *s, size_t scan_max, size_t n)
{
	struct sampling *p = &s->sampling;

	for (size_t i = 0; i < MIN(s->subscriptions, scan_max) && p->n < n;
	     i++) {
		struct sub_key m = next_subscription(s);

		p->unchanged++;
		if (count_at(s, m) > 0)
			add_sample(s, m);
	}
}

/* The functions below read the samples' messages. */

static void
on_lookup(struct lookup *l, enum bk_status status)
{
	struct reading *r = l->arg;
	struct record m;

	for (; status == BK_OK && lookup_next(l, &m); r->count++) {
		if (r->count == 0)
			r->time_ms = m.time_ms;
		r->bytes += m.body.len;
	}
	bk_event_signal(&r->done);
}

/* Read a message and those that follow it in its log entry. Return false if that
 * fails. Blocks. */
static bool
read_message(struct shard *s, uint32_t topic, uint64_t id, struct reading *r)
{
	struct lookup l = {.log = s->log,
	    .index = s->index,
	    .topic = topic,
	    .done = on_lookup,
	    .arg = r};
	bool done;

	*r = (struct reading){0};
	if (bk_fiber_cancelled())
		return (false);
	lookup_start(&l, id);
	done =
	    bk_event_wait(s->hub->runtime->env, &r->done, BK_FOREVER) == BK_OK;
	lookup_fini(&l);
	return (done && r->count > 0);
}

static void
read_oldest(struct shard *s, struct sample *sample)
{
	struct backlog b = backlog_at(s, sample->of);
	uint64_t id = backlog_next(&b, 0);
	struct reading r;

	if (id == sample->id || id > b.last)
		return;
	if (!read_message(s, sample->of.topic, id, &r)) {
		sample->id = 0;
		s->sampling.unchanged = 0;
		return;
	}
	sample->id = id;
	sample->time_ms = r.time_ms;
	sample->size = r.bytes / r.count;
}

/* Estimate the size of a message from evenly spaced places in the backlog. */
static void
read_sizes(struct shard *s, struct sample *sample)
{
	size_t sum = 0, n = 0;
	struct reading r;

	for (uint64_t i = 0; i < PLACES && !bk_fiber_cancelled(); i++) {
		struct backlog b = backlog_at(s, sample->of);
		uint64_t count = backlog_count(&b);

		if (count > 1 &&
		    read_message(s, sample->of.topic,
			backlog_next(&b,
			    b.last - count * (2 * i + 1) / 2 / PLACES),
			&r)) {
			sum += r.bytes / r.count;
			n++;
		}
	}
	if (n > 0)
		sample->size = sum / n;
}

static void
read_samples(void *arg)
{
	struct shard *s = arg;
	struct sampling *p = &s->sampling;

	for (size_t i = 0; i < p->n && !bk_fiber_cancelled(); i++) {
		read_oldest(s, &p->samples[i]);
		if (i < p->nsized)
			read_sizes(s, &p->samples[i]);
	}
}

/* Return how many samples a shard may read in this round. */
static size_t
reads_allowed(struct hub *hub)
{
	int64_t now = bk_now(hub->runtime->env);

	if (now >= hub->sample_reads.until) {
		hub->sample_reads.until = now + (ROUND_TICKS - 1) * BK_SECOND;
		hub->sample_reads.used = 0;
	}
	return (READS_OWN + READS_SHARED -
	    MIN(hub->sample_reads.used, READS_SHARED));
}

static void
begin_round(struct shard *s, bool measures)
{
	struct sampling *p = &s->sampling;
	size_t allowed = reads_allowed(s->hub), reads, kept;

	bk_fiber_cancel(&p->fiber);
	rank_samples(p);
	reads = drop_samples(s, allowed - READS_OWN / 2);
	kept = p->n;
	if (measures)
		add_longest(s);
	add_next(s, measures ? SIZE_MAX : SCAN_MAX,
	    MIN(kept + allowed - reads, SAMPLES_MAX));
	p->nsized = measures ? MIN(p->n, allowed) : 0;
	s->hub->sample_reads.used += reads + p->n - kept + PLACES * p->nsized;
	for (size_t i = 0; measures && i < p->n; i++)
		p->samples[i].count = count_at(s, p->samples[i].of);
	if (p->nsized > 0)
		qsort(p->samples, p->n, sizeof(*p->samples), by_count);
	if (p->n > 0)
		(void)bk_fiber_start(s->hub->runtime->env, &p->fiber,
		    read_samples, s);
}

void
sampling_tick(struct shard *s)
{
	struct sampling *p = &s->sampling;

	if (!s->hub->is_monitored || p->fiber != NULL ||
	    s->ticks % ROUND_TICKS != 1)
		return;
	if (p->ticket != log_tickets(s->log) || s->is_read_only)
		p->unchanged = 0;
	p->ticket = log_tickets(s->log);
	if (p->unchanged < s->subscriptions)
		begin_round(s, false);
}

void
sampling_fini(struct shard *s)
{
	bk_fiber_cancel(&s->sampling.fiber);
	free(s->sampling.samples);
	s->sampling = (struct sampling){0};
}

void
shard_measure_backlogs(struct shard *s)
{
	if (s->state == SHARD_SERVING && !shard_is_measuring(s))
		begin_round(s, true);
}

bool
shard_is_measuring(const struct shard *s)
{
	return (s->sampling.fiber != NULL && s->sampling.nsized > 0);
}

static void
count_topic(const struct shard *s, uint32_t topic,
    struct backlog_totals *totals)
{
	const struct topic *t = topics_at(s->topics, topic);
	const struct sub *subs = topics_subs(s->topics, topic);
	uint64_t bound = backlog_bound(s->topics, topic);

	for (uint32_t i = 0; i < t->nsubs; i++) {
		struct backlog b =
		    backlog_of(s->topics, topic, &subs[i], bound);

		backlog_totals_count(totals, subs[i].name, backlog_count(&b));
	}
}

void
shard_add_backlogs(const struct shard *s, struct backlog_totals *totals)
{
	if (s->state != SHARD_SERVING)
		return;
	for (uint32_t i = topics_next(s->topics, 0); i != TOPIC_NONE;
	     i = topics_next(s->topics, i + 1))
		count_topic(s, i, totals);
	for (size_t i = 0; i < s->sampling.n; i++) {
		const struct sample *sample = &s->sampling.samples[i];
		uint64_t count = count_at(s, sample->of);

		if (sample->id != 0 && count > 0)
			backlog_totals_describe(totals,
			    &(struct backlog_total){
				.subscriber = sample->of.subscriber,
				.age_ms = shard_clock_ms(s) - sample->time_ms,
				.sized = count,
				.bytes = count * sample->size,
				.topic =
				    topics_name(s->topics, sample->of.topic),
			    });
	}
}
