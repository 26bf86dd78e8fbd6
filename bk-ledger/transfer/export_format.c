/* export_format.c - encodes and decodes the files of "bk-ledger export". */
#include "bk-ledger/transfer/export_format.h"

#include "base/xalloc.h"
#include "client/core/lost.h"
#include "client/ledger/possible_size.h"
#include "client/name/shipper_state.h"

#include <assert.h>
#include <errno.h>
#include <sys/param.h>

#define MAGIC "bkexport"
#define MAGIC_SIZE 8
/* Only a file that has ledgers with gaps in their lengths needs the second version. */
#define VERSION 1
#define GAPS_VERSION 2
#define FILE_HEADER (MAGIC_SIZE + 4)
#define RECORD_HEADER 5
#define CHECKSUM_SIZE 4
/* A record of entries ends once it has this many bytes. */
#define BODY_FILL (256 * 1024)
#define BODY_MAX (8 * 1024 * 1024)
/* The most bytes that an entry needs besides its payload, if it starts a record
 * and a run. */
#define ENTRY_OVERHEAD 40

static_assert(BODY_FILL + ENTRY_OVERHEAD + BK_PAYLOAD_MAX <= BODY_MAX,
    "every entry must fit into a record");

enum { R_LOG = 1, R_LEDGER, R_ENTRIES, R_END };

/* Each checksum continues the previous one, so that records cannot be omitted
 * or reordered. */
static int
put_record(struct export_encoder *e, uint8_t type)
{
	size_t len = bk_buf_len(&e->body), size = RECORD_HEADER + len;
	uint8_t *at = xbuf_reserve(e->out, size + CHECKSUM_SIZE);

	if (len > BODY_MAX) {
		errno = EMSGSIZE;
		return (-1);
	}
	at[0] = type;
	bk_be32_put(at + 1, (uint32_t)len);
	if (len > 0)
		memcpy(at + RECORD_HEADER, bk_buf_head(&e->body), len);
	e->checksum = bk_crc32c(e->checksum, at, size);
	bk_be32_put(at + size, e->checksum);
	bk_buf_commit(e->out, size + CHECKSUM_SIZE);
	e->body.start = e->body.end = 0;
	e->run_count = 0;
	return (0);
}

static int
end_entries(struct export_encoder *e)
{
	return (e->run_count > 0 ? put_record(e, R_ENTRIES) : 0);
}

int
export_put_log(struct export_encoder *e, const struct bk_chain *chain,
    int64_t entries)
{
	xbuf_put(e->out, MAGIC, MAGIC_SIZE);
	xbuf_put_u32(e->out, e->has_gaps ? GAPS_VERSION : VERSION);
	xbuf_put_u64(&e->body, (uint64_t)entries);
	if (bk_chain_encode(chain, &e->body) != 0)
		return (-1);
	return (put_record(e, R_LOG));
}

int
export_put_ledger(struct export_encoder *e, uint64_t position,
    int64_t ledger_id, const struct bk_ledger_meta *m)
{
	assert(m->state == BK_LEDGER_CLOSED);
	if (end_entries(e) != 0)
		return (-1);
	xbuf_put_u64(&e->body, position);
	xbuf_put_u64(&e->body, (uint64_t)ledger_id);
	if (bk_ledger_meta_encode(m, &e->body) != 0)
		return (-1);
	e->puts_lengths = e->has_gaps && bk_ledger_has_gaps(m);
	return (put_record(e, R_LEDGER));
}

