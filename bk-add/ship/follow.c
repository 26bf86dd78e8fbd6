/*
 * follow.c - reads the lines of a log file's generations for --resume and -F.
 *
 * One generation is read at a time, normally the oldest that has unread lines.
 * Changing to another needs a new ledger, so the reader returns to a rotated
 * file that is still growing at longer and longer intervals.
 *
 * The reader never passes the size that source.h has seen, and checks after each
 * read that the file still has those bytes. It therefore returns nothing from a
 * file that was truncated and written again.
 */
#include "bk-add/ship/follow.h"

#include "base/clock.h"
#include "base/log.h"
#include "bk-add/ship/realign.h"
#include "env/fiber.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

/* Each return to a rotated file postpones the next by one more second, up to
 * this many. */
#define VISITS_MAX 60
/* A last line without a delimiter causes a warning once it is this old. */
#define WITHHELD_AGE (10 * BK_SECOND)
/* The pause after a failure to read a file or the log. */
#define ERROR_PAUSE (2 * BK_SECOND)
/* How often to try reading the log for a comparison, if waiting is allowed. */
#define REALIGN_ATTEMPTS 30

/* The state that is needed only while a generation is being read. */
struct reader {
	struct generation *g;
	struct bk_splitter *splitter;
	int64_t offset; /* Where the next read starts. */
	/* The offset at which to give the other generations a turn. */
	int64_t limit;
	bool contested; /* True if one of them was waiting at the last limit. */
	bool ended;     /* True if nothing more may be read. */
	/* While a hole at `offset` is being skipped, this is the offset that was
	 * reached, and otherwise -1. */
	int64_t skipped;
	struct sample stored; /* The last bytes that were stored. */
};

struct follow {
	const struct options *o;
	struct source source;
	struct reader *reader;
	struct bk_runtime *runtime;
	struct bk_ingest *feed;
	struct bk_event *settled; /* Set while follow_settle() waits. */

	struct bk_fiber *realign;
	int realign_failures;
	int64_t realign_due;
	int64_t ledger_id, entry_id; /* The last entry that was stored. */
	/* The generation that the log's current ledger can continue, or 0, and
	 * the offset at which it does. */
	uint64_t ledger_generation;
	int64_t ledger_offset;

	/* True if the last entry that was returned had no delimiter. */
	bool unterminated;
	/* True if inotify has reported a change since the last refresh. */
	bool notified;
	/* True from a seek until the next line is requested. */
	bool stale;
	bool needs_ledger, stopping, complete;
	int exit;
};

/* The result of an attempt to obtain more input. */
enum outcome { PROGRESS, AT_END, NOT_YET, FAILED };

static enum outcome
fail(struct follow *f, int status)
{
	bk_log(BK_LOG_ERROR, "%s: %s", f->o->resume,
	    errno == EINVAL ? "not a regular file" : strerror(errno));
	f->exit = status;
	return (FAILED);
}

static enum outcome
wait_until(struct follow *f, int64_t due)
{
	watch_schedule(f->source.watch, &f->source.watcher, due);
	return (NOT_YET);
}

static bool
is_drained(const struct follow *f)
{
	return (f->feed == NULL ||
	    bk_pending_first(bk_ingest_pending(f->feed)) == NULL);
}

/* The functions below choose the generation to read. */

/* Return whether `g` has bytes that have not been searched for lines. */
static bool
has_unread(const struct generation *g)
{
	return (g->file != NULL && g->p.seen.end > g->scanned &&
	    progress_left(&g->p) > 0 && g->retry <= bk_clock_now());
}

/* Return whether all that is left of `g` is a line without a delimiter. */
static bool
has_fragment(const struct follow *f, const struct generation *g)
{
	const struct reader *r = f->reader;

	if (g->file == NULL || g->p.seen.end > g->scanned)
		return (false);
	return (r != NULL && r->g == g ? bk_splitter_rest(r->splitter).len > 0 :
					 progress_left(&g->p) > 0);
}

static bool
has_successor(const struct source *s, const struct generation *g, bool unread)
{
	for (size_t i = s->n; s->generations[--i] != g;)
		if (unread ? has_unread(s->generations[i]) :
			     s->generations[i]->p.head.len > 0)
			return (true);
	return (false);
}

