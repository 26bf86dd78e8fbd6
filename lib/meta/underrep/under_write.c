/* under_write.c - single writes of the under-replication tree, and the text
 * that says who. */
#include "meta/codec/textproto.h"
#include "meta/ledger.pb-c.h"
#include "meta/underrep/under_impl.h"

#include <bsd/string.h>
#include <stdlib.h>
#include <string.h>

struct write {
	struct bk_under_write w;
	struct bk_retry retry;
	bk_done_cb *cb;
	void *arg;
	char path[BK_PATH_MAX + 1];
	uint8_t data[];
};

static void send(struct write *w);

static void
on_again(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct write *w = arg;

	(void)reply;
	if (status == BK_OK) {
		send(w);
		return;
	}
	w->cb(w->arg, status);
	free(w);
}

static void
on_written(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct write *w = arg;

	(void)reply;
	if (bk_answer_lost(status) &&
	    bk_retry_later(w->w.tree, &w->retry, on_again, w))
		return;
	if (status == w->w.fine)
		status = BK_OK;
	w->cb(w->arg, status);
	free(w);
}

static void
send(struct write *w)
{
	const struct bk_meta_op *op = &w->w.op;
	struct bk_meta *m = w->w.tree->meta;

	switch (op->kind) {
	case BK_OP_CREATE:
		bk_meta_create_path(m, w->path, op->data, op->node, op->acl,
		    on_written, w);
		break;
	case BK_OP_SET:
		bk_meta_set(m, w->path, op->data, op->version, on_written, w);
		break;
	default:
		bk_meta_remove(m, w->path, op->version, on_written, w);
		break;
	}
}

void
bk_under_do(const struct bk_under_write *write, bk_done_cb *cb, void *arg)
{
	size_t len = write->op.data.len;
	struct write *w = calloc(1, sizeof(*w) + len);

	if (w == NULL) {
		cb(arg, BK_ENOMEM);
		return;
	}
	w->w = *write;
	w->cb = cb;
	w->arg = arg;
	(void)strlcpy(w->path, write->op.path, sizeof(w->path));
	if (len > 0)
		memcpy(w->data, write->op.data.data, len);
	w->w.op.data = (struct bk_bytes){w->data, len};
	send(w);
}

/* Locks and votes are alike but for the name of the message. */
int
bk_under_who_encode(const char *who, struct bk_buf *out)
{
	Bk__LockDataFormat m;
	uint8_t bytes[256];
	size_t len = strlcpy((char *)bytes, who, sizeof(bytes));

	bk__lock_data_format__init(&m);
	m.has_bookieid = true;
	m.bookieid.data = bytes;
	m.bookieid.len = len < sizeof(bytes) ? len : sizeof(bytes) - 1;
	return (bk_text_encode(&m.base, out));
}

int
bk_under_who_decode(struct bk_bytes data, char *who, size_t size)
{
	ProtobufCMessage *message;
	const Bk__LockDataFormat *m;
	size_t n = 0;

	if (bk_text_decode(data, &bk__lock_data_format__descriptor, &message,
		NULL) != BK_OK)
		return (-1);
	m = (const Bk__LockDataFormat *)message;
	if (m->has_bookieid)
		n = m->bookieid.len < size ? m->bookieid.len : size - 1;
	if (n > 0)
		memcpy(who, m->bookieid.data, n);
	who[n] = '\0';
	protobuf_c_message_free_unpacked(message, NULL);
	return (0);
}
