/*
 * pending_items.c - keeps the unacknowledged entries or messages in a ring
 * buffer, and their payloads in a byte queue.
 */
#include "tool/pending_items.h"
#include "base/ring.h"

#include <stdlib.h>

struct bk_pending_items *
bk_pending_new(bool keep)
{
	struct bk_pending_items *p = calloc(1, sizeof(*p));

	if (p == NULL)
		return (NULL);
	p->keep = keep;
	return (p);
}

void
bk_pending_free(struct bk_pending_items *p)
{
	if (p == NULL)
		return;
	bk_buf_fini(&p->payloads);
	free(p->ring);
	free(p);
}

void
bk_pending_trim(struct bk_pending_items *p)
{
	if (p->count > 0)
		return;
	bk_buf_fini(&p->payloads);
	free(p->ring);
	p->ring = NULL;
	p->first = p->cap = 0;
}

/* Make space for `n` more items. */
static int
reserve(struct bk_pending_items *p, size_t n)
{
	while (p->count + n > p->cap) {
		struct bk_pending_item *ring = bk_ring_grow(p->ring,
		    sizeof(*ring), &p->first, &p->cap, 64);

		if (ring == NULL)
			return (-1);
		p->ring = ring;
	}
	return (0);
}

int
bk_pending_push(struct bk_pending_items *p, const struct bk_input_item *item,
    int64_t ledger_id, int64_t id)
{
	const struct bk_bytes *payload = &item->cut.payload;

	if (reserve(p, 1) == -1 ||
	    (p->keep &&
		bk_buf_put(&p->payloads, payload->data, payload->len) == -1))
		return (-1);
	p->ring[(p->first + p->count++) & (p->cap - 1)] =
	    (struct bk_pending_item){.ledger_id = ledger_id,
		.id = id,
		.source = item->source,
		.number = item->cut.number,
		.len = payload->len,
		.offset = p->pushed_bytes,
		.ended = item->cut.ended};
	p->pushed_bytes += payload->len;
	return (0);
}

/* Copy the payloads of `lines` into the queue. The lines must lie in one
 * buffer, in ascending order of address, because the space to reserve is
 * computed from the addresses of the first and last line. */
static int
keep_lines(struct bk_pending_items *p, const struct bk_bytes *lines, size_t n)
{
	uint8_t *to = bk_buf_reserve(&p->payloads,
	    (size_t)(lines[n - 1].data - lines[0].data) + lines[n - 1].len);
	size_t len = 0;

	if (to == NULL)
		return (-1);
	for (size_t i = 0; i < n; i++) {
		memcpy(to + len, lines[i].data, lines[i].len);
		len += lines[i].len;
	}
	bk_buf_commit(&p->payloads, len);
	return (0);
}

int
bk_pending_extend(struct bk_pending_items *p, const struct bk_bytes *lines,
    size_t n)
{
	struct bk_pending_item last, *ring;
	uint64_t offset = p->pushed_bytes;
	size_t end, mask;

	if (reserve(p, n) == -1 || (p->keep && keep_lines(p, lines, n) == -1))
		return (-1);
	last = *bk_pending_at(p, bk_pending_pushed(p) - 1);
	ring = p->ring;
	mask = p->cap - 1;
	end = p->first + p->count;
	for (size_t i = 0; i < n; i++) {
		ring[(end + i) & mask] =
		    (struct bk_pending_item){.ledger_id = last.ledger_id,
			.id = last.id + (int64_t)i + 1,
			.source = last.source,
			.number = last.number + i + 1,
			.len = lines[i].len,
			.offset = offset,
			.ended = true};
		offset += lines[i].len;
	}
	p->pushed_bytes = offset;
	p->count += n;
	return (0);
}

struct bk_pending_item *
bk_pending_first(const struct bk_pending_items *p)
{
	return (p->count == 0 ? NULL : &p->ring[p->first]);
}

struct bk_bytes
bk_pending_payload_of(const struct bk_pending_items *p,
    const struct bk_pending_item *item)
{
	if (!p->keep || item == NULL || item->len == 0)
		return ((struct bk_bytes){NULL, 0});
	return ((struct bk_bytes){bk_buf_head(&p->payloads) +
		(item->offset - p->ring[p->first].offset),
	    item->len});
}

struct bk_bytes
bk_pending_payload(const struct bk_pending_items *p)
{
	return (bk_pending_payload_of(p, bk_pending_first(p)));
}

uint64_t
bk_pending_pop(struct bk_pending_items *p, size_t n)
{
	uint64_t start, end = p->pushed_bytes;

	if (n == 0)
		return (0);
	start = p->ring[p->first].offset;
	p->first = (p->first + n) & (p->cap - 1);
	p->count -= n;
	p->popped += n;
	if (p->count > 0)
		end = p->ring[p->first].offset;
	if (p->keep)
		bk_buf_consume(&p->payloads, (size_t)(end - start));
	return (end - start);
}
