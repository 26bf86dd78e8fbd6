/*
 * follow.c - provides the lines of a log file's generations, and
 * keeps the position up to which they are stored.
 */
#include "bk-add/bk-ship/follow/follow_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/follow/realign.h"
#include "bk-add/bk-ship/history/version_alias.h"
#include "bk-add/bk-ship/history/versions.h"
#include "bk-add/writer/rules/line_rules.h"
#include "client/name/shipper_state.h"
#include "env/fiber.h"
#include "format/time/time_zones.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

/* How often to try reading the log for a comparison, if waiting is allowed. */
#define REALIGN_ATTEMPTS 30
/* The event loop runs whenever this many bytes have been omitted. */
#define OMIT_SLICE (1 << 20)

static void
warn_oversized(const struct follow *f)
{
	const struct reader *r = f->reader;
	size_t max = f->source.framing->max;

	bk_log(BK_LOG_WARNING,
	    "%s: the line at byte %" PRId64 " exceeds the size limit of %zu "
	    "bytes; storing it in parts (--split silences this warning)",
	    r->g->file != NULL ? r->g->file->path : f->o->source,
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
	f->reader->returned_end = follow_end_of(f, &item->cut);
	item->source = 0;
	item->splitter =
	    f->unterminated || rules_have_any() ? NULL : f->reader->splitter;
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
	(void)follow_wait_until(f, f->realign_due);
}

/* Start the comparison that the source needs, and schedule the next check. */
static void
continue_checks(struct follow *f)
{
	follow_note_growth(f);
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
	    f->reader == NULL || follow_is_drained(f))
		source_refresh(&f->source, f->notified);
	f->notified = false;
	continue_checks(f);
	if (f->settled != NULL) {
		if (source_is_ready(&f->source) || f->exit != 0)
			bk_event_complete(f->settled, BK_OK);
	} else if (f->feed != NULL) {
		bk_ingest_resume(f->feed);
	}
	if (f->observer != NULL)
		f->observer(f->observer_arg);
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

/* The functions below park the reader. */

static bool
may_park(struct follow *f, int64_t idle)
{
	struct generation *g;

	return (f->o->follow && f->o->ship->match != NULL && !f->parked &&
	    !f->stopping && f->reader == NULL &&
	    source_idle_time(&f->source) >= idle &&
	    follow_choose(f, &g) == AT_END);
}

bool
follow_park(struct follow *f, int64_t idle)
{
	bool has_lingering_lines = f->o->linger > 0 && !follow_is_drained(f);

	/* Send these lines now, or they would keep the next attempt from parking too. */
	if (has_lingering_lines && source_idle_time(&f->source) >= idle) {
		f->must_drain = true;
		(void)follow_wait_until(f, 0);
	}
	if (!may_park(f, idle))
		return (false);
	(void)follow_wait_until(f, 0);
	return (f->parked = true);
}

bool
follow_is_parked(const struct follow *f)
{
	return (f->parked && !f->stopping);
}

/* Keep the path without links, which still leads to the file after a link has moved. */
static void
pin_live_file(struct follow *f)
{
	struct content *file = follow_live_file(f);
	const char *target = f->source.target;
	char *path;

	if (file == NULL || target == NULL || !f->source.settled)
		return;
	path = xstrdup(target);
	free(file->path);
	file->path = path;
}

bool
follow_unpark(struct follow *f)
{
	struct generation *g;
	enum outcome outcome = follow_choose(f, &g);

	if (outcome == AT_END)
		follow_report_rest(f);
	f->parked = outcome != PROGRESS && f->exit == 0;
	if (f->parked)
		pin_live_file(f);
	return (!f->parked);
}

struct content *
follow_live_file(const struct follow *f)
{
	const struct generation *g = source_live_generation(&f->source);

	return (g != NULL && f->source.error == 0 ? g->file : NULL);
}

bool
follow_is_quiet(const struct follow *f)
{
	return (source_idle_time(&f->source) >= SOURCE_DORMANT);
}

void
follow_observe(struct follow *f, void (*observer)(void *arg), void *arg)
{
	f->observer = observer;
	f->observer_arg = arg;
}

/* Return whether so many lines were omitted that the next entry must start a new ledger. Its
 * length would otherwise look false; see possible_size.h. */
static bool
has_long_gap(const struct follow *f)
{
	const struct reader *r = f->reader;

	return (r != NULL &&
	    r->next_entry - MAX(r->kept_end, r->g->p.offset) >= BK_GAP_MAX);
}

enum bk_input_result
follow_next(struct follow *f, struct bk_input_item *item)
{
	enum outcome outcome = f->exit == 0 ? PROGRESS : FAILED;
	size_t omitted = 0;

	/* This comes first, because a later entry would make these look omitted. */
	if (follow_take_ahead(f, &item->cut))
		return (emit(f, item));
	if (f->stopping && follow_last_record(f, &item->cut) &&
	    follow_apply_rules(f, &item->cut))
		return (emit(f, item));
	if (f->stopping || f->parked)
		return (BK_INPUT_END);
	/* A line without a delimiter must be the last entry of its ledger (see
	 * position.h). Wait until it is stored before returning another. */
	if (f->unterminated && !follow_is_drained(f))
		return (BK_INPUT_WAIT);
	if (has_long_gap(f)) {
		if ((f->must_drain = !follow_is_drained(f)))
			return (BK_INPUT_WAIT);
		follow_pass_omitted(f);
	}
	if (f->stale) {
		f->stale = false;
		source_refresh(&f->source, true);
		continue_checks(f);
	}
	while (outcome == PROGRESS) {
		if (f->reader != NULL &&
		    bk_splitter_next(f->reader->splitter, &item->cut) ==
			BK_OK) {
			if (follow_apply_rules(f, &item->cut))
				return (emit(f, item));
			if ((omitted += item->cut.payload.len + 1) < OMIT_SLICE)
				continue;
			(void)follow_wait_until(f, 0);
			return (BK_INPUT_WAIT);
		}
		if (bk_local_zone_is_missing()) {
			f->exit = EX_CONFIG;
			return (BK_INPUT_BAD);
		}
		outcome = follow_obtain_more(f);
	}
	if (outcome == FAILED)
		return (BK_INPUT_BAD);
	if (outcome == AT_END)
		follow_report_rest(f);
	if (outcome == AT_END && follow_park(f, SOURCE_DORMANT))
		return (BK_INPUT_END);
	f->complete = outcome == AT_END && !f->o->follow;
	return (f->complete ? BK_INPUT_END : BK_INPUT_WAIT);
}

bool
follow_is_live(struct follow *f)
{
	const struct reader *r = f->reader;
	struct generation *next;

	if (r == NULL)
		return (source_is_ready(&f->source));
	if (f->stopping || f->unterminated || f->must_drain ||
	    follow_is_quiet(f))
		return (false);
	return (r->g->live && !r->g->lost && !r->ended &&
	    follow_choose(f, &next) == AT_END);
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

	assert(n > 0 && end <= bk_pending_pushed(pending));
	assert(r != NULL && r->g->busy);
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
		if (rules_have_omit() && item->file_offset != r->stored.end) {
			r->stored.end = item->file_offset;
			r->stored.len = 0;
		}
		sample_append(&r->stored, bk_pending_payload_of(pending, item));
		if (item->ended)
			sample_append(&r->stored,
			    (struct bk_bytes){(const uint8_t *)framing->delim,
				framing->delim_len});
	}
	f->ledger_offset = r->g->p.offset = r->stored.end;
	r->g->p.before_delim = !last->ended;
	f->unrecorded = 0;
	f->ledger_id = last->ledger_id;
	f->entry_id = last->id;
	f->last_stored = bk_clock_now();
	if (f->stored_lines != NULL)
		*f->stored_lines += n;
	if (bk_pending_pushed(pending) == end) {
		f->must_drain = false;
		f->notified = true;
		(void)follow_wait_until(f, 0);
	}
}

