/*
 * hedwig_match.c - encodes and decodes the parameters and results of
 * BK_HUB_REQ_MATCH, which lists the topics that match a pattern.
 */
#include "wire/hedwig/hedwig_match.h"

int
bk_hub_match_request_put(const struct bk_hub_match_request *m,
    struct bk_buf *out)
{
	if (bk_buf_put_u64(out, m->id) == -1 ||
	    bk_buf_put_varint(out, m->generation) == -1 ||
	    bk_buf_put_varint(out, m->cursor) == -1 ||
	    bk_buf_put_varint(out, m->flags) == -1 ||
	    bk_buf_put_varint(out, m->mode) == -1 ||
	    bk_buf_put_varint(out, m->subscriber.len) == -1 ||
	    bk_buf_put(out, m->subscriber.data, m->subscriber.len) == -1)
		return (-1);
	return (bk_hub_prefs_put(&m->prefs, out));
}

enum bk_status
bk_hub_match_request_decode(struct bk_bytes bytes,
    struct bk_hub_match_request *m)
{
	struct bk_cursor c;
	uint64_t mode;

	bk_cursor_init(&c, bytes.data, bytes.len);
	m->id = bk_cursor_u64(&c);
	m->generation = bk_cursor_varint(&c);
	m->cursor = bk_cursor_varint(&c);
	m->flags = (unsigned)bk_cursor_varint(&c);
	mode = bk_cursor_varint(&c);
	m->subscriber = bk_cursor_bytes(&c, bk_cursor_varint(&c));
	if (c.failed || mode > BK_HUB_CREATE_OR_ATTACH ||
	    m->subscriber.len == 0 || m->subscriber.len > BK_SUBSCRIBER_MAX ||
	    bk_hub_prefs_decode(bk_cursor_bytes(&c, bk_cursor_left(&c)),
		&m->prefs) != BK_OK ||
	    !bk_hub_prefs_fit(&m->prefs))
		return (BK_EPROTO);
	m->mode = (enum bk_hub_mode)mode;
	return (BK_OK);
}

int
bk_hub_match_page_put(const struct bk_hub_match_page *p, struct bk_buf *out)
{
	if (bk_buf_put_u64(out, p->id) == -1 ||
	    bk_buf_put_varint(out, p->shard) == -1 ||
	    bk_buf_put_varint(out, p->flags) == -1 ||
	    bk_buf_put_varint(out, p->cursor) == -1)
		return (-1);
	return (bk_buf_put(out, p->names.data, p->names.len));
}

enum bk_status
bk_hub_match_page_decode(struct bk_bytes bytes, struct bk_hub_match_page *p)
{
	struct bk_cursor c;

	bk_cursor_init(&c, bytes.data, bytes.len);
	p->id = bk_cursor_u64(&c);
	p->shard = (uint32_t)bk_cursor_varint(&c);
	p->flags = (unsigned)bk_cursor_varint(&c);
	p->cursor = bk_cursor_varint(&c);
	p->names = (struct bk_bytes){c.p, bk_cursor_left(&c)};
	while (!c.failed && bk_cursor_left(&c) > 0) {
		size_t len = bk_cursor_bytes(&c, bk_cursor_u16(&c)).len;

		if (len == 0 || len > BK_TOPIC_MAX)
			return (BK_EPROTO);
	}
	return (c.failed ? BK_EPROTO : BK_OK);
}
