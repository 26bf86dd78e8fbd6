/*
 * topics_subs.c - stores the subscriptions of topics.
 *
 * Each group of PART_TOPICS topics shares one array of subscriptions. A topic's
 * subscriptions are contiguous in that array, and sorted by interned name. A
 * topic with up to SMALL subscriptions has no spare slots. A topic with more
 * subscriptions has up to an eighth more slots than it needs.
 */
#include "hub-relay/subscriptions/topics_impl.h"

#include "base/lower_bound.h"
#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define SMALL 16
#define SHRINK_MIN 1024
#define NSUBS_MAX ((1U << 26) - 1) /* limit of the topic.nsubs bit field */

/* Return the number of array slots that a topic with n subscriptions
 * occupies. */
static uint32_t
slots_for(uint32_t n)
{
	uint32_t step = 1;

	while (n / step > SMALL)
		step *= 2;
	return ((n + step - 1) / step * step);
}

struct sub *
topics_subs(const struct topics *t, uint32_t number)
{
	const struct topic *topic = &t->items[number];

	return (topic->nsubs == 0 ?
		NULL :
		topics_part_of(t, number)->subs + topic->subs);
}

/* A topic's subscriptions are sorted by the number of their interned subscriber
 * name. Return the index of the first one whose number is at least `name`. */
static uint32_t
index_of(const struct topics *t, uint32_t number, uint32_t name)
{
	const struct sub *subs = topics_subs(t, number);
	uint32_t n = t->items[number].nsubs;

	/* Fast path: a newly interned name usually has the highest number. */
	if (n > 0 && subs[n - 1].name < name)
		return (n);
	return (BK_LOWER_BOUND(i, 0, n, subs[i].name < name));
}

struct sub *
topics_sub_find(const struct topics *t, uint32_t number, uint32_t name)
{
	uint32_t i = index_of(t, number, name);
	struct sub *s;

	if (i == t->items[number].nsubs)
		return (NULL);
	s = topics_subs(t, number) + i;
	return (s->name == name ? s : NULL);
}

/* Copy a topic's subscriptions into the new array `to`, starting at index `at`.
 * Return the next free index. */
static uint32_t
copy_subs(const struct topics *t, uint32_t number, struct sub *to, uint32_t at)
{
	struct topic *topic = &t->items[number];

	if (topic->nsubs == 0)
		return (at);
	memcpy(to + at, topics_subs(t, number), topic->nsubs * sizeof(*to));
	topic->subs = at;
	return (at + slots_for(topic->nsubs));
}

/* Compact the subscriptions in t->parts[part] into a new array with space for
 * `need` more. `grows` is the number of a topic that is about to get a
 * subscription, or TOPIC_NONE. That topic's subscriptions are put at the end of
 * the array, so that they can grow into the free space. */
static int
move_subs(struct topics *t, uint32_t part, uint32_t grows, uint32_t need)
{
	struct topics_part *p = &t->parts[part];
	uint32_t cap = topics_next_capacity(p->subs_live, need), len = 0;
	uint32_t i = part * PART_TOPICS, end = i + PART_TOPICS;
	struct sub *subs = cap == 0 ? NULL : xmalloc(cap * sizeof(*subs));

	if (subs == NULL)
		return (-1);
	for (; i < end && i < t->n; i++)
		if (i != grows)
			len = copy_subs(t, i, subs, len);
	if (grows != TOPIC_NONE)
		len = copy_subs(t, grows, subs, len);
	free(p->subs);
	p->subs = subs;
	p->subs_len = p->subs_live = len;
	p->subs_cap = cap;
	return (0);
}

int
topics_reserve_subs(struct topics *t, uint32_t part, uint32_t need)
{
	return (move_subs(t, part, TOPIC_NONE, need));
}

/* Make room for one more subscription of a topic. Grow in place if the topic is
 * last in the array; otherwise move its subscriptions to the end. */
