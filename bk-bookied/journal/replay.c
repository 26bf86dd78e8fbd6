/*
 * replay.c - reads the journal at startup.
 *
 * Batches are contiguous and numbered without gaps, so the next number is
 * always known. The first invalid block normally marks the end of a segment. It
 * is damage if a valid batch follows in the same segment, or if the next
 * segment does not continue with the expected number.
 */
#include "bk-bookied/journal/replay.h"
#include "bk-bookied/io/disk.h"

#include "base/xalloc.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct replay {
	const struct replay_config *config;
	struct journal_replay_info *found;
	char *why;
	struct window window;
	/* The number that the next batch should have, or 0 to accept any
	 * number. The first replayed batch may have a lower number, because the
	 * journal can still hold batches that were already flushed. */
	uint64_t expected;

	/* The parts read so far of a record that is split across batches. */
	struct bk_buf part;
	bool has_part;
	uint8_t part_kind;
	struct segment *part_begins;

	/* The segment and offset of the last valid batch found so far.
	 * rewrite_tail() writes that batch again to make sure that it is
	 * durable. */
	struct segment *tail;
	uint64_t tail_offset;
	size_t tail_len; /* Length of the last valid batch, with padding. */
};

/* Mark segment `s` as damaged, and describe the damage in r->why. Return
 * BK_EDAMAGE to stop the replay, or BK_OK if accept_damage is set. A zero
 * s->last is made nonzero, so that the segment is not taken for an empty one
 * and released before the next checkpoint. */
static enum bk_status __attribute__((format(printf, 4, 5)))
damage(struct replay *r, struct segment *s, uint64_t offset, const char *fmt,
    ...)
{
	char name[SEGMENT_NAME];
	va_list ap;
	int n;

	r->found->damaged = true;
	s->is_damaged = true;
	if (s->last == 0)
		s->last = r->found->last > 0 ? r->found->last : 1;
	segment_name(s->epoch, name);
	n = snprintf(r->why, SEGMENT_WHY, "%.256s/%s: offset %" PRIu64 ": ",
	    s->dir, name, offset);
	va_start(ap, fmt);
	(void)vsnprintf(r->why + n, SEGMENT_WHY - (size_t)n, fmt, ap);
	va_end(ap);
	return (r->config->accept_damage ? BK_OK : BK_EDAMAGE);
}

static enum bk_status
failed(struct replay *r, const struct segment *s, const char *doing)
{
	char name[SEGMENT_NAME];

	segment_name(s->epoch, name);
	(void)snprintf(r->why, SEGMENT_WHY, "%.256s/%s: cannot %s: %s", s->dir,
	    name, doing, strerror(errno));
	return (BK_ESYS);
}

static enum bk_status
no_memory(struct replay *r)
{
	(void)snprintf(r->why, SEGMENT_WHY,
	    "cannot replay the journal: out of memory");
	return (BK_ENOMEM);
}

/* Functions that reassemble and deliver records. */

static enum bk_status
deliver_record(struct replay *r, uint8_t kind, struct bk_bytes bytes)
{
	struct journal_record record = {(enum journal_kind)kind, bytes,
	    r->found->last <= r->config->checkpoint};

	r->found->records++;
	if (r->config->each(r->config->arg, &record))
		return (BK_OK);
	return (no_memory(r));
}

/* Keep the segments of a split record until the whole record is flushed. To do
 * so, set `last` to the record's `position` in the segments from `first` up to,
 * but not including, `until`. */
static void
retain_segments(struct segment *first, struct segment *until, uint64_t position)
{
	for (; first != until; first = TAILQ_NEXT(first, link)) {
		assert(first != NULL);
		first->last = position;
	}
}

static enum bk_status
replay_part(struct replay *r, struct segment *s, uint64_t number,
    const struct batch_record *record)
{
	struct bk_bytes payload = record->payload;
	enum bk_status status;

	if (!(record->flags & BATCH_CONTINUES)) {
		bk_buf_consume(&r->part, bk_buf_len(&r->part));
		r->has_part = true;
		r->part_kind = record->kind;
		r->part_begins = s;
	}
	/* Ignore this part of a split record. The record's first part was in a
	 * segment that has since been recycled. */
	if (!r->has_part) {
		r->found->last_skipped = number;
		return (BK_OK);
	}
	if (bk_buf_len(&r->part) + payload.len > JOURNAL_RECORD_MAX)
		return (no_memory(r));
	xbuf_put(&r->part, payload.data, payload.len);
	if (record->flags & BATCH_UNFINISHED)
		return (BK_OK);
	retain_segments(r->part_begins, s, number);
	r->has_part = false;
	status = deliver_record(r, r->part_kind,
	    (struct bk_bytes){bk_buf_head(&r->part), bk_buf_len(&r->part)});
	bk_buf_consume(&r->part, bk_buf_len(&r->part));
	return (status);
}

