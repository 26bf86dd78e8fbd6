/* segment.c - encodes and decodes the index record of one log segment. */
#include "hub-relay/index/segment.h"

#include "base/lower_bound.h"
#include "base/xalloc.h"

#define VERSION 1
#define HEAD 28
#define SLOT 8 /* bytes per table slot: a u32 topic and a u32 row offset */

enum bk_status
segment_open(struct bk_bytes body, struct segment *s)
{
	struct bk_cursor c;
	uint32_t version;

	bk_cursor_init(&c, body.data, body.len);
	version = bk_cursor_u32(&c) >> 24;
	s->number = bk_cursor_u32(&c);
	s->low = bk_cursor_u32(&c);
	s->end.ledger = bk_cursor_u32(&c);
	s->end.entry = bk_cursor_u32(&c);
	s->bytes = bk_cursor_u32(&c);
	s->ntopics = bk_cursor_u32(&c);
	if (c.failed)
		return (BK_EBADMETA);
	if (version != VERSION)
		return (BK_ENEWER);
	s->table = bk_cursor_bytes(&c, (size_t)s->ntopics * SLOT).data;
	s->rows = bk_cursor_bytes(&c, bk_cursor_left(&c));
	return (c.failed || s->number == 0 ? BK_EBADMETA : BK_OK);
}

bool
segment_in_entry(const struct log_entry *entry, uint32_t number,
    struct segment *s)
{
	struct entry_reader e;
	struct record r;

	if (entry_open(&e, entry->payload) != BK_OK)
		return (false);
	while (entry_next(&e, &r) == BK_OK)
		if (r.type == REC_INDEX && segment_open(r.body, s) == BK_OK &&
		    s->number == number)
			return (true);
	return (false);
}

static uint32_t
topic_at(const struct segment *s, uint32_t i)
{
	return (bk_be32_get(s->table + (size_t)i * SLOT));
}

bool
segment_row_at(const struct segment *s, uint32_t i, struct segment_row *row)
{
	uint32_t offset = bk_be32_get(s->table + (size_t)i * SLOT + 4);
	uint64_t back, n;

	if (offset > s->rows.len)
		return (false);
	bk_cursor_init(&row->at, s->rows.data + offset, s->rows.len - offset);
	back = bk_cursor_varint(&row->at);
	n = bk_cursor_varint(&row->at);
	if (row->at.failed || back >= s->number || n > UINT32_MAX)
		return (false);
	row->topic = topic_at(s, i);
	row->before = back == 0 ? 0 : s->number - (uint32_t)back;
	row->left = (uint32_t)n;
	row->hit = (struct index_hit){.pos = {s->low, 0}};
	return (true);
}

bool
segment_find(const struct segment *s, uint32_t topic, struct segment_row *row)
{
	uint32_t at = BK_LOWER_BOUND(i, 0, s->ntopics, topic_at(s, i) < topic);

	return (at < s->ntopics && topic_at(s, at) == topic &&
	    segment_row_at(s, at, row));
}

bool
segment_next(struct segment_row *row)
{
	struct index_hit *h = &row->hit;
	uint32_t ledgers, entry;

	if (row->left == 0)
		return (false);
	row->left--;
	ledgers = (uint32_t)bk_cursor_varint(&row->at);
	entry = (uint32_t)bk_cursor_varint(&row->at);
	h->pos.ledger += ledgers;
	h->pos.entry = ledgers == 0 ? h->pos.entry + entry : entry;
	h->first = h->last + bk_cursor_varint(&row->at);
	h->last = h->first + bk_cursor_varint(&row->at);
	return (!row->at.failed);
}

/* Encoding. */

void
segment_begin(struct segment_writer *w, const struct segment *s,
    struct bk_buf *out)
{
	size_t len = HEAD + (size_t)s->ntopics * SLOT;
	uint8_t *p = xbuf_reserve(out, len);

	*w = (struct segment_writer){.out = out,
	    .start = bk_buf_len(out),
	    .low = s->low,
	    .ntopics = s->ntopics};
	bk_be32_put(p, VERSION << 24);
	bk_be32_put(p + 4, s->number);
	bk_be32_put(p + 8, s->low);
	bk_be32_put(p + 12, s->end.ledger);
	bk_be32_put(p + 16, s->end.entry);
	bk_be32_put(p + 20, s->bytes);
	bk_be32_put(p + 24, s->ntopics);
	bk_buf_commit(out, len);
}

void
segment_put_topic(struct segment_writer *w, uint32_t topic, uint32_t back,
    uint32_t nhits)
{
	size_t rows = w->start + HEAD + (size_t)w->ntopics * SLOT;
	uint8_t *slot =
	    bk_buf_head(w->out) + w->start + HEAD + (size_t)w->i++ * SLOT;

	bk_be32_put(slot, topic);
	bk_be32_put(slot + 4, (uint32_t)(bk_buf_len(w->out) - rows));
	w->last = (struct index_hit){.pos = {w->low, 0}};
	xbuf_put_varint(w->out, back);
	xbuf_put_varint(w->out, nhits);
}

void
segment_put_hit(struct segment_writer *w, const struct index_hit *hit)
{
	const struct index_hit *last = &w->last;
	uint32_t ledgers = hit->pos.ledger - last->pos.ledger;
	uint8_t bytes[40], *p = bytes;

	p += bk_varint_put(p, ledgers);
	p += bk_varint_put(p,
	    ledgers == 0 ? hit->pos.entry - last->pos.entry : hit->pos.entry);
	p += bk_varint_put(p, hit->first - last->last);
	p += bk_varint_put(p, hit->last - hit->first);
	w->last = *hit;
	xbuf_put(w->out, bytes, (size_t)(p - bytes));
}
