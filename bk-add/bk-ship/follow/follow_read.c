/*
 * follow_read.c - reads the bytes of one generation.
 *
 * The reader never passes the size that source.h has seen, and checks after each
 * read that the file still has those bytes. It therefore returns nothing from a
 * file that was truncated and written again.
 */
#include "bk-add/bk-ship/follow/follow_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/content/holes.h"
#include "bk-add/bk-ship/content/progress_mark.h"
#include "bk-add/writer/loss/loss.h"
#include "bk-add/writer/rules/line_rules.h"
#include "client/name/shipper_state.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

/* How often a compressed file asks for its turn. */
#define TURN_PAUSE (50 * BK_MS)
/* A run may leave this many omitted bytes for the next one to read again. With -F, the
 * limit is BK_GAP_MAX. */
#define UNRECORDED_MAX (1 << 20)

enum outcome
follow_fail(struct follow *f, int status)
{
	bk_log(BK_LOG_ERROR, "%s: %s", f->o->source,
	    content_error(f->o->source, errno));
	f->exit = status;
	return (FAILED);
}

bool
follow_is_drained(const struct follow *f)
{
	return (f->feed == NULL ||
	    bk_pending_first(bk_ingest_pending(f->feed)) == NULL);
}

void
follow_mark_stored(struct follow *f)
{
	struct reader *r = f->reader;

	if (r == NULL || r->stored.len == 0)
		return;
	progress_mark_last(&r->g->p, &r->stored, r->g->file,
	    source_key(&f->source, &r->g->p));
	if (f->has_reported_blindness || !progress_is_blind(&r->g->p))
		return;
	f->has_reported_blindness = true;
	bk_log(BK_LOG_WARNING,
	    "%s: --mask hides all that identifies the file; trusting its inode "
	    "and birth time while it does not shrink",
	    f->o->source);
}

void
follow_close_reader(struct follow *f)
{
	if (f->reader == NULL)
		return;
	follow_mark_stored(f);
	f->reader->g->busy = false;
	content_end_turn(f->reader->g->file);
	generation_rest(f->reader->g);
	bk_splitter_free(f->reader->splitter);
	free(f->reader->ahead);
	free(f->reader);
	f->reader = NULL;
}

bool
follow_read_stored(struct follow *f, struct generation *g,
    struct sample *stored)
{
	const struct bk_framing_spec *framing = f->source.framing;
	struct progress *p = &g->p;
	int64_t end;
	bool skip;

	if (p->offset >= g->hole_start && p->offset < g->hole_end) {
		p->offset = g->hole_end;
		p->before_delim = false;
	}
	end = p->offset + (int64_t)framing->delim_len;
	skip = p->before_delim &&
	    sample_read(stored, g->file, p->offset, end) &&
	    memcmp(stored->data, framing->delim, framing->delim_len) == 0;
	if (!sample_read(stored, g->file, progress_start(p),
		skip ? end : p->offset) ||
	    !source_verify(&f->source, g))
		return (false);
	p->before_delim &= end > p->seen.end && !skip;
	p->offset = stored->end;
	return (true);
}

/* Handle a failure to read `g`. The other generations are still read. */
static enum outcome
read_failed(struct follow *f, struct generation *g, int error)
{
	g->scanned = 0;
	errno = error;
	if (error == ESTALE) {
		f->source.rescan = true;
		f->source.settled = false;
		return (follow_wait_until(f, 0));
	}
	if (g->live && !f->o->follow)
		return (follow_fail(f, EX_IOERR));
	source_cannot_read(&f->source, g->file->path);
	g->retry = f->o->follow ? bk_clock_now() + ERROR_PAUSE : BK_FOREVER;
	return (PROGRESS);
}

void
follow_note_stored_time(struct follow *f, int64_t time_ms)
{
	f->dater.finder.context.previous_ms = MAX(0, time_ms);
}

/* A reader ends whenever the file pauses, so the state of the times must outlast it. */
static void
continue_times(struct follow *f)
{
	const struct generation *g = f->reader->g;

	bk_splitter_use_dater(f->reader->splitter, &f->dater);
	if (f->dated_generation != g->p.id)
		bk_line_dater_begin_file(&f->dater);
	if (f->dated_generation == 0 && f->source.framing->multiline)
		follow_recall_records(f);
	if (bk_framing_joins_traces(f->source.framing))
		follow_recall_trace(f);
	f->dated_generation = g->p.id;
}

