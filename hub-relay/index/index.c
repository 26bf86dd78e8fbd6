/*
 * index.c - maintains the message index: the in-memory index of the newest
 * (open) log segment, and the list of finished segments.
 *
 * In the in-memory index, the items of a topic form a linked list that starts
 * at topic.recent, newest first. Removing a topic discards that link, so a
 * later topic with the same number does not see the old items.
 */
#include "hub-relay/index/index_impl.h"

#include "base/xalloc.h"
#include "hub-relay/index/segment.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/persistence/packed_entry.h"

#include <stdlib.h>
#include <string.h>

#define MESSAGE_COST 32 /* estimated bytes of overhead per message */
#define SAVED_VERSION 1
/* Bits per pass of the radix sort. Two passes cover a 24-bit topic number. */
#define RADIX_BITS 12
#define RADIX (1 << RADIX_BITS)

static_assert(TOPICS_MAX <= 1 << (2 * RADIX_BITS),
    "two radix passes must cover a topic number");

/* Functions that add messages to the index. */

static void
push(struct index *ix, const struct item *item)
{
	struct topic *t = topics_at(ix->topics, item->topic);

	XARRAY_RESERVE(ix->items, ix->size, ix->n + 1);
	ix->items[ix->n] = *item;
	ix->items[ix->n++].before = t->recent;
	t->recent = (uint32_t)ix->n;
	ix->bytes += item->bytes;
}

void
index_add(struct index *ix, uint32_t topic, uint64_t id,
    struct bk_shard_position pos, size_t bytes)
{
	struct item *last;
	uint32_t weight = (uint32_t)bytes + MESSAGE_COST, recent;

	if (!topics_has(ix->topics, topic))
		/* The topic was removed while the message was being stored, so
		 * there is nothing to index. */
		return;
	recent = topics_at(ix->topics, topic)->recent;
	last = recent != 0 ? &ix->items[recent - 1] : NULL;
	if (last == NULL || pos_compare(last->pos, pos) != 0) {
		push(ix,
		    &(struct item){.topic = topic,
			.pos = pos,
			.first = id,
			.bytes = weight});
		return;
	}
	last->more = (uint32_t)(id - last->first);
	last->bytes += weight;
	ix->bytes += weight;
}

void
index_add_messages(struct index *ix, const struct record *m, size_t n,
    struct bk_shard_position pos)
{
	for (size_t i = 0, end; i < n; i = end) {
		const struct stored_run *run;
		size_t rest = 0;

		for (end = i + 1; end < n && m[end].topic == m[i].topic; end++)
			rest += m[end].body.len + MESSAGE_COST;
		if ((run = m[end - 1].run) != NULL)
			rest += run->bytes - m[end - 1].body.len +
			    (run->n - 1) * MESSAGE_COST;
		/* The index keeps only the range of ids and the total size, so
		 * the rest of a topic's run is added as one message. */
		index_add(ix, m[i].topic, m[i].id, pos, m[i].body.len);
		if (rest > 0)
			index_add(ix, m[i].topic, record_last_id(&m[end - 1]),
			    pos, rest - MESSAGE_COST);
	}
}

bool
index_due(const struct index *ix)
{
	return (!ix->put && ix->bytes >= INDEX_SEGMENT_SIZE);
}

/* Types and functions that encode the in-memory index as a REC_INDEX record. */

struct head {
	uint32_t topic;
	uint32_t item;
};

static void
sort_pass(const struct head *from, struct head *to, size_t n, int shift)
{
	uint32_t at[RADIX] = {0}, sum = 0, count;

	for (size_t i = 0; i < n; i++)
		at[(from[i].topic >> shift) & (RADIX - 1)]++;
	for (size_t i = 0; i < RADIX; i++) {
		count = at[i];
		at[i] = sum;
		sum += count;
	}
	for (size_t i = 0; i < n; i++)
		to[at[(from[i].topic >> shift) & (RADIX - 1)]++] = from[i];
}

