/*
 * shipper.c - joins the reader of a file (follow.h), the search for its stored
 * position (resume.h) and the appender of its log.
 */
#include "bk-add/bk-ship/files/shipper.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/files/abandoned.h"
#include "bk-add/bk-ship/files/exclude.h"
#include "bk-add/bk-ship/files/pattern.h"
#include "bk-add/bk-ship/files/resume.h"
#include "bk-add/bk-ship/history/history.h"
#include "bk-add/bk-ship/history/versions.h"
#include "bk-add/writer/append/feeder.h"
#include "bk-add/writer/rules/line_rules.h"

#include <stdlib.h>
#include <sysexits.h>

struct shipper {
	struct feeder feeder; /* This must be the first member. */
	struct shipping *all;
	struct options o;
	/* Its `match` is the selection of the file. */
	struct ship_options input;
	struct follow *follow;
	struct resume *resume;
	struct history *history;
	const struct predecessor *from;
	struct bk_fiber *dry_run;
	enum shipper_state state;
	void (*changed)(void *arg);
	void *arg;
	bool has_reported_raw, has_searched_older;
	int status; /* The exit status of a failure outside the feeder. */
};

static void
set_state(struct shipper *sh, enum shipper_state state)
{
	sh->state = state;
	sh->changed(sh->arg);
}

static void
fail(struct shipper *sh, enum bk_status status)
{
	sh->status = bk_runtime_fail(status, "%s", sh->o.target);
	set_state(sh, SHIPPER_ENDED);
}

/* The functions below handle the files that precede the first run. */

static bool
is_excluded(void *arg, const char *path)
{
	const struct shipping *all = arg;

	return (exclude_names(all->o->ship, path));
}

static void
count_older(void *arg, const char *path, const struct file_info *info,
    bool is_certain)
{
	struct shipping *all = arg;

	(void)info;
	all->left_out += is_certain && !is_excluded(all, path);
}

static enum bk_status
search_older(struct shipper *sh, const struct bk_ledger_meta *newest)
{
	struct source *s = follow_source(sh->follow);
	enum bk_status status = history_search(sh->history, sh->all->s,
	    sh->o.target, sh->from->log, newest);

	/* Count only in the first search. Later, a finished import looks like a declined one. */
	if (status != BK_OK || !s->positioned || sh->has_searched_older)
		return (status);
	sh->has_searched_older = true;
	if (history_is_finished(sh->history) && !s->resumed)
		(void)versions_each_older(s, count_older, sh->all);
	return (status);
}

/* The functions below implement struct tracker. */

static enum tracker_work
work(void *arg)
{
	struct shipper *sh = arg;

	if (!resume_is_recorded(sh->resume) || !follow_is_idle(sh->follow))
		return (WORK_ENTRIES);
	return (follow_needs_update(sh->follow) ? WORK_POSITION : WORK_NONE);
}

/* Return whether the log must be ended now, because this run may not open it. */
static bool
must_end_log(struct shipper *sh)
{
	return (resume_is_unfinished(sh->resume) && !sh->o.dry_run &&
	    sh->state < SHIPPER_RUNNING && work(sh) != WORK_ENTRIES);
}

static enum bk_status
search(void *arg)
{
	struct shipper *sh = arg;
	struct bk_ledger_meta newest;
	enum bk_status status;

	bk_ledger_meta_init(&newest);
	status = resume_search(sh->resume, &newest);
	if (status == BK_OK)
		status = history_recall(sh->history, sh->all->s, sh->o.target,
		    sh->o.follow);
	if (status == BK_OK)
		status = search_older(sh, &newest);
	bk_ledger_meta_fini(&newest);
	if (status == BK_OK && must_end_log(sh))
		status = abandoned_end(sh->all->s, sh->o.target,
		    &sh->o.params.password);
	return (status);
}

static bool
is_optional(void *arg)
{
	struct shipper *sh = arg;

	return (follow_is_parked(sh->follow));
}

static void
end(void *arg)
{
	struct shipper *sh = arg;

	follow_end_idle(sh->follow);
}

static void
warn_if_raw(struct shipper *sh)
{
	const struct content *file = follow_live_file(sh->follow);

	if (sh->has_reported_raw || file == NULL || !content_is_read_raw(file))
		return;
	sh->has_reported_raw = true;
	bk_log(BK_LOG_WARNING,
	    "%s: splitting compressed data into lines; decompress the file first",
	    sh->o.source);
}

