/*
 * producers.c - keeps the deduplication state of all producers in one array.
 *
 * Each producer is on two linked lists: the list of its topic, and a hash
 * bucket that is chosen by topic and producer id. A second, nested table has the
 * unique ids.
 *
 * Each topic that gets a message has a producer. Chains of indexes cost less
 * memory than hash_table.h, for the row "connected" of "make bench" that follows
 * a message to each topic.
 */
#include "hub-relay/subscriptions/producers.h"

#include "base/xalloc.h"
#include "hub-relay/subscriptions/seq_map.h"
#include "wire/hedwig/hedwig_publish.h"
#include "wire/hedwig/hedwig_unique.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

#define WAITING_EXPIRY_S (7 * 86400)
/* Number of producers_expire() calls that it takes to check all producers. */
#define SWEEP_CALLS 60
#define NONE UINT32_MAX
#define CAPACITY_MIN 16
#define BITS_MIN 4

enum { BY_TOPIC, BY_HASH, NCHAINS };

struct producer {
	uint64_t id;
	struct seq_map numbers;
	uint32_t topic;
	/* Index of the next producer of the same topic (next[BY_TOPIC]) and in
	 * the same hash bucket (next[BY_HASH]), or NONE. */
	uint32_t next[NCHAINS];
	/* The preceding producer of the same topic, or NONE. */
	uint32_t previous;
	uint32_t seen_s;
	/* Only its publisher's long wait has prevented its expiry. */
	bool is_overdue;
};

struct producers {
	/* Array of all producers. It is unsorted, and its first `n` elements
	 * are all in use. */
	struct producer *items;
	uint32_t n, cap;
	uint32_t *heads; /* first producer of each topic, or NONE */
	uint32_t nheads, heads_cap;
	uint32_t *buckets; /* first producer of each hash bucket, or NONE */
	unsigned bits;     /* log2 of the number of buckets */
	/* Random odd multipliers for the hash function, so that clients cannot
	 * force collisions. */
	uint64_t secret[2];
	uint32_t cursor; /* where producers_expire() continues */
	uint32_t noverdue;
	/* The producers that were evicted within 10 minutes of their last message. */
	uint64_t nforgotten;
	struct producers *unique; /* NULL in that table itself */
};

static struct producers *
table_new(void)
{
	struct producers *p = xcalloc(1, sizeof(*p));

	randombytes_buf(p->secret, sizeof(p->secret));
	p->secret[0] |= 1;
	p->secret[1] |= 1;
	return (p);
}

struct producers *
producers_new(void)
{
	struct producers *p = table_new();

	p->unique = table_new();
	return (p);
}

static void
table_free(struct producers *p)
{
	for (uint32_t i = 0; i < p->n; i++)
		seq_map_fini(&p->items[i].numbers);
	free(p->items);
	free(p->heads);
	free(p->buckets);
	free(p);
}

void
producers_free(struct producers *p)
{
	if (p == NULL)
		return;
	table_free(p->unique);
	table_free(p);
}

static uint32_t *
bucket_of(const struct producers *p, uint32_t topic, uint64_t producer)
{
	uint64_t hash = producer * p->secret[0] + topic * p->secret[1];

	return (&p->buckets[hash >> (64 - p->bits)]);
}

static uint32_t
find(const struct producers *p, uint32_t topic, uint64_t producer)
{
	uint32_t i = p->n == 0 ? NONE : *bucket_of(p, topic, producer);

	while (i != NONE &&
	    (p->items[i].id != producer || p->items[i].topic != topic))
		i = p->items[i].next[BY_HASH];
	return (i);
}

static uint32_t *
head_of(const struct producers *p, const struct producer *q, int chain)
{
	return (chain == BY_TOPIC ? &p->heads[q->topic] :
				    bucket_of(p, q->topic, q->id));
}

static void
link_in(struct producers *p, uint32_t i, int chain)
{
	uint32_t *head = head_of(p, &p->items[i], chain);

	p->items[i].next[chain] = *head;
	if (chain == BY_TOPIC && *head != NONE)
		p->items[*head].previous = i;
	*head = i;
}

