/*
 * snapshot_load.c - restores the state of a shard from the pieces of a
 * snapshot.
 */
#include "hub-relay/subscriptions/snapshot.h"

#include "base/xalloc.h"
#include "hub-relay/subscriptions/snapshot_format.h"

#include <errno.h>
#include <stdlib.h>

#define HINT_MAX (1 << 20)

struct loaded_sub {
	uint32_t name; /* interned subscriber name */
	uint16_t prefs;
	uint8_t tries, flags;
	uint64_t consumed;
};

struct snapshot_loader {
	struct topics *topics;
	struct producers *producers;
	enum bk_status (*extra)(void *arg, struct bk_bytes saved);
	void *arg;
	uint64_t npieces;
	bool done;
	uint32_t names[NAME_SLOTS]; /* interned name in each slot, or 0 */
	/* True if the loader owns a reference to the interned subscriber name
	 * in names[slot]. The first subscription that uses the name takes over
	 * that reference. */
	bool holds_ref[NAME_SLOTS];
	uint16_t prefs[PREFS_SLOTS];
	bool has_prefs[PREFS_SLOTS];
	uint32_t topic; /* the topic being loaded, or TOPIC_NONE */
	/* The subscriptions read so far for the topic being loaded. Each holds
	 * references to its name and preferences. */
	struct loaded_sub *subs;
	size_t nsubs, nput, subs_cap;
	/* The snapshot's opaque data, collected for the extra() callback. */
	struct bk_buf saved;
};

struct snapshot_loader *
snapshot_loader_new(struct topics *topics, struct producers *producers,
    enum bk_status (*extra)(void *arg, struct bk_bytes saved), void *arg)
{
	struct snapshot_loader *l = xcalloc(1, sizeof(*l));

	l->topics = topics;
	l->producers = producers;
	l->extra = extra;
	l->arg = arg;
	l->topic = TOPIC_NONE;
	l->has_prefs[0] = true;
	return (l);
}

void
snapshot_loader_free(struct snapshot_loader *l)
{
	struct intern_table *names;

	if (l == NULL)
		return;
	names = topics_names(l->topics);
	for (; l->nput < l->nsubs; l->nput++) {
		intern_unref(names, l->subs[l->nput].name);
		topics_prefs_unref(l->topics, l->subs[l->nput].prefs);
	}
	for (size_t i = 0; i < NAME_SLOTS; i++)
		if (l->holds_ref[i])
			intern_unref(names, l->names[i]);
	for (size_t i = 0; i < PREFS_SLOTS; i++)
		topics_prefs_unref(l->topics, l->prefs[i]);
	bk_buf_fini(&l->saved);
	free(l->subs);
	free(l);
}

static int
by_name(const void *a, const void *b)
{
	const struct loaded_sub *x = a, *y = b;

	return ((x->name > y->name) - (x->name < y->name));
}

/* Sort the subscriptions by interned name. The hub that wrote the snapshot
 * sorted them too, but this process may have given the names different
 * numbers. */
static void
sort_subs(struct snapshot_loader *l)
{
	for (size_t i = 1; i < l->nsubs; i++)
		if (l->subs[i - 1].name >= l->subs[i].name) {
			qsort(l->subs, l->nsubs, sizeof(*l->subs), by_name);
			return;
		}
}

/* Add the collected subscriptions to the topic that is being loaded. */
static enum bk_status
put_subs(struct snapshot_loader *l)
{
	const struct loaded_sub *s;
	struct sub *sub;

	sort_subs(l);
	while (l->nput < l->nsubs) {
		s = &l->subs[l->nput];
		if (l->nput > 0 && s->name == s[-1].name)
			return (BK_EBADMETA);
		l->nput++;
		sub = topics_sub_put(l->topics, l->topic, s->name, s->consumed,
		    s->prefs);
		if (sub == NULL)
			return (BK_ENOMEM);
		sub->tries = s->tries;
		sub->flags = s->flags;
	}
	l->nsubs = l->nput = 0;
	return (BK_OK);
}

