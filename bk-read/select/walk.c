/*
 * walk.c - reads the ledgers of a named log in order, or a single ledger.
 *
 * With -f or -F, it also waits for new ledgers. Each step is one blocking
 * call, which returns at once if ahead.c has already done its work.
 */
#include "bk-read/select/walk.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-read/select/ahead.h"
#include "bk-read/select/before.h"
#include "bk-read/select/lookup.h"
#include "bk-read/select/parts.h"
#include "bk-read/select/recover.h"
#include "bk-read/select/start.h"
#include "bk-read/select/tail.h"
#include "client/walk/log_loop.h"
#include "config/keys/keyring_file.h"
#include "config/opt/opt.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>

/* Pause between attempts to open a missing log or ledger. To limit the load on
 * the metadata store, the pause is multiplied by the number of logs being
 * followed, up to POLL_INTERVAL_MAX. */
#define POLL_INTERVAL (100 * BK_MS)
#define POLL_INTERVAL_MAX BK_SECOND

/* One pass over the ledgers of a source. */
struct pass {
	struct selection *s;
	struct bk_log_loop loop;
	int64_t from, counted; /* See struct start. */
};

static bool
is_missing(enum bk_status status)
{
	return (status == BK_ENOLEDGER || status == BK_ENONAME);
}

/* Opens the named log or ledger, waiting up to `timeout` for it to be
 * created. */
static enum bk_status
await_source(struct selection *s, int64_t timeout)
{
	int64_t since = bk_clock_now();
	int64_t pause = POLL_INTERVAL * (int64_t)s->run->concurrent;
	enum bk_status status;

	while (is_missing(status = bk_walk_open(s->walk)) && !s->run->stop &&
	    bk_clock_now() - since < timeout && !window_expired(&s->window))
		reading_sleep(&s->reading, MIN(pause, POLL_INTERVAL_MAX));
	return (status);
}

/* Returns whether the cursor shows that the current ledger has no unread entries. */
static bool
is_finished(const struct pass *pass)
{
	const struct cursor *at = &pass->s->reading.filter.at;
	int64_t next = (int64_t)pass->loop.position;

	return (at->successor > 0 &&
	    at->chain == bk_named_log_reader_chain(pass->s->walk->chain)->id &&
	    at->successor <= next && next - at->successor <= at->nempty);
}

/* Expired entries are a gap only for a reader that resumes at a cursor. */
static void
report_deleted(void *arg)
{
	struct selection *s = ((struct pass *)arg)->s;
	const struct bk_reader *r = s->walk->reader;

	if (is_finished(arg))
		return;
	if (!s->walk->expired || s->reading.filter.at.kind == CURSOR_AFTER) {
		report_gap(&s->reading, r != NULL ? bk_reader_lac(r) : -1);
		return;
	}
	if (!s->reported_expired)
		bk_log(BK_LOG_WARNING,
		    "%s: skipping ledgers that expired or were deleted "
		    "after the metadata was backed up, starting with "
		    "ledger %" PRId64,
		    s->source.name, s->walk->ledger_id);
	s->reported_expired = true;
}

/* Handles the deletion of the named log: waits until a new log with the same
 * name exists, and opens it. For --match, sources.c does the waiting. */
static enum bk_status
reopen_name(struct selection *s)
{
	if (s->source.is_matched)
		return (BK_ENONAME);
	bk_log(BK_LOG_ERROR,
	    "%s: the log was deleted or replaced; waiting for a new log "
	    "with this name, to read it from the start",
	    s->source.name);
	bk_walk_close(s->walk);
	return (await_source(s, BK_FOREVER));
}

/* Returns whether a deleted log had an age limit and was read up to an empty last ledger.
 * bk-add deletes such logs routinely. */
static bool
has_expired(const struct selection *s, uint64_t position)
{
	const struct bk_chain *chain = s->walk->chain != NULL ?
	    bk_named_log_reader_chain(s->walk->chain) :
	    NULL;

	return (chain != NULL && chain->keep_age_ms > 0 &&
	    position == chain->count && s->walk->next == 0);
}

/* With -f or -F, waits until the named log has a ledger at `position`. Returns
 * BK_ENOENTRY if there is nothing more to follow. */
