/* hedwig_regions.c - encodes and decodes the status of a remote region. */
#include "wire/hedwig/hedwig_regions.h"

#include "wire/core/pb_inline.h"
#include "wire/hedwig/hedwig_codec.h"
#include "wire/hedwig/hedwig_fields.h"

#include <string.h>

int
bk_hub_region_status_put(const struct bk_hub_region_status *s,
    struct bk_buf *out)
{
	uint8_t *start =
	    bk_buf_reserve(out, s->name.len + s->state.len + BK_HUB_SMALL);
	struct bk_pb_part part;
	uint8_t *p = start;

	if (p == NULL)
		return (-1);
	p = bk_pb_begin(&part, p, F_REGIONS_ONE, 0);
	p = bk_hub_put_bytes(p, F_REGION_NAME, s->name);
	p = bk_hub_put_bytes(p, F_REGION_STATE, s->state);
	p = bk_hub_put_nonzero(p, F_REGION_SHARDS, s->shards);
	p = bk_hub_put_nonzero(p, F_REGION_FOLLOWED, s->followed);
	p = bk_hub_put_nonzero(p, F_REGION_RECEIVED, s->received);
	p = bk_hub_put_nonzero(p, F_REGION_REPEATED, s->repeated);
	p = bk_hub_put_nonzero(p, F_REGION_SENT, s->sent);
	p = bk_hub_put_nonzero(p, F_REGION_LAG, (uint64_t)s->lag_ms);
	p = bk_hub_put_nonzero(p, F_REGION_LOST, s->lost);
	p = bk_hub_put_nonzero(p, F_REGION_BACKLOG, s->backlog);
	p = bk_hub_put_nonzero(p, F_REGION_BYTES, s->backlog_bytes);
	p = bk_hub_put_nonzero(p, F_REGION_DOWN, (uint64_t)s->down_ms);
	p = bk_pb_end(&part, p);
	bk_buf_commit(out, (size_t)(p - start));
	return (0);
}

static void
set_status_field(struct bk_hub_region_status *s, uint32_t number, uint64_t v)
{
	switch (number) {
	case F_REGION_SHARDS:
		s->shards = (uint32_t)v;
		break;
	case F_REGION_FOLLOWED:
		s->followed = (uint32_t)v;
		break;
	case F_REGION_RECEIVED:
		s->received = v;
		break;
	case F_REGION_REPEATED:
		s->repeated = v;
		break;
	case F_REGION_SENT:
		s->sent = v;
		break;
	case F_REGION_LAG:
		s->lag_ms = (int64_t)v;
		break;
	case F_REGION_LOST:
		s->lost = v;
		break;
	case F_REGION_BACKLOG:
		s->backlog = v;
		break;
	case F_REGION_BYTES:
		s->backlog_bytes = v;
		break;
	case F_REGION_DOWN:
		s->down_ms = (int64_t)v;
		break;
	default:
		break;
	}
}

static bool
status_decode(struct bk_bytes bytes, struct bk_hub_region_status *s)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	memset(s, 0, sizeof(*s));
	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, F_REGION_NAME, BK_PB_BYTES))
			s->name = f.bytes;
		else if (bk_pb_is(&f, F_REGION_STATE, BK_PB_BYTES))
			s->state = f.bytes;
		else if (f.wire == BK_PB_VARINT)
			set_status_field(s, f.number, f.varint);
	}
	return (bk_cursor_done(&c));
}

bool
bk_hub_region_status_next(struct bk_cursor *all, struct bk_hub_region_status *s)
{
	struct bk_pb_field f;

	if (!bk_pb_next(all, &f))
		return (false);
	if (!bk_pb_is(&f, F_REGIONS_ONE, BK_PB_BYTES) ||
	    !status_decode(f.bytes, s))
		all->failed = true;
	return (!all->failed);
}