/* Item decoders. Each reads its fields from the cursor `c`. A missing field
 * sets c->failed. */

static struct bk_bytes
get_bytes(struct bk_cursor *c)
{
	return (bk_cursor_bytes(c, bk_cursor_varint(c)));
}

/* Decode a varint. If it is not less than `max`, set c->failed and return 0. */
static uint64_t
get_below(struct bk_cursor *c, uint64_t max)
{
	uint64_t v = bk_cursor_varint(c);

	if (v < max)
		return (v);
	c->failed = true;
	return (0);
}

/* Decode a size to preallocate. Limit it to HINT_MAX, so that a corrupt
 * snapshot cannot cause a huge allocation. */
static uint32_t
get_hint(struct bk_cursor *c)
{
	uint64_t v = bk_cursor_varint(c);

	return (v < HINT_MAX ? (uint32_t)v : HINT_MAX);
}

static enum bk_status
load_head(struct snapshot_loader *l, struct bk_cursor *c)
{
	uint64_t floor = bk_cursor_varint(c);
	struct topics_capacity capacity;

	capacity.numbers = get_hint(c);
	capacity.subs = get_hint(c);
	capacity.text = get_hint(c);
	if (c->failed || topics_count(l->topics) > 0)
		return (BK_EBADMETA);
	topics_raise_floor(l->topics, floor);
	return (topics_reserve(l->topics, &capacity) == 0 ? BK_OK : BK_ENOMEM);
}

static enum bk_status
load_name(struct snapshot_loader *l, struct bk_cursor *c)
{
	struct intern_table *names = topics_names(l->topics);
	uint64_t slot = get_below(c, NAME_SLOTS);
	struct bk_bytes text = get_bytes(c);

	if (c->failed)
		return (BK_EBADMETA);
	if (l->holds_ref[slot])
		intern_unref(names, l->names[slot]);
	l->names[slot] = intern_string(names, text);
	l->holds_ref[slot] = l->names[slot] != 0;
	return (BK_OK);
}

static enum bk_status
load_prefs(struct snapshot_loader *l, struct bk_cursor *c)
{
	uint64_t slot = get_below(c, PREFS_SLOTS);
	struct bk_bytes text = get_bytes(c);
	int32_t prefs;

	if (c->failed || slot == 0)
		return (BK_EBADMETA);
	if ((prefs = topics_prefs_intern(l->topics, text)) == -1)
		return (BK_ENOMEM);
	topics_prefs_unref(l->topics, l->prefs[slot]);
	l->prefs[slot] = (uint16_t)prefs;
	l->has_prefs[slot] = true;
	return (BK_OK);
}

static enum bk_status
load_topic(struct snapshot_loader *l, struct bk_cursor *c)
{
	enum bk_status status = put_subs(l);
	uint32_t number = (uint32_t)get_below(c, TOPICS_MAX);
	uint64_t last = bk_cursor_varint(c);
	uint32_t segment = (uint32_t)get_below(c, 1ULL << 32);
	struct bk_bytes name = get_bytes(c);

	if (status != BK_OK || c->failed)
		return (status != BK_OK ? status : BK_EBADMETA);
	if (topics_put(l->topics, number, name, last) == -1)
		return (errno == EINVAL ? BK_EBADMETA : BK_ENOMEM);
	topics_at(l->topics, number)->segment = segment;
	l->topic = number;
	return (BK_OK);
}

static enum bk_status
load_keep(struct snapshot_loader *l, struct bk_cursor *c)
{
	struct retention_policy k;

	k.age_ms = (int64_t)get_below(c, 1ULL << 63);
	k.bytes = (int64_t)get_below(c, 1ULL << 63);
	k.count = (int64_t)get_below(c, 1ULL << 63);
	if (c->failed || l->topic == TOPIC_NONE)
		return (BK_EBADMETA);
	topics_set_policy(l->topics, l->topic, &k);
	return (BK_OK);
}