static enum bk_status
next_ledger(void *arg, uint64_t position, struct bk_named_log_ledger *ledger)
{
	struct selection *s = ((struct pass *)arg)->s;
	enum bk_status status;

	if (!s->o->follow)
		return (BK_ENOENTRY);
	do {
		status = bk_walk_next_ledger(s->walk, position, ledger);
		if (status == BK_ENONAME && s->o->follow_name) {
			if (s->source.is_matched && !has_expired(s, position))
				bk_log(BK_LOG_WARNING,
				    "%s: the log was deleted", s->source.name);
			s->reading.caught_up = true;
			position = 0;
			status = reopen_name(s);
		} else if (status == BK_ECANCELED && !s->run->stop) {
			/* The time of --until has passed. List the ledgers one
			 * last time, because a writer may have added some while
			 * output was blocked. */
			s->walk->follow = BK_FOLLOW_NONE;
			bk_walk_close(s->walk);
			status = bk_walk_open(s->walk);
		} else {
			break;
		}
	} while (status == BK_OK);
	return (is_missing(status) && window_expired(&s->window) ? BK_ENOENTRY :
								   status);
}

/* If this ledger is closed and fully read, records in the cursor which ledger
 * of the named log comes next. The next run can then tell that it has missed no
 * entries, even if truncation has deleted this ledger. Empty ledgers that follow
 * are counted for the same purpose. */
static void
record_successor(struct selection *s, const struct bk_named_log_ledger *ledger)
{
	struct cursor at = s->reading.filter.at;
	int64_t end = bk_walk_end_is_lost(s->walk) ?
	    LOST_END_ENTRY :
	    bk_reader_lac(s->walk->reader);
	int64_t chain = bk_named_log_reader_chain(s->walk->chain)->id;
	int64_t position = (int64_t)ledger->position;
	bool is_next = at.successor > 0 && at.chain == chain &&
	    position - at.successor == at.nempty;
	bool at_end = at.kind == CURSOR_START ?
	    at.index == position && end == -1 :
	    at.kind == CURSOR_AFTER && at.id == ledger->ledger_id &&
		at.index == end;

	if (!bk_reader_closed(s->walk->reader))
		return;
	if (at_end && (at.chain != chain || at.successor != position + 1)) {
		at.chain = chain;
		at.successor = position + 1;
		at.nempty = 0;
	} else if (is_next && end == -1) {
		at.nempty++;
	} else {
		return;
	}
	reading_advance(&s->reading, at);
}

/* Returns whether a matching entry can follow one that is too new. In a log that has had
 * late entries, the next one may end a sorted ledger. */
static bool
expects_late_entries(const struct selection *s)
{
	return (bk_ledger_is_lagged(bk_reader_meta(s->walk->reader)) ||
	    (s->o->follow && s->walk->chain != NULL &&
		bk_named_log_reader_chain(s->walk->chain)->is_lagged));
}

/* Reads the open ledger from s->walk->next up to the entry `limit`, within the time window.
 * Without -f or -F, entries that were added after bk-read started are
 * omitted. */
static enum bk_status
read_selected(struct selection *s, const struct bk_log_loop *l, int64_t limit)
{
	const struct bk_log_ranges *p = l->ranges;
	size_t i = l->at.ledger;
	enum bk_status status;
	struct bk_entry_span span = {0};

	if (s->o->by_time) {
		if ((status = bk_ranges_search(p, i, s->walk->next, &span)) !=
		    BK_OK)
			return (status);
		if (span.first > s->walk->next) {
			s->walk->next = span.first;
			filter_pass_old(&s->reading.filter,
			    (struct cursor){CURSOR_AFTER,
				.id = s->walk->ledger_id,
				.index = span.first - 1});
		}
		s->window.final_from =
		    expects_late_entries(s) ? INT64_MAX : span.end;
		if (s->o->cursor != NULL)
			s->window.final_from = 0;
		else if (s->o->follow && expects_late_entries(s))
			span.cut &= window_expired(&s->window);
		span.cut &= !window_is_ongoing(&s->window);
		s->window.too_new = span.cut ? span.end : -1;
		if (span.cut)
			limit = MIN(limit, span.end - 1);
	}
	if (s->o->matcher != NULL) {
		scouts_advance(s);
		if ((status = bk_ranges_restrict(p, i)) != BK_OK)
			return (status);
	}
	status = bk_log_loop_has_fixed_end(l) ?
	    bk_walk_read_to(s->walk, MIN(p->last_size - 1, limit)) :
	    read_ledger(&s->reading, limit);
	s->window.past_until |= span.cut;
	if (status != BK_ECANCELED || s->run->stop)
		return (status);
	if (s->window.past_until)
		return (BK_OK);
	/* The time of --until has passed. The reader's last confirmed entry may
	 * be out of date, for example if output was blocked. Open the ledger
	 * again to update it, and read the remaining entries. */
	if ((status = bk_walk_reopen_ledger(s->walk)) != BK_OK)
		return (status);
	status = read_ledger(&s->reading, limit);
	s->window.past_until |= !bk_reader_closed(s->walk->reader);
	return (status == BK_ECANCELED ? BK_OK : status);
}