/* Return the list link that points to producer `i`. It is either the head of
 * the list or the `next` field of the preceding producer. */
static uint32_t *
link_to(struct producers *p, uint32_t i, int chain)
{
	uint32_t *link = head_of(p, &p->items[i], chain);

	if (chain == BY_TOPIC && p->items[i].previous != NONE)
		link = &p->items[p->items[i].previous].next[chain];
	while (*link != i)
		link = &p->items[*link].next[chain];
	return (link);
}

/* Make `previous` precede the producer that follows `q` in its topic's list. */
static void
relink_successor(struct producers *p, const struct producer *q,
    uint32_t previous)
{
	if (q->next[BY_TOPIC] != NONE)
		p->items[q->next[BY_TOPIC]].previous = previous;
}

static void
set_overdue(struct producers *p, struct producer *q, bool is_overdue)
{
	p->noverdue += is_overdue;
	p->noverdue -= q->is_overdue;
	q->is_overdue = is_overdue;
}

/* Remove producer i by moving the last producer into its slot. */
static void
remove_at(struct producers *p, uint32_t i)
{
	uint32_t last = p->n - 1;

	assert(i < p->n);
	seq_map_fini(&p->items[i].numbers);
	set_overdue(p, &p->items[i], false);
	relink_successor(p, &p->items[i], p->items[i].previous);
	for (int chain = 0; chain < NCHAINS; chain++) {
		*link_to(p, i, chain) = p->items[i].next[chain];
		if (i != last)
			*link_to(p, last, chain) = i;
	}
	if (i != last)
		relink_successor(p, &p->items[last], i);
	p->items[i] = p->items[last];
	p->n--;
}

static void
reserve_topic(struct producers *p, uint32_t topic)
{
	uint32_t *grown;
	uint32_t cap = topic + topic / 8 + CAPACITY_MIN;

	if (topic >= p->heads_cap) {
		grown = xrealloc(p->heads, cap * sizeof(*grown));
		p->heads = grown;
		p->heads_cap = cap;
	}
	while (p->nheads <= topic)
		p->heads[p->nheads++] = NONE;
}

/* Return a producer's place in the order of eviction, which has 33 bits. */
static uint64_t
rank_of(const struct producer *q)
{
	return ((uint64_t)!q->is_overdue << 32 | q->seen_s);
}

static uint32_t
count_below(const struct producers *p, uint64_t rank)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < p->n; i++)
		n += rank_of(&p->items[i]) < rank;
	return (n);
}

/* Forget the `n` producers that have been idle longest. A binary search finds the rank
 * of the last one, so that freeing memory needs no memory. Count those that were last
 * seen at or after `recent_s`. */
static void
evict(struct producers *p, uint32_t n, int64_t recent_s)
{
	uint64_t last = 0;
	uint32_t ties;

	for (uint64_t bit = UINT64_C(1) << 32; bit != 0; bit /= 2)
		if (count_below(p, last | bit) < n)
			last |= bit;
	ties = n - count_below(p, last);
	for (uint32_t i = p->n; i-- > 0;) {
		uint64_t rank = rank_of(&p->items[i]);

		if (rank > last || (rank == last && ties == 0))
			continue;
		ties -= rank == last;
		p->nforgotten += p->items[i].seen_s >= recent_s;
		remove_at(p, i);
	}
}

/* Set the number of hash buckets to the smallest power of two that is at least
 * p->cap. */
static void
fit_buckets(struct producers *p)
{
	unsigned bits = BITS_MIN;
	uint32_t *buckets;

	while (1U << bits < p->cap)
		bits++;
	if (bits == p->bits)
		return;
	buckets = xmalloc(sizeof(*buckets) << bits);
	free(p->buckets);
	p->buckets = buckets;
	p->bits = bits;
	for (uint32_t i = 0; i < 1U << bits; i++)
		buckets[i] = NONE;
	for (uint32_t i = 0; i < p->n; i++)
		link_in(p, i, BY_HASH);
}

static void
resize(struct producers *p, uint32_t cap)
{
	struct producer *items = xrealloc(p->items, cap * sizeof(*items));

	p->items = items;
	p->cap = cap;
	fit_buckets(p);
}