int
export_put_entry(struct export_encoder *e, int64_t entry_id, int64_t time_ms,
    int64_t length, struct bk_bytes payload)
{
	struct bk_buf *b = &e->body;
	bool follows_gap =
	    e->puts_lengths && (uint64_t)length != e->length + payload.len;
	uint8_t *at;

	/* Apache's bookies can be configured to store larger entries. */
	if (payload.len > BODY_MAX - BODY_FILL - ENTRY_OVERHEAD) {
		errno = EMSGSIZE;
		return (-1);
	}
	if ((b->end >= BODY_FILL || entry_id != e->next_entry) &&
	    end_entries(e) != 0)
		return (-1);
	if (b->cap - b->end < ENTRY_OVERHEAD + payload.len)
		(void)xbuf_reserve(b, ENTRY_OVERHEAD + payload.len);
	at = b->data + b->end;
	if (e->run_count == 0) {
		bk_be64_put(at, (uint64_t)entry_id);
		at += 8;
	}
	if (e->run_count % EXPORT_RUN_MAX == 0 || time_ms != e->time_ms ||
	    follows_gap) {
		if (e->puts_lengths) {
			bk_be64_put(at, (uint64_t)length);
			at += 8;
		}
		bk_be64_put(at, (uint64_t)time_ms);
		e->run_at = (size_t)(at + 8 - b->data);
		e->run_count = 0;
		e->time_ms = time_ms;
		at += 10;
	}
	bk_be16_put(b->data + e->run_at, (uint16_t)++e->run_count);
	at += bk_varint_put(at, payload.len);
	if (payload.len > 0)
		memcpy(at, payload.data, payload.len);
	b->end = (size_t)(at - b->data) + payload.len;
	e->next_entry = entry_id + 1;
	e->length = (uint64_t)length;
	return (0);
}

int
export_put_end(struct export_encoder *e)
{
	return (end_entries(e) == 0 ? put_record(e, R_END) : -1);
}

void
export_encoder_fini(struct export_encoder *e)
{
	bk_buf_fini(&e->body);
}

static enum export_item
invalid(struct export_decoder *d, const char *why)
{
	d->why = why;
	return (EXPORT_INVALID);
}

static struct bk_bytes
rest_of(struct bk_cursor *c)
{
	return (bk_cursor_bytes(c, bk_cursor_left(c)));
}

static int64_t
get_number(struct bk_cursor *c)
{
	uint64_t n = bk_cursor_u64(c);

	c->failed |= n >= INT64_MAX;
	return (c->failed ? 0 : (int64_t)n);
}

static enum export_item
decode_log(struct export_decoder *d, struct bk_cursor *c)
{
	enum bk_status status;

	d->entries = get_number(c);
	if ((status = bk_chain_decode(rest_of(c), &d->chain)) == BK_ENEWER)
		return (EXPORT_NEWER);
	return (status == BK_OK ? EXPORT_LOG :
				  invalid(d, "the log's settings are invalid"));
}

/* Return whether the file may continue with the entry `entry_id` of the current
 * ledger, because all entries that it skips are lost. */
static bool
may_skip_to(const struct export_decoder *d, int64_t entry_id)
{
	return (entry_id == d->next_entry ||
	    (entry_id > d->next_entry &&
		bk_runs_cover(&d->lost, d->next_entry, entry_id - 1)));
}

static enum export_item
decode_ledger(struct export_decoder *d, struct bk_cursor *c)
{
	uint64_t position = (uint64_t)get_number(c);
	const struct bk_ledger_meta *m = &d->meta;
	enum bk_status status;

	if (d->last != EXPORT_LOG && position <= d->position)
		return (invalid(d, "the ledgers are out of order"));
	d->position = position;
	d->ledger_id = get_number(c);
	d->next_entry = 0;
	d->lost.set.n = 0;
	bk_ledger_meta_fini(&d->meta);
	status = bk_ledger_meta_decode(rest_of(c), &d->meta, NULL);
	if (status == BK_ENOMEM)
		return (EXPORT_NO_MEMORY);
	xcheck(bk_lost_read(m, &d->lost));
	if (status != BK_OK || m->state != BK_LEDGER_CLOSED ||
	    m->last_entry < -1 || m->last_entry == INT64_MAX || m->length < 0 ||
	    (bk_ledger_is_lagged(m) && !d->chain.is_lagged))
		return (invalid(d, "a ledger's metadata is invalid"));
	return (EXPORT_LEDGER);
}

