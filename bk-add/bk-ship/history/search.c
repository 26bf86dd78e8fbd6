/* search.c - collects the generations that the ledgers of a log describe, and starts
 * an import. */
#include "bk-add/bk-ship/history/history_impl.h"

#include "base/log/log.h"
#include "bk-add/writer/append/backward.h"

#include <sys/param.h>
#include <time.h>

/* A walk through the ledgers, from the newest to the oldest. */
struct walk {
	struct history *h;
	struct bk_runtime *runtime;
	const char *log;
	/* True after a ledger with the source's position. All newer records were carried there. */
	bool is_past_newest;
	bool stops_at_newest; /* True if the older ledgers do not matter. */
	bool has_own;
	bool has_expired; /* True if the log has lost its first ledgers. */
	struct past past; /* The most advanced one that any position has. */
	/* The horizon of the source's oldest position, and whether that is full. */
	int64_t oldest_horizon;
	bool may_have_forgotten;
};

static bool
on_position(void *arg, const char *key, const struct position *p)
{
	struct walk *w = arg;
	struct history *h = w->h;
	long page = record_page(h, key);
	bool is_main = strcmp(key, h->key) == 0;
	struct known k = {.is_own = is_main || page >= 0,
	    .is_imported = page > 0 && !w->is_past_newest};

	if (k.is_own && !w->past.is_imported && p->horizon.past.first_run != 0)
		w->past = p->horizon.past;
	if (is_main) {
		w->has_own = true;
		w->oldest_horizon = p->horizon.modified;
		w->may_have_forgotten = p->n >= POSITION_GENERATIONS - 1;
	}
	if (h->state == SEARCHING)
		h->first_page = h->npages = MAX(h->npages, (size_t)(page + 1));
	for (size_t i = 0; i < p->n; i++) {
		k.p = p->generations[i];
		if (history_is_key(key))
			k.p.inode = record_inode(k.p.inode);
		match_add_known(h, &k);
	}
	return (false);
}

static enum bk_status
walk_log(struct walk *w)
{
	struct backward b;

	backward_open(&b, w->runtime, w->log, DELETED_IS_SKIPPED);
	if (b.status == BK_OK)
		w->has_expired = bk_named_log_reader_chain(b.log)->first > 0;
	while (!(w->stops_at_newest && w->has_own) && backward_next(&b)) {
		(void)position_find(&b.meta, w->is_past_newest, on_position, w);
		w->is_past_newest = w->has_own;
	}
	return (backward_close(&b) == BK_ENONAME ? BK_OK : b.status);
}

/* Return whether the source's position has dropped generations, or may have. A position without
 * `past` may also lack those whose files are in xz or bzip2. */
static bool
has_forgotten(const struct walk *w)
{
	const struct history *h = w->h;
	bool result = w->may_have_forgotten;

	for (size_t i = 0; i < h->n; i++)
		result |= h->files[i].file->encoding == ENCODING_XZ ||
		    h->files[i].file->encoding == ENCODING_BZIP2;
	return (w->has_expired && result);
}

static enum bk_status
list_files(const struct walk *w)
{
	enum bk_status status = BK_OK;

	while (status == BK_OK && !files_list(w->h))
		if (w->runtime != NULL)
			status = bk_sleep(w->runtime->env, HISTORY_PAUSE);
		else
			(void)nanosleep(&(struct timespec){.tv_nsec =
							       HISTORY_PAUSE},
			    NULL);
	return (status);
}

/* Take the creation of the log for the first run, and list the files again. */
static enum bk_status
list_before_creation(const struct walk *w)
{
	struct past *past = &w->h->s->horizon.past;
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat;
	enum bk_status status;

	(void)bk_named_log_path(&w->runtime->tree, w->log, path);
	status = bk_node_exists(w->runtime->meta, path, BK_NO_WATCH, &stat);
	if (status != BK_OK || stat.created_ms <= 0 ||
	    stat.created_ms >= past->first_run / BK_MS)
		return (status);
	past->first_run = stat.created_ms * BK_MS;
	bk_log(BK_LOG_WARNING,
	    "%s: the record of the first run has expired; storing the files that are older than the log %s",
	    w->h->s->path, w->log);
	return (list_files(w));
}