static enum bk_status
describe(void *arg, const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next)
{
	struct shipper *sh = arg;
	enum bk_status status = resume_describe(sh->resume, previous, next);

	warn_if_raw(sh);
	if (status == BK_OK)
		status = history_describe(sh->history, next);
	/* This comes last, because the reader goes on while it blocks. */
	if (status == BK_OK)
		status = history_prune(sh->all->s, sh->o.target, previous);
	return (status);
}

static int64_t
ledger_start(void *arg)
{
	struct shipper *sh = arg;

	return (follow_ledger_start(sh->follow));
}

static bool
needs_ledger(void *arg)
{
	struct shipper *sh = arg;

	return (follow_needs_ledger(sh->follow));
}

static void
stored(void *arg, size_t n)
{
	struct shipper *sh = arg;

	follow_stored(sh->follow, n);
}

static bool
has_failed(void *arg)
{
	struct shipper *sh = arg;

	return (follow_exit(sh->follow) != 0);
}

static void
attempted(void *arg, bool opened)
{
	struct shipper *sh = arg;

	if (sh->state < SHIPPER_RUNNING)
		set_state(sh, opened ? SHIPPER_RUNNING : SHIPPER_WAITING);
}

/* The functions below are callbacks of the input reader. */

static void
offer_lines(void *arg,
    size_t (*take)(void *arg, struct bk_split_entry *cuts, size_t n),
    void *take_arg)
{
	struct shipper *sh = arg;

	follow_offer(sh->follow, take, take_arg);
}

static enum bk_input_result
next_line(void *arg, struct bk_input_item *item)
{
	struct shipper *sh = arg;
	enum bk_input_result result = follow_next(sh->follow, item);

	if (result != BK_INPUT_ITEM &&
	    (history_take_record_request(sh->history) ||
		follow_take_record_request(sh->follow)))
		appender_roll(sh->feeder.appender);
	if (result == BK_INPUT_WAIT && follow_is_renewal_due(sh->follow))
		appender_roll_when_possible(sh->feeder.appender);
	if (result == BK_INPUT_WAIT && sh->o.linger > 0)
		appender_pause(sh->feeder.appender, follow_is_live(sh->follow));
	/* With a selection, a new shipper starts if the file returns. */
	if (result == BK_INPUT_WAIT && sh->o.ship->match != NULL &&
	    sh->o.follow && follow_is_gone(sh->follow))
		return (BK_INPUT_END);
	return (result);
}

static void
stop(void *arg)
{
	struct shipper *sh = arg;

	follow_stop(sh->follow);
	if (sh->feeder.appender != NULL)
		appender_stop(sh->feeder.appender);
}

/* With -F, unread lines are no failure, because the next run stores them. */
static bool
has_rest(void *arg)
{
	const struct shipper *sh = arg;

	return (!sh->o.follow && !follow_is_complete(sh->follow));
}

static void
on_ended(void *arg)
{
	set_state(arg, SHIPPER_ENDED);
}

static void
start_storing(struct shipper *sh)
{
	static const struct tracker tracker = {.search = search,
	    .work = work,
	    .is_optional = is_optional,
	    .end = end,
	    .describe = describe,
	    .ledger_start = ledger_start,
	    .needs_ledger = needs_ledger,
	    .stored = stored,
	    .has_failed = has_failed,
	    .attempted = attempted};
	struct bk_ingest_ops ops = feeder_ops();
	struct feeder *f = &sh->feeder;

	ops.next = next_line;
	ops.offer = rules_have_any() ? offer_lines : nullptr;
	ops.stop = stop;
	ops.has_rest = has_rest;
	ops.ended = on_ended;
	f->feed =
	    xnonnull(bk_ingest_new_child(sh->all->feed, &sh->o.feed, &ops, sh));
	follow_set_feed(sh->follow, f->feed);
	if (sh->o.ship->match == NULL)
		f->waiting.since = sh->all->waiting.since;
	f->appender = appender_new(sh->all->s, &sh->o, f->feed, &f->waiting,
	    &tracker, sh);
}