static enum bk_status
load_skipped(struct snapshot_loader *l, struct bk_cursor *c)
{
	struct bk_id_range range;

	range.first = bk_cursor_varint(c);
	range.last = bk_cursor_varint(c);
	if (c->failed || l->topic == TOPIC_NONE || range.first == 0 ||
	    range.first > range.last ||
	    range.last > topics_at(l->topics, l->topic)->last ||
	    topics_skipped(l->topics, l->topic).first != 0)
		return (BK_EBADMETA);
	topics_skip(l->topics, l->topic, range);
	return (BK_OK);
}

static enum bk_status
load_sub(struct snapshot_loader *l, struct bk_cursor *c)
{
	uint64_t slot = get_below(c, NAME_SLOTS);
	uint32_t name = l->names[slot];
	uint64_t behind = bk_cursor_varint(c);
	uint64_t prefs = get_below(c, PREFS_SLOTS);
	uint64_t state = get_below(c, 2 * (UINT8_MAX + 1));

	if (c->failed || l->topic == TOPIC_NONE || name == 0 ||
	    !l->has_prefs[prefs])
		return (BK_EBADMETA);
	XARRAY_RESERVE(l->subs, l->subs_cap, l->nsubs + 1);
	if (!l->holds_ref[slot])
		intern_ref(topics_names(l->topics), name);
	l->holds_ref[slot] = false;
	topics_prefs_ref(l->topics, l->prefs[prefs]);
	l->subs[l->nsubs++] = (struct loaded_sub){
	    .name = name,
	    .prefs = l->prefs[prefs],
	    .tries = (uint8_t)(state / 2),
	    .flags = state % 2 != 0 ? SUB_OPEN : 0,
	    .consumed = topics_at(l->topics, l->topic)->last - behind,
	};
	return (BK_OK);
}

static enum bk_status
load_producer(struct snapshot_loader *l, struct bk_cursor *c)
{
	uint32_t topic = (uint32_t)get_below(c, TOPICS_MAX);
	uint64_t producer = bk_cursor_varint(c);
	struct bk_bytes body = get_bytes(c);

	if (c->failed || !topics_has(l->topics, topic))
		return (BK_EBADMETA);
	return (producers_load(l->producers, topic, producer, body));
}

static enum bk_status
load_extra(struct snapshot_loader *l, struct bk_cursor *c)
{
	struct bk_bytes part = get_bytes(c);

	if (c->failed)
		return (BK_EBADMETA);
	xbuf_put(&l->saved, part.data, part.len);
	return (BK_OK);
}

static enum bk_status
load_item(struct snapshot_loader *l, struct bk_cursor *c)
{
	switch (bk_cursor_u8(c)) {
	case ITEM_HEAD:
		return (load_head(l, c));
	case ITEM_NAME:
		return (load_name(l, c));
	case ITEM_PREFS:
		return (load_prefs(l, c));
	case ITEM_TOPIC:
		return (load_topic(l, c));
	case ITEM_KEEP:
		return (load_keep(l, c));
	case ITEM_SUB:
		return (load_sub(l, c));
	case ITEM_PRODUCER:
		return (load_producer(l, c));
	case ITEM_EXTRA:
		return (load_extra(l, c));
	case ITEM_SKIPPED:
		return (load_skipped(l, c));
	default:
		return (BK_EBADMETA);
	}
}

enum bk_status
snapshot_load(struct snapshot_loader *l, const struct record *piece)
{
	enum bk_status status = BK_OK;
	struct bk_cursor c;

	if (l->done || piece->id != l->npieces++)
		return (BK_EBADMETA);
	bk_cursor_init(&c, piece->body.data, piece->body.len);
	while (status == BK_OK && bk_cursor_left(&c) > 0)
		status = load_item(l, &c);
	if (status != BK_OK || !piece->last)
		return (status);
	l->done = true;
	if ((status = put_subs(l)) != BK_OK)
		return (status);
	return (l->extra(l->arg, bk_buf_content(&l->saved)));
}