static int
reserve(struct topics *t, uint32_t number)
{
	struct topics_part *p = topics_part_of(t, number);
	struct topic *topic = &t->items[number];
	uint32_t has = slots_for(topic->nsubs),
		 wants = slots_for(topic->nsubs + 1);
	uint32_t more = wants - has, left = p->subs_cap - p->subs_len;
	bool at_end = has > 0 && topic->subs + has == p->subs_len;

	if (topic->nsubs == NSUBS_MAX)
		return (-1);
	if (more == 0)
		return (0);
	if (left < (at_end ? more : wants)) {
		if (move_subs(t, number / PART_TOPICS, number, wants) == -1)
			return (-1);
		at_end = has > 0;
	}
	if (!at_end) {
		if (has > 0)
			memcpy(p->subs + p->subs_len, topics_subs(t, number),
			    topic->nsubs * sizeof(*p->subs));
		topic->subs = p->subs_len;
	}
	p->subs_len += at_end ? more : wants;
	p->subs_live += more;
	return (0);
}

struct sub *
topics_sub_put(struct topics *t, uint32_t number, uint32_t name,
    uint64_t consumed, uint16_t prefs)
{
	struct topic *topic = &t->items[number];
	uint32_t i = index_of(t, number, name);
	struct sub *s;

	if (reserve(t, number) == -1) {
		intern_unref(t->names, name);
		topics_prefs_unref(t, prefs);
		return (NULL);
	}
	s = topics_part_of(t, number)->subs + topic->subs + i;
	if (i < topic->nsubs)
		memmove(s + 1, s, (topic->nsubs - i) * sizeof(*s));
	*s = (struct sub){.name = name, .prefs = prefs};
	topic->nsubs = (topic->nsubs + 1) & NSUBS_MAX;
	topics_set_consumed(t, number, s, consumed);
	return (s);
}

/* Update the position and preferences of an existing subscription. On failure,
 * change neither and return NULL. */
static struct sub *
update_sub(struct topics *t, uint32_t number, struct sub *s, uint64_t consumed,
    uint16_t prefs)
{
	topics_set_consumed(t, number, s, consumed);
	topics_prefs_unref(t, s->prefs);
	s->prefs = prefs;
	return (s);
}

struct sub *
topics_sub_add(struct topics *t, uint32_t number, struct bk_bytes name,
    uint64_t consumed, struct bk_bytes prefs)
{
	uint32_t name_number = intern_string(t->names, name);
	int32_t kind;
	struct sub *s;

	if ((kind = topics_prefs_intern(t, prefs)) == -1) {
		intern_unref(t->names, name_number);
		return (NULL);
	}
	s = topics_sub_find(t, number, name_number);
	if (s == NULL)
		return (topics_sub_put(t, number, name_number, consumed,
		    (uint16_t)kind));
	intern_unref(t->names, name_number);
	return (update_sub(t, number, s, consumed, (uint16_t)kind));
}

struct job_table *
topics_jobs(struct topics *t)
{
	return (&t->jobs);
}

static void
release_sub(struct topics *t, uint32_t number, struct sub *s)
{
	jobs_free(jobs_of(&t->jobs, number, s->name));
	topics_drop_position(t, number, s);
	topics_prefs_unref(t, s->prefs);
	intern_unref(t->names, s->name);
}

/* Record that a topic has freed `fewer` slots in the subscription array that it
 * shares with other topics. Compact the array if more than half of it is
 * unused. */
static void
shrink(struct topics *t, uint32_t number, uint32_t fewer)
{
	struct topics_part *p = topics_part_of(t, number);

	assert(p->subs_live >= fewer);
	p->subs_live -= fewer;
	if (p->subs_len / 2 > p->subs_live + SHRINK_MIN)
		(void)move_subs(t, number / PART_TOPICS, TOPIC_NONE, 0);
}

void
topics_sub_remove(struct topics *t, uint32_t number, uint32_t name)
{
	struct topic *topic = &t->items[number];
	struct sub *s = topics_sub_find(t, number, name);
	uint32_t following, had = topic->nsubs;

	if (s == NULL)
		return;
	release_sub(t, number, s);
	following = had - (uint32_t)(s - topics_subs(t, number)) - 1;
	memmove(s, s + 1, following * sizeof(*s));
	topic->nsubs = (had - 1) & NSUBS_MAX;
	shrink(t, number, slots_for(had) - slots_for(had - 1));
}

void
topics_drop_subs(struct topics *t, uint32_t number)
{
	struct topic *topic = &t->items[number];
	struct sub *subs = topics_subs(t, number);
	uint32_t had = topic->nsubs;

	for (uint32_t i = 0; i < topic->nsubs; i++)
		release_sub(t, number, &subs[i]);
	topic->nsubs = 0;
	if (had > 0)
		shrink(t, number, slots_for(had));
}