static enum bk_status
replay_records(struct replay *r, struct segment *s, const uint8_t *bytes,
    const struct batch_info *b)
{
	struct batch_record record;
	enum bk_status status = BK_OK;
	struct bk_cursor c;

	bk_cursor_init(&c, bytes + BATCH_HEADER, b->len - BATCH_HEADER);
	while (status == BK_OK && batch_next(&c, &record)) {
		if (record.flags != 0) {
			status = replay_part(r, s, b->number, &record);
			continue;
		}
		r->has_part = false;
		status = deliver_record(r, record.kind, record.payload);
	}
	return (status);
}

/* Functions that read and validate batches. */

enum batch_verdict
replay_read_batch(struct window *w, const struct segment *s, uint64_t offset,
    const uint8_t **bytes, struct batch_info *b)
{
	struct batch_location location = {.epoch = s->epoch,
	    .offset = offset,
	    .key = s->key};
	size_t len;

	*bytes = window_at(w, offset, BATCH_BLOCK, &len);
	if (len < BATCH_BLOCK)
		return (BATCH_NONE);
	*bytes = window_at(w, offset,
	    batch_padded(batch_length(*bytes, &location)), &len);
	return (batch_check(*bytes, len, &location, b));
}

/* Advance *offset to the next valid batch in s. Return false if there is
 * none. */
static bool
find_next_batch(struct replay *r, const struct segment *s, uint64_t *offset)
{
	const uint8_t *bytes;
	struct batch_info b;

	for (; *offset + BATCH_BLOCK <= s->size; *offset += BATCH_BLOCK)
		if (replay_read_batch(&r->window, s, *offset, &bytes, &b) ==
		    BATCH_VALID)
			return (true);
	return (false);
}

/* Check that batch `number` follows the previous batch. A gap is allowed if the
 * missing batches were already flushed, as the checkpoint shows. Without a
 * checkpoint, the first batch may have any number. */
static enum bk_status
check_number(struct replay *r, struct segment *s, uint64_t offset,
    uint64_t number)
{
	if (number == r->expected || r->expected == 0)
		return (BK_OK);
	if (number > r->expected && number <= r->config->checkpoint + 1)
		return (BK_OK);
	if (number < r->expected && r->found->batches == 0)
		return (BK_OK);
	if (number < r->expected)
		return (damage(r, s, offset,
		    "journal batch %" PRIu64 " is out of order: it follows "
		    "batch %" PRIu64,
		    number, r->expected - 1));
	if (r->found->torn_file[0] != '\0')
		return (damage(r, s, offset,
		    "journal batch %" PRIu64 " at offset %" PRIu64 " of %s "
		    "is damaged, but the later batch %" PRIu64 " is valid",
		    r->expected, r->found->torn_offset, r->found->torn_file,
		    number));
	return (damage(r, s, offset,
	    "journal batches %" PRIu64 " to %" PRIu64 " are missing",
	    r->expected, number - 1));
}

static enum bk_status
replay_batch(struct replay *r, struct segment *s, uint64_t offset,
    const uint8_t *bytes, const struct batch_info *b)
{
	struct journal_replay_info *f = r->found;
	enum bk_status status = check_number(r, s, offset, b->number);

	if (status != BK_OK)
		return (status);
	if (b->number != r->expected)
		r->has_part = false;
	f->torn_file[0] = '\0';
	f->torn_bytes = f->torn_offset = 0;
	if (f->batches++ == 0)
		f->first = b->number;
	f->last = b->number;
	r->expected = b->number + 1;
	r->tail = s;
	r->tail_offset = offset;
	r->tail_len = batch_padded(b->len);
	s->last = b->number;
	s->end = offset + r->tail_len;
	assert(offset % BATCH_BLOCK == 0 && s->end <= s->size);
	return (replay_records(r, s, bytes, b));
}