/* For each topic, find its newest element in the in-memory index (ix->items).
 * Store the results in `heads`, sorted by topic, and return how many there are.
 * The sort needs scratch space, so `heads` must have room for 2 * ix->n
 * elements. */
static size_t
find_heads(const struct index *ix, struct head *heads)
{
	size_t n = 0;

	for (size_t i = 0; i < ix->n; i++) {
		uint32_t topic = ix->items[i].topic;

		if (topics_has(ix->topics, topic) &&
		    topics_at(ix->topics, topic)->recent == i + 1)
			heads[n++] = (struct head){topic, (uint32_t)i};
	}
	sort_pass(heads, heads + ix->n, n, 0);
	sort_pass(heads + ix->n, heads, n, RADIX_BITS);
	return (n);
}

static struct index_hit
hit_of(const struct item *item)
{
	return ((struct index_hit){item->pos, item->first,
	    item->first + item->more});
}

/* Encode the list of log entries that hold one topic's messages, oldest
 * first. */
static void
put_topic(const struct index *ix, struct segment_writer *w, struct head head,
    uint32_t number, uint32_t *chain)
{
	uint32_t before = topics_at(ix->topics, head.topic)->segment, n = 0;
	struct index_hit hit;

	for (uint32_t i = head.item + 1; i != 0; i = ix->items[i - 1].before)
		chain[n++] = i - 1;
	segment_put_topic(w, head.topic, before != 0 ? number - before : 0, n);
	while (n-- > 0) {
		hit = hit_of(&ix->items[chain[n]]);
		segment_put_hit(w, &hit);
	}
}

/* Return the total size of the indexed messages of the topics in `heads`.
 * Unlike ix->bytes, the result excludes removed topics. Reclamation divides
 * this size among the messages that the index lists, so including removed
 * topics would make it overestimate the needed bytes. */
static uint32_t
bytes_of(const struct index *ix, const struct head *heads, size_t n)
{
	uint32_t bytes = 0;

	for (size_t k = 0; k < n; k++)
		for (uint32_t i = heads[k].item + 1; i != 0;
		     i = ix->items[i - 1].before)
			bytes += ix->items[i - 1].bytes;
	return (bytes);
}

static void
write_body(const struct index *ix, struct bk_buf *body)
{
	struct head *heads = xreallocarray(NULL, 2 * ix->n + 1, sizeof(*heads));
	uint32_t *chain = xreallocarray(NULL, ix->n + 1, sizeof(*chain));
	struct segment s = {.number = index_end(ix)};
	struct segment_writer w;

	if (ix->n > 0) {
		s.low = ix->items[0].pos.ledger;
		s.end = ix->items[ix->n - 1].pos;
	}
	s.ntopics = (uint32_t)find_heads(ix, heads);
	s.bytes = bytes_of(ix, heads, s.ntopics);
	segment_begin(&w, &s, body);
	for (size_t i = 0; i < s.ntopics; i++)
		put_topic(ix, &w, heads[i], s.number, chain);
	free(heads);
	free(chain);
}

void
index_put(struct index *ix, struct bk_buf *out)
{
	struct record r = {.type = REC_INDEX};
	struct bk_buf body = {0};

	write_body(ix, &body);
	r.body = bk_buf_content(&body);
	log_end_entry(ix->log);
	(void)log_out(ix->log);
	record_put(&r, out);
	bk_buf_fini(&body);
	ix->put = true;
}

/* Functions that replace the in-memory index with a stored REC_INDEX record. */

static void
add_segment(struct index *ix, const struct index_segment *s)
{
	XARRAY_RESERVE(ix->segments, ix->segments_size, ix->nsegments + 1);
	ix->segments[ix->nsegments++] = *s;
}

/*
 * Drop the in-memory index of the messages up to log position `end`, because
 * the index record of segment `number` now covers them.
 *
 * Each element of ix->items is on the list of its topic. The first loop empties
 * those lists and marks the elements of removed topics. The second loop adds
 * back the unmarked elements that come after `end`.
 */