/* Add a producer. The caller must initialize its map of sequence numbers to message ids. */
static struct producer *
add(struct producers *p, uint32_t topic, uint64_t producer, uint32_t seen_s)
{
	struct producer *q;

	reserve_topic(p, topic);
	if (p->n >= PRODUCERS_MAX + (uint64_t)p->nheads * PRODUCERS_PER_TOPIC)
		evict(p, p->n / 8, (int64_t)seen_s - BK_HUB_PRODUCER_EXPIRY_S);
	if (p->n == p->cap)
		resize(p, p->n + p->n / 8 + CAPACITY_MIN);
	q = &p->items[p->n];
	*q = (struct producer){.id = producer,
	    .topic = topic,
	    .previous = NONE,
	    .seen_s = seen_s};
	for (int chain = 0; chain < NCHAINS; chain++)
		link_in(p, p->n, chain);
	p->n++;
	return (q);
}

bool
producers_seen(const struct producers *p, uint32_t topic, uint64_t producer,
    uint64_t number, uint64_t *id)
{
	uint32_t i = find(p, topic, producer);

	return (i != NONE && seq_map_seen(&p->items[i].numbers, number, id));
}

bool
producers_all_new(const struct producers *p, uint32_t topic, uint64_t producer,
    uint64_t number)
{
	uint32_t i = find(p, topic, producer);

	return (i == NONE || number > seq_map_last(&p->items[i].numbers));
}

void
producers_record(struct producers *p, uint32_t topic, uint64_t producer,
    uint64_t number, uint64_t id, int64_t now_ms)
{
	producers_record_run(p, topic, producer, number, id, 1, now_ms);
}

void
producers_record_run(struct producers *p, uint32_t topic, uint64_t producer,
    uint64_t number, uint64_t id, uint32_t count, int64_t now_ms)
{
	uint32_t i, now_s = (uint32_t)(now_ms / 1000);
	struct producer *q;
	uint64_t known;

	if (bk_hub_is_unique(number)) {
		p = p->unique;
		/* The new message replaces one whose 10 minutes have ended. */
		if ((i = find(p, topic, producer)) != NONE)
			remove_at(p, i);
	}
	if ((i = find(p, topic, producer)) == NONE) {
		q = add(p, topic, producer, now_s);
		seq_map_init(&q->numbers, number, id, count);
	} else {
		q = &p->items[i];
		if (!seq_map_seen(&q->numbers, number, &known))
			seq_map_add(&q->numbers, number, id, count);
	}
	q->seen_s = now_s;
	set_overdue(p, q, false);
}

static int64_t
idle_seconds(const struct producer *q, struct retention_clock clock)
{
	int64_t first_ms = (int64_t)q->seen_s * 1000;
	/* The clock may have started or jumped during that second. */
	int64_t from_start_ms = clock.age(clock.arg, first_ms).least_ms;
	int64_t from_end_ms = clock.age(clock.arg, first_ms + 999).least_ms;

	return (MIN(from_start_ms, from_end_ms + 999) / 1000);
}

static int64_t
expiry_seconds(const struct producer *q, bool with_waiting)
{
	bool waits = bk_hub_is_unique(q->numbers.first) ?
	    (q->numbers.first & BK_HUB_UNIQUE_WAITS) != 0 :
	    (q->id & BK_HUB_PRODUCER_WAITS) != 0;

	return (with_waiting && waits ? WAITING_EXPIRY_S :
					BK_HUB_PRODUCER_EXPIRY_S);
}

enum unique_use
producers_find_unique(const struct producers *p, uint32_t topic,
    uint64_t producer, uint64_t number, struct retention_clock clock,
    uint64_t *id)
{
	uint32_t i = find(p->unique, topic, producer);
	const struct producer *q;

	if (i == NONE)
		return (UNIQUE_FREE);
	q = &p->unique->items[i];
	*id = q->numbers.id;
	if (((q->numbers.first ^ number) & ~UNIQUE_DELAYED) == 0)
		return (UNIQUE_RESENT);
	if (((q->numbers.first ^ number) & UNIQUE_DELAYED) != 0)
		*id = 0;
	return (idle_seconds(q, clock) > BK_HUB_PRODUCER_EXPIRY_S ?
		UNIQUE_FREE :
		UNIQUE_TAKEN);
}