/* Warns if the entry at which --until ends reading is dated in the future. Later
 * entries may then be within the window. */
static void
check_window_end(struct selection *s)
{
	if (s->window.too_new >= 0 &&
	    bk_walk_probe(s->walk, s->window.too_new) == BK_OK &&
	    window_is_future(s->walk->probed_time))
		bk_log(BK_LOG_WARNING,
		    "%s: --until stops at an entry that is dated in the "
		    "future; to find matching entries after it, read without "
		    "-f, -F and --cursor",
		    s->source.name);
}

/* Decides whether reading goes on after a ledger in which --until was reached. */
static void
leave_window(struct selection *s, const struct bk_log_loop *l)
{
	/* The ledger after a closed one may match, if a clock was set back. */
	if (bk_reader_closed(s->walk->reader) &&
	    window_uses_own_clock(&s->window))
		s->window.past_until = false;
	else if (s->o->cursor != NULL ||
	    (s->o->follow && l->at.ledger + 1 >= l->ranges->n))
		check_window_end(s);
}

/* Reports the selected entries that may be missing at the end of the open ledger. */
static void
report_end(const struct pass *pass, int64_t limit)
{
	struct selection *s = pass->s;
	const struct bk_log_ranges *p = pass->loop.ranges;
	int64_t lac = bk_reader_lac(s->walk->reader);

	if (limit > lac) {
		if (pass->from - pass->counted <= lac + 1)
			report_lost_end(&s->reading);
		report_restored_end(&s->reading);
	}
	if (!s->run->stop && s->last_end != BK_END_CONFIRMED &&
	    pass->loop.at.ledger + 1 == p->n)
		report_omitted_tail(s, MAX(p->last_size, s->walk->next), limit);
}

static void
on_opening(void *arg, struct bk_named_log_ledger ledger)
{
	struct pass *pass = arg;

	(void)ledger;
	pass->loop.at.entry =
	    MAX(pass->loop.at.entry, pass->from - pass->counted);
	pass->s->window.past_until = false;
}

static enum bk_status
read_source_ledger(void *arg, struct bk_named_log_ledger ledger)
{
	struct pass *pass = arg;
	struct selection *s = pass->s;
	struct bk_walk *w = s->walk;
	int64_t limit =
	    MIN(s->o->to - pass->counted, before_limit(s->o, ledger.ledger_id));
	enum bk_status status;

	/* `following` makes the reading wait during an outage. With -f, do not wait if the
	 * bookies were already down when the ledger was opened. With -F, always wait, because
	 * a failure would also end the reading of the other logs. */
	s->reading.following |= s->o->follow_name ||
	    (s->o->follow && !bk_reader_is_partial(w->reader));
	context_enter_ledger(&s->reading, ledger.position);
	status = read_selected(s, &pass->loop, limit);
	if (w->reader == NULL)
		return (status);
	if (status == BK_OK && !s->run->stop) {
		if (s->window.past_until)
			leave_window(s, &pass->loop);
		else
			report_end(pass, limit);
	}
	if (w->chain != NULL)
		record_successor(s, &ledger);
	/* If --range ends in an open ledger, the known LAC may be below the last entry read. */
	pass->counted += !bk_reader_closed(w->reader) && w->next > limit ?
	    limit + 1 :
	    bk_reader_lac(w->reader) + 1;
	return (status);
}

/*
 * Returns whether --range or --until ends reading before the next ledger.
 *
 * An entry that is newer than --until does not normally end reading, because a
 * later ledger may still match if its writer's clock is behind. With --cursor,
 * such an entry does end reading. The cursor would otherwise move past the
 * unprinted entry, and the next run would skip it.
 */
static bool
is_over(void *arg)
{
	const struct pass *pass = arg;
	const struct selection *s = pass->s;
	const struct bk_log_ranges *p = pass->loop.ranges;

	if (pass->counted > s->o->to)
		return (true);
	if (pass->loop.at.ledger >= p->end)
		return (p->end < p->n || s->window.past_until);
	return (s->window.past_until && s->o->cursor != NULL);
}

static const struct bk_loop_ops loop_ops = {
    .is_over = is_over,
    .next = next_ledger,
    .opening = on_opening,
    .read = read_source_ledger,
    .deleted = report_deleted,
};

