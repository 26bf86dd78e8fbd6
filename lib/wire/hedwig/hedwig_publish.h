/*
 * hedwig_publish.h - PUBLISH requests with several messages, an extension that
 * only hub-relay supports.
 *
 * The first message is encoded as in Hedwig. The further messages, all for the
 * same topic, are called items. An item is a u32 body length, a u32 header
 * length, the body and the encoded MessageHeader.
 */
#ifndef BK_HEDWIG_PUBLISH_H
#define BK_HEDWIG_PUBLISH_H

#include "wire/hedwig/hedwig.h"

#define BK_HUB_PUBLISH_MAX 4096 /* most messages in one PUBLISH */
/* A hub remembers a producer for this many seconds after its last message. */
#define BK_HUB_PRODUCER_EXPIRY_S 600
/* This bit of a producer id asks the hub to remember the producer for longer. As part
 * of the id, it is stored in the log. */
#define BK_HUB_PRODUCER_WAITS (UINT64_C(1) << 56)
/* Each message (item) of a batched PUBLISH starts with its body length and its
 * header length, which take this many bytes together. */
#define BK_HUB_ITEM_HEAD 8

/* Write one item to p, and return its end. */
static inline uint8_t *
bk_hub_item_write(uint8_t *p, struct bk_bytes body, struct bk_bytes header)
{
	bk_be32_put(p, (uint32_t)body.len);
	bk_be32_put(p + 4, (uint32_t)header.len);
	p += BK_HUB_ITEM_HEAD;
	if (body.len > 0)
		memcpy(p, body.data, body.len);
	if (header.len > 0)
		memcpy(p + body.len, header.data, header.len);
	return (p + body.len + header.len);
}

/* Append one message to the items of a batched PUBLISH. Return 0, or -1 when
 * out of memory. */
int bk_hub_item_put(struct bk_buf *items, struct bk_bytes body,
    struct bk_bytes header);
/* Validate and count the untrusted items (encoded messages) of a batched
 * PUBLISH. Return BK_OK, BK_EPROTO if they are malformed, or BK_EBADREQ if they
 * exceed a limit. */
enum bk_status bk_hub_items_check(struct bk_bytes items, uint32_t *count);

/*
 * Remove the first item from `items`, and point the body and header of *m at
 * its contents. `items` must be valid and not empty.
 */
static inline void
bk_hub_item_take(struct bk_bytes *items, struct bk_hub_message *m)
{
	const uint8_t *body = items->data + BK_HUB_ITEM_HEAD;
	size_t body_len = bk_be32_get(items->data);
	size_t header_len = bk_be32_get(items->data + 4);

	m->body = (struct bk_bytes){body, body_len};
	m->header = (struct bk_bytes){header_len > 0 ? body + body_len : NULL,
	    header_len};
	items->data = body + body_len + header_len;
	items->len -= BK_HUB_ITEM_HEAD + body_len + header_len;
}

#endif