static enum export_item
decode_run(struct export_decoder *d)
{
	struct bk_cursor *c = &d->runs;

	d->first_entry = d->next_entry;
	d->length =
	    d->has_gaps && bk_ledger_has_gaps(&d->meta) ? get_number(c) : -1;
	c->failed |= d->length > BK_LEDGER_SIZE_MAX;
	d->time_ms = get_number(c);
	d->npayloads = bk_cursor_u16(c);
	if (d->npayloads == 0 || d->npayloads > EXPORT_RUN_MAX ||
	    (int64_t)d->npayloads - 1 > d->meta.last_entry - d->next_entry)
		return (invalid(d, "the number of entries is invalid"));
	for (size_t i = 0; i < d->npayloads; i++) {
		uint64_t len = bk_cursor_varint(c);

		c->failed |= len > BK_PAYLOAD_MAX;
		d->payloads[i] = bk_cursor_bytes(c, len);
	}
	d->next_entry += (int64_t)d->npayloads;
	return (c->failed ? invalid(d, "an entry is invalid") : EXPORT_RUN);
}

static enum export_item
decode_body(struct export_decoder *d, uint8_t type, struct bk_cursor *c)
{
	bool in_ledger = d->last == EXPORT_LEDGER || d->last == EXPORT_RUN;
	int64_t next =
	    type == R_ENTRIES ? get_number(c) : d->meta.last_entry + 1;

	if (type < R_LOG || type > R_END ||
	    (type == R_LOG) != (d->last == EXPORT_MORE) ||
	    (type == R_ENTRIES && !in_ledger))
		return (invalid(d, "a record has an unexpected type"));
	if (in_ledger && !may_skip_to(d, next))
		return (invalid(d, "entries are missing or repeated"));
	if (type == R_LOG)
		return (decode_log(d, c));
	if (type == R_LEDGER)
		return (decode_ledger(d, c));
	if (type == R_END)
		return (EXPORT_END);
	d->next_entry = next;
	d->runs = *c;
	return (decode_run(d));
}

static void
consume(struct export_decoder *d, size_t len)
{
	bk_buf_consume(&d->input, len);
	d->offset += (int64_t)len;
}

static enum export_item
decode_record(struct export_decoder *d)
{
	struct bk_bytes in = bk_buf_content(&d->input);
	struct bk_cursor body;
	size_t len;

	if (in.len < RECORD_HEADER)
		return (EXPORT_MORE);
	if ((len = bk_be32_get(in.data + 1)) > BODY_MAX)
		return (invalid(d, "a record is too long"));
	if (in.len < RECORD_HEADER + len + CHECKSUM_SIZE)
		return (EXPORT_MORE);
	d->checksum = bk_crc32c(d->checksum, in.data, RECORD_HEADER + len);
	if (d->checksum != bk_be32_get(in.data + RECORD_HEADER + len))
		return (invalid(d, "a checksum does not match"));
	d->record_size = RECORD_HEADER + len + CHECKSUM_SIZE;
	bk_cursor_init(&body, in.data + RECORD_HEADER, len);
	return (decode_body(d, in.data[0], &body));
}

enum export_item
export_decode(struct export_decoder *d)
{
	struct bk_bytes in = bk_buf_content(&d->input);
	enum export_item item;

	assert(d->last < EXPORT_END);
	if (d->offset == 0) {
		if (in.len > 0 &&
		    memcmp(in.data, MAGIC, MIN(in.len, MAGIC_SIZE)) != 0)
			return (invalid(d,
			    "the data does not come from 'bk-ledger export', "
			    "or must be decompressed first"));
		if (in.len < FILE_HEADER)
			return (EXPORT_MORE);
		d->has_gaps = bk_be32_get(in.data + MAGIC_SIZE) == GAPS_VERSION;
		if (!d->has_gaps &&
		    bk_be32_get(in.data + MAGIC_SIZE) != VERSION)
			return (EXPORT_NEWER);
		consume(d, FILE_HEADER);
	}
	if (d->runs.p != d->runs.end)
		return (d->last = decode_run(d));
	consume(d, d->record_size);
	d->record_size = 0;
	d->runs = (struct bk_cursor){0};
	if ((item = decode_record(d)) != EXPORT_MORE)
		d->last = item;
	return (item);
}

size_t
export_unread(const struct export_decoder *d)
{
	return (bk_buf_len(&d->input) - d->record_size);
}

void
export_decoder_fini(struct export_decoder *d)
{
	bk_buf_fini(&d->input);
	bk_ledger_meta_fini(&d->meta);
	bk_runs_fini(&d->lost);
}
