/* key_id.c - derives key ids, and adds them to headers. */
#include "hub-relay/core/key_id.h"

#include "base/varint.h"
#include "base/xalloc.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <sodium.h>

/* This keeps key ids below 2^53, so that they are exact in every JSON parser. */
#define BASES (7 * BK_HUB_KEY_ID_MIN)
/* The most that a key id adds to a header: two varint fields with tags of two bytes. */
#define ADDED_MAX (2 * (2 + BK_VARINT_MAX))

/* The hash separates the ranges of regions that have the same restore id, such as 0. */
struct key_range
key_range_of(enum key_source source, struct bk_bytes region,
    uint64_t restore_id)
{
	uint8_t seed[crypto_shorthash_KEYBYTES] = {(uint8_t)source};
	uint8_t hash[crypto_shorthash_BYTES];

	bk_be64_put(seed + 1, restore_id);
	(void)crypto_shorthash(hash, region.data, region.len, seed);
	return (
	    (struct key_range){BK_HUB_KEY_ID_MIN + bk_be64_get(hash) % BASES,
		restore_id});
}

/* Return true for a message with a key id, a requeued job or a dead letter. */
static bool
has_fixed_key(struct bk_bytes header)
{
	return (header.len > 0 &&
	    (bk_hub_header_key_id(header, 0) != 0 ||
		bk_hub_header_moves(header) != 0));
}

void
key_id_assign(struct key_range range, uint64_t id, struct bk_hub_message *m,
    struct bk_buf *space)
{
	if (has_fixed_key(m->header) ||
	    m->header.len > BK_HUB_HEADER_MAX - ADDED_MAX)
		return;
	space->start = space->end = 0;
	if (m->header.len > 0)
		xbuf_put(space, m->header.data, m->header.len);
	xcheck(bk_hub_header_put_first_id(space, range.base + id));
	xcheck(bk_hub_header_put_first_restore_id(space, range.restore_id));
	m->header = bk_buf_content(space);
}
