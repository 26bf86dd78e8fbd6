/* gate_wire.c - encodes and decodes the frames between a client and a gate. */
#include "meta/gate/gate_wire.h"

#include <stdlib.h>

enum { IS_EMBEDDED = 1, IS_LOADING = 2, IS_APPEND_ONLY = 4 };
enum { WANTS_SESSION = 1 };
enum { IS_LEADER = 1, IS_FOLLOWER = 2, IS_STANDALONE = 4 };
enum { KNOWS_DIGESTS = 8, IS_MISMATCHED = 16, KNOWS_LEARNERS = 32 };
/* The smallest encoded sizes of a text and of an operation of a multi. */
enum { TEXT_MIN = 1, OP_MIN = 11 };
/* The length of each optional pair of sizes at the end of a REPORT. */
enum { REPORT_SIZES = 16 };

/* The calls that a gate serves. The index is the number on the wire. */
static const enum bk_meta_call_kind kinds[] = {BK_META_CALL_GET,
    BK_META_CALL_EXISTS, BK_META_CALL_CHILDREN, BK_META_CALL_SYNC,
    BK_META_CALL_VERIFY, BK_META_CALL_CREATE, BK_META_CALL_SET,
    BK_META_CALL_REMOVE, BK_META_CALL_MULTI};
#define NKINDS (sizeof(kinds) / sizeof(*kinds))

void
bk_gate_wants_watch(void *arg, enum bk_watch_event event, const char *path)
{
	(void)arg;
	(void)event;
	(void)path;
}

bool
bk_gate_sets_watch(const struct bk_meta_call *call, enum bk_status status,
    enum bk_watch_kind *kind)
{
	bool awaits_node =
	    status == BK_ENONODE && call->kind == BK_META_CALL_EXISTS;

	*kind =
	    call->kind == BK_META_CALL_CHILDREN ? BK_WATCH_LIST : BK_WATCH_NODE;
	return (call->watch.fn != NULL && (status == BK_OK || awaits_node));
}

/* Encoding. A failure is remembered, so that it is checked only once. */

struct writer {
	struct bk_buf *out;
	int result;
};

static void
put_number(struct writer *w, uint64_t value, size_t width)
{
	uint8_t bytes[8];

	bk_be64_put(bytes, value);
	w->result |= bk_buf_put(w->out, bytes + 8 - width, width);
}

static void
put_bytes(struct writer *w, struct bk_bytes bytes)
{
	put_number(w, bytes.len, 4);
	if (bytes.len > 0)
		w->result |= bk_buf_put(w->out, bytes.data, bytes.len);
}

static void
put_text(struct writer *w, const char *text)
{
	if (text == NULL)
		text = "";
	w->result |= bk_buf_put(w->out, text, strlen(text) + 1);
}

static void
put_op(struct writer *w, size_t kind, const struct bk_meta_op *op)
{
	put_number(w, kind, 1);
	put_number(w, op->node, 1);
	put_number(w, (uint32_t)op->version, 4);
	put_text(w, op->path);
	put_bytes(w, op->data);
}

static void
put_call(struct writer *w, const struct bk_meta_call *call)
{
	size_t kind = 0;

	while (kind < NKINDS && kinds[kind] != call->kind)
		kind++;
	put_op(w, kind,
	    &(struct bk_meta_op){.path = call->path,
		.data = call->data,
		.version = call->version,
		.node = call->node});
	put_number(w, call->watch.fn != NULL, 1);
	put_number(w, call->nops, 4);
	for (size_t i = 0; i < call->nops; i++) {
		/* The caller need not have set the members that do not apply. */
		struct bk_meta_op op = call->ops[i];

		if (op.kind != BK_OP_CREATE)
			op.node = BK_NODE_PERSISTENT;
		put_op(w, op.kind, &op);
	}
}

static void
put_reply(struct writer *w, const struct bk_meta_reply *r)
{
	put_number(w, r->failed, 4);
	put_number(w, (uint32_t)r->stat.version, 4);
	put_number(w, (uint32_t)r->stat.cversion, 4);
	put_number(w, r->stat.nchildren, 4);
	put_number(w, (uint64_t)r->stat.created_ms, 8);
	put_number(w, (uint64_t)r->stat.modified_ms, 8);
	put_number(w, r->stat.created_zxid, 8);
	put_number(w, r->stat.modified_zxid, 8);
	put_number(w, r->stat.owner, 8);
	put_text(w, r->path);
	put_bytes(w, r->data);
	put_number(w, r->nchildren, 4);
	for (size_t i = 0; i < r->nchildren; i++)
		put_text(w, r->children[i]);
}