static void
close_items(struct index *ix, struct bk_shard_position end, uint32_t number)
{
	size_t i, n = ix->n, covered = 0;

	while (covered < n && pos_compare(ix->items[covered].pos, end) <= 0)
		covered++;
	for (i = n; i-- > 0;) {
		struct item *item = &ix->items[i];
		struct topic *t;

		if (!topics_has(ix->topics, item->topic) ||
		    (t = topics_at(ix->topics, item->topic))->recent != i + 1) {
			/* The element's topic was removed. A size of 0 marks
			 * the element, so that the next loop drops it. */
			item->bytes = 0;
			continue;
		}
		t->recent = item->before;
		if (i < covered)
			t->segment = number;
	}
	ix->n = ix->bytes = 0;
	for (i = covered; i < n; i++)
		if (ix->items[i].bytes != 0)
			push(ix, &ix->items[i]);
	if (ix->n == 0) {
		free(ix->items);
		ix->items = NULL;
		ix->size = 0;
	}
}

void
index_prune(struct index *ix, index_keep_fn *keep, void *arg)
{
	static const struct bk_shard_position nothing = {0, 0};
	struct index_hit hit;

	/*
	 * First drop the items of removed topics, so that keep() sees only
	 * topics that still exist.
	 */
	close_items(ix, nothing, 0);
	for (size_t i = 0; i < ix->n; i++) {
		struct item *item = &ix->items[i];

		hit = hit_of(item);
		if (keep(arg, item->topic, &hit, item->bytes))
			continue;
		item->bytes = 0;
		topics_at(ix->topics, item->topic)->segment = 0;
	}
	close_items(ix, nothing, 0);
}

enum bk_status
index_apply(struct index *ix, const struct record *r,
    struct bk_shard_position pos)
{
	struct segment s;
	enum bk_status status = segment_open(r->body, &s);

	if (status != BK_OK)
		return (status);
	if (s.number != index_end(ix))
		return (BK_EBADMETA);
	add_segment(ix, &(struct index_segment){pos, s.low});
	ix->put = false;
	close_items(ix, s.end, s.number);
	return (BK_OK);
}

void
index_skip_lost(struct index *ix, const struct record *r,
    struct bk_shard_position lost)
{
	struct index_segment missing = {lost,
	    ix->n > 0 ? ix->items[0].pos.ledger : lost.ledger};
	struct segment next;

	if (segment_open(r->body, &next) != BK_OK ||
	    next.number <= index_end(ix))
		return;
	if (missing.low > lost.ledger)
		missing.low = lost.ledger;
	while (index_end(ix) < next.number)
		add_segment(ix, &missing);
	close_items(ix, lost, next.number - 1);
}

/* Functions that save the index in a snapshot and load it again. */

static void
save_item(const struct item *item, struct bk_buf *out)
{
	uint8_t bytes[70], *p = bytes;

	p += bk_varint_put(p, item->topic);
	p += bk_varint_put(p, item->pos.ledger);
	p += bk_varint_put(p, item->pos.entry);
	p += bk_varint_put(p, item->first);
	p += bk_varint_put(p, item->more);
	p += bk_varint_put(p, item->bytes);
	xbuf_put(out, bytes, (size_t)(p - bytes));
}

/* Append the in-memory index (ix->items) to a snapshot, without the elements of
 * removed topics. An element is kept if it can be reached from an existing
 * topic's `recent` field through the `before` links. Those links point
 * backwards, so one backward pass finds all such elements. */
static void
save_items(const struct index *ix, struct bk_buf *out)
{
	bool *live = xcalloc(ix->n + 1, sizeof(*live));

	for (size_t i = ix->n; i-- > 0;) {
		const struct item *item = &ix->items[i];

		live[i] = live[i] ||
		    (topics_has(ix->topics, item->topic) &&
			topics_at(ix->topics, item->topic)->recent == i + 1);
		if (live[i] && item->before != 0)
			live[item->before - 1] = true;
	}
	for (size_t i = 0; i < ix->n; i++)
		if (live[i])
			save_item(&ix->items[i], out);
	free(live);
}

