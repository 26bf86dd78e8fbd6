/* v3_request.c - encode and decode the requests of bookie protocol v3. */
#include "wire/bookie/bookie_codec.h"
#include "wire/bookie/v3.h"
#include "wire/core/pb_inline.h"

#include <string.h>

/* The bit for a field number in a mask of the fields seen so far. */
#define SEEN(number) (1u << (number))

/* The fields of a permission query and of the padding in BOOKIE_INFO.
 * ADD_BATCH uses lower numbers, and 2000, in the same message. */
enum { F_INTENT = 3000, F_NAME, F_PADDING, F_READ_HUBS };

static enum bk_status
finish(const struct bk_cursor *c, unsigned seen, unsigned required)
{
	return (bk_cursor_done(c) && (seen & required) == required ? BK_OK :
								     BK_EPROTO);
}

static void
set_key(struct bk_request *req, struct bk_bytes key)
{
	req->master_key = key;
	req->flags |= BK_REQ_KEY;
}

static void
read_field(struct bk_request *req, const struct bk_pb_field *f)
{
	if (bk_pb_is(f, 3, BK_PB_BYTES)) {
		set_key(req, f->bytes);
	} else if (bk_pb_is(f, 4, BK_PB_VARINT)) {
		req->previous_lac = (int64_t)f->varint;
		req->flags |= BK_REQ_PREVIOUS_LAC;
	} else if (bk_pb_is(f, 5, BK_PB_VARINT)) {
		req->timeout_ms = (int64_t)f->varint;
		req->flags |= BK_REQ_TIMEOUT;
	} else if (bk_pb_is(f, BK_V3_EXTENSION, BK_PB_VARINT)) {
		req->max_size = (int64_t)f->varint;
		req->flags |= BK_REQ_BATCHES;
	} else if (bk_pb_is(f, BK_V3_EXTENSION + 1, BK_PB_VARINT)) {
		req->max_count = (int32_t)f->varint;
	} else if (bk_pb_is(f, BK_V3_EXTENSION + 2, BK_PB_VARINT)) {
		req->flags |= BK_REQ_AWAIT_LEDGER;
	} else if (bk_pb_is(f, 100, BK_PB_VARINT)) {
		if (f->varint == BK_V3_FLAG_FENCE)
			req->flags |= BK_REQ_FENCE;
		else if (f->varint == BK_V3_FLAG_PIGGYBACK)
			req->flags |= BK_REQ_PIGGYBACK;
	}
}

static enum bk_status
decode_read(struct bk_bytes bytes, struct bk_request *req)
{
	struct bk_cursor c;
	struct bk_pb_field f;
	unsigned seen = 0;

	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, 1, BK_PB_VARINT)) {
			req->ledger_id = (int64_t)f.varint;
			seen |= SEEN(1);
		} else if (bk_pb_is(&f, 2, BK_PB_VARINT)) {
			req->entry_id = (int64_t)f.varint;
			seen |= SEEN(2);
		} else {
			read_field(req, &f);
		}
	}
	return (finish(&c, seen, SEEN(1) | SEEN(2)));
}

/*
 * Decode the fields of an ADD or ADD_BATCH request. `base` is the offset of
 * their field numbers: 0 for ADD, and BK_V3_EXTENSION for ADD_BATCH.
 */
