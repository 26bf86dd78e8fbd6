/*
 * codec.c - encodes and decodes the stored forms of delayed messages.
 *
 * A snapshot lists runs of messages that were published together. It must stay small,
 * because a shard frees its newest ledger only to gain several times a snapshot's size.
 */
#include "hub-relay/delays/codec.h"

#include "base/xalloc.h"
#include "hub-relay/persistence/copy_table.h"

/* The first u32 of a saved table. The message index, which follows, starts with 1. */
#define SAVED_MARK 2
#define SAVED_MARK_DOWNTIME 3
#define RUN_MAX 4096
/* No due time is further from 1970, so that sums of times cannot overflow. */
#define TIME_MAX (4 * BK_HUB_DUE_MAX)

/* The fields of a run. The id, time and ledger are relative to the previous message. */
enum {
	RUN_COUNT,
	RUN_ID,
	RUN_DUE,
	RUN_TOPIC,
	RUN_LEDGER,
	RUN_ENTRY,
	RUN_SIZE,
	RUN_FIELDS
};

void
delay_body_put(struct bk_hub_due due, const struct bk_hub_message *m,
    struct bk_buf *out)
{
	xbuf_put_varint(out, due.kind);
	xbuf_put_varint(out, (uint64_t)due.ms);
	xbuf_put_varint(out, m->header.len);
	xbuf_put(out, m->header.data, m->header.len);
	xbuf_put(out, m->body.data, m->body.len);
}

bool
delay_body_get(struct bk_bytes body, struct bk_hub_due *due,
    struct bk_hub_message *m)
{
	struct bk_cursor c;
	uint64_t kind, ms;

	bk_cursor_init(&c, body.data, body.len);
	kind = bk_cursor_varint(&c);
	ms = bk_cursor_varint(&c);
	*m = (struct bk_hub_message){
	    .header = bk_cursor_bytes(&c, bk_cursor_varint(&c))};
	m->body = bk_cursor_bytes(&c, bk_cursor_left(&c));
	if (m->header.len == 0)
		m->header.data = NULL;
	return (!c.failed && bk_hub_due_decode(kind, ms, due));
}

static bool
continues_run(const struct delayed *d)
{
	return (!d->has_ended && d->id == d[-1].id + 1 &&
	    d->due_ms == d[-1].due_ms && d->topic == d[-1].topic &&
	    d->is_dated == d[-1].is_dated &&
	    pos_compare(d->pos, d[-1].pos) == 0);
}

static void
put_run(const struct delayed *d, size_t n, const struct delayed *previous,
    struct bk_buf *out)
{
	int64_t later_ms = d->due_ms - previous->due_ms;
	uint64_t fields[RUN_FIELDS] = {
	    [RUN_COUNT] = n,
	    [RUN_ID] = d->id - previous->id,
	    [RUN_DUE] =
		(uint64_t)(later_ms < 0 ? -2 * later_ms - 1 : 2 * later_ms),
	    [RUN_TOPIC] = (uint64_t)d->topic * 2 + d->is_dated,
	    [RUN_LEDGER] = d->pos.ledger - previous->pos.ledger,
	    [RUN_ENTRY] = d->pos.entry,
	};

	for (size_t i = 0; i < n; i++)
		fields[RUN_SIZE] += d[i].size;
	fields[RUN_SIZE] /= n;
	for (size_t i = 0; i < RUN_FIELDS; i++)
		xbuf_put_varint(out, fields[i]);
}

static void
put_mark(const struct downtime *d, struct bk_buf *out)
{
	if (d->ms == 0) {
		xbuf_put_u32(out, SAVED_MARK);
		return;
	}
	xbuf_put_u32(out, SAVED_MARK_DOWNTIME);
	xbuf_put_varint(out, (uint64_t)d->ms);
	xbuf_put_varint(out, d->last_id);
	xbuf_put_varint(out, (uint64_t)d->moment_ms);
	xbuf_put_varint(out, (uint64_t)d->offset_ms);
}

