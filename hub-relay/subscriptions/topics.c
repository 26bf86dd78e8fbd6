/* topics.c - stores the topics of a shard and finds them by number or name. */
#include "hub-relay/subscriptions/topics.h"

#include "base/xalloc.h"
#include "hub-relay/subscriptions/topics_impl.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* The hash table of topic names is split into this many parts, which are
 * resized separately. With 10^6 topics in 16 shards, one resize then moves only
 * 4000 names. */
#define PARTS 16
#define CAPACITY_MIN 32
/* Consume positions are stored as unsigned 32-bit offsets from topic.base. For
 * a new topic, topic.base is set this far below the last message id. That id is
 * then in the middle of the range of offsets, so positions both before and
 * after it can be stored. */
#define REACH (1ULL << 31)

uint32_t
topics_next_capacity(uint32_t live, uint32_t need)
{
	uint64_t capacity = (uint64_t)live + live / 8 + need + CAPACITY_MIN;

	return (capacity > UINT32_MAX ? 0 : (uint32_t)capacity);
}

static struct bk_bytes
name_of(const void *owner, uint32_t number)
{
	return (topics_name(owner, number));
}

struct topics *
topics_new(struct intern_table *names, const uint8_t key[16])
{
	struct topics *t = xcalloc(1, sizeof(*t));

	t->names = names;
	table_init(&t->table, PARTS, key, name_of, t);
	topics_init_prefs(t, key);
	return (t);
}

void
topics_free(struct topics *t)
{
	if (t == NULL)
		return;
	for (uint32_t i = 0; i < t->n; i++)
		topics_drop_subs(t, i);
	topics_free_prefs(t);
	topics_free_sparse(t);
	job_table_fini(&t->jobs);
	table_fini(&t->table);
	for (uint32_t i = 0; i < t->nparts; i++) {
		free(t->parts[i].subs);
		free(t->parts[i].text);
	}
	free(t->parts);
	free(t->items);
	free(t);
}

struct intern_table *
topics_names(const struct topics *t)
{
	return (t->names);
}

size_t
topics_count(const struct topics *t)
{
	return (t->count);
}

uint32_t
topics_next(const struct topics *t, uint32_t number)
{
	while (number < t->n && !t->items[number].used)
		number++;
	return (number < t->n ? number : TOPIC_NONE);
}

bool
topics_has(const struct topics *t, uint32_t number)
{
	return (number < t->n && t->items[number].used);
}

uint32_t
topics_find(const struct topics *t, struct bk_bytes name)
{
	return (table_find(&t->table, name));
}

struct topic *
topics_at(const struct topics *t, uint32_t number)
{
	return (&t->items[number]);
}

/* Adding topics. */

/* Allocate space for cap topics. */
static void
reserve_numbers(struct topics *t, uint32_t cap)
{
	uint32_t nparts = (cap + PART_TOPICS - 1) / PART_TOPICS;
	struct topics_part *parts = t->parts;
	struct topic *items;

	if (nparts > t->nparts) {
		parts = xrealloc(t->parts, nparts * sizeof(*parts));
		t->parts = parts;
		while (t->nparts < nparts)
			parts[t->nparts++] = (struct topics_part){0};
	}
	items = xrealloc(t->items, cap * sizeof(*items));
	t->items = items;
	t->cap = cap;
}

/* Extend the array of topics so that it includes this number. */
static void
extend_to(struct topics *t, uint32_t number)
{
	if (number >= t->cap)
		reserve_numbers(t,
		    topics_next_capacity(t->n, number - t->n + 1));
	if (number >= t->n) {
		memset(&t->items[t->n], 0,
		    (number - t->n + 1) * sizeof(*t->items));
		t->n = number + 1;
	}
}

struct topics_capacity
topics_used(const struct topics *t)
{
	struct topics_capacity capacity = {.numbers = t->n};

	for (uint32_t i = 0; i < t->nparts; i++) {
		capacity.subs += t->parts[i].subs_live;
		capacity.text += t->parts[i].text_live;
	}
	return (capacity);
}

int
topics_reserve(struct topics *t, const struct topics_capacity *capacity)
{
	if (t->n > 0)
		/* Only an empty set of topics is preallocated. */
		return (0);
	reserve_numbers(t, capacity->numbers + CAPACITY_MIN);
	table_reserve(&t->table, capacity->numbers);
	for (uint32_t i = 0; i < t->nparts; i++)
		if (topics_reserve_text(t, i, capacity->text / t->nparts) ==
			-1 ||
		    topics_reserve_subs(t, i, capacity->subs / t->nparts) == -1)
			return (-1);
	return (0);
}

int
topics_put(struct topics *t, uint32_t number, struct bk_bytes name,
    uint64_t last)
{
	struct topic *topic;
	uint32_t text;

	if (number >= TOPICS_MAX || topics_has(t, number) ||
	    topics_find(t, name) != TOPIC_NONE) {
		errno = EINVAL;
		return (-1);
	}
	extend_to(t, number);
	if (topics_put_text(t, number, name, &text) == -1)
		return (-1);
	table_add(&t->table, name, number);
	topic = &t->items[number];
	*topic = (struct topic){
	    .last = last,
	    .base = last > REACH ? last - REACH : 0,
	    .name = text,
	    .used = true,
	};
	t->count++;
	return (0);
}

uint32_t
topics_add(struct topics *t, struct bk_bytes name, uint64_t last)
{
	while (t->lowest < t->n &&
	    (t->items[t->lowest].used || t->items[t->lowest].hold > 0))
		t->lowest++;
	return (
	    topics_put(t, t->lowest, name, last) == 0 ? t->lowest : TOPIC_NONE);
}

void
topics_forget(struct topics *t, uint32_t number)
{
	struct topic *topic = &t->items[number];
	struct bk_bytes name = topics_name(t, number);

	assert(topic->used && t->count > 0);
	topics_drop_subs(t, number);
	topics_set_policy(t, number, &(struct retention_policy){0});
	topics_unskip(t, number, 0);
	topics_raise_floor(t, topic->last);
	table_remove(&t->table, name, number);
	topics_drop_text(t, number, name.len);
	topic->used = false;
	topic->hold = 0;
	t->count--;
	if (number < t->lowest)
		t->lowest = number;
}

void
topics_hold(struct topics *t, uint32_t number)
{
	assert(!t->items[number].used);
	t->items[number].hold = 2;
}

void
topics_age_holds(struct topics *t)
{
	for (uint32_t i = 0; i < t->n; i++) {
		struct topic *topic = &t->items[i];

		if (topic->used || topic->hold == 0 || topic->attached != 0)
			continue;
		if (--topic->hold == 0 && i < t->lowest)
			t->lowest = i;
	}
}

uint64_t
topics_floor(const struct topics *t)
{
	return (t->floor);
}

void
topics_raise_floor(struct topics *t, uint64_t id)
{
	if (id > t->floor)
		t->floor = id;
}

size_t
topics_bytes(const struct topics *t)
{
	size_t bytes = sizeof(*t) + t->cap * sizeof(*t->items) +
	    t->nparts * sizeof(*t->parts) + t->nkinds * sizeof(*t->kinds) +
	    table_bytes(&t->table) + table_bytes(&t->kinds_table) +
	    topics_sparse_bytes(t);

	for (uint32_t i = 0; i < t->nparts; i++)
		bytes += t->parts[i].text_cap +
		    t->parts[i].subs_cap * sizeof(struct sub);
	return (bytes);
}
