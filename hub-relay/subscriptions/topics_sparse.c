/*
 * topics_sparse.c - stores data that few topics and subscriptions have: consume
 * positions that do not fit into a 32-bit offset, retention policies, and
 * message ids that were skipped because log entries were lost.
 */
#include "hub-relay/subscriptions/topics_impl.h"

#include "base/xalloc.h"

#include <stdlib.h>

#include <uthash.h>

/* This value in sub.consumed means that the consume position does not fit into
 * that field. The position is then kept in the hash table topics.far. */
#define FAR UINT32_MAX

struct far_position {
	/* The topic number in the upper 32 bits, and the number of the interned
	 * subscriber name in the lower 32 bits. */
	uint64_t key;
	uint64_t id;
	UT_hash_handle hh;
};

struct policy_entry {
	uint32_t topic;
	struct retention_policy keep;
	UT_hash_handle hh;
};

struct skipped_ids {
	uint32_t topic;
	struct bk_id_range range;
	UT_hash_handle hh;
};

static struct far_position *
find_far(const struct topics *t, uint32_t number, const struct sub *s)
{
	uint64_t key = (uint64_t)number << 32 | s->name;
	struct far_position *f;

	HASH_FIND(hh, t->far, &key, sizeof(key), f);
	return (f);
}

uint64_t
topics_consumed(const struct topics *t, uint32_t number, const struct sub *s)
{
	if (s->consumed != FAR)
		return (t->items[number].base + s->consumed);
	return (find_far(t, number, s)->id);
}

void
topics_drop_position(struct topics *t, uint32_t number, struct sub *s)
{
	struct far_position *f;

	if (s->consumed != FAR)
		return;
	f = find_far(t, number, s);
	HASH_DEL(t->far, f);
	free(f);
	s->consumed = 0;
}

static void
add_far(struct topics *t, uint32_t number, struct sub *s, uint64_t id)
{
	struct far_position *f = xcalloc(1, sizeof(*f));

	f->key = (uint64_t)number << 32 | s->name;
	f->id = id;
	HASH_ADD(hh, t->far, key, sizeof(f->key), f);
	s->consumed = FAR;
}

void
topics_set_consumed(struct topics *t, uint32_t number, struct sub *s,
    uint64_t id)
{
	uint64_t base = t->items[number].base;

	if (id >= base && id - base < FAR) {
		topics_drop_position(t, number, s);
		s->consumed = (uint32_t)(id - base);
		return;
	}
	if (s->consumed != FAR) {
		add_far(t, number, s, id);
		return;
	}
	find_far(t, number, s)->id = id;
}

/* Functions for the retention policies of topics. */

static struct policy_entry *
find_policy(const struct topics *t, uint32_t number)
{
	struct policy_entry *k;

	HASH_FIND(hh, t->policies, &number, sizeof(number), k);
	return (k);
}

struct retention_policy
topics_policy(const struct topics *t, uint32_t number)
{
	if (!t->items[number].has_policy)
		return ((struct retention_policy){0});
	return (find_policy(t, number)->keep);
}

static void
drop_policy(struct topics *t, uint32_t number)
{
	struct policy_entry *k;

	if (!t->items[number].has_policy)
		return;
	k = find_policy(t, number);
	HASH_DEL(t->policies, k);
	free(k);
	t->items[number].has_policy = false;
}

void
topics_set_policy(struct topics *t, uint32_t number,
    const struct retention_policy *keep)
{
	struct policy_entry *k;

	if (keep->age_ms == 0 && keep->bytes == 0 && keep->count == 0) {
		drop_policy(t, number);
		return;
	}
	if (t->items[number].has_policy) {
		find_policy(t, number)->keep = *keep;
		return;
	}
	k = xcalloc(1, sizeof(*k));
	k->topic = number;
	k->keep = *keep;
	HASH_ADD(hh, t->policies, topic, sizeof(k->topic), k);
	t->items[number].has_policy = true;
}

/* Functions for the message ids that a topic skipped after log entries were
 * lost. */

static struct skipped_ids *
find_skipped(const struct topics *t, uint32_t number)
{
	struct skipped_ids *s;

	HASH_FIND(hh, t->skipped, &number, sizeof(number), s);
	return (s);
}

struct bk_id_range
topics_skipped(const struct topics *t, uint32_t number)
{
	const struct skipped_ids *s = find_skipped(t, number);

	return (s != NULL ? s->range : (struct bk_id_range){0, 0});
}

void
topics_skip(struct topics *t, uint32_t number, struct bk_id_range range)
{
	struct skipped_ids *s = find_skipped(t, number);

	if (s != NULL) {
		s->range.last = range.last;
		return;
	}
	s = xcalloc(1, sizeof(*s));
	s->topic = number;
	s->range = range;
	HASH_ADD(hh, t->skipped, topic, sizeof(s->topic), s);
}

void
topics_unskip(struct topics *t, uint32_t number, uint64_t from)
{
	struct skipped_ids *s = find_skipped(t, number);

	if (s == NULL || from > s->range.last)
		return;
	if (from > s->range.first) {
		s->range.last = from - 1;
		return;
	}
	HASH_DEL(t->skipped, s);
	free(s);
}

uint64_t
topics_count_back(const struct topics *t, uint32_t number, uint64_t count)
{
	const struct skipped_ids *s = find_skipped(t, number);
	uint64_t last = t->items[number].last;

	if (s != NULL && count > last - s->range.last) {
		count -= last - s->range.last;
		last = s->range.first - 1;
	}
	return (last > count ? last - count + 1 : 0);
}

void
topics_free_sparse(struct topics *t)
{
	struct far_position *f, *next_f;
	struct policy_entry *k, *next_k;
	struct skipped_ids *s, *next_s;

	HASH_ITER(hh, t->skipped, s, next_s) {
		HASH_DEL(t->skipped, s);
		free(s);
	}
	HASH_ITER(hh, t->far, f, next_f) {
		HASH_DEL(t->far, f);
		free(f);
	}
	HASH_ITER(hh, t->policies, k, next_k) {
		HASH_DEL(t->policies, k);
		free(k);
	}
}

size_t
topics_sparse_bytes(const struct topics *t)
{
	return (HASH_OVERHEAD(hh, t->far) + HASH_OVERHEAD(hh, t->policies) +
	    HASH_OVERHEAD(hh, t->skipped) +
	    HASH_COUNT(t->skipped) * sizeof(*t->skipped) +
	    HASH_COUNT(t->far) * sizeof(*t->far) +
	    HASH_COUNT(t->policies) * sizeof(*t->policies));
}