void
delays_save(const struct delays *t, int64_t now_ms, struct bk_buf *out)
{
	struct delayed previous = {0};

	if (t->last_id == 0)
		return;
	put_mark(&t->downtime, out);
	xbuf_put_varint(out, (uint64_t)now_ms);
	xbuf_put_varint(out, t->last_id);
	xbuf_put_varint(out, t->nwaiting);
	for (size_t i = 0, n; i < t->n; i += n) {
		const struct delayed *d = &t->items[i];

		n = 1;
		if (d->has_ended)
			continue;
		while (n < RUN_MAX && i + n < t->n && continues_run(d + n))
			n++;
		put_run(d, n, &previous, out);
		previous = d[n - 1];
	}
}

/* Load the run after the message *d, and set *d to the run's last message. */
static enum bk_status
load_run(struct delays *t, const struct topics *topics, struct bk_cursor *c,
    struct delayed *d)
{
	uint64_t f[RUN_FIELDS], ids_left = t->last_id - d->id;

	for (size_t i = 0; i < RUN_FIELDS; i++)
		f[i] = bk_cursor_varint(c);
	if (c->failed || f[RUN_COUNT] == 0 || f[RUN_COUNT] > RUN_MAX ||
	    f[RUN_ID] == 0 || f[RUN_ID] > ids_left ||
	    f[RUN_COUNT] - 1 > ids_left - f[RUN_ID] ||
	    f[RUN_DUE] / 4 > TIME_MAX)
		return (BK_EBADMETA);
	d->id += f[RUN_ID] - 1;
	d->due_ms += (int64_t)(f[RUN_DUE] / 2) ^ -(int64_t)(f[RUN_DUE] % 2);
	d->topic = (uint32_t)(f[RUN_TOPIC] / 2);
	d->is_dated = f[RUN_TOPIC] % 2 != 0;
	d->pos.ledger += (uint32_t)f[RUN_LEDGER];
	d->pos.entry = (uint32_t)f[RUN_ENTRY];
	d->size = f[RUN_SIZE] & DELAYED_SIZE_MAX;
	if (d->due_ms < -TIME_MAX || d->due_ms > TIME_MAX ||
	    !topics_has(topics, d->topic))
		return (BK_EBADMETA);
	for (uint64_t i = 0; i < f[RUN_COUNT]; i++) {
		d->id++;
		if (delays_add(t, d) == -1)
			return (BK_ENOMEM);
	}
	if (d->pos.ledger != 0)
		delays_place(t, d->id, d->pos);
	return (BK_OK);
}

static bool
load_downtime(struct downtime *d, struct bk_cursor *c)
{
	d->ms = (int64_t)bk_cursor_varint(c);
	d->last_id = bk_cursor_varint(c);
	d->moment_ms = (int64_t)bk_cursor_varint(c);
	d->offset_ms = (int64_t)bk_cursor_varint(c);
	return (d->ms > 0 && d->ms <= TIME_MAX);
}

enum bk_status
delays_load(struct delays *t, const struct topics *topics, struct bk_cursor *c,
    int64_t *saved_ms)
{
	struct bk_cursor after_mark = *c;
	uint32_t mark = bk_cursor_u32(&after_mark);
	enum bk_status status = BK_OK;
	struct delayed d = {0};
	uint64_t time_ms, n;

	if (mark != SAVED_MARK && mark != SAVED_MARK_DOWNTIME)
		return (BK_OK);
	*c = after_mark;
	if (mark == SAVED_MARK_DOWNTIME && !load_downtime(&t->downtime, c))
		return (BK_EBADMETA);
	time_ms = bk_cursor_varint(c);
	t->last_id = bk_cursor_varint(c);
	n = bk_cursor_varint(c);
	if (c->failed || time_ms > TIME_MAX || t->downtime.last_id > t->last_id)
		return (BK_EBADMETA);
	*saved_ms = (int64_t)time_ms;
	while (status == BK_OK && t->n < n)
		status = load_run(t, topics, c, &d);
	return (status);
}
