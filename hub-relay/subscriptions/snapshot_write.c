/*
 * snapshot_write.c - encodes the state of a shard as the pieces of a snapshot.
 */
#include "hub-relay/subscriptions/snapshot.h"

#include "base/xalloc.h"
#include "hub-relay/subscriptions/snapshot_format.h"

#include <stdlib.h>
#include <string.h>

/* Maximum number of varints in one snapshot item, counting the length prefix of
 * a string as one. */
#define NUMBERS_MAX 5
#define EXTRA_MAX (64 << 10)
/* Multiplier of the hash function that maps an interned subscriber name to its
 * slot in the snapshot's name table. The numbers of interned strings are not
 * evenly distributed, so using them without a hash would cause many
 * collisions. */
#define SPREAD 2654435769U

struct writer {
	const struct topics *topics;
	snapshot_put_fn *put;
	void *arg;
	uint64_t npieces;
	struct bk_buf out;
	/* Snapshot items refer to subscriber names and preferences by slot
	 * number. These arrays hold the value last written for each slot, or 0,
	 * so that a value is not written again while it occupies its slot. */
	uint32_t names[NAME_SLOTS];
	uint16_t prefs[PREFS_SLOTS];
};

static int
put_piece(struct writer *w, bool last)
{
	struct record piece = {
	    .type = REC_SNAP,
	    .id = w->npieces++,
	    .last = last,
	    .body = bk_buf_content(&w->out),
	};

	if (w->put(w->arg, &piece) != 0)
		return (-1);
	bk_buf_consume(&w->out, bk_buf_len(&w->out));
	return (0);
}

/* Append an item with `n` numbers. Unless `bytes` is NULL, its length and
 * content follow the numbers. */
static int
put_item(struct writer *w, enum snapshot_item kind, const uint64_t *numbers,
    size_t n, const struct bk_bytes *bytes)
{
	size_t max = 1 + NUMBERS_MAX * BK_VARINT_MAX, len = bk_buf_len(&w->out);
	uint8_t *start, *at;

	if (bytes != NULL)
		max += bytes->len;
	if (len > 0 && len + max > SNAPSHOT_PIECE && put_piece(w, false) == -1)
		return (-1);
	start = xbuf_reserve(&w->out, max);
	at = start;
	*at++ = (uint8_t)kind;
	for (size_t i = 0; i < n; i++)
		at += bk_varint_put(at, numbers[i]);
	if (bytes != NULL) {
		at += bk_varint_put(at, bytes->len);
		if (bytes->len > 0)
			memcpy(at, bytes->data, bytes->len);
		at += bytes->len;
	}
	bk_buf_commit(&w->out, (size_t)(at - start));
	return (0);
}

/* A snapshot refers to subscriber names by small numbers, called slots. Set
 * *slot to the slot of this name. If the slot does not hold the name yet, first
 * write an ITEM_NAME that assigns it. */
static int
put_name(struct writer *w, uint32_t name, uint64_t *slot)
{
	struct bk_bytes text;

	*slot = name * SPREAD >> (32 - NAME_SLOT_BITS);
	if (w->names[*slot] == name)
		return (0);
	w->names[*slot] = name;
	text = intern_text(topics_names(w->topics), name);
	return (put_item(w, ITEM_NAME, slot, 1, &text));
}

static int
put_prefs(struct writer *w, const struct sub *s, uint64_t *slot)
{
	struct bk_bytes prefs;

	*slot = s->prefs == 0 ? 0 : 1 + s->prefs % (PREFS_SLOTS - 1);
	if (w->prefs[*slot] == s->prefs)
		return (0);
	w->prefs[*slot] = s->prefs;
	prefs = topics_prefs(w->topics, s);
	return (put_item(w, ITEM_PREFS, slot, 1, &prefs));
}

static int
put_sub(struct writer *w, uint32_t number, const struct sub *s)
{
	uint64_t last = topics_at(w->topics, number)->last;
	uint64_t numbers[4] = {
	    0,
	    last - topics_consumed(w->topics, number, s),
	    0,
	    (uint64_t)s->tries * 2 + ((s->flags & SUB_OPEN) != 0),
	};

	if (put_name(w, s->name, &numbers[0]) == -1 ||
	    put_prefs(w, s, &numbers[2]) == -1)
		return (-1);
	return (put_item(w, ITEM_SUB, numbers, 4, NULL));
}

static int
put_keep(struct writer *w, uint32_t number)
{
	struct retention_policy k = topics_policy(w->topics, number);
	uint64_t numbers[3] = {(uint64_t)k.age_ms, (uint64_t)k.bytes,
	    (uint64_t)k.count};

	return (put_item(w, ITEM_KEEP, numbers, 3, NULL));
}

static int
put_topic(struct writer *w, uint32_t number)
{
	const struct topic *t = topics_at(w->topics, number);
	const struct sub *subs = topics_subs(w->topics, number);
	struct bk_bytes name = topics_name(w->topics, number);
	uint64_t numbers[3] = {number, t->last, t->segment};
	struct bk_id_range skipped = topics_skipped(w->topics, number);
	uint64_t range[2] = {skipped.first, skipped.last};

	if (put_item(w, ITEM_TOPIC, numbers, 3, &name) == -1 ||
	    (skipped.first != 0 &&
		put_item(w, ITEM_SKIPPED, range, 2, NULL) == -1) ||
	    (t->has_policy && put_keep(w, number) == -1))
		return (-1);
	for (uint32_t i = 0; i < t->nsubs; i++)
		if (put_sub(w, number, &subs[i]) == -1)
			return (-1);
	return (0);
}

static int
put_producer(void *arg, uint32_t topic, uint64_t producer, struct bk_bytes body)
{
	uint64_t numbers[2] = {topic, producer};

	return (put_item(arg, ITEM_PRODUCER, numbers, 2, &body));
}

static int
put_extra(struct writer *w, struct bk_bytes extra)
{
	struct bk_bytes part = extra;

	for (; extra.len > 0; extra.data += part.len, extra.len -= part.len) {
		part.data = extra.data;
		part.len = extra.len < EXTRA_MAX ? extra.len : EXTRA_MAX;
		if (put_item(w, ITEM_EXTRA, NULL, 0, &part) == -1)
			return (-1);
	}
	return (0);
}

static int
put_all(struct writer *w, const struct snapshot *s)
{
	struct topics_capacity used = topics_used(s->topics);
	uint64_t head[4] = {topics_floor(s->topics), used.numbers, used.subs,
	    used.text};
	uint32_t i = topics_next(s->topics, 0);

	if (put_item(w, ITEM_HEAD, head, 4, NULL) == -1)
		return (-1);
	for (; i != TOPIC_NONE; i = topics_next(s->topics, i + 1))
		if (put_topic(w, i) == -1)
			return (-1);
	if (producers_each(s->producers, put_producer, w) == -1 ||
	    put_extra(w, s->extra) == -1)
		return (-1);
	return (put_piece(w, true));
}

int
snapshot_write(const struct snapshot *s, snapshot_put_fn *put, void *arg)
{
	struct writer *w = xcalloc(1, sizeof(*w));
	int r;

	w->topics = s->topics;
	w->put = put;
	w->arg = arg;
	r = put_all(w, s);
	bk_buf_fini(&w->out);
	free(w);
	return (r);
}