static void
put_report(struct writer *w, const struct bk_gate_frame *f)
{
	const struct bk_zk_digests *d = &f->digests;

	put_number(w, f->version, 2);
	put_text(w, f->servers);
	put_number(w, f->store, 1);
	put_text(w, f->why);
	put_number(w,
	    (d->is_leader ? IS_LEADER : 0U) |
		(d->is_follower ? IS_FOLLOWER : 0U) |
		(d->is_standalone ? IS_STANDALONE : 0U) |
		(d->are_known ? KNOWS_DIGESTS : 0U) |
		(d->mismatched ? IS_MISMATCHED : 0U) |
		(d->are_learners_known ? KNOWS_LEARNERS : 0U),
	    1);
	put_number(w, d->learners, 2);
	put_number(w, d->quorum_size, 2);
	put_number(w, d->session, 8);
	put_number(w, d->data_bytes, 8);
	put_number(w, d->heap_bytes, 8);
	if (f->disk.size > 0) {
		put_number(w, f->disk.free, 8);
		put_number(w, f->disk.size, 8);
	}
}

int
bk_gate_encode(const struct bk_gate_frame *f, struct bk_buf *out)
{
	struct writer w = {out, 0};
	size_t before = bk_buf_len(out);

	put_number(&w, 0, 4);
	put_number(&w, f->type, 1);
	if (f->type == BK_GATE_HELLO || f->type == BK_GATE_WELCOME) {
		put_number(&w, f->version, 2);
		put_number(&w, f->timeout_ms, 4);
		put_bytes(&w, f->ticket);
	}
	if (f->type == BK_GATE_WELCOME) {
		put_number(&w, f->session, 8);
		put_text(&w, f->instance);
		put_number(&w,
		    (f->is_embedded ? IS_EMBEDDED : 0U) |
			(f->is_loading ? IS_LOADING : 0U) |
			(f->is_append_only ? IS_APPEND_ONLY : 0U),
		    1);
		put_number(&w, f->nbookies, 4);
		put_text(&w, f->keep_time);
		put_text(&w, f->keep_size);
		put_number(&w, f->ensemble, 4);
		put_number(&w, f->write_quorum, 4);
		put_number(&w, f->ack_quorum, 4);
		put_text(&w, f->servers);
	}
	if (f->type == BK_GATE_PROBE) {
		put_number(&w, f->version, 2);
		put_number(&w, f->digests.wants_session ? WANTS_SESSION : 0, 1);
	}
	if (f->type == BK_GATE_REPORT)
		put_report(&w, f);
	if (f->type == BK_GATE_CALL)
		put_call(&w, f->call);
	if (f->type == BK_GATE_REPLY || f->type == BK_GATE_ERROR) {
		put_text(&w, bk_status_name(f->status));
		put_text(&w, f->why);
	}
	if (f->type == BK_GATE_REPLY)
		put_reply(&w, &f->reply);
	if (f->type == BK_GATE_EVENT) {
		put_number(&w, f->event, 1);
		put_text(&w, f->path);
	}
	if (w.result != 0)
		out->end = out->start + before;
	else
		bk_be32_put(bk_buf_head(out) + before,
		    (uint32_t)(bk_buf_len(out) - before - 4));
	return (w.result);
}

/* Decoding. Invalid input sets c->failed. */

static struct bk_bytes
get_bytes(struct bk_cursor *c)
{
	return (bk_cursor_bytes(c, bk_cursor_u32(c)));
}

static const char *
get_text(struct bk_cursor *c)
{
	size_t left = bk_cursor_left(c);
	size_t len = left > 0 ? strnlen((const char *)c->p, left) : 0;
	struct bk_bytes text = bk_cursor_bytes(c, len + 1);

	return (c->failed ? "" : (const char *)text.data);
}

/* Read a byte that may be at most `max`. */
static unsigned
get_choice(struct bk_cursor *c, size_t max)
{
	unsigned value = bk_cursor_u8(c);

	c->failed |= value > max;
	return (c->failed ? 0 : value);
}

/* Read the number of the items that follow, each of at least `size` bytes. */
static size_t
get_count(struct bk_cursor *c, size_t size)
{
	size_t n = bk_cursor_u32(c);

	c->failed |= n > bk_cursor_left(c) / size;
	return (c->failed ? 0 : n);
}