static enum outcome
open_reader(struct follow *f, struct generation *g)
{
	struct bk_framing_spec framing = *f->source.framing;
	struct reader *r = xcalloc(1, sizeof(*r));

	framing.split = true;
	framing.input_name = f->o->source;
	r->splitter = xnonnull(bk_splitter_new(&framing));
	errno = ESTALE;
	if (content_open(g->file) == -1 ||
	    !follow_read_stored(f, g, &r->stored)) {
		int error =
		    errno == EIO || errno == EACCES || errno == EBADMSG ?
		    errno :
		    ESTALE;

		bk_splitter_free(r->splitter);
		free(r);
		return (read_failed(f, g, error));
	}
	f->reader = r;
	r->g = g;
	r->offset = r->next_entry = g->scanned = g->p.offset;
	r->limit = g->p.seen.end;
	r->skipped = -1;
	continue_times(f);
	follow_prepare_rules(f);
	g->started = g->busy = true;
	f->needs_ledger =
	    g->p.id != f->ledger_generation || g->p.offset != f->ledger_offset;
	return (PROGRESS);
}

/* Handle the end of a compressed file, or of its readable part. */
static enum outcome
end_compressed(struct follow *f, bool damaged)
{
	struct generation *g = f->reader->g;
	struct sample end;

	if (damaged && bk_clock_now() < g->changed + SOURCE_GRACE)
		return (follow_wait_until(f, g->changed + SOURCE_GRACE));
	if (damaged) {
		f->source.incomplete = true;
		loss_warn(
		    "%s: lines may be missing from the log or damaged: the "
		    "compressed data is corrupt or incomplete at or before byte "
		    "%" PRId64 " of the content",
		    g->file->path, f->reader->offset);
	}
	content_end_turn(g->file);
	f->source.modified = true;
	f->must_record_end = f->source.group != NULL;
	/* The stored part may be only a header, so the end must identify the content. */
	g->p.seen = sample_read(&end, g->file, 0, f->reader->offset) ?
	    progress_mark(&g->p, &end, g->file, source_key(&f->source, &g->p)) :
	    (struct mark){.end = f->reader->offset};
	return (PROGRESS);
}

/* Find the end of a hole, in steps between which the event loop runs. The next reader
 * continues there in a new ledger, because a ledger holds a contiguous range. */
static enum outcome
skip_hole(struct follow *f)
{
	struct reader *r = f->reader;
	struct generation *g = r->g;
	uint8_t byte;

	if (!content_skip_hole(g->file, &r->skipped))
		return (follow_wait_until(f, 0));
	r->ended = true;
	if (r->skipped == r->offset || !source_verify(&f->source, g))
		return (read_failed(f, g, ESTALE));
	g->hole_start = r->offset;
	g->hole_end = MIN(r->skipped, g->p.seen.end);
	bk_splitter_eof(r->splitter);
	if (g->hole_reported ||
	    content_read(g->file, &byte, 1, g->hole_end) != 1)
		return (PROGRESS);
	g->hole_reported = true;
	bk_log(BK_LOG_WARNING,
	    "%s: skipping a hole of %" PRId64 " NUL bytes at byte %" PRId64
	    ", and any further holes",
	    g->file->path, g->hole_end - g->hole_start, g->hole_start);
	return (PROGRESS);
}

/* Return whether the NUL bytes from `offset` to the end of `g` may belong to a
 * delimiter. */
static bool
is_delimiter_rest(const struct follow *f, const struct generation *g,
    int64_t offset)
{
	const struct bk_framing_spec *framing = f->source.framing;

	return (framing->delim[framing->delim_len - 1] == '\0' &&
	    g->p.seen.end - offset <= (int64_t)framing->delim_len);
}

static enum outcome
read_more(struct follow *f)
{
	struct reader *r = f->reader;
	struct generation *g = r->g;
	size_t space, len;
	uint8_t *to;
	ssize_t n;

	if (!content_take_turn(g->file))
		return (follow_wait_until(f, bk_clock_now() + TURN_PAUSE));
	to = xnonnull(bk_splitter_reserve(r->splitter, &space));
	follow_inspect(f, g, r->offset);
	n = content_read(g->file, to,
	    (size_t)MIN((int64_t)space, g->p.seen.end - r->offset), r->offset);
	if (content_is_compressed(g->file) &&
	    (n == 0 || (n == -1 && errno == EBADMSG)))
		return (end_compressed(f, n == -1));
	if (n <= 0 || !source_verify(&f->source, g)) {
		r->ended = true;
		return (read_failed(f, g, n == -1 ? errno : ESTALE));
	}
	len = (size_t)n;
	if (content_find_hole(g->file, to, &len, r->offset) &&
	    r->offset + (int64_t)len < g->p.seen.end) {
		if (is_delimiter_rest(f, g, r->offset + (int64_t)len))
			len = (size_t)n;
		else
			r->skipped = r->offset + (int64_t)len;
	}
	f->dater.finder.context.modified_ms = g->file->info.mtime / BK_MS;
	bk_splitter_commit(r->splitter, len);
	g->scanned = r->offset += (int64_t)len;
	generation_rest(g);
	return (PROGRESS);
}

