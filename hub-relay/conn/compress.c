/*
 * compress.c - compresses the messages in a client's output buffer.
 *
 * Workers, and subscribers that read a slowly published backlog, get one small frame for
 * each message. Adjacent frames of one topic are therefore compressed together, as a
 * bundle. A bundle ends before the next write to the socket, so it delays nothing.
 */
#include "hub-relay/conn/client_impl.h"

#include "base/xalloc.h"

#define BUNDLE_MAX 65536
/* While deliveries alternate between clients, a frame of this size is compressed by
 * itself, so that the codec can reuse the result for the topic's next subscriber. */
#define SHARED_FRAME 4096

bool
client_compresses(const struct client *c, size_t size)
{
	return (c->server_conn.conn != NULL &&
	    bk_hub_codec_wants(&c->server->codec,
		bk_conn_fd(c->server_conn.conn), c->compression, size));
}

void
client_end_bundle(void *arg)
{
	struct client *c = arg;
	struct bk_buf *out = bk_conn_out(c->server_conn.conn), packed = {0};
	const size_t len = c->bundle.len;
	uint8_t *frames;

	c->bundle.len = 0;
	if (!client_compresses(c, len))
		return;
	frames = bk_buf_head(out) + c->bundle.start;
	xcheck(bk_hub_bundle_put((struct bk_bytes){frames, len}, &packed));
	bk_hub_codec_compress(&c->server->codec, &packed, 0);
	if (packed.end < len) {
		memmove(mempcpy(frames, packed.data, packed.end), frames + len,
		    bk_buf_len(out) - c->bundle.start - len);
		out->end -= len - packed.end;
	}
	bk_buf_fini(&packed);
}

/* Add the last frame of the output, which has `len` bytes, to a bundle. */
static void
bundle(struct client *c, const struct bk_buf *out, size_t len)
{
	const size_t start = bk_buf_len(out) - len;

	if (c->bundle.len == 0 || c->bundle.len >= BUNDLE_MAX ||
	    c->bundle.start + c->bundle.len != start ||
	    !bk_hub_frames_share_topic(bk_buf_head(out) + c->bundle.start,
		bk_buf_head(out) + start)) {
		client_end_bundle(c);
		c->bundle.start = bk_buf_len(out) - len;
	}
	c->bundle.len += len;
}

void
client_flush_messages(struct client *c, size_t start)
{
	struct bk_buf *out = client_out(c);
	const size_t len = bk_buf_len(out) - start;
	bool alternates;

	if (c->compression == BK_COMPRESSION_OFF) {
		client_flush(c);
		return;
	}
	alternates = c->server->last_recipient != (uintptr_t)c;
	c->server->last_recipient = (uintptr_t)c;
	if (len < (alternates ? SHARED_FRAME : BUNDLE_MAX))
		bundle(c, out, len);
	else if (client_compresses(c, len))
		bk_hub_codec_compress(&c->server->codec, out, start);
	client_flush(c);
}