/* An unknown status comes from a newer gate, and leaves the outcome unknown. */
static enum bk_status
get_status(struct bk_cursor *c)
{
	const char *name = get_text(c);

	for (enum bk_status status = BK_OK; status < BK_NSTATUS; status++)
		if (strcmp(name, bk_status_name(status)) == 0)
			return (status);
	return (BK_ESTORE);
}

/* Read an operation, and return its kind, which may be at most `max`. */
static unsigned
get_op(struct bk_cursor *c, size_t max, struct bk_meta_op *op)
{
	unsigned kind = get_choice(c, max);

	op->node = get_choice(c, BK_NODE_EPHEMERAL_SEQUENTIAL);
	op->version = (int32_t)bk_cursor_u32(c);
	op->path = get_text(c);
	op->data = get_bytes(c);
	return (kind);
}

static struct bk_meta_call *
get_multi(struct bk_cursor *c, size_t nops)
{
	struct bk_meta_op *ops = calloc(nops + 1, sizeof(*ops));
	struct bk_meta_call *call;

	if (ops == NULL)
		return (NULL);
	for (size_t i = 0; i < nops; i++)
		ops[i].kind = get_op(c, BK_OP_CHECK, &ops[i]);
	call = bk_meta_call_new_multi(ops, nops, NULL, NULL);
	free(ops);
	return (call);
}

static struct bk_meta_call *
get_call(struct bk_cursor *c)
{
	struct bk_meta_op op;
	enum bk_meta_call_kind kind = kinds[get_op(c, NKINDS - 1, &op)];
	bool watches = get_choice(c, kind <= BK_META_CALL_CHILDREN);
	size_t nops = get_count(c, OP_MIN);
	struct bk_meta_call *call;

	if (kind == BK_META_CALL_MULTI) {
		call = get_multi(c, nops);
	} else if ((call = bk_meta_call_new(kind, op.path, op.data, NULL,
			NULL)) != NULL) {
		call->version = op.version;
		call->node = op.node;
		call->watch.fn = watches ? bk_gate_wants_watch : NULL;
		c->failed |= nops > 0;
	}
	c->failed |= call != NULL && bk_meta_call_check(call) != BK_OK;
	return (call);
}

/* Return the array of the children, or NULL when out of memory. */
static const char **
get_reply(struct bk_cursor *c, struct bk_meta_reply *r)
{
	const char **children;

	r->failed = bk_cursor_u32(c);
	r->stat.version = (int32_t)bk_cursor_u32(c);
	r->stat.cversion = (int32_t)bk_cursor_u32(c);
	r->stat.nchildren = bk_cursor_u32(c);
	r->stat.created_ms = (int64_t)bk_cursor_u64(c);
	r->stat.modified_ms = (int64_t)bk_cursor_u64(c);
	r->stat.created_zxid = bk_cursor_u64(c);
	r->stat.modified_zxid = bk_cursor_u64(c);
	r->stat.owner = bk_cursor_u64(c);
	if (*(r->path = get_text(c)) == '\0')
		r->path = NULL;
	else
		c->failed |= !bk_meta_path_valid(r->path);
	r->data = get_bytes(c);
	r->nchildren = get_count(c, TEXT_MIN);
	r->children = children = calloc(r->nchildren + 1, sizeof(*children));
	for (size_t i = 0; children != NULL && i < r->nchildren; i++)
		children[i] = get_text(c);
	return (children);
}

static void
get_greeting(struct bk_cursor *c, struct bk_gate_frame *f)
{
	f->timeout_ms = bk_cursor_u32(c);
	f->ticket = get_bytes(c);
	c->failed |= f->ticket.len > BK_GATE_TICKET_MAX;
	if (f->type == BK_GATE_WELCOME) {
		unsigned flags;

		f->session = bk_cursor_u64(c);
		f->instance = get_text(c);
		flags = bk_cursor_u8(c);
		f->is_embedded = (flags & IS_EMBEDDED) != 0;
		f->is_loading = (flags & IS_LOADING) != 0;
		f->is_append_only = (flags & IS_APPEND_ONLY) != 0;
		f->nbookies = bk_cursor_u32(c);
		f->keep_time = get_text(c);
		f->keep_size = get_text(c);
		f->ensemble = bk_cursor_u32(c);
		f->write_quorum = bk_cursor_u32(c);
		f->ack_quorum = bk_cursor_u32(c);
		f->servers = get_text(c);
		c->failed |= f->session == 0 || f->timeout_ms == 0;
	}
}

