/* hedwig_jobs.c - encodes and decodes the queries about jobs, and their results. */
#include "wire/hedwig/hedwig_jobs.h"

#include "wire/hedwig/hedwig_codec.h"
#include "wire/hedwig/hedwig_consumer.h"
#include "wire/hedwig/hedwig_fields.h"

static_assert(((F_MSG_RECIPIENT << 3 | BK_PB_BYTES | 0x80) & 0xff) ==
	BK_HUB_RECIPIENT_BYTE,
    "the byte begins the tag of the recipient's field");

enum { /* fields of a query */
	Q_SUBSCRIBER = 1,
	Q_IDS,
	Q_FIRST,
	Q_LAST,
	Q_WITH_MESSAGES,
	Q_ACTION,
	Q_HEADER,
	Q_BODY,
	Q_KEY,
	Q_OMITS_BODIES,
	Q_PAUSE,
	NFIELDS /* no message of this file has more */
};
enum { R_LAST = 1, R_COUNT, R_NEXT, R_NOW, R_ITEMS, R_PAUSED };
enum { ITEM_JOB = 1 };
enum {
	J_ID = 1,
	J_STATE,
	J_TRIES,
	J_STATUS,
	J_TIME,
	J_DUE,
	J_WORKER,
	J_MESSAGE
};

/* A protobuf message, indexed by field number. Zero and NULL stand for absent fields. */
struct fields {
	uint64_t number[NFIELDS];
	struct bk_bytes bytes[NFIELDS];
};

/* Append the fields, inside the field `outer` unless that is 0. */
static int
fields_put(const struct fields *f, uint32_t outer, struct bk_buf *out)
{
	struct bk_pb_part part;
	uint8_t *start, *p;
	size_t size = 0;

	for (uint32_t i = 1; i < NFIELDS; i++)
		size += f->bytes[i].len;
	if ((p = start = bk_buf_reserve(out, size + BK_HUB_SMALL)) == NULL)
		return (-1);
	if (outer != 0)
		p = bk_pb_begin(&part, p, outer, size);
	for (uint32_t i = 1; i < NFIELDS; i++) {
		p = bk_hub_put_nonzero(p, i, f->number[i]);
		p = bk_hub_put_bytes(p, i, f->bytes[i]);
	}
	if (outer != 0)
		p = bk_pb_end(&part, p);
	bk_buf_commit(out, (size_t)(p - start));
	return (0);
}

static bool
fields_decode(struct bk_bytes bytes, struct fields *f)
{
	struct bk_pb_field field;
	struct bk_cursor c;

	*f = (struct fields){0};
	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &field))
		if (field.number < NFIELDS && field.wire == BK_PB_VARINT)
			f->number[field.number] = field.varint;
		else if (field.number < NFIELDS && field.wire == BK_PB_BYTES)
			f->bytes[field.number] = field.bytes;
	return (bk_cursor_done(&c));
}

int
bk_hub_jobs_query_put(const struct bk_hub_jobs_query *q, struct bk_buf *out)
{
	const struct fields f = {
	    .bytes[Q_SUBSCRIBER] = q->subscriber,
	    .bytes[Q_IDS] = q->ids,
	    .number[Q_FIRST] = q->within.first,
	    .number[Q_LAST] = q->within.last,
	    .number[Q_WITH_MESSAGES] = q->with_messages,
	    .number[Q_ACTION] = q->action,
	    .bytes[Q_HEADER] = q->header,
	    .bytes[Q_BODY] = q->body,
	    .number[Q_KEY] = q->key,
	    .number[Q_OMITS_BODIES] = q->omits_bodies,
	    .number[Q_PAUSE] = (uint64_t)q->pause_ms,
	};

	return (fields_put(&f, 0, out));
}

static bool
is_id_list(struct bk_bytes ids)
{
	struct bk_id_range r = {0};
	struct bk_cursor c;

	bk_cursor_init(&c, ids.data, ids.len);
	while (bk_id_range_next(&c, &r))
		continue;
	return (!c.failed && ids.len <= BK_HUB_JOBS_MAX);
}