static enum bk_status
decode_add(struct bk_bytes bytes, uint32_t base, struct bk_request *req)
{
	struct bk_cursor c;
	struct bk_pb_field f;
	unsigned seen = 0;

	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next_inline(&c, &f)) {
		if (f.number < base)
			continue;
		f.number -= base;
		if (f.number < 8)
			seen |= SEEN(f.number);
		if (bk_pb_is(&f, 1, BK_PB_VARINT)) {
			req->ledger_id = (int64_t)f.varint;
		} else if (bk_pb_is(&f, 2, BK_PB_VARINT)) {
			req->entry_id = (int64_t)f.varint;
		} else if (bk_pb_is(&f, 3, BK_PB_BYTES)) {
			set_key(req, f.bytes);
		} else if (bk_pb_is(&f, 4, BK_PB_BYTES)) {
			req->body = f.bytes;
		} else if (bk_pb_is(&f, 5, BK_PB_VARINT)) {
			if ((f.varint & BK_V3_WRITE_DEFERRED_SYNC) != 0)
				req->flags |= BK_REQ_DEFERRED_SYNC;
		} else if (bk_pb_is(&f, 100, BK_PB_VARINT)) {
			if (f.varint == BK_V3_FLAG_RECOVERY)
				req->flags |= BK_REQ_RECOVERY;
		} else if (bk_pb_is(&f, BK_V3_EXTENSION, BK_PB_VARINT)) {
			req->time_ms = (int64_t)f.varint;
		} else if (bk_pb_is(&f, BK_V3_EXTENSION + 1, BK_PB_VARINT)) {
			req->flags |= BK_REQ_VERIFIES;
		} else if (f.number < 8) {
			/* A field with the wrong wire type counts as absent. */
			seen &= ~SEEN(f.number);
		}
	}
	return (finish(&c, seen, SEEN(1) | SEEN(2) | SEEN(3) | SEEN(4)));
}

static enum bk_status
decode_write_lac(struct bk_bytes bytes, struct bk_request *req)
{
	struct bk_cursor c;
	struct bk_pb_field f;
	unsigned seen = 0;

	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, 1, BK_PB_VARINT)) {
			req->ledger_id = (int64_t)f.varint;
			seen |= SEEN(1);
		} else if (bk_pb_is(&f, 2, BK_PB_VARINT)) {
			req->lac = (int64_t)f.varint;
			seen |= SEEN(2);
		} else if (bk_pb_is(&f, 3, BK_PB_BYTES)) {
			set_key(req, f.bytes);
			seen |= SEEN(3);
		} else if (bk_pb_is(&f, 4, BK_PB_BYTES)) {
			req->body = f.bytes;
			seen |= SEEN(4);
		} else if (bk_pb_is(&f, BK_V3_EXTENSION, BK_PB_VARINT)) {
			req->flags |= BK_REQ_VOLATILE;
		}
	}
	return (finish(&c, seen, SEEN(1) | SEEN(2) | SEEN(3) | SEEN(4)));
}

/* Decode a message with one integer field: the ledger id of FORCE, READ_LAC or
 * LIST, or the optional bit mask of BOOKIE_INFO. */
static enum bk_status
decode_number(struct bk_bytes bytes, bool required, int64_t *number)
{
	struct bk_cursor c;
	struct bk_pb_field f;
	unsigned seen = 0;

	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, 1, BK_PB_VARINT)) {
			*number = (int64_t)f.varint;
			seen |= SEEN(1);
		}
	}
	return (finish(&c, seen, required ? SEEN(1) : 0));
}

/* Decode a permission query or padding. An unknown intent is treated as the one
 * that needs the admin right. */
static void
decode_info_extensions(struct bk_bytes bytes, struct bk_request *req)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f))
		if (bk_pb_is(&f, F_INTENT, BK_PB_VARINT))
			req->intent = f.varint < BK_INTENT_ADMINISTER ?
			    (enum bk_intent)f.varint :
			    BK_INTENT_ADMINISTER;
		else if (bk_pb_is(&f, F_READ_HUBS, BK_PB_VARINT))
			req->intent = BK_INTENT_READ_HUBS;
		else if (bk_pb_is(&f, F_NAME, BK_PB_BYTES))
			req->name = f.bytes;
		else if (bk_pb_is(&f, F_PADDING, BK_PB_BYTES))
			req->body = f.bytes;
}

/*
 * Decode a BOOKIE_INFO request. If it has the extension fields of an ADD_BATCH
 * request, decode it as that operation instead.
 */