/* List the files for a position whose format has no `past`. */
static enum bk_status
list_without_past(struct walk *w)
{
	struct source *s = w->h->s;
	enum bk_status status;

	w->oldest_horizon = s->horizon.modified;
	if ((status = walk_log(w)) != BK_OK)
		return (status);
	s->horizon.past = w->past.first_run != 0 ?
	    w->past :
	    (struct past){.first_run = MAX(1, w->oldest_horizon)};
	s->modified = true;
	status = list_files(w);
	if (status == BK_OK && w->past.first_run == 0 && w->h->n > 0 &&
	    has_forgotten(w))
		status = list_before_creation(w);
	if (status != BK_OK)
		s->horizon.past = (struct past){0};
	return (status);
}

/* An import keeps its first run if the file's path, and thus its key, changes. */
static bool
is_unfinished_page(void *arg, const char *key, const struct position *p)
{
	const struct history *h = arg;
	const struct past *past = &p->horizon.past;

	return (history_is_key(key) && !past->is_imported &&
	    !h->s->horizon.past.is_imported &&
	    (record_page(h, key) > 0 ||
		past->first_run == h->s->horizon.past.first_run));
}

/* End the search if an import would put older lines after newer ones. */
static enum bk_status
decline_late_import(struct history *h, struct bk_runtime *runtime,
    const char *log, const struct bk_ledger_meta *newest)
{
	bool is_unfinished = false, has_entries;
	enum bk_status status;
	struct backward b;

	if (newest != nullptr && newest->state == BK_LEDGER_CLOSED &&
	    newest->last_entry >= 0) {
		if (!position_find(newest, false, is_unfinished_page, h))
			h->state = FINISHED;
		return (BK_OK);
	}
	backward_open(&b, runtime, log, DELETED_IS_SKIPPED);
	has_entries =
	    b.status == BK_OK && bk_named_log_reader_chain(b.log)->first > 0;
	while (backward_next(&b)) {
		is_unfinished |=
		    position_find(&b.meta, false, is_unfinished_page, h);
		has_entries |=
		    b.meta.state != BK_LEDGER_CLOSED || b.meta.last_entry >= 0;
		if (has_entries)
			break;
	}
	status = backward_close(&b);
	if (status == BK_OK && has_entries && !is_unfinished)
		h->state = FINISHED;
	return (status == BK_ENONAME ? BK_OK : status);
}

/* Return whether the listing has found any older file, readable or not. */
static bool
has_older_files(const struct history *h)
{
	return (h->n > 0 || h->omissions.has_any);
}

/* Read the import's newest record again. Another process may have stored an omitted file while
 * the follower did not hold the writer lock. */
static enum bk_status
update_known(struct walk *w)
{
	struct history *h = w->h;
	enum bk_status status;

	w->stops_at_newest = true;
	status = walk_log(w);
	if (status == BK_OK && h->state == READING && h->current < h->n &&
	    !h->files[h->current].busy)
		history_relist(h);
	return (status);
}

enum bk_status
history_search(struct history *h, struct bk_runtime *runtime, const char *log,
    const char *former, const struct bk_ledger_meta *newest)
{
	struct walk w = {.h = h, .runtime = runtime, .log = log};
	const struct past *past = &h->s->horizon.past;
	/* An import that has stored no file has no page, but has recorded its listing. */
	bool is_unfinished =
	    past->left_out != LEFT_OUT_UNKNOWN && !past->is_imported;
	enum bk_status status = BK_OK;

	if (h->state != SEARCHING && history_error(h) != NULL &&
	    runtime != NULL)
		return (update_known(&w));
	if (h->state == SEARCHING && !is_unfinished && runtime != NULL)
		status = decline_late_import(h, runtime, log, newest);
	if (status != BK_OK || h->state != SEARCHING)
		return (status);
	if (runtime != NULL && past->first_run == 0)
		status = list_without_past(&w);
	else if ((status = list_files(&w)) == BK_OK && runtime != NULL &&
	    (has_older_files(h) || (h->s->resumed && !past->is_imported))) {
		/* Without files, only the records of an unfinished import are needed. */
		w.stops_at_newest = !has_older_files(h);
		status = walk_log(&w);
	}
	h->inherits = runtime != NULL && former != NULL && h->n > 0;
	if (status == BK_OK && h->inherits)
		status = walk_log(
		    &(struct walk){.h = h, .runtime = runtime, .log = former});
	if (status != BK_OK)
		return (status);
	match_files(h);
	h->s->modified |= h->inherits;
	h->state = READING;
	for (size_t i = 0; i < h->n; i++)
		if (progress_left(&h->files[i].p) > 0)
			bk_log(BK_LOG_INFO, "%s: read as the history of %s",
			    h->files[i].file->path, h->s->path);
	return (BK_OK);
}