static enum bk_status
walk_ledgers(struct selection *s, const struct bk_log_ranges *p,
    const struct start *b)
{
	struct pass pass = {s, {p, &loop_ops, &pass, .at = b->at}, b->from,
	    b->counted};

	if (p->n > 0)
		pass.loop.position = p->items[b->at.ledger].position;
	/* --range has to count the entries of every ledger, and --cursor has to stop at
	 * the first entry that is too new. */
	pass.loop.opens_all =
	    b->from != 0 || s->o->to != INT64_MAX || s->o->cursor != NULL;
	ahead_of_reading(s, p, b);
	return (bk_log_loop_run(&pass.loop));
}

/* Returns whether the key has lost the right to read a log that it was following. A log
 * that is refused from the start does not end the reading of the others. */
static bool
has_lost_right(const struct selection *s, enum bk_status status)
{
	return (status == BK_EACCESS &&
	    (s->reading.caught_up ||
		s->reading.filter.merge.print.position.printed));
}

static int
report_error(struct selection *s, enum bk_status status)
{
	reading_drain(&s->reading);
	/* The other logs would fail too, each with a message. */
	if (status == BK_ENOMEM)
		bk_out_of_memory();
	if (s->bad_position != NULL) {
		bk_log(BK_LOG_ERROR, "%s: position %" PRId64 ":%" PRId64 " %s",
		    s->source.name, s->bad_position->ledger_id,
		    s->bad_position->entry_id,
		    status == BK_ENOLEDGER ?
			"was deleted by truncation; to read the remaining "
			"entries, omit --from" :
			"is not in this log or ledger");
		return (EX_NOINPUT);
	}
	/* The servers do not name a log that the key may no longer see. */
	if (has_lost_right(s, status) && s->walk->name != NULL) {
		bk_log(BK_LOG_ERROR,
		    "%s: permission denied; reading this log needs the right 'read=%s'",
		    s->source.name, s->source.name);
		return (bk_status_exit(status));
	}
	if (s->walk->lacks_end && !is_missing(status)) {
		bk_log(BK_LOG_ERROR,
		    "%s: the end of parked ledger %" PRId64
		    " is unconfirmed, so "
		    "later entries may have been omitted: %s",
		    s->source.name, s->walk->ledger_id, bk_status_text(status));
		return (bk_status_exit(status));
	}
	if (s->walk->chain != NULL || s->walk->name == NULL)
		if (status != BK_ENOLEDGER && status != BK_ENONAME &&
		    status != BK_EUA && status != BK_ESTORE &&
		    status != BK_ESESSION) {
			bk_log(BK_LOG_ERROR, "%s: ledger %lld entry %lld: %s",
			    s->source.name, (long long)s->walk->ledger_id,
			    (long long)s->walk->next,
			    bk_decrypt_status_text(s->o->keyring, status));
			if (status == BK_EIO)
				bk_log(BK_LOG_ERROR,
				    "%s: cannot read an intact replica; to "
				    "see how to repair the ledger, run: "
				    "bk-ledger check --deep %lld",
				    s->source.name,
				    (long long)s->walk->ledger_id);
			return (bk_status_exit(status));
		}
	return (s->walk->name != NULL ?
		bk_runtime_fail(status, "%s", s->source.name) :
		bk_runtime_fail(status, "ledger %s", s->source.name));
}

/* Lets the cursor pass a reported gap, even if no entry has moved it. A run that fails or
 * is interrupted has another exit status, so it leaves the report to the next run. */
static void
pass_gap(struct selection *s, const struct cursor *at, const struct start *b)
{
	const struct cursor *now = &s->reading.filter.at;
	bool has_moved = now->kind != at->kind || now->id != at->id ||
	    now->index != at->index;

	if (b->after_gap.kind != CURSOR_NONE && !has_moved && !s->run->stop)
		reading_advance(&s->reading, b->after_gap);
}

static enum bk_status
walk(struct selection *s, const struct cursor *at)
{
	struct bk_log_ranges p = {.n = 0};
	struct start b;
	int64_t last = s->o->last;
	enum bk_status status = bk_walk_open(s->walk);

	if (is_missing(status) && s->o->wait && !s->source.is_matched) {
		bk_log(BK_LOG_INFO,
		    "%s: does not exist yet; waiting for it to be created",
		    s->source.name);
		status = await_source(s, s->o->wait_for);
		s->is_new = true;
	}
	/* All entries of a new log or ledger are new. With -f or -F, print them
	 * all regardless of -n. */
	if (s->is_new && s->o->follow && last >= 0)
		last = INT64_MAX;
	if (status == BK_OK)
		status = list_ledgers(s, &p);
	if (status == BK_OK) {
		lookup_begin(s, &p);
		ahead_of_log(s, &p);
		status = recover_last(s, &p);
	}
	if (status == BK_OK)
		status = find_start(s, &p, at, last, &b);
	if (status == BK_OK && s->o->follow)
		bk_log(BK_LOG_INFO, "%s: following new entries",
		    s->source.name);
	/* Counting the entries requires opening every ledger, so count them
	 * only if progress is displayed. */
	if (status == BK_OK && !s->o->follow && s->run->n == 1 &&
	    bk_progress_is_visible(s->run->progress))
		s->run->ntotal = count_remaining(s, &p, &b);
	if (status == BK_OK)
		status = parts_split_off(s, &p, b.at.ledger);
	if (status == BK_OK && s->run->left != 0)
		status = walk_ledgers(s, &p, &b);
	if (status == BK_OK)
		pass_gap(s, at, &b);
	bk_ranges_fini(&p);
	return (status);
}