/* Return the monotonic time from which a last line without a delimiter counts as
 * complete, or BK_FOREVER. */
static int64_t
fragment_due(const struct follow *f, const struct generation *g)
{
	if (content_is_compressed(g->file) || g->copied)
		return (0);
	if (g->live ||
	    (g->file->info.nlinks > 0 && !has_successor(&f->source, g, false)))
		return (BK_FOREVER);
	return (g->changed + SOURCE_GRACE);
}

/* Set *next to the generation to read and return PROGRESS, if there is one. */
static enum outcome
choose(struct follow *f, struct generation **next)
{
	const struct source *s = &f->source;
	int64_t now = bk_clock_now(), due;

	*next = NULL;
	for (size_t i = 0; i < s->n; i++) {
		struct generation *g = s->generations[i];

		if (!s->settled && (!g->started || g->lost))
			break;
		if (has_fragment(f, g) && (due = fragment_due(f, g)) > now) {
			if (due == BK_FOREVER)
				continue;
			(void)wait_until(f, due);
			/* Keep the order of the lines, unless that takes
			 * long. */
			if (g->hold == 0)
				g->hold = now + SOURCE_GRACE;
			if (now < g->hold)
				return (wait_until(f, g->hold));
		} else if (has_unread(g) || has_fragment(f, g)) {
			if (g->due <= now || g->p.id == f->ledger_generation)
				*next = g;
			if (g->due <= now)
				break;
			(void)wait_until(f, g->due);
		}
	}
	if (*next != NULL)
		return (PROGRESS);
	return (source_is_ready(s) ? AT_END : NOT_YET);
}

/* The functions below report what the reader leaves out. */

/* Report the last `len` bytes of `g`, which are not a complete line. An application
 * is often in the middle of a line, so warn only if the file is quiet. */
static void
report_withheld(struct follow *f, struct generation *g, int64_t len)
{
	int64_t left = WITHHELD_AGE - llabs(bk_wall_ms() * BK_MS - g->p.mtime);

	if (left > 0 && f->o->follow) {
		(void)wait_until(f, bk_clock_now() + left);
		return;
	}
	g->rest_reported = true;
	bk_log(left > 0 ? BK_LOG_INFO : BK_LOG_WARNING,
	    "%s: withholding the last line (%" PRId64 " bytes) until it has a "
	    "newline or the file is rotated",
	    g->file->path, len);
}

static void
report_undecodable(struct follow *f, struct generation *g)
{
	g->rest_reported = f->source.incomplete = true;
	bk_log(BK_LOG_WARNING,
	    "%s: lines are missing from the log: the file cannot be decompressed; it is "
	    "corrupt or incomplete, or needs too much memory",
	    g->file->path);
}

/* Report what remains when there is nothing more to read. */
static void
report_rest(struct follow *f)
{
	for (size_t i = 0; i < f->source.n; i++) {
		struct generation *g = f->source.generations[i];

		if (g->file == NULL || g->rest_reported)
			continue;
		if (g->undecodable && f->o->follow &&
		    bk_clock_now() < g->changed + SOURCE_GRACE)
			(void)wait_until(f, g->changed + SOURCE_GRACE);
		else if (g->undecodable)
			report_undecodable(f, g);
		else if (g->p.head.len > 0 && has_fragment(f, g) &&
		    fragment_due(f, g) == BK_FOREVER)
			report_withheld(f, g, progress_left(&g->p));
		else if (g->unfinished > 0)
			report_withheld(f, g, g->unfinished);
	}
}

/* The functions below read one generation. */

static void
mark_stored(struct follow *f)
{
	struct reader *r = f->reader;

	if (r != NULL && r->stored.len > 0)
		r->g->p.last =
		    mark_of(&r->stored, source_key(&f->source, &r->g->p));
}

static void
close_reader(struct follow *f)
{
	if (f->reader == NULL)
		return;
	mark_stored(f);
	f->reader->g->busy = false;
	generation_rest(f->reader->g);
	bk_splitter_free(f->reader->splitter);
	free(f->reader);
	f->reader = NULL;
}