static enum bk_status
decode_info(struct bk_bytes bytes, struct bk_request *req)
{
	struct bk_request add = *req;

	if (decode_add(bytes, BK_V3_EXTENSION, &add) != BK_OK) {
		decode_info_extensions(bytes, req);
		return (decode_number(bytes, false, &req->requested_info));
	}
	*req = add;
	req->op = BK_OP_ADD_BATCH;
	return (BK_OK);
}

static enum bk_status
decode_list(struct bk_bytes bytes, struct bk_request *req)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f))
		if (bk_pb_is(&f, BK_V3_EXTENSION, BK_PB_VARINT))
			req->flags |= BK_REQ_USAGE;
	return (decode_number(bytes, true, &req->ledger_id));
}

static enum bk_status
decode_empty(struct bk_bytes bytes)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f))
		;
	return (finish(&c, 0, 0));
}

static enum bk_status
decode_message(struct bk_bytes bytes, struct bk_request *req)
{
	switch (req->op) {
	case BK_OP_READ:
		return (decode_read(bytes, req));
	case BK_OP_ADD:
		return (decode_add(bytes, 0, req));
	case BK_OP_AUTH:
		return (bk_auth_message_decode(bytes, &req->auth_plugin,
		    &req->auth_payload));
	case BK_OP_WRITE_LAC:
		return (decode_write_lac(bytes, req));
	case BK_OP_READ_LAC:
	case BK_OP_FORCE:
		return (decode_number(bytes, true, &req->ledger_id));
	case BK_OP_LIST:
		return (decode_list(bytes, req));
	case BK_OP_BOOKIE_INFO:
		return (decode_info(bytes, req));
	default:
		return (decode_empty(bytes));
	}
}

enum bk_status
bk_v3_request_decode(const uint8_t *p, size_t len, struct bk_request *req)
{
	struct bk_v3_envelope e;
	struct bk_v3_header h;
	struct bk_bytes message;

	if (bk_v3_envelope_decode(p, len, &e) != BK_OK ||
	    bk_v3_header_decode(e.header, &h) != BK_OK)
		return (BK_EPROTO);
	req->version = 3;
	req->op = bk_v3_op_of(h.operation);
	req->raw_op = h.operation;
	req->raw_header = e.header;
	req->txn_id = h.txn_id;
	if (h.priority > 0)
		req->flags |= BK_REQ_HIGH_PRIORITY;
	if (!bk_v3_envelope_message(&e, req->op, &message))
		return (BK_OK);
	if (message.data == NULL)
		return (BK_EBADREQ);
	if (decode_message(message, req) != BK_OK)
		return (BK_EPROTO);
	return (h.version == BK_V3_VERSION_THREE ? BK_OK : BK_EBADVERSION);
}

static void
encode_read(const struct bk_request *req, struct bk_v3_parts *m)
{
	bk_v3_put_int(m, 1, req->ledger_id);
	bk_v3_put_int(m, 2, req->entry_id);
	if ((req->flags & BK_REQ_KEY) != 0)
		bk_v3_put_bytes(m, 3, req->master_key);
	if ((req->flags & BK_REQ_PREVIOUS_LAC) != 0)
		bk_v3_put_int(m, 4, req->previous_lac);
	if ((req->flags & BK_REQ_TIMEOUT) != 0)
		bk_v3_put_int(m, 5, req->timeout_ms);
	if ((req->flags & BK_REQ_FENCE) != 0)
		bk_v3_put_int(m, 100, BK_V3_FLAG_FENCE);
	else if ((req->flags & BK_REQ_PIGGYBACK) != 0)
		bk_v3_put_int(m, 100, BK_V3_FLAG_PIGGYBACK);
	if ((req->flags & BK_REQ_BATCHES) != 0) {
		bk_v3_put_int(m, BK_V3_EXTENSION, req->max_size);
		bk_v3_put_int(m, BK_V3_EXTENSION + 1, req->max_count);
	}
	if ((req->flags & BK_REQ_AWAIT_LEDGER) != 0)
		bk_v3_put_int(m, BK_V3_EXTENSION + 2, 1);
}