void
follow_count_lines(struct follow *f, uint64_t *total)
{
	f->stored_lines = total;
}

int64_t
follow_ledger_start(const struct follow *f)
{
	return (f->ledger_start);
}

bool
follow_needs_ledger(const struct follow *f)
{
	return (f->needs_ledger);
}

/* Choose the generation for a ledger that starts without a line. An application writes to
 * a renamed file until it has begun the next one. */
static struct generation *
likely_to_grow(const struct follow *f)
{
	const struct source *s = &f->source;
	struct generation *newest = NULL;

	for (size_t i = 0; i < s->n; i++) {
		struct generation *g = s->generations[i];

		if (g->p.id == f->ledger_generation && g->file != NULL &&
		    g->file->info.nlinks > 0 && !g->copied &&
		    !content_is_compressed(g->file) &&
		    !follow_has_successor(s, g, false))
			return (g);
		if (g->started || s->settled)
			newest = g;
	}
	return (newest);
}

/* Return the generation at which the source continues after the imported files. */
static struct generation *
next_after_history(struct follow *f)
{
	struct generation *g;

	return (
	    follow_choose_in_source(f, &g) == PROGRESS ? g : likely_to_grow(f));
}

void
follow_position(struct follow *f, struct position *p)
{
	struct source *s = &f->source;
	struct generation *g = f->reader != NULL ? f->reader->g : NULL;
	struct sample stored;

	if (g == NULL && follow_choose(f, &g) != PROGRESS)
		g = likely_to_grow(f);
	if (f->reader == NULL && g != NULL && g->file != NULL) {
		(void)follow_read_stored(f, g, &stored);
		generation_rest(g);
	}
	follow_mark_stored(f);
	if (g != NULL)
		g->p.is_masked |= rules_have_mask();
	for (size_t i = 0; i < s->n && s->generations[i] != g; i++)
		if (s->generations[i]->p.id == f->ledger_generation &&
		    s->generations[i]->due <= bk_clock_now())
			follow_postpone(s->generations[i]);
	source_position(s, follow_is_importing(f) ? next_after_history(f) : g,
	    p);
	follow_note_position(f, NULL);
	/* A ledger must record the first line of its generation. */
	f->ledger_generation = g != NULL && g->p.head.len > 0 ? g->p.id : 0;
	f->ledger_start = f->ledger_offset = g != NULL ? g->p.offset : 0;
	f->unrecorded = 0;
	f->needs_ledger = f->must_record_end = false;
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
	follow_close_reader(f);
	bk_fiber_cancel(&f->realign);
	f->unterminated = false;
	f->stale = true;
	f->ruled_generation = 0;
	f->rules = (struct rules_input){0};
	f->ledger_generation = 0;
	source_refresh(s, true);
	errno = s->error;
	if (s->error != 0 &&
	    (s->error != ENOENT ||
		(p == NULL && s->n == 0 && !f->o->follow &&
		    (f->history == NULL || !source_may_continue(s, NULL)))))
		return (follow_fail(f, EX_NOINPUT) != FAILED);
	for (size_t i = 0; p != NULL && i < p->n; i++)
		f->has_existed |= p->generations[i].inode != 0;
	f->has_existed |= s->error == 0;
	source_seek(s, p, single);
	if (p == NULL)
		versions_note_first_run(s);
	f->first_shape = s->horizon.shape;
	if (f->history != NULL)
		history_reset(f->history);
	follow_note_position(f, p);
	if (f->o->follow && f->o->ship->match == NULL && is_absent(f))
		bk_log(BK_LOG_WARNING,
		    "%s: the file does not exist yet; waiting for it",
		    f->o->source);
	continue_checks(f);
	return (true);
}