void
index_save(const struct index *ix, struct bk_buf *out)
{
	const struct index_segment *s;

	xbuf_put_u32(out, SAVED_VERSION);
	xbuf_put_u32(out, ix->first);
	xbuf_put_u32(out, (uint32_t)ix->nsegments);
	for (s = ix->segments; s < ix->segments + ix->nsegments; s++) {
		xbuf_put_u32(out, s->pos.ledger);
		xbuf_put_u32(out, s->pos.entry);
		xbuf_put_u32(out, s->low);
	}
	save_items(ix, out);
}

static enum bk_status
load_items(struct index *ix, struct bk_cursor *c)
{
	struct item item = {0};

	while (bk_cursor_left(c) > 0) {
		item.topic = (uint32_t)bk_cursor_varint(c);
		item.pos.ledger = (uint32_t)bk_cursor_varint(c);
		item.pos.entry = (uint32_t)bk_cursor_varint(c);
		item.first = bk_cursor_varint(c);
		item.more = (uint32_t)bk_cursor_varint(c);
		item.bytes = (uint32_t)bk_cursor_varint(c);
		if (c->failed || !topics_has(ix->topics, item.topic))
			return (BK_EBADMETA);
		push(ix, &item);
	}
	return (BK_OK);
}

enum bk_status
index_load(struct index *ix, struct bk_bytes saved)
{
	struct index_segment s;
	struct bk_cursor c;
	uint32_t version, n;

	bk_cursor_init(&c, saved.data, saved.len);
	version = bk_cursor_u32(&c);
	ix->first = bk_cursor_u32(&c);
	n = bk_cursor_u32(&c);
	if (!c.failed && version != SAVED_VERSION)
		return (BK_ENEWER);
	if (c.failed || ix->first == 0 || n > bk_cursor_left(&c) / 12)
		return (BK_EBADMETA);
	for (uint32_t i = 0; i < n; i++) {
		s.pos.ledger = bk_cursor_u32(&c);
		s.pos.entry = bk_cursor_u32(&c);
		s.low = bk_cursor_u32(&c);
		add_segment(ix, &s);
	}
	return (load_items(ix, &c));
}

/* Functions that look up the segments whose index record is stored. */

uint32_t
index_first(const struct index *ix)
{
	return (ix->first);
}

uint32_t
index_end(const struct index *ix)
{
	return (ix->first + (uint32_t)ix->nsegments);
}

struct index_segment
index_segment(const struct index *ix, uint32_t number)
{
	if (number < ix->first || number >= index_end(ix))
		return ((struct index_segment){.low = 0});
	return (ix->segments[number - ix->first]);
}

void
index_reclaimed(struct index *ix, uint32_t number)
{
	size_t dropped = 0;

	if (number < ix->first || number >= index_end(ix))
		return;
	ix->segments[number - ix->first].pos.ledger = 0;
	while (dropped < ix->nsegments && ix->segments[dropped].pos.ledger == 0)
		dropped++;
	if (dropped == 0)
		return;
	ix->nsegments -= dropped;
	ix->first += (uint32_t)dropped;
	memmove(ix->segments, ix->segments + dropped,
	    ix->nsegments * sizeof(*ix->segments));
}

struct bk_shard_position
index_open_end(const struct index *ix)
{
	return (ix->n > 0 ? ix->items[ix->n - 1].pos :
			    (struct bk_shard_position){0, 0});
}

struct index *
index_new(struct topics *topics, struct log *log)
{
	struct index *ix = xcalloc(1, sizeof(*ix));
	struct bk_env *env = log_env(log);

	ix->topics = topics;
	ix->log = log;
	ix->first = 1;
	TAILQ_INIT(&ix->due);
	ix->walk_timer =
	    xnonnull(env->ops->timer_new(env, index_walks_run, ix));
	return (ix);
}

void
index_free(struct index *ix)
{
	if (ix == NULL)
		return;
	log_env(ix->log)->ops->timer_free(ix->walk_timer);
	free(ix->items);
	free(ix->segments);
	free(ix);
}