uint64_t
producers_forgotten(const struct producers *p)
{
	return (p->unique->nforgotten);
}

static bool
table_any(const struct producers *p, uint32_t topic, bool with_waiting,
    struct retention_clock clock)
{
	uint32_t i = topic < p->nheads ? p->heads[topic] : NONE;

	while (i != NONE &&
	    idle_seconds(&p->items[i], clock) >
		expiry_seconds(&p->items[i], with_waiting))
		i = p->items[i].next[BY_TOPIC];
	return (i != NONE);
}

bool
producers_any(const struct producers *p, uint32_t topic, bool with_waiting,
    struct retention_clock clock)
{
	return (table_any(p, topic, with_waiting, clock) ||
	    table_any(p->unique, topic, with_waiting, clock));
}

bool
producers_any_unique(const struct producers *p, uint32_t topic,
    struct retention_clock clock)
{
	return (table_any(p->unique, topic, false, clock));
}

void
producers_forget_topic(struct producers *p, uint32_t topic)
{
	for (; p != NULL; p = p->unique)
		while (topic < p->nheads && p->heads[topic] != NONE)
			remove_at(p, p->heads[topic]);
}

static void
table_expire(struct producers *p, struct retention_clock clock)
{
	struct producer *q;
	int64_t idle_s;

	for (uint32_t i = p->cap / SWEEP_CALLS + 1; i > 0 && p->cursor < p->n;
	     i--) {
		q = &p->items[p->cursor];
		seq_map_trim(&q->numbers);
		idle_s = idle_seconds(q, clock);
		set_overdue(p, q, idle_s > BK_HUB_PRODUCER_EXPIRY_S);
		if (idle_s > expiry_seconds(q, true))
			remove_at(p, p->cursor);
		else
			p->cursor++;
	}
	if (p->cursor < p->n)
		return;
	p->cursor = 0;
	if (p->noverdue > PRODUCERS_OVERDUE_MAX)
		evict(p, p->noverdue - PRODUCERS_OVERDUE_MAX, INT64_MAX);
	if (p->n + CAPACITY_MIN < p->cap / 2)
		resize(p, p->n + CAPACITY_MIN);
}

void
producers_expire(struct producers *p, struct retention_clock clock)
{
	table_expire(p, clock);
	table_expire(p->unique, clock);
}

/* A producer's state is encoded as the time of its last message (a u32, in
 * seconds), followed by its map of sequence numbers to message ids. */

static int
table_each(const struct producers *p, producers_each_fn *fn, void *arg)
{
	const struct producer *q;
	struct bk_buf body = {0};
	int r = 0;

	for (uint32_t i = 0; i < p->n && r == 0; i++) {
		q = &p->items[i];
		bk_buf_consume(&body, bk_buf_len(&body));
		xbuf_put_u32(&body, q->seen_s);
		seq_map_put(&q->numbers, &body);
		r = fn(arg, q->topic, q->id, bk_buf_content(&body));
	}
	bk_buf_fini(&body);
	return (r);
}

int
producers_each(const struct producers *p, producers_each_fn *fn, void *arg)
{
	int r = table_each(p, fn, arg);

	return (r != 0 ? r : table_each(p->unique, fn, arg));
}

enum bk_status
producers_load(struct producers *p, uint32_t topic, uint64_t producer,
    struct bk_bytes body)
{
	struct seq_map numbers;
	struct producer *q;
	struct bk_cursor c;
	enum bk_status status;
	uint32_t seen_s;

	bk_cursor_init(&c, body.data, body.len);
	seen_s = bk_cursor_u32(&c);
	if ((status = seq_map_get(&numbers, &c)) != BK_OK)
		return (status);
	if (bk_hub_is_unique(numbers.first))
		p = p->unique;
	if (find(p, topic, producer) != NONE) {
		seq_map_fini(&numbers);
		return (BK_EBADMETA);
	}
	q = add(p, topic, producer, seen_s);
	q->numbers = numbers;
	return (BK_OK);
}
