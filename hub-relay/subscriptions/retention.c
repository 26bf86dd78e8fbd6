/*
 * retention.c - samples the message history of each topic that has a retention
 * policy. The histories are sorted by topic number.
 */
#include "hub-relay/subscriptions/retention.h"

#include "base/lower_bound.h"
#include "base/xalloc.h"

#include <float.h>
#include <stdlib.h>
#include <string.h>

#define MARKS 32
/* The sampling interval. A topic's history gets a new sample whenever about
 * 1/STEPS of the retention policy's age limit has passed, or 1/STEPS of its
 * size limit has been published. */
#define STEPS 16

/* A sample of a topic's history. At time_ms, the topic had received the
 * messages up to `id`, and `bytes` was their total size. */
struct mark {
	uint64_t id, bytes;
	int64_t time_ms;
};

struct topic_marks {
	uint32_t topic;
	uint32_t n;
	uint64_t bytes;    /* total size of the topic's messages */
	int64_t newest_ms; /* time of the last message */
	struct mark *marks;
};

struct retention {
	const struct topics *topics;
	struct topic_marks *items;
	size_t n, size;
};

struct retention *
retention_new(const struct topics *topics)
{
	struct retention *k = xcalloc(1, sizeof(*k));

	k->topics = topics;
	return (k);
}

void
retention_free(struct retention *k)
{
	size_t i;

	if (k == NULL)
		return;
	for (i = 0; i < k->n; i++)
		free(k->items[i].marks);
	free(k->items);
	free(k);
}

/* Return the index of a topic's history in the array that is sorted by topic
 * number. If the topic has no history, return the index at which to insert
 * it. */
static size_t
lower_bound(const struct retention *k, uint32_t topic)
{
	return (BK_LOWER_BOUND(i, 0, k->n, k->items[i].topic < topic));
}

static struct topic_marks *
find(const struct retention *k, uint32_t topic)
{
	size_t i = lower_bound(k, topic);

	return (i < k->n && k->items[i].topic == topic ? &k->items[i] : NULL);
}

static struct topic_marks *
add(struct retention *k, uint32_t topic)
{
	size_t i = lower_bound(k, topic);

	XARRAY_RESERVE(k->items, k->size, k->n + 1);
	memmove(&k->items[i + 1], &k->items[i], (k->n - i) * sizeof(*k->items));
	k->items[i] = (struct topic_marks){.topic = topic};
	k->n++;
	return (&k->items[i]);
}

/* Return the distance between two samples, as a share of the policy's limits. */
static double
distance(const struct mark *a, const struct mark *b,
    struct retention_policy policy)
{
	double share = 0, ms = (double)b->time_ms - (double)a->time_ms;

	if (policy.age_ms != 0)
		share += (ms < 0 ? -ms : ms) / (double)policy.age_ms;
	if (policy.bytes != 0)
		share += (double)(b->bytes - a->bytes) / (double)policy.bytes;
	return (share);
}

/* Drop the sample that is closest to its neighbours, relative to its age. */
static void
drop_mark(struct topic_marks *q, struct retention_policy policy)
{
	uint32_t best = 1;
	double least = 0;

	for (uint32_t i = 1; i + 1 < q->n; i++) {
		const struct mark *m = &q->marks[i];
		double gap =
		    distance(m - 1, m, policy) + distance(m, m + 1, policy);

		gap /= 1 + distance(m, &q->marks[q->n - 1], policy);
		/* The next sample would date this one's messages too early. */
		if (m[1].time_ms < m->time_ms)
			gap = DBL_MAX;
		if (i == 1 || gap < least) {
			least = gap;
			best = i;
		}
	}
	q->n--;
	memmove(&q->marks[best], &q->marks[best + 1],
	    (q->n - best) * sizeof(*q->marks));
}

/* Append a sample to a topic's history. */
static void
push_mark(const struct retention *k, struct topic_marks *q,
    const struct mark *m)
{
	struct mark *marks;

	if (q->n == MARKS)
		drop_mark(q, topics_policy(k->topics, q->topic));
	marks = xreallocarray(q->marks, q->n + 1, sizeof(*marks));
	q->marks = marks;
	q->marks[q->n++] = *m;
}

