/*
 * since.c - finds a topic's first message that was stored at or after a time.
 *
 * The search bisects the message ids, and reads one log entry in each step. It
 * compares the times at which this region stored the messages. Publish times
 * would not work, because messages from other regions can arrive late.
 *
 * Finding a topic's oldest id requires reading all of its index records. The
 * search therefore begins with the oldest message that a subscription or the
 * retention policy needs. It looks further back only if that message was stored
 * at or after the requested time.
 */
#include "hub-relay/index/lookup.h"
#include "hub-relay/shard/dispatch/shard_dispatch.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/topics/shard_topics.h"

#include "base/xalloc.h"

#include <stdlib.h>

struct search {
	struct shard *s;
	struct lookup lookup;
	struct deferred *request;
	struct client *client;
	struct deferral result;
	int64_t time_ms;
	/* The id that the search will find is in this range, inclusive. */
	uint64_t low, high;
	/* The message with id `low` - 1 is known to be older than time_ms. */
	bool saw_older;
};

static void
search_free(void *job)
{
	struct search *q = job;

	lookup_fini(&q->lookup);
	free(q);
}

static void
fail(struct search *q, enum bk_status status)
{
	client_respond_code(q->client, q->result.txn_id, BK_HUB_DOWN,
	    bk_status_text(status));
	deferred_free(q->request);
}

static bool
needs_first(const struct search *q)
{
	return (!q->saw_older && !q->result.has_first);
}

static void
finish(struct search *q)
{
	q->result.search = needs_first(q) ? SINCE_NEEDS_FIRST : SINCE_FOUND;
	q->result.start = q->low;
	q->result.incomplete = !q->saw_older && q->low > 1 &&
	    !retention_all_older(q->s->retention, q->lookup.topic, q->low,
		q->time_ms);
	deferred_resume(q->request, &q->result);
}

static void
probe(struct search *q, uint64_t id)
{
	if (q->low >= q->high)
		finish(q);
	else
		lookup_start(&q->lookup, id);
}

/* A date in the future comes from a clock that has since been corrected. Replace it with
 * the latest time at which the message can have been stored. */
static int64_t
corrected_date(const struct shard *s, int64_t date_ms)
{
	int64_t now_ms = shard_clock_ms(s);

	if (date_ms <= now_ms + SHARD_CLOCK_TOLERANCE_MS)
		return (date_ms);
	return (now_ms - shard_age(s, date_ms).least_ms);
}

/* Narrow the range of candidate ids, using the times of the messages in the log
 * entry that was just read. Return false if its messages were deleted. */
static bool
narrow(struct search *q)
{
	struct lookup *l = &q->lookup;
	uint64_t id = l->id;
	struct record m;

	while (lookup_next(l, &m)) {
		if (corrected_date(q->s, m.time_ms) >= q->time_ms) {
			q->high = id;
			return (true);
		}
		q->low = id = m.id + 1;
		q->saw_older = true;
	}
	return (id != l->id);
}

/* Handle an entry whose messages were deleted. Usually all older messages are gone
 * too, but an unfinished job can precede them. Return the id to read in their place,
 * or 0 if the range has been narrowed. */
static uint64_t
pass_deleted(struct search *q)
{
	const struct lookup *l = &q->lookup;
	uint64_t next;

	if (!topics_has(q->s->topics, l->topic) ||
	    watermark_next_needed(q->s, l->topic, 0) >= l->id) {
		q->low = l->hit.last + 1;
		q->saw_older = false;
		return (0);
	}
	if ((next = watermark_next_needed(q->s, l->topic, l->id + 1)) < q->high)
		return (next);
	q->high = l->id;
	return (0);
}

static void
on_lookup(struct lookup *l, enum bk_status status)
{
	struct search *q = l->arg;
	uint64_t next;

	if (status == BK_OK) {
		if (!narrow(q) && (next = pass_deleted(q)) != 0) {
			probe(q, next);
			return;
		}
	} else if (status == BK_ENOENTRY || status == LOG_LOST) {
		/* The message with id l->id cannot be read, so its time is
		 * unknown. Assume that it is not older than the requested time,
		 * so that the search never skips a message that the subscriber
		 * wants. */
		q->high = l->id;
	} else {
		fail(q, status);
		return;
	}
	if (needs_first(q))
		finish(q);
	else
		probe(q, q->low + (q->high - q->low) / 2);
}

void
since_search(struct shard *s, struct client *c, const struct bk_hub_request *r,
    uint32_t topic, const struct deferral *deferral)
{
	struct topic *t = topics_at(s->topics, topic);
	struct deferred *request;
	struct search *q;

	if (deferral != NULL && deferral->search == SINCE_NEEDS_FIRST) {
		defer_for_first_id(s, c, r, topic);
		return;
	}
	q = xcalloc(1, sizeof(*q));
	if ((request = defer_for_job(s, c, r, search_free, q)) == NULL)
		return;
	*q = (struct search){
	    .s = s,
	    .lookup = {.log = s->log,
		.index = s->index,
		.topic = topic,
		.done = on_lookup,
		.arg = q},
	    .request = request,
	    .client = c,
	    .result = {.txn_id = r->txn_id, .topic = topic},
	    .time_ms = r->seek_to < INT64_MAX ? (int64_t)r->seek_to : INT64_MAX,
	    .high = t->last + 1,
	};
	t->idle = false;
	t->active = true;
	if (deferral != NULL && deferral->has_first) {
		q->result.has_first = true;
		q->result.first_ledger = deferral->first_ledger;
		q->low = q->result.first = deferral->first;
	} else {
		uint64_t needed = watermark_next_needed(s, topic, 0);
		uint64_t known = watermark_oldest_id(s, topic, q->high);

		q->low = needed > known ? needed : known;
	}
	probe(q, q->low);
}