/* Complete a dry run, now that the reader is at the stored position. */
static void
count_unstored(struct shipper *sh, enum bk_status status)
{
	if (status != BK_OK && !has_failed(sh)) {
		fail(sh, status);
		return;
	}
	if (status == BK_OK)
		sh->all->unstored += follow_unstored(sh->follow);
	set_state(sh, SHIPPER_ENDED);
}

static void
dry_run(void *arg)
{
	struct shipper *sh = arg;
	enum bk_status status = search(sh);

	if (!bk_fiber_cancelled())
		count_unstored(sh, status);
}

void
shipper_only_finish(struct shipper *sh)
{
	sh->o.follow = false;
	follow_source(sh->follow)->only_finishes = true;
}

void
shipper_start(struct shipper *sh, bool may_fence,
    const struct predecessor *from)
{
	struct bk_runtime *s = sh->all->s;

	sh->state = SHIPPER_STARTING;
	sh->from = from;
	sh->o.continues = sh->resume != NULL;
	sh->o.fence &= may_fence && !sh->o.continues;
	if (s != NULL && sh->resume == NULL)
		sh->resume = resume_new(s, &sh->o, sh->follow);
	if (sh->resume != NULL)
		resume_inherit(sh->resume, from, &sh->all->hosts);
	if (s == NULL)
		count_unstored(sh,
		    follow_seek(sh->follow, NULL, false) ?
			search_older(sh, nullptr) :
			BK_ESYS);
	else if (!sh->o.dry_run)
		start_storing(sh);
	else if (bk_fiber_start(s->env, &sh->dry_run, dry_run, sh) != BK_OK)
		fail(sh, BK_ENOMEM);
}

void
shipper_store_failed(struct shipper *sh, enum bk_status status)
{
	if (sh->feeder.appender != NULL)
		appender_store_failed(sh->feeder.appender, status);
}

static void
release_log(struct shipper *sh)
{
	struct feeder *f = &sh->feeder;

	bk_fiber_cancel(&sh->dry_run);
	appender_free(f->appender);
	if (f->feed != NULL)
		follow_set_feed(sh->follow, NULL);
	bk_ingest_free(f->feed);
	f->appender = NULL;
	f->feed = NULL;
}

int
shipper_finish(struct shipper *sh)
{
	int status = sh->status;

	if (status == EX_OK && sh->feeder.feed != NULL)
		status = bk_ingest_finish(sh->feeder.feed);
	if (has_failed(sh))
		status = follow_exit(sh->follow);
	else if (status == EX_OK && !sh->all->o->follow &&
	    follow_lost_lines(sh->follow))
		status = EXIT_FAILURE;
	release_log(sh);
	sh->state = SHIPPER_ENDED;
	return (status);
}

struct shipper *
shipper_new(struct shipping *all, struct source_group *group, const char *path,
    const char *name, void (*changed)(void *arg), void *arg)
{
	struct shipper *sh = xcalloc(1, sizeof(*sh));

	sh->all = all;
	sh->changed = changed;
	sh->arg = arg;
	sh->o = *all->o;
	sh->input = *all->o->ship;
	if (all->pattern != NULL)
		sh->input.match = pattern_selection(all->pattern, path);
	sh->o.ship = &sh->input;
	sh->o.source = path;
	sh->o.target = sh->o.feed.target = name;
	sh->o.feed.input.framing.frees_buffer = all->o->ship->match != NULL;
	sh->feeder.o = sh->feeder.waiting.o = &sh->o;
	sh->follow = follow_new(all->watch, group, &sh->o);
	sh->history = history_new(follow_source(sh->follow), is_excluded, all);
	follow_set_history(sh->follow, sh->history);
	return (sh);
}

void
shipper_free(struct shipper *sh)
{
	if (sh == NULL)
		return;
	release_log(sh);
	resume_free(sh->resume);
	follow_free(sh->follow);
	history_free(sh->history);
	free(sh);
}

enum shipper_state
shipper_state(const struct shipper *sh)
{
	return (sh->state);
}

enum fate
shipper_fate(struct shipper *sh, const char *path, const struct file_info *info)
{
	return (follow_fate(sh->follow, path, info));
}

struct follow *
shipper_reader(const struct shipper *sh)
{
	return (sh->follow);
}
