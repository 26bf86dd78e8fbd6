/* source_position.c - converts between the generations of a source and its stored
 * position. */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"

#include <sys/param.h>

/* The number of the newest generations that are remembered without a file, because a
 * mirror may still deliver it. */
#define REMEMBERED 4
/* A stored time that is this far ahead shows that the clock was set back. */
#define CLOCK_SLACK (10 * BK_SECOND)

/* Replace the times of a position that a clock from the future has written. */
static void
correct_clock(struct source *s, const struct position *p)
{
	struct horizon *h = &s->horizon;
	int64_t limit = bk_wall_ms() * BK_MS + CLOCK_SLACK;
	int64_t birth = p->generations[p->n - 1].birth;

	if (h->created > limit)
		h->created = birth <= limit ? birth : 0;
	if (h->modified <= limit)
		return;
	h->modified = h->created;
	if (h->created == 0)
		bk_log(BK_LOG_WARNING,
		    "%s: lines may be repeated in the log: the clock was set "
		    "back, so old rotated files may look new",
		    s->path);
}

/* Begin at the start of the live file, because the log has no position. */
static void
restart(struct source *s)
{
	struct generation *live = source_live_generation(s);

	source_report_early_losses(s);
	if (live != NULL) {
		live->p.offset = progress_start(&live->p);
		live->p.before_delim = false;
		live->p.last = (struct mark){0};
	}
	if (s->group == NULL)
		return;
	/* The file may have been created and rotated since an earlier run. */
	s->first_scan = true;
	if (s->horizon.modified > s->group->first_run) {
		s->horizon.modified = s->group->first_run;
		s->listed = s->horizon.created =
		    MIN(s->horizon.created, s->group->first_run);
		s->horizon.pending = s->witnessed = true;
	}
}

/* Return whether generation `i` of `p` may follow unread generations that `p` does not
 * record. */
static bool
may_follow_unread(const struct position *p, size_t i)
{
	return (p->horizon.pending && i > p->current &&
	    !progress_has_stored(&p->generations[i]));
}

/* Return whether this process has watched the path, and noticed no loss, since the path
 * held the newest generation of `p` that has no unread predecessor. */
static bool
has_witnessed(const struct source *s, const struct position *p)
{
	const struct progress *last = &p->generations[p->n - 1];
	bool may_count_upwards, has_seen_all;

	while (may_follow_unread(p, (size_t)(last - p->generations)))
		last--;
	/* The files of a logger that counts upwards do not pass through the path. */
	may_count_upwards =
	    s->group != NULL && source_live_generation(s) == NULL;
	has_seen_all = s->settled && s->early_losses == 0;
	if (may_count_upwards || !has_seen_all)
		return (false);
	GENERATIONS_FOREACH(g, s) {
		bool is_last =
		    g->p.inode == last->inode && g->p.birth == last->birth;

		if (is_last && !g->live)
			return (true);
	}
	return (false);
}

/* Replace the generations by those of `p`. The next scan finds their files. */
static void
load(struct source *s, const struct position *p)
{
	uint64_t name = s->horizon.name;
	struct generation *g;

	s->witnessed = has_witnessed(s, p);
	s->arrivals = (struct arrivals){.incomplete = true};
	while (s->n > 0) {
		bool is_open;

		g = s->generations[s->n - 1];
		/* A file may be deleted before the next scan opens it again. */
		is_open = g->file != NULL && (!g->named || g->file->fd != -1);
		if (is_open) {
			source_hold(s, g->file);
			g->file = NULL;
		}
		generation_remove(s, s->n - 1);
	}
	s->horizon = p->horizon;
	s->listed = 0;
	s->reported = false;
	if (!s->single)
		s->horizon.name = name;
	correct_clock(s, p);
	for (size_t i = 0; i < p->n; i++) {
		g = generation_insert(s, i);
		g->p = p->generations[i];
		if (s->single && !g->p.rotated &&
		    !source_was_truncated(s, &g->p)) {
			g->original_inode = g->p.inode;
			g->original_birth = g->p.birth;
		}
		g->started = g->lost = true;
		g->fresh = false;
		g->was_empty = progress_is_empty(&g->p);
		g->may_follow_unread = may_follow_unread(p, i);
		s->after_downtime = !g->p.rotated;
		/* Whatever was written to an empty file is unknown. */
		s->horizon.pending |= !g->p.rotated && progress_is_empty(&g->p);
	}
	dormancy_load(s, p);
}