static enum bk_status
walk_part(struct selection *s)
{
	struct start b = {0};
	enum bk_status status = bk_walk_open(s->walk);

	if (status != BK_OK)
		return (status);
	s->part.walk = s->walk;
	lookup_begin(s, &s->part);
	return (walk_ledgers(s, &s->part, &b));
}

/* Returns whether `status` only means that a log of --match was deleted after it was listed. */
static bool
is_vanished_match(struct selection *s, enum bk_status status)
{
	if (status == BK_ENONAME)
		return (s->source.is_matched);
	return ((status == BK_ENOLEDGER || status == BK_EBADMETA) &&
	    reading_match_is_deleted(&s->reading));
}

int
walk_source(struct selection *s)
{
	struct cursor at = {.kind = CURSOR_NONE};
	enum bk_status status;
	int code;

	reading_init_walk(&s->reading);
	if (s->o->cursor != NULL &&
	    (code = cursor_get(&s->run->cursors, s->source.name, &at)) != EX_OK)
		return (code);
	s->reading.filter.at = at;
	status = s->part.n > 0 ? walk_part(s) : walk(s, &at);
	if (status == BK_OK || s->run->left == 0)
		lookup_advise(s);
	bk_walk_close_ledger(s->walk);
	s->interrupted =
	    s->run->stop && s->reading.filter.at.kind == CURSOR_NONE;
	s->deleted = is_vanished_match(s, status);
	code = status == BK_OK || s->run->stop || s->deleted ?
	    EX_OK :
	    report_error(s, status);
	s->deleted |= s->source.is_matched && is_missing(status);
	bk_walk_close(s->walk);
	/* If an outage or a lost right made this log fail under -F, stop reading all
	 * logs and exit, so that a supervisor can restart bk-read. Otherwise the other
	 * logs would keep the process running while this one goes unread. */
	if (s->o->follow_name &&
	    (bk_is_outage(status) || has_lost_right(s, status)))
		run_stop(s->run);
	return (code);
}

int
check_source(struct selection *s)
{
	struct bk_log_ranges p = {.n = 0};
	enum bk_status status;
	int code = EX_OK;

	reading_init_walk(&s->reading);
	if ((status = bk_walk_open(s->walk)) == BK_OK &&
	    (status = list_ledgers(s, &p)) == BK_OK)
		status = recover_check(s, &p);
	if (status != BK_OK && !s->run->stop &&
	    !(is_missing(status) && s->o->wait))
		code = report_error(s, status);
	bk_ranges_fini(&p);
	bk_walk_close(s->walk);
	return (code);
}

int
save_unread_source(struct selection *s)
{
	struct bk_log_ranges p = {.last_size = -1};
	struct cursor at;
	enum bk_status status;
	int code;

	reading_init_walk(&s->reading);
	/* Clear the completion flag, which an earlier, canceled request may
	 * have set. */
	s->reading.done = false;
	/* The run has stopped, but finding the position may need a search. */
	s->walk->stop = NULL;
	code = cursor_get(&s->run->cursors, s->source.name, &at);
	if (code != EX_OK || at.kind != CURSOR_NONE)
		return (code);
	if (is_missing(status = bk_walk_open(s->walk))) {
		at = (struct cursor){CURSOR_ORIGIN, .id = ANY_CHAIN};
		status = BK_OK;
	} else if (status == BK_OK && (status = list_ledgers(s, &p)) == BK_OK) {
		status = find_first_position(s, &p, &at);
	}
	code = status == BK_OK ?
	    cursor_set(&s->run->cursors, s->source.name, at) :
	    is_vanished_match(s, status) ? EX_OK :
					   report_error(s, status);
	bk_ranges_fini(&p);
	bk_walk_close(s->walk);
	return (code);
}

void
walk_close(struct selection *s)
{
	scouts_drop_plan(s);
	lookup_end(s);
	bk_walk_close(s->walk);
}
