/*
 * interest.c - stores the set of topics that a remote region has requested.
 * Each topic has its own allocation, and a hash table indexes them by name.
 */
#include "hub-relay/region/interest.h"

#include "base/xalloc.h"
#include "hub-relay/core/table.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define OVERHEAD 48 /* estimated bytes per topic, without its name */

struct wanted_topic {
	uint64_t sent;
	uint16_t len;
	uint8_t name[];
};

struct interest {
	struct table table;
	struct wanted_topic **topics;
	uint32_t n;
	uint32_t *unused; /* stack of free indexes in `topics` */
	uint32_t nunused;
	size_t *taken;
};

static struct bk_bytes
name_of(const void *owner, uint32_t number)
{
	const struct interest *in = owner;
	const struct wanted_topic *w = in->topics[number];

	return ((struct bk_bytes){w->name, w->len});
}

struct interest *
interest_new(const uint8_t key[16], size_t *taken)
{
	struct interest *in = xcalloc(1, sizeof(*in));

	in->taken = taken;
	table_init(&in->table, 1, key, name_of, in);
	return (in);
}

static void
drop(struct interest *in, uint32_t number)
{
	if (in->topics[number] == NULL)
		return;
	assert(*in->taken >= (size_t)in->topics[number]->len + OVERHEAD);
	*in->taken -= in->topics[number]->len + OVERHEAD;
	free(in->topics[number]);
	in->topics[number] = NULL;
}

void
interest_free(struct interest *in)
{
	if (in == NULL)
		return;
	for (uint32_t i = 0; i < in->n; i++)
		drop(in, i);
	free(in->topics);
	free(in->unused);
	table_fini(&in->table);
	free(in);
}

void
interest_add(struct interest *in, struct bk_bytes topic, uint64_t sent)
{
	uint64_t *known = interest_find(in, topic);
	uint32_t number;
	struct wanted_topic *w;

	if (known != NULL) {
		*known = sent > *known ? sent : *known;
		return;
	}
	/* Grow the stack of free indexes along with the array, so that a
	 * removal never has to allocate. */
	if (in->nunused == 0) {
		XARRAY_GROW(in->topics, in->n);
		XARRAY_GROW(in->unused, in->n);
	}
	w = xcalloc(1, offsetof(struct wanted_topic, name) + topic.len);
	w->sent = sent;
	w->len = (uint16_t)topic.len;
	memcpy(w->name, topic.data, topic.len);
	number = in->nunused > 0 ? in->unused[in->nunused - 1] : in->n;
	in->topics[number] = w;
	*in->taken += topic.len + OVERHEAD;
	table_add(&in->table, topic, number);
	if (in->nunused > 0)
		in->nunused--;
	else
		in->n++;
}

void
interest_remove(struct interest *in, struct bk_bytes topic)
{
	uint32_t number = table_find(&in->table, topic);

	if (number == TABLE_NONE)
		return;
	table_remove(&in->table, topic, number);
	drop(in, number);
	in->unused[in->nunused++] = number;
}

uint64_t *
interest_find(const struct interest *in, struct bk_bytes topic)
{
	uint32_t number = table_find(&in->table, topic);

	return (number == TABLE_NONE ? NULL : &in->topics[number]->sent);
}