static void
encode_add(const struct bk_request *req, uint32_t base, struct bk_v3_parts *m)
{
	bk_v3_put_int(m, base + 1, req->ledger_id);
	bk_v3_put_int(m, base + 2, req->entry_id);
	bk_v3_put_bytes(m, base + 3, req->master_key);
	bk_v3_put_body(m, base + 4, req->body);
	if ((req->flags & BK_REQ_DEFERRED_SYNC) != 0)
		bk_v3_put_int(m, base + 5, BK_V3_WRITE_DEFERRED_SYNC);
	if ((req->flags & BK_REQ_RECOVERY) != 0)
		bk_v3_put_int(m, base + 100, BK_V3_FLAG_RECOVERY);
	if (req->time_ms != 0)
		bk_v3_put_int(m, base + BK_V3_EXTENSION, req->time_ms);
	if ((req->flags & BK_REQ_VERIFIES) != 0)
		bk_v3_put_int(m, base + BK_V3_EXTENSION + 1, 1);
}

static void
encode_message(const struct bk_request *req, struct bk_v3_parts *m)
{
	switch (req->op) {
	case BK_OP_READ:
		encode_read(req, m);
		break;
	case BK_OP_ADD:
		encode_add(req, 0, m);
		break;
	case BK_OP_ADD_BATCH:
		encode_add(req, BK_V3_EXTENSION, m);
		break;
	case BK_OP_AUTH:
		bk_v3_put_bytes(m, 1, req->auth_plugin);
		bk_v3_put_bytes(m, 2, req->auth_payload);
		break;
	case BK_OP_WRITE_LAC:
		bk_v3_put_int(m, 1, req->ledger_id);
		bk_v3_put_int(m, 2, req->lac);
		bk_v3_put_bytes(m, 3, req->master_key);
		bk_v3_put_bytes(m, 4, req->body);
		if ((req->flags & BK_REQ_VOLATILE) != 0)
			bk_v3_put_int(m, BK_V3_EXTENSION, 1);
		break;
	case BK_OP_BOOKIE_INFO:
		bk_v3_put_int(m, 1, req->requested_info);
		if (req->intent == BK_INTENT_READ_HUBS)
			bk_v3_put_int(m, F_READ_HUBS, 1);
		else if (req->intent != BK_INTENT_NONE)
			bk_v3_put_int(m, F_INTENT, req->intent);
		if (req->intent != BK_INTENT_NONE && req->name.len > 0)
			bk_v3_put_body(m, F_NAME, req->name);
		else if (req->body.len > 0)
			bk_v3_put_body(m, F_PADDING, req->body);
		break;
	case BK_OP_START_TLS:
		break;
	default:
		bk_v3_put_int(m, 1, req->ledger_id);
		if (req->op == BK_OP_LIST && (req->flags & BK_REQ_USAGE) != 0)
			bk_v3_put_int(m, BK_V3_EXTENSION, 1);
		break;
	}
}

int
bk_v3_request_encode(const struct bk_request *req, struct bk_buf *out)
{
	int field = bk_v3_op_field(req->op);
	struct bk_v3_parts m;
	struct bk_v3_frame f = {
	    .operation = bk_v3_operation(req->op),
	    .txn_id = req->txn_id,
	    /* Apache's client sends 100 for high priority. */
	    .priority = (req->flags & BK_REQ_HIGH_PRIORITY) != 0 ? 100 : 0,
	    .status_code = -1,
	    .field = field > 0 ? (uint32_t)field : 0,
	};

	m.npre = m.npost = 0;
	m.body_field = 0;
	m.failed = field < 0;
	if (!m.failed)
		encode_message(req, &m);
	return (bk_v3_frame_put(&f, &m, false, out));
}