/* Record the location of an incompletely written batch. */
static void
note_torn(struct replay *r, const struct segment *s, uint64_t offset)
{
	struct batch_location location = {.epoch = s->epoch,
	    .offset = offset,
	    .key = s->key};
	struct journal_replay_info *f = r->found;
	char name[SEGMENT_NAME];
	const uint8_t *bytes;
	size_t len;

	bytes = window_at(&r->window, offset, BATCH_BLOCK, &len);
	len = batch_length(bytes, &location);
	segment_name(s->epoch, name);
	(void)snprintf(f->torn_file, sizeof(f->torn_file), "%.*s/%s",
	    (int)(sizeof(f->torn_file) - SEGMENT_NAME - 1), s->dir, name);
	f->torn_offset = offset;
	f->torn_bytes = len > 0 ? batch_padded(len) : BATCH_BLOCK;
}

/* Decide whether the invalid block at *offset is the end of the segment or
 * damage. Advance *offset to the next valid batch or to the end of the file. */
static enum bk_status
skip_invalid(struct replay *r, struct segment *s, enum batch_verdict verdict,
    uint64_t *offset)
{
	uint64_t at = *offset, next = at + BATCH_BLOCK;
	enum bk_status status = BK_OK;

	assert(verdict != BATCH_VALID);
	if (find_next_batch(r, s, &next)) {
		*offset = next;
		return (damage(r, s, at,
		    "a journal batch is damaged, but a valid batch "
		    "follows at offset %" PRIu64,
		    next));
	}
	*offset = s->size;
	if (r->window.unreadable)
		status = damage(r, s, r->window.bad_offset,
		    "cannot read this block of the journal segment");
	else if (verdict == BATCH_TORN)
		note_torn(r, s, at);
	return (status);
}

static enum bk_status
replay_segment(struct replay *r, struct segment *s)
{
	uint64_t offset = SEGMENT_BEGIN;
	enum bk_status status = BK_OK;

	if (s->state == SEGMENT_EMPTY)
		return (BK_OK);
	if (s->state == SEGMENT_DAMAGED)
		return (damage(r, s, 0,
		    "both copies of the segment header are damaged or "
		    "unreadable"));
	window_open(&r->window, s->fd, s->size);
	while (status == BK_OK && offset + BATCH_BLOCK <= s->size) {
		const uint8_t *bytes;
		struct batch_info b;
		enum batch_verdict verdict =
		    replay_read_batch(&r->window, s, offset, &bytes, &b);

		if (verdict != BATCH_VALID) {
			status = skip_invalid(r, s, verdict, &offset);
			continue;
		}
		status = replay_batch(r, s, offset, bytes, &b);
		offset += batch_padded(b.len);
	}
	return (status);
}

/* Rewrite the last batch in place, followed by a block of zeros, and sync
 * it. */
static enum bk_status
rewrite_tail(struct replay *r)
{
	struct segment *s = r->tail;
	size_t len = r->tail_len;
	uint8_t *copy;
	enum bk_status status = BK_OK;

	if (s == NULL)
		return (BK_OK);
	assert(r->tail_offset + len == s->end);
	copy = xcalloc(1, len + BATCH_BLOCK);
	if (disk_read(s->fd, copy, len, r->tail_offset) != (ssize_t)len)
		status = failed(r, s, "read");
	if (s->size - r->tail_offset - len >= BATCH_BLOCK)
		len += BATCH_BLOCK;
	if (status == BK_OK &&
	    disk_write(s->fd, copy, len, r->tail_offset) == -1)
		status = failed(r, s, "write");
	if (status == BK_OK && disk_sync(s->fd) == -1)
		status = failed(r, s, "sync");
	free(copy);
	return (status);
}

enum bk_status
replay_run(struct segment_list *segments, const struct replay_config *config,
    struct journal_replay_info *found, char why[SEGMENT_WHY])
{
	struct replay r = {.config = config, .found = found, .why = why};
	enum bk_status status = BK_OK;
	struct segment *s;

	memset(found, 0, sizeof(*found));
	bk_buf_init(&r.part);
	if (config->checkpoint > 0)
		r.expected = config->checkpoint + 1;
	if (window_init(&r.window, BATCH_MAX) == -1)
		return (no_memory(&r));
	window_read_ahead(&r.window);
	TAILQ_FOREACH(s, segments, link) {
		status = replay_segment(&r, s);
		if (status != BK_OK)
			break;
	}
	window_fini(&r.window);
	if (status == BK_OK)
		status = rewrite_tail(&r);
	bk_buf_fini(&r.part);
	return (status);
}
