/*
 * inspect_journal.c - prints the batches and records of a journal segment. An
 * invalid block is reported as damage only if a valid batch follows it.
 */
#include "bk-bookied/offline/inspect.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/journal/batch.h"
#include "bk-bookied/journal/journal.h"
#include "bk-bookied/journal/replay.h"
#include "wire/bookie/batch.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

static const char *
kind_name(const struct batch_record *r)
{
	static const char *const names[] = {"unknown", "entry", "key", "fence",
	    "lac", "remove", "doubt", "entry", "entries"};

	if (r->flags & BATCH_CONTINUES)
		return ("rest");
	return (r->kind < sizeof(names) / sizeof(names[0]) ? names[r->kind] :
							     names[0]);
}

static void
put_record(struct row *row, const struct batch_record *r)
{
	struct bk_bytes p = r->payload;
	bool is_whole = !(r->flags & BATCH_CONTINUES) && p.len >= 8;
	bool is_timed = r->kind == JOURNAL_TIMED_ENTRY;
	bool has_time = is_timed && r->flags == 0 && p.len >= 8;
	struct bk_batch_header h;

	row_begin(row, kind_name(r));
	row_int(row, "bytes", (int64_t)p.len - (has_time ? 8 : 0));
	if (is_whole)
		row_int(row, "ledger", (int64_t)bk_be64_get(p.data));
	if (is_whole && r->kind == JOURNAL_ENTRY_BATCH &&
	    bk_batch_peek(p, &h)) {
		row_int(row, "first", h.first);
		row_int(row, "last", h.last);
		row_int(row, "count", h.count);
		row_int(row, "lac", h.lac);
	} else if (is_whole && (r->kind == JOURNAL_ENTRY || is_timed) &&
	    p.len >= 24) {
		row_int(row, "entry", (int64_t)bk_be64_get(p.data + 8));
		row_int(row, "lac", (int64_t)bk_be64_get(p.data + 16));
		if (has_time)
			row_int(row, "time",
			    (int64_t)bk_be64_get(p.data + p.len - 8));
	} else if (is_whole && r->kind == JOURNAL_LAC && p.len >= 16)
		row_int(row, "lac", (int64_t)bk_be64_get(p.data + 8));
	row_flag(row, "unfinished", r->flags & BATCH_UNFINISHED);
	row_end(row);
}

/*
 * Print each entry of an entry batch, as if the entry had its own journal
 * record.
 */
static void
put_entries(struct row *row, struct bk_bytes batch)
{
	struct bk_batch_reader reader = {0};
	struct bk_zstd zstd = {0};
	struct bk_buf entry = {0};
	const struct bk_batch_entry *e;

	/* Ignore a failure to open the batch. The loop then prints nothing. */
	(void)bk_batch_open(&reader, &zstd, batch);
	while ((e = bk_batch_next(&reader)) != NULL) {
		entry.end = 0;
		xcheck(bk_batch_entry_rebuild(e, &entry));
		xbuf_put_u64(&entry, (uint64_t)e->time_ms);
		put_record(row,
		    &(struct batch_record){.kind = JOURNAL_TIMED_ENTRY,
			.payload = bk_buf_content(&entry)});
	}
	bk_buf_fini(&entry);
	bk_zstd_fini(&zstd);
	bk_batch_reader_fini(&reader);
}

static void
put_batch(struct row *row, uint64_t offset, const uint8_t *bytes,
    const struct batch_info *b)
{
	struct batch_record record;
	struct bk_cursor c;

	row_begin(row, "batch");
	row_int(row, "number", (int64_t)b->number);
	row_int(row, "offset", (int64_t)offset);
	row_int(row, "records", b->records);
	row_int(row, "bytes", (int64_t)b->len);
	row_end(row);
	bk_cursor_init(&c, bytes + BATCH_HEADER, b->len - BATCH_HEADER);
	while (batch_next(&c, &record)) {
		put_record(row, &record);
		if (record.kind == JOURNAL_ENTRY_BATCH && record.flags == 0)
			put_entries(row, record.payload);
	}
}

static int
put_batches(const struct inspect *i, const struct segment *s, struct window *w)
{
	uint64_t offset = SEGMENT_BEGIN, bad = 0;
	struct batch_info b;
	const uint8_t *bytes;
	int status = EX_OK;

	window_open(w, s->fd, s->size);
	while (offset + BATCH_BLOCK <= s->size) {
		if (replay_read_batch(w, s, offset, &bytes, &b) !=
		    BATCH_VALID) {
			bad = bad == 0 ? offset : bad;
			offset += BATCH_BLOCK;
			continue;
		}
		if (bad != 0) {
			bk_log(BK_LOG_ERROR,
			    "%s/journal.%016" PRIx64 ": offset %" PRIu64 ": "
			    "a journal batch is damaged, but a valid "
			    "batch follows at offset %" PRIu64,
			    s->dir, s->epoch, bad, offset);
			status = 1;
			bad = 0;
		}
		put_batch(i->row, offset, bytes, &b);
		offset += batch_padded(b.len);
	}
	return (status);
}

int
inspect_journal(const struct inspect *i, const char *dir, uint64_t epoch)
{
	char why[SEGMENT_WHY];
	struct segment *s;
	struct window w;
	enum bk_status opened = segment_open(dir, epoch, &s, why);
	int status = EX_OK;

	if (opened != BK_OK) {
		bk_log(BK_LOG_ERROR, "%s", why);
		return (
		    opened == BK_ECONFIG ? bk_status_exit(opened) : EX_NOINPUT);
	}
	if (s->state == SEGMENT_DAMAGED) {
		bk_log(BK_LOG_ERROR,
		    "%s/journal.%016" PRIx64 ": both copies of the segment "
		    "header are damaged or unreadable",
		    dir, epoch);
		status = 1;
	} else if (s->state == SEGMENT_USED) {
		if (window_init(&w, BATCH_MAX) == -1) {
			bk_log(BK_LOG_ERROR, "out of memory");
			status = EX_OSERR;
		} else {
			status = put_batches(i, s, &w);
			window_fini(&w);
		}
	}
	segment_free(s);
	return (status);
}