static void
get_report(struct bk_cursor *c, struct bk_gate_frame *f)
{
	struct bk_zk_digests *d = &f->digests;
	unsigned flags;

	f->servers = get_text(c);
	f->store = get_choice(c, BK_GATE_ZK_FAILING);
	f->why = get_text(c);
	flags = bk_cursor_u8(c);
	d->is_leader = (flags & IS_LEADER) != 0;
	d->is_follower = (flags & IS_FOLLOWER) != 0;
	d->is_standalone = (flags & IS_STANDALONE) != 0;
	d->are_known = (flags & KNOWS_DIGESTS) != 0;
	d->mismatched = (flags & IS_MISMATCHED) != 0;
	d->are_learners_known = (flags & KNOWS_LEARNERS) != 0;
	d->learners = bk_cursor_u16(c);
	d->quorum_size = bk_cursor_u16(c);
	d->session = bk_cursor_u64(c);
	if (bk_cursor_left(c) >= REPORT_SIZES) {
		d->data_bytes = bk_cursor_u64(c);
		d->heap_bytes = bk_cursor_u64(c);
	}
	if (bk_cursor_left(c) >= REPORT_SIZES) {
		f->disk.free = bk_cursor_u64(c);
		f->disk.size = bk_cursor_u64(c);
	}
}

static bool
is_versioned(enum bk_gate_type type)
{
	return (type == BK_GATE_HELLO || type == BK_GATE_WELCOME ||
	    type == BK_GATE_PROBE || type == BK_GATE_REPORT);
}

/* Read a frame that begins with a version. Later versions may append fields. */
static void
get_versioned(struct bk_cursor *c, struct bk_gate_frame *f)
{
	f->version = bk_cursor_u16(c);
	c->failed |= f->version == 0;
	if (f->type == BK_GATE_PROBE)
		f->digests.wants_session =
		    (bk_cursor_u8(c) & WANTS_SESSION) != 0;
	else if (f->type == BK_GATE_REPORT)
		get_report(c, f);
	else
		get_greeting(c, f);
	(void)bk_cursor_bytes(c, bk_cursor_left(c));
}

enum bk_status
bk_gate_decode(struct bk_bytes bytes, struct bk_gate_frame *f)
{
	struct bk_cursor c;

	bk_cursor_init(&c, bytes.data, bytes.len);
	*f = (struct bk_gate_frame){.type = get_choice(&c, BK_GATE_REPORT)};
	if (f->type <= BK_GATE_HANDSHAKE)
		return (BK_EPROTO);
	if (is_versioned(f->type))
		get_versioned(&c, f);
	if (f->type == BK_GATE_CALL && (f->call = get_call(&c)) == NULL)
		return (BK_ENOMEM);
	if (f->type == BK_GATE_REPLY || f->type == BK_GATE_ERROR) {
		f->status = get_status(&c);
		f->why = get_text(&c);
		c.failed |= f->type == BK_GATE_ERROR && f->status == BK_OK;
	}
	if (f->type == BK_GATE_REPLY &&
	    (f->memory = get_reply(&c, &f->reply)) == NULL)
		return (BK_ENOMEM);
	if (f->type == BK_GATE_EVENT) {
		f->event = get_choice(&c, BK_WATCH_SESSION);
		f->path = get_text(&c);
	}
	return (bk_cursor_done(&c) ? BK_OK : BK_EPROTO);
}

void
bk_gate_frame_fini(struct bk_gate_frame *f)
{
	bk_meta_call_free(f->call);
	free(f->memory);
}

/* The envelope. Requests and responses have the same form. */

static int
wrap(struct bk_bytes message, struct bk_buf *out)
{
	struct writer w = {out, 0};

	put_number(&w, 1 + 4 + message.len, 4);
	put_number(&w, BK_GATE_HANDSHAKE, 1);
	put_bytes(&w, message);
	return (w.result);
}

static int
wrap_response(struct bk_bytes frame, struct bk_bytes message,
    struct bk_buf *out)
{
	(void)frame;
	return (wrap(message, out));
}

static bool
unwrap(struct bk_bytes frame, struct bk_bytes *message)
{
	struct bk_cursor c;

	bk_cursor_init(&c, frame.data, frame.len);
	if (bk_cursor_u8(&c) != BK_GATE_HANDSHAKE)
		return (false);
	*message = get_bytes(&c);
	return (bk_cursor_done(&c) && message->len > 0);
}

const struct bk_envelope bk_gate_envelope = {
    .protocol = "gate",
    .wrap_request = wrap,
    .unwrap_request = unwrap,
    .wrap_response = wrap_response,
    .unwrap_response = unwrap,
};