void
retention_record(struct retention *k, uint32_t topic, uint64_t id,
    int64_t time_ms, size_t bytes)
{
	struct retention_policy policy = topics_policy(k->topics, topic);
	struct topic_marks *q = find(k, topic);
	const struct mark *last;

	if (policy.age_ms == 0 && policy.bytes == 0 && policy.count == 0) {
		retention_forget(k, topic);
		return;
	}
	if (q == NULL)
		q = add(k, topic);
	/* After a silence, this message must not date the ones before it. */
	if (policy.age_ms != 0 && q->n > 0 && q->marks[q->n - 1].id + 1 < id &&
	    q->marks[q->n - 1].bytes < q->bytes &&
	    time_ms - q->newest_ms > policy.age_ms / STEPS)
		push_mark(k, q, &(struct mark){id - 1, q->bytes, q->newest_ms});
	q->bytes += bytes;
	/* If the clock went backwards, add a sample with the previous message's
	 * timestamp. Otherwise the messages since the last sample would be
	 * dated by the new, earlier time and would expire too soon. */
	if (time_ms < q->newest_ms)
		push_mark(k, q, &(struct mark){id, q->bytes, q->newest_ms});
	q->newest_ms = time_ms;
	last = q->n == 0 ? NULL : &q->marks[q->n - 1];
	if (last == NULL || time_ms < last->time_ms ||
	    (policy.age_ms != 0 &&
		time_ms - last->time_ms >= policy.age_ms / STEPS) ||
	    (policy.bytes != 0 &&
		q->bytes - last->bytes >= (uint64_t)policy.bytes / STEPS)) {
		push_mark(k, q, &(struct mark){id, q->bytes, time_ms});
		return;
	}
}

uint64_t
retention_oldest_id(const struct retention *k, uint32_t topic)
{
	const struct topic_marks *q = find(k, topic);

	if (q == NULL || q->n == 0)
		return (UINT64_MAX);
	/* The history starts at the first sample's id, unless that sample has 0
	 * bytes. Such a sample was taken when the retention policy was set. Its
	 * id belongs to the last message before the policy, so the history
	 * starts at the next id. */
	return (q->marks[0].id + (q->marks[0].bytes == 0));
}

void
retention_forget(struct retention *k, uint32_t topic)
{
	struct topic_marks *q = find(k, topic);

	if (q == NULL)
		return;
	free(q->marks);
	k->n--;
	memmove(q, q + 1, (size_t)(&k->items[k->n] - q) * sizeof(*k->items));
}

/* Return how many of a topic's samples, starting with the oldest, have expired
 * by age. Counting stops at the first unexpired sample, unless that sample's
 * age is uncertain. Such an age results from a change of the clock, and
 * must not delay the expiry of later samples. */
static uint32_t
count_expired(const struct topic_marks *q, int64_t age_ms,
    struct retention_clock clock)
{
	uint32_t i, n = 0;

	for (i = 0; i < q->n; i++) {
		struct bk_age age = clock.age(clock.arg, q->marks[i].time_ms);

		if (age.least_ms > age_ms)
			n = i + 1;
		else if (age.most_ms <= age_ms)
			break;
	}
	return (n);
}

uint64_t
retention_first_id(struct retention *k, uint32_t topic,
    struct retention_clock clock)
{
	struct retention_policy policy = topics_policy(k->topics, topic);
	uint64_t last = topics_at(k->topics, topic)->last, first = 0;
	struct topic_marks *q = find(k, topic);
	uint32_t i;

