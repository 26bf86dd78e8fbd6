/* region_wire.c - encodes and decodes the messages between regions. */
#include "hub-relay/core/region_wire.h"

#include "base/varint.h"
#include "base/xalloc.h"
#include "wire/core/pb_inline.h"
#include "wire/hedwig/hedwig_codec.h"
#include "wire/hedwig/hedwig_fields.h"

#include <string.h>

void
region_msg_put(const struct region_msg *r, struct bk_buf *out)
{
	uint8_t *start = xbuf_reserve(out,
	    r->region.len + r->instance.len + r->key.len + r->source.len +
		r->items.len + BK_HUB_SMALL);
	uint8_t *p = start;

	p = bk_hub_put_bytes(p, F_RELAY_REGION, r->region);
	p = bk_hub_put_bytes(p, F_RELAY_INSTANCE, r->instance);
	p = bk_hub_put_bytes(p, F_RELAY_KEY, r->key);
	p = bk_hub_put_nonzero(p, F_RELAY_NSHARDS, r->nshards);
	p = bk_hub_put_nonzero(p, F_RELAY_EPOCH, r->epoch);
	p = bk_hub_put_bytes(p, F_RELAY_SOURCE, r->source);
	p = bk_hub_put_nonzero(p, F_RELAY_LEDGER, r->ledger);
	p = bk_hub_put_nonzero(p, F_RELAY_ENTRY, r->entry);
	p = bk_hub_put_nonzero(p, F_RELAY_NUMBER, r->number);
	p = bk_hub_put_nonzero(p, F_RELAY_MORE, r->more);
	p = bk_hub_put_nonzero(p, F_RELAY_TERM, r->term);
	p = bk_hub_put_nonzero(p, F_RELAY_OWNER, r->owner);
	p = bk_hub_put_nonzero(p, F_RELAY_FEATURES, r->features);
	p = bk_hub_put_nonzero(p, F_RELAY_PARTIAL, r->is_partial);
	p = bk_hub_put_nonzero(p, F_RELAY_RESTORE_ID, r->restore_id);
	if (r->items.len > 0)
		memcpy(p, r->items.data, r->items.len);
	bk_buf_commit(out, (size_t)(p - start) + r->items.len);
}

static void
set_number_field(struct region_msg *r, uint32_t number, uint64_t v)
{
	switch (number) {
	case F_RELAY_NSHARDS:
		r->nshards = (uint32_t)v;
		break;
	case F_RELAY_EPOCH:
		r->epoch = v;
		break;
	case F_RELAY_LEDGER:
		r->ledger = (uint32_t)v;
		break;
	case F_RELAY_ENTRY:
		r->entry = (uint32_t)v;
		break;
	case F_RELAY_NUMBER:
		r->number = v;
		break;
	case F_RELAY_TERM:
		r->term = v;
		break;
	case F_RELAY_OWNER:
		r->owner = v;
		break;
	case F_RELAY_FEATURES:
		r->features = (uint32_t)v;
		break;
	case F_RELAY_PARTIAL:
		r->is_partial = v != 0;
		break;
	case F_RELAY_RESTORE_ID:
		r->restore_id = v;
		break;
	case F_RELAY_MORE:
		r->more = v != 0;
		break;
	default:
		break;
	}
}

static void
set_bytes_field(struct region_msg *r, uint32_t number, struct bk_bytes bytes)
{
	switch (number) {
	case F_RELAY_REGION:
		r->region = bytes;
		break;
	case F_RELAY_INSTANCE:
		r->instance = bytes;
		break;
	case F_RELAY_KEY:
		r->key = bytes;
		break;
	case F_RELAY_SOURCE:
		r->source = bytes;
		break;
	default:
		break;
	}
}

/* Decode a replication message, except for the list of items (topics or
 * published messages) at its end. The caller decodes that list with
 * region_item_next(). */
enum bk_status
region_msg_decode(struct bk_bytes bytes, struct region_msg *r)
{
	const uint8_t *before = bytes.data;
	struct bk_cursor c;
	struct bk_pb_field f;

	memset(r, 0, sizeof(*r));
	bk_cursor_init(&c, bytes.data, bytes.len);
	for (; bk_pb_next(&c, &f); before = c.p) {
		if (bk_pb_is(&f, F_RELAY_ITEM, BK_PB_BYTES)) {
			r->items =
			    (struct bk_bytes){before, (size_t)(c.end - before)};
			return (BK_OK);
		}
		if (f.wire == BK_PB_VARINT)
			set_number_field(r, f.number, f.varint);
		else if (f.wire == BK_PB_BYTES)
			set_bytes_field(r, f.number, f.bytes);
	}
	return (bk_cursor_done(&c) ? BK_OK : BK_EPROTO);
}

void
region_item_put(const struct region_item *item, struct bk_buf *items)
{
	uint8_t *start = xbuf_reserve(items,
	    item->topic.len + item->message.len + item->grant.len +
		BK_HUB_SMALL);
	struct bk_pb_part part;
	uint8_t *p = start;

	p = bk_pb_begin(&part, p, F_RELAY_ITEM,
	    item->topic.len + item->message.len + item->grant.len + 6);
	p = bk_hub_put_bytes(p, F_ITEM_TOPIC, item->topic);
	p = bk_hub_put_bytes(p, F_ITEM_MESSAGE, item->message);
	p = bk_hub_put_nonzero(p, F_ITEM_LAST, item->last);
	p = bk_hub_put_nonzero(p, F_ITEM_REMOVED, item->removed);
	p = bk_hub_put_nonzero(p, F_ITEM_PATTERN, item->is_pattern);
	p = bk_hub_put_bytes(p, F_ITEM_GRANT, item->grant);
	p = bk_pb_end(&part, p);
	bk_buf_commit(items, (size_t)(p - start));
}

static bool
item_decode(struct bk_bytes bytes, struct region_item *item)
{
	struct bk_cursor c;
	struct bk_pb_field f;
	const uint8_t *end = bytes.data + bytes.len, *p;

	/* Most items have only a topic and a message, in that order. */
	*item = (struct region_item){0};
	p = bk_pb_get_bytes(bytes.data, end, F_ITEM_TOPIC, &item->topic);
	if (bk_pb_get_bytes(p, end, F_ITEM_MESSAGE, &item->message) == end)
		return (true);
	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, F_ITEM_TOPIC, BK_PB_BYTES))
			item->topic = f.bytes;
		else if (bk_pb_is(&f, F_ITEM_MESSAGE, BK_PB_BYTES))
			item->message = f.bytes;
		else if (bk_pb_is(&f, F_ITEM_LAST, BK_PB_VARINT))
			item->last = f.varint;
		else if (bk_pb_is(&f, F_ITEM_REMOVED, BK_PB_VARINT))
			item->removed = f.varint != 0;
		else if (bk_pb_is(&f, F_ITEM_PATTERN, BK_PB_VARINT))
			item->is_pattern = f.varint != 0;
		else if (bk_pb_is(&f, F_ITEM_GRANT, BK_PB_BYTES))
			item->grant = f.bytes;
	}
	return (bk_cursor_done(&c));
}

bool
region_item_next(struct bk_cursor *items, struct region_item *item)
{
	struct bk_pb_field f;

	if (!bk_pb_next(items, &f)) {
		items->failed = !bk_cursor_done(items);
		return (false);
	}
	if (!bk_pb_is(&f, F_RELAY_ITEM, BK_PB_BYTES) ||
	    !item_decode(f.bytes, item) || item->topic.len == 0 ||
	    item->topic.len > BK_TOPIC_MAX)
		items->failed = true;
	return (!items->failed);
}