/* Let a rotated file that keeps growing yield to the newer ones. */
static void
end_turn(struct follow *f)
{
	struct reader *r = f->reader;
	bool contested =
	    !r->g->live && follow_has_successor(&f->source, r->g, true);

	if (contested && r->contested && r->g->due <= bk_clock_now())
		follow_postpone(r->g);
	r->contested = contested;
}

/* Handle the end of the file's present content. Return AT_END unless a record is
 * withheld and must be awaited or returned first. */
static enum outcome
reach_end(struct follow *f)
{
	struct reader *r = f->reader;
	size_t withheld = bk_splitter_withheld(r->splitter);
	bool is_live = f->o->follow && r->g->live;
	int64_t due;

	if (withheld == 0) {
		if (is_live)
			bk_line_dater_set_live(&f->dater);
		return (AT_END);
	}
	if (is_live && !r->g->lost &&
	    (due = bk_splitter_idle(r->splitter)) > bk_clock_now()) {
		r->awaits_record_end = true;
		return (follow_wait_until(f, due));
	}
	/* A last line without a delimiter may still join its record. */
	if (bk_splitter_rest(r->splitter).len > withheld &&
	    r->g->file != NULL &&
	    follow_fragment_due(f, r->g) <= bk_clock_now())
		return (AT_END);
	(void)bk_splitter_flush(r->splitter);
	return (PROGRESS);
}

bool
follow_last_record(struct follow *f, struct bk_split_entry *cut)
{
	struct reader *r = f->reader;

	return (r != NULL && r->awaits_record_end &&
	    bk_splitter_flush(r->splitter) &&
	    bk_splitter_next(r->splitter, cut) == BK_OK);
}

void
follow_pass_omitted(struct follow *f)
{
	struct reader *r = f->reader;
	struct generation *g = r->g;

	assert(r->nahead == 0);
	if (!rules_have_omit() || r->next_entry <= g->p.offset)
		return;
	if (f->ledger_generation == g->p.id && f->ledger_offset == g->p.offset)
		f->ledger_offset = r->next_entry;
	f->unrecorded += r->next_entry - g->p.offset;
	g->p.offset = r->next_entry;
	g->p.before_delim = !r->has_delim;
	if (g->file == NULL ||
	    !sample_read(&r->stored, g->file, progress_start(&g->p),
		g->p.offset) ||
	    !source_verify(&f->source, g))
		r->stored.len = 0;
	if (f->unrecorded >= BK_GAP_MAX) {
		f->ledger_offset = -1;
		f->needs_ledger = f->source.modified = true;
	}
	f->source.modified |= !g->live;
	f->must_record_end |= !g->live || f->unrecorded >= UNRECORDED_MAX;
}

enum outcome
follow_obtain_more(struct follow *f)
{
	struct reader *r = f->reader;
	struct generation *next = NULL;
	enum outcome outcome = PROGRESS;

	if (r != NULL && !r->ended) {
		r->awaits_record_end = false;
		if (r->skipped != -1)
			return (skip_hole(f));
		if (r->offset < MIN(r->limit, r->g->p.seen.end))
			return (read_more(f));
		if (r->offset >= r->g->p.seen.end &&
		    (outcome = reach_end(f)) != AT_END)
			return (outcome);
		end_turn(f);
	}
	if (r == NULL || !r->ended)
		outcome = follow_choose(f, &next);
	if (r == NULL)
		return (next != NULL ? open_reader(f, next) : outcome);
	if (next == r->g) {
		if ((r->limit = next->p.seen.end) <= r->offset) {
			bk_splitter_eof(r->splitter);
			r->ended = true;
		}
		return (PROGRESS);
	}
	if (bk_splitter_flush(r->splitter))
		return (PROGRESS);
	if (!follow_is_drained(f))
		return (NOT_YET);
	follow_pass_omitted(f);
	follow_close_reader(f);
	if (!f->source.settled)
		(void)follow_wait_until(f, 0);
	return (PROGRESS);
}