bool
bk_hub_jobs_query_decode(struct bk_bytes bytes, struct bk_hub_jobs_query *q)
{
	struct fields f;

	if (!fields_decode(bytes, &f) || f.number[Q_ACTION] > BK_STEER_SKIP ||
	    f.number[Q_PAUSE] > BK_HUB_PAUSE_FOREVER)
		return (false);
	*q = (struct bk_hub_jobs_query){
	    .subscriber = f.bytes[Q_SUBSCRIBER],
	    .ids = f.bytes[Q_IDS],
	    .within = {f.number[Q_FIRST], f.number[Q_LAST]},
	    .with_messages = f.number[Q_WITH_MESSAGES] != 0,
	    .action = (enum bk_hub_steer)f.number[Q_ACTION],
	    .header = f.bytes[Q_HEADER],
	    .body = f.bytes[Q_BODY],
	    .key = f.number[Q_KEY],
	    .omits_bodies = f.number[Q_OMITS_BODIES] != 0,
	    .pause_ms = (int64_t)f.number[Q_PAUSE],
	};
	return (q->subscriber.len > 0 &&
	    q->subscriber.len <= BK_SUBSCRIBER_MAX && is_id_list(q->ids) &&
	    q->body.len <= BK_HUB_BODY_MAX &&
	    q->header.len <= BK_HUB_HEADER_MAX &&
	    bk_hub_header_valid(q->header));
}

int
bk_hub_jobs_result_put(const struct bk_hub_jobs_result *r, struct bk_buf *out)
{
	const struct fields f = {
	    .number[R_LAST] = r->last,
	    .number[R_COUNT] = r->count,
	    .number[R_NEXT] = r->next,
	    .number[R_NOW] = (uint64_t)r->now_ms,
	    .bytes[R_ITEMS] = r->items,
	    .number[R_PAUSED] = r->is_paused,
	};

	return (fields_put(&f, 0, out));
}

bool
bk_hub_jobs_result_decode(struct bk_bytes bytes, struct bk_hub_jobs_result *r)
{
	struct fields f;

	if (!fields_decode(bytes, &f))
		return (false);
	*r = (struct bk_hub_jobs_result){
	    .last = f.number[R_LAST],
	    .count = f.number[R_COUNT],
	    .next = f.number[R_NEXT],
	    .now_ms = (int64_t)(f.number[R_NOW] & INT64_MAX),
	    .items = f.bytes[R_ITEMS],
	    .is_paused = f.number[R_PAUSED] != 0,
	};
	return (true);
}

int
bk_hub_job_put(const struct bk_hub_job *j, struct bk_buf *items)
{
	const struct fields f = {
	    .number[J_ID] = j->id,
	    .number[J_STATE] = j->state,
	    .number[J_TRIES] = j->tries,
	    .number[J_STATUS] = j->status,
	    .number[J_TIME] = (uint64_t)j->time_ms,
	    .number[J_DUE] = (uint64_t)j->due_ms,
	    .bytes[J_WORKER] = j->worker,
	    .bytes[J_MESSAGE] = j->message,
	};

	return (fields_put(&f, ITEM_JOB, items));
}

bool
bk_hub_job_next(struct bk_cursor *items, struct bk_hub_job *j)
{
	struct bk_pb_field item;
	struct fields f;

	if (!bk_pb_next(items, &item))
		return (false);
	if (!bk_pb_is(&item, ITEM_JOB, BK_PB_BYTES) ||
	    !fields_decode(item.bytes, &f) ||
	    f.number[J_STATE] > BK_JOB_RUNNING) {
		items->failed = true;
		return (false);
	}
	*j = (struct bk_hub_job){
	    .id = f.number[J_ID],
	    .state = (enum bk_hub_job_state)f.number[J_STATE],
	    .tries = (uint32_t)f.number[J_TRIES],
	    .status = (uint8_t)f.number[J_STATUS],
	    .time_ms = (int64_t)(f.number[J_TIME] & INT64_MAX),
	    .due_ms = (int64_t)(f.number[J_DUE] & INT64_MAX),
	    .worker = f.bytes[J_WORKER],
	    .message = f.bytes[J_MESSAGE],
	};
	return (true);
}

int
bk_hub_recipient_put(struct bk_bytes subscriber, struct bk_buf *out)
{
	uint8_t *p = bk_buf_reserve(out, subscriber.len + BK_HUB_SMALL);

	if (p == NULL)
		return (-1);
	bk_buf_commit(out, bk_pb_put_bytes(p, F_MSG_RECIPIENT, subscriber));
	return (0);
}

bool
bk_hub_is_recipient(struct bk_bytes message, struct bk_bytes subscriber)
{
	struct bk_pb_field f;
	struct bk_cursor c;

	bk_cursor_init(&c, message.data, message.len);
	return (bk_pb_next(&c, &f) &&
	    bk_pb_is(&f, F_MSG_RECIPIENT, BK_PB_BYTES) &&
	    bk_bytes_equal(f.bytes, subscriber));
}