	if (policy.count != 0)
		first =
		    topics_count_back(k->topics, topic, (uint64_t)policy.count);
	if (q == NULL)
		return (first);
	i = policy.age_ms != 0 ? count_expired(q, policy.age_ms, clock) : 0;
	if (policy.age_ms != 0 && i == q->n &&
	    clock.age(clock.arg, q->newest_ms).least_ms > policy.age_ms)
		return (last + 1);
	while (policy.bytes != 0 && i < q->n &&
	    q->bytes - q->marks[i].bytes >= (uint64_t)policy.bytes)
		i++;
	if (i == 0)
		return (first);
	if (q->marks[i - 1].id + 1 > first)
		first = q->marks[i - 1].id + 1;
	/* Drop the expired samples except the last one, which shows where the
	 * retained messages start. */
	q->n -= i - 1;
	memmove(q->marks, &q->marks[i - 1], q->n * sizeof(*q->marks));
	return (first);
}

bool
retention_all_older(const struct retention *k, uint32_t topic, uint64_t first,
    int64_t time_ms)
{
	const struct topic_marks *q = find(k, topic);

	if (q == NULL)
		return (false);
	for (uint32_t i = 0; i < q->n; i++) {
		const struct mark *m = &q->marks[i];

		/* A sample whose id is at least `first` - 1 proves the result
		 * in two cases. Either it was taken before time_ms, or the
		 * topic had no messages yet. Assume the latter if the sample
		 * has 0 bytes and its id is at most topics_floor(), above which
		 * a new topic's ids start. */
		if (m->id + 1 >= first &&
		    (m->time_ms < time_ms ||
			(m->bytes == 0 && m->id <= topics_floor(k->topics))))
			return (true);
	}
	return (q->newest_ms < time_ms);
}

int64_t
retention_next_expiry(const struct retention *k, struct retention_clock clock,
    int64_t recent_ms)
{
	int64_t next = INT64_MAX;

	for (size_t i = 0; i < k->n; i++) {
		const struct topic_marks *q = &k->items[i];
		int64_t age_ms = topics_policy(k->topics, q->topic).age_ms;

		for (uint32_t j = 0; age_ms != 0 && q->bytes > 0 && j <= q->n;
		     j++) {
			int64_t time_ms =
			    j < q->n ? q->marks[j].time_ms : q->newest_ms;
			int64_t left_ms =
			    age_ms - clock.age(clock.arg, time_ms).least_ms;

			if (left_ms >= -recent_ms && left_ms < next)
				next = left_ms;
		}
	}
	return (next);
}

void
retention_save(const struct retention *k, struct bk_buf *out)
{
	const struct topic_marks *q;

	xbuf_put_u32(out, (uint32_t)k->n);
	for (q = k->items; q < k->items + k->n; q++) {
		xbuf_put_u32(out, q->topic);
		xbuf_put_u64(out, q->bytes);
		xbuf_put_u64(out, (uint64_t)q->newest_ms);
		xbuf_put_u32(out, q->n);
		for (uint32_t i = 0; i < q->n; i++) {
			xbuf_put_u64(out, q->marks[i].id);
			xbuf_put_u64(out, q->marks[i].bytes);
			xbuf_put_u64(out, (uint64_t)q->marks[i].time_ms);
		}
	}
}

enum bk_status
retention_load(struct retention *k, struct bk_cursor *saved)
{
	uint32_t n = bk_cursor_u32(saved), topic, nmarks;
	struct mark m;
	struct topic_marks *q;

	for (; n > 0 && !saved->failed; n--) {
		topic = bk_cursor_u32(saved);
		if (saved->failed || !topics_has(k->topics, topic) ||
		    find(k, topic) != NULL)
			return (BK_EBADMETA);
		q = add(k, topic);
		q->bytes = bk_cursor_u64(saved);
		q->newest_ms = (int64_t)bk_cursor_u64(saved);
		if ((nmarks = bk_cursor_u32(saved)) > MARKS)
			return (BK_EBADMETA);
		while (q->n < nmarks) {
			m.id = bk_cursor_u64(saved);
			m.bytes = bk_cursor_u64(saved);
			m.time_ms = (int64_t)bk_cursor_u64(saved);
			push_mark(k, q, &m);
		}
	}
	return (saved->failed ? BK_EBADMETA : BK_OK);
}