bool
follow_must_start_over(struct follow *f)
{
	if (f->source.resumed || f->ledger_id != -1)
		return (false);
	source_refresh(&f->source, true);
	continue_checks(f);
	return (f->source.horizon.shape != f->first_shape);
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
	return (version_alias(&f->source, p));
}

bool
follow_skip_partial_copy(struct follow *f, const struct position *p,
    enum bk_status *status)
{
	const struct stored_log log = {f->runtime, f->o, -1, -1};
	struct source *s = &f->source;
	bool is_stored = false;

	for (size_t i = p->n; i-- > 0 && !is_stored && *status == BK_OK;)
		if (source_may_be_partial_copy(s, p, &p->generations[i]))
			*status = realign_copy(&log, s, &p->generations[i],
			    &is_stored);
	if (is_stored)
		s->stored_copy = s->live;
	return (is_stored);
}

bool
follow_may_continue(const struct follow *f, const struct position *p)
{
	return (source_may_continue(&f->source, p));
}

bool
follow_is_idle(struct follow *f)
{
	struct generation *g;

	return (f->o->follow ? f->parked || may_park(f, SOURCE_DORMANT) :
			       follow_choose(f, &g) == AT_END);
}

void
follow_end_idle(struct follow *f)
{
	/* A renewal that has failed is left to the next rotation or run. */
	f->source.has_idle_position |= f->source.modified;
	f->source.modified = false;
	follow_note_position(f, NULL);
	f->parked = f->o->follow;
	if (!f->parked)
		f->complete = f->stopping = true;
	follow_report_rest(f);
}

enum fate
follow_fate(struct follow *f, const char *path, const struct file_info *info)
{
	bool may_scan = !source_awaits_log(&f->source);
	enum fate fate = source_fate(&f->source, path, info);

	continue_checks(f);
	/* The scan may have found new lines. */
	if (may_scan)
		(void)follow_wait_until(f, 0);
	return (fate);
}

bool
follow_is_gone(const struct follow *f)
{
	return (is_absent(f) && f->source.settled &&
	    !f->source.has_plain_version && !follow_is_importing(f) &&
	    follow_import_error(f) == NULL);
}

struct follow *
follow_new(struct watch *w, struct source_group *group, const struct options *o)
{
	struct follow *f = xmalloc(sizeof(*f));

	*f = (struct follow){.o = o,
	    .source = {.watch = w,
		.group = group,
		.path = o->source,
		.rotated = o->ship->rotated,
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
	follow_close_reader(f);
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
follow_set_history(struct follow *f, struct history *h)
{
	f->history = h;
}

struct source *
follow_source(struct follow *f)
{
	return (&f->source);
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
	(void)follow_wait_until(f, 0);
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