/* Read the bytes before the stored offset of `g`, and move that offset past the
 * delimiter of the last entry, or past a hole. Return false if the file has changed. */
static bool
read_stored(struct follow *f, struct generation *g, struct sample *stored)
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
		return (wait_until(f, 0));
	}
	if (g->live && !f->o->follow)
		return (fail(f, EX_IOERR));
	source_cannot_read(&f->source, g->file->path);
	g->retry = f->o->follow ? bk_clock_now() + ERROR_PAUSE : BK_FOREVER;
	return (PROGRESS);
}

static enum outcome
open_reader(struct follow *f, struct generation *g)
{
	struct bk_framing_spec framing = *f->source.framing;
	struct reader *r = calloc(1, sizeof(*r));

	framing.split = true;
	if (r == NULL || (r->splitter = bk_splitter_new(&framing)) == NULL) {
		free(r);
		return (fail(f, EX_OSERR));
	}
	errno = ESTALE;
	if (content_open(g->file) == -1 || !read_stored(f, g, &r->stored)) {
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
	r->offset = g->scanned = g->p.offset;
	r->limit = g->p.seen.end;
	r->skipped = -1;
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
		return (wait_until(f, g->changed + SOURCE_GRACE));
	if (damaged) {
		f->source.incomplete = true;
		bk_log(BK_LOG_WARNING,
		    "%s: lines may be missing from the log or damaged: the "
		    "compressed data is corrupt or incomplete at or before byte "
		    "%" PRId64 " of the content",
		    g->file->path, f->reader->offset);
	}
	/* The stored part may be only a header, so the end must identify the content. */
	g->p.seen = sample_read(&end, g->file, 0, f->reader->offset) ?
	    mark_of(&end, source_key(&f->source, &g->p)) :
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
		return (wait_until(f, 0));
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

static enum outcome
read_more(struct follow *f)
{
	struct reader *r = f->reader;
	struct generation *g = r->g;
	size_t space, len;
	uint8_t *to = bk_splitter_reserve(r->splitter, &space);
	ssize_t n;

	if (to == NULL)
		return (fail(f, EX_OSERR));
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
	    r->offset + (int64_t)len < g->p.seen.end)
		r->skipped = r->offset + (int64_t)len;
	bk_splitter_commit(r->splitter, len);
	g->scanned = r->offset += (int64_t)len;
	generation_rest(g);
	return (PROGRESS);
}

/* Postpone the next return to `g`. */
static void
postpone(struct generation *g)
{
	g->visits += g->visits < VISITS_MAX;
	g->due = bk_clock_now() + g->visits * BK_SECOND;
}

/* Let a rotated file that keeps growing yield to the newer ones. */
static void
end_turn(struct follow *f)
{
	struct reader *r = f->reader;
	bool contested = !r->g->live && has_successor(&f->source, r->g, true);

	if (contested && r->contested && r->g->due <= bk_clock_now())
		postpone(r->g);
	r->contested = contested;
}

static enum outcome
obtain_more(struct follow *f)
{
	struct reader *r = f->reader;
	struct generation *next = NULL;
	enum outcome outcome = PROGRESS;

	if (r != NULL && !r->ended) {
		if (r->skipped != -1)
			return (skip_hole(f));
		if (r->offset < MIN(r->limit, r->g->p.seen.end))
			return (read_more(f));
		end_turn(f);
	}
	if (r == NULL || !r->ended)
		outcome = choose(f, &next);
	if (r == NULL)
		return (next != NULL ? open_reader(f, next) : outcome);
	if (next == r->g) {
		if ((r->limit = next->p.seen.end) <= r->offset) {
			bk_splitter_eof(r->splitter);
			r->ended = true;
		}
		return (PROGRESS);
	}
	if (!is_drained(f))
		return (NOT_YET);
	close_reader(f);
	if (!f->source.settled)
		(void)wait_until(f, 0);
	return (PROGRESS);
}

static void
warn_oversized(const struct follow *f)
{
	const struct reader *r = f->reader;
	size_t max = f->source.framing->max;

	bk_log(BK_LOG_WARNING,
	    "%s: the line at byte %" PRId64 " exceeds the size limit of %zu "
	    "bytes; storing it in parts (--split silences this warning)",
	    r->g->file->path,
	    r->offset - (int64_t)(bk_splitter_rest(r->splitter).len + max),
	    max);
}

static enum bk_input_result
emit(struct follow *f, struct bk_input_item *item)
{
	if (!item->cut.ended && !f->unterminated && !f->source.framing->split &&
	    bk_splitter_rest(f->reader->splitter).len > 0)
		warn_oversized(f);
	f->needs_ledger |= f->unterminated;
	f->unterminated = !item->cut.ended;
	item->source = 0;
	item->splitter = f->unterminated ? NULL : f->reader->splitter;
	return (BK_INPUT_ITEM);
}

/* The functions below react to changes of the files. */

static void
run_realign(void *arg)
{
	struct follow *f = arg;
	struct alignment result;
	enum bk_status status;

	if (bk_fiber_cancelled() || f->source.suspect == NULL)
		return;
	status = realign(&(struct stored_log){f->runtime, f->o, f->ledger_id,
			     f->entry_id},
	    &f->source, &result);
	if (bk_fiber_cancelled())
		return;
	if (!bk_waiting_can_help(status) ||
	    ++f->realign_failures == REALIGN_ATTEMPTS) {
		f->realign_failures = 0;
		source_realigned(&f->source, &result);
		if (result.result >= ALIGN_FOUND)
			f->ledger_generation = 0;
	} else if (f->o->wait != 0) {
		f->realign_due = bk_clock_now() + ERROR_PAUSE;
	} else {
		bk_log(BK_LOG_ERROR, "%s: %s", f->o->target,
		    bk_runtime_status_text(f->runtime, status));
		f->exit = bk_status_exit(status);
	}
	(void)wait_until(f, f->realign_due);
}

/* Start the comparison that the source needs, and schedule the next check. */
static void
continue_checks(struct follow *f)
{
	source_schedule(&f->source);
	if (f->source.suspect != NULL && f->realign == NULL &&
	    f->runtime != NULL && f->exit == 0 &&
	    f->realign_due <= bk_clock_now())
		(void)bk_fiber_start(f->runtime->env, &f->realign, run_realign,
		    f);
}

/* Look for rotations even while the log accepts no entries, so that rotated
 * files are open before they are deleted. */
static void
on_wake(void *arg)
{
	struct follow *f = arg;

	if (f->o->follow || !f->source.settled || f->source.rescan ||
	    f->reader == NULL || is_drained(f))
		source_refresh(&f->source, f->notified);
	f->notified = false;
	continue_checks(f);
	if (f->settled != NULL) {
		if (source_is_ready(&f->source) || f->exit != 0)
			bk_event_complete(f->settled, BK_OK);
	} else if (f->feed != NULL) {
		bk_ingest_resume(f->feed);
	}
}

static bool
concerns(void *arg, const char *name, uint32_t mask)
{
	struct follow *f = arg;
	bool concerned =
	    source_concerns(&f->source, name, mask) && f->o->follow;

	f->notified |= concerned;
	return (concerned);
}

enum bk_input_result
follow_next(struct follow *f, struct bk_input_item *item)
{
	enum outcome outcome = f->exit == 0 ? PROGRESS : FAILED;

	if (f->stopping)
		return (BK_INPUT_END);
	/* A line without a delimiter must be the last entry of its ledger (see
	 * position.h). Wait until it is stored before returning another. */
	if (f->unterminated && !is_drained(f))
		return (BK_INPUT_WAIT);
	if (f->stale) {
		f->stale = false;
		source_refresh(&f->source, true);
		continue_checks(f);
	}
	while (outcome == PROGRESS) {
		if (f->reader != NULL &&
		    bk_splitter_next(f->reader->splitter, &item->cut) == BK_OK)
			return (emit(f, item));
		outcome = obtain_more(f);
	}
	if (outcome == FAILED)
		return (BK_INPUT_BAD);
	if (outcome == AT_END)
		report_rest(f);
	f->complete = outcome == AT_END && !f->o->follow;
	return (f->complete ? BK_INPUT_END : BK_INPUT_WAIT);
}

/* The functions below get and set the position up to which the file is
 * stored. */

void
follow_stored(struct follow *f, size_t n)
{
	const struct bk_framing_spec *framing = f->source.framing;
	const struct bk_pending_items *pending = bk_ingest_pending(f->feed);
	uint64_t first = bk_pending_popped(pending), end = first + n,
		 i = end - 1;
	const struct bk_pending_item *last = bk_pending_at(pending, i), *item;
	struct reader *r = f->reader;

	/* Only the last entries matter for the sample. All the others end with
	 * a delimiter. */
	while (i > first &&
	    last->offset - bk_pending_at(pending, i)->offset + (end - i) <
		SAMPLE_MAX + 1)
		i--;
	r->stored.end += (int64_t)(bk_pending_at(pending, i)->offset -
	    bk_pending_at(pending, first)->offset +
	    (i - first) * framing->delim_len);
	for (; i < end; i++) {
		item = bk_pending_at(pending, i);
		sample_append(&r->stored, bk_pending_payload_of(pending, item));
		if (item->ended)
			sample_append(&r->stored,
			    (struct bk_bytes){(const uint8_t *)framing->delim,
				framing->delim_len});
	}
	f->ledger_offset = r->g->p.offset = r->stored.end;
	r->g->p.before_delim = !last->ended;
	f->ledger_id = last->ledger_id;
	f->entry_id = last->id;
	if (bk_pending_pushed(pending) == end) {
		f->notified = true;
		(void)wait_until(f, 0);
	}
}

bool
follow_needs_ledger(const struct follow *f)
{
	return (f->needs_ledger);
}

void
follow_position(struct follow *f, struct position *p)
{
	struct source *s = &f->source;
	struct generation *g = f->reader != NULL ? f->reader->g : NULL;
	struct sample stored;

	if (g == NULL && choose(f, &g) != PROGRESS)
		for (size_t i = 0; i < s->n; i++)
			if (s->generations[i]->started || s->settled)
				g = s->generations[i];
	if (f->reader == NULL && g != NULL && g->file != NULL) {
		(void)read_stored(f, g, &stored);
		generation_rest(g);
	}
	mark_stored(f);
	for (size_t i = 0; i < s->n && s->generations[i] != g; i++)
		if (s->generations[i]->p.id == f->ledger_generation &&
		    s->generations[i]->due <= bk_clock_now())
			postpone(s->generations[i]);
	source_position(s, g, p);
	/* A ledger must record the first line of its generation. */
	f->ledger_generation = g != NULL && g->p.head.len > 0 ? g->p.id : 0;
	f->ledger_offset = g != NULL ? g->p.offset : 0;
	f->needs_ledger = false;
}

/* Return whether there is no file, and no version of it is open or unread. */
static bool
is_absent(const struct follow *f)
{
	for (size_t i = 0; i < f->source.n; i++) {
		const struct generation *g = f->source.generations[i];

		if (g->file != NULL &&
		    (g->file->fd != -1 || progress_left(&g->p) > 0))
			return (false);
	}
	return (f->source.error == ENOENT);
}

bool
follow_seek(struct follow *f, const struct position *p, bool single)
{
	struct source *s = &f->source;

	if (f->feed != NULL)
		bk_ingest_discard(f->feed);
	close_reader(f);
	bk_fiber_cancel(&f->realign);
	f->unterminated = false;
	f->stale = true;
	f->ledger_generation = 0;
	source_refresh(s, true);
	errno = s->error;
	if (s->error != 0 &&
	    (s->error != ENOENT || (p == NULL && s->n == 0 && !f->o->follow)))
		return (fail(f, EX_NOINPUT) != FAILED);
	source_seek(s, p, single);
	if (f->o->follow && f->o->match == NULL && is_absent(f))
		bk_log(BK_LOG_WARNING,
		    "%s: the file does not exist yet; waiting for it",
		    f->o->resume);
	continue_checks(f);
	return (true);
}

enum bk_status
follow_settle(struct follow *f)
{
	struct bk_event settled = {0};
	enum bk_status status = BK_OK;

	/* A busy reader can keep the source from settling. */
	if (!source_is_ready(&f->source) && f->reader == NULL) {
		f->settled = &settled;
		status = bk_event_wait(f->runtime->env, &settled, BK_FOREVER);
		f->settled = NULL;
	}
	return (status == BK_OK && f->exit != 0 ? BK_ESYS : status);
}

enum alias
follow_alias(struct follow *f, const struct position *p)
{
	return (source_alias(&f->source, p));
}

bool
follow_end_if_idle(struct follow *f)
{
	struct generation *g;

	f->complete =
	    !f->o->follow && !f->source.modified && choose(f, &g) == AT_END;
	f->stopping |= f->complete;
	if (f->complete)
		report_rest(f);
	return (f->complete);
}

/* Return the end of the last line that is complete, or so long that it is stored in
 * parts. */
static int64_t
last_line_end(const struct follow *f, struct generation *g)
{
	const struct bk_framing_spec *framing = f->source.framing;
	size_t n = framing->delim_len;
	struct sample s;

	for (int64_t end = g->p.seen.end;
	     sample_read(&s, g->file, g->p.offset, end) && s.len >= n;
	     end -= (int64_t)(s.len - n + 1)) {
		if (g->p.seen.end - end > (int64_t)framing->max)
			return (end);
		for (size_t i = s.len; i >= n; i--)
			if (memcmp(s.data + i - n, framing->delim, n) == 0)
				return (end - (int64_t)(s.len - i));
	}
	return (0);
}

int64_t
follow_unstored(struct follow *f)
{
	int64_t total = 0;

	for (size_t i = 0; i < f->source.n; i++) {
		struct generation *g = f->source.generations[i];
		struct progress p = g->p;

		if (g->file == NULL || progress_left(&p) <= 0)
			continue;
		if (p.seen.end == SIZE_UNKNOWN)
			p.seen.end = content_size(g->file);
		else if (fragment_due(f, g) == BK_FOREVER)
			p.seen.end = last_line_end(f, g);
		if (p.seen.end < g->p.seen.end &&
		    !content_is_compressed(g->file))
			report_withheld(f, g,
			    MIN(progress_left(&g->p),
				g->p.seen.end - p.seen.end));
		total += MAX(0,
		    progress_left(&p) -
			content_hole_bytes(g->file, p.offset, p.seen.end));
		generation_rest(g);
	}
	report_rest(f);
	return (total);
}

enum fate
follow_fate(struct follow *f, const char *path, const struct file_info *info)
{
	enum fate fate = source_fate(&f->source, path, info);

	continue_checks(f);
	/* The scan may have found new lines. */
	(void)wait_until(f, 0);
	return (fate);
}

bool
follow_is_gone(const struct follow *f)
{
	return (
	    is_absent(f) && f->source.settled && !f->source.has_plain_version);
}

struct follow *
follow_new(struct watch *w, struct source_group *group, const struct options *o)
{
	struct follow *f = malloc(sizeof(*f));

	if (f == NULL)
		return (NULL);
	*f = (struct follow){.o = o,
	    .source = {.watch = w,
		.group = group,
		.path = o->resume,
		.rotated = o->rotated,
		.framing = &o->feed.input.framing,
		.keyring = o->params.keyring,
		.watcher = {.concerns = concerns, .wake = on_wake, .arg = f}},
	    .ledger_id = -1};
	source_init(&f->source);
	source_schedule(&f->source);
	return (f);
}

void
follow_free(struct follow *f)
{
	if (f == NULL)
		return;
	close_reader(f);
	bk_fiber_cancel(&f->realign);
	source_fini(&f->source);
	free(f);
}

void
follow_set_runtime(struct follow *f, struct bk_runtime *s)
{
	f->runtime = s;
}

void
follow_set_feed(struct follow *f, struct bk_ingest *feed)
{
	f->feed = feed;
}

void
follow_stop(struct follow *f)
{
	f->stopping = true;
}

int
follow_exit(const struct follow *f)
{
	return (f->exit);
}

bool
follow_lost_lines(const struct follow *f)
{
	return (f->source.incomplete);
}

bool
follow_is_complete(const struct follow *f)
{
	return (f->complete);
}