void
source_seek(struct source *s, const struct position *p, bool single)
{
	content_free(s->suspect);
	s->suspect = NULL;
	s->single = single;
	s->resumed = p != NULL;
	s->positioned = s->rescan = true;
	if (p != NULL)
		load(s, p);
	else
		restart(s);
	GENERATIONS_FOREACH(g, s)
		g->scanned = 0;
	s->unsettled_since = bk_clock_now();
	s->waited = 0;
	source_refresh(s, true);
}

/* Move the horizon up to the oldest generation that is not recorded. */
static void
advance_horizon(struct source *s)
{
	struct horizon *h = &s->horizon;
	int64_t modified = s->skipped + 1, created = s->listed;
	int64_t limit = MIN(s->blocked, (bk_wall_ms() + 1) * BK_MS);
	bool pending = s->blocked != BK_FOREVER;

	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];
		/* A mirror may still deliver the files that followed one which
		 * it has replaced. */
		bool holds_horizon_back = !g->started || g->replaced;
		bool is_long_past = i + POSITION_GENERATIONS / 2 < s->n;
		bool may_be_passed =
		    !holds_horizon_back && is_long_past && g->p.mtime <= limit;

		if (g->live)
			modified = MAX(modified, g->p.mtime);
		else if (may_be_passed)
			modified = MAX(modified, g->p.mtime + 1);
		if (holds_horizon_back) {
			pending = true;
			limit = MIN(limit, g->p.mtime);
			created = MIN(created, g->p.birth - 1);
		}
	}
	h->modified = MAX(h->modified, MIN(modified, limit));
	h->created = MAX(h->created, MIN(created, s->blocked - 1));
	h->pending = pending;
	for (size_t i = s->n; i-- > 0;) {
		const struct generation *g = s->generations[i];
		bool is_unread_in_old_file =
		    !g->started && g->p.birth <= h->created;

		if (g->live || is_unread_in_old_file)
			h->inode = g->p.inode;
	}
}

/* Return whether a position records `g`, but can do without it if it has too many. */
static bool
is_dispensable(const struct generation *g, const struct generation *current,
    const struct generation *pinned)
{
	return (g->started && !g->live && g != current && g != pinned);
}

/* Forget the finished generations that no position needs. */
static void
prune(struct source *s, const struct generation *current)
{
	const struct generation *pinned = source_pinned_generation(s);
	size_t started = 0;

	for (size_t i = s->n; i-- > 0;) {
		const struct generation *g = s->generations[i];
		size_t kept =
		    g->file != NULL ? POSITION_GENERATIONS - 1 : REMEMBERED;
		bool is_behind_horizon = g->p.mtime < s->horizon.modified;
		bool is_finished =
		    !progress_has_unread(&g->p) && is_behind_horizon;
		bool is_surplus =
		    started >= kept && is_dispensable(g, current, pinned);

		if (is_finished && is_surplus)
			generation_remove(s, i);
		else
			started += g->started;
	}
}

/* Return the progress to record for `g`. A run on a copy leaves the generation with its
 * original, which may still grow. */
static struct progress
recorded_progress(const struct generation *g)
{
	struct progress p = g->p;

	if (g->original_inode != 0) {
		p.inode = g->original_inode;
		p.birth = g->original_birth;
	}
	return (p);
}

void
source_position(struct source *s, struct generation *current,
    struct position *p)
{
	const struct generation *pinned = source_pinned_generation(s);
	size_t excess = 0;

	GENERATIONS_FOREACH(g, s)
		g->started |= g == current || progress_is_empty(&g->p);
	if (s->settled && !s->single) {
		if (!s->leaves_path)
			advance_horizon(s);
		prune(s, current);
	}
	GENERATIONS_FOREACH(g, s)
		excess += g->started;
	excess -= MIN(excess, POSITION_GENERATIONS);
	*p = (struct position){.horizon = s->horizon};
	dormancy_save(s, p);
	GENERATIONS_FOREACH(g, s) {
		if (g == current)
			p->current = p->n;
		if (excess > 0 && is_dispensable(g, current, pinned))
			excess--;
		else if (g->started)
			p->generations[p->n++] = recorded_progress(g);
	}
	if (p->n == 0)
		p->generations[p->n++] = (struct progress){.rotated = true,
		    .delim_len = (int64_t)s->framing->delim_len,
		    .key_id = -1};
	s->modified = false;
}
