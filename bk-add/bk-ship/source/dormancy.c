/*
 * dormancy.c - decides whether a file is dormant: stored, and idle for a long time.
 *
 * A process that has watched such a file does not report its reuse as a loss. A later run
 * does, unless the stored position records that the file was unchanged for days.
 */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/os/clock.h"

#include <sys/param.h>

/* A file that is unchanged for this long is not just quiet for a night or a weekend. */
#define UNUSED_SECONDS (4 * 86400)
/* How long a position's `idle_at` is trusted. After a week, a file that is named after a
 * weekday may have been reused twice. */
#define TRUSTED_SECONDS (7 * 86400)

static bool
is_idle_for(const struct generation *g, int64_t time)
{
	return (bk_clock_now() - g->written >= time);
}

int64_t
source_idle_time(const struct source *s)
{
	int64_t last = INT64_MIN;

	GENERATIONS_FOREACH(g, s)
		if (g->file != NULL)
			last = MAX(last, g->written);
	return (last != INT64_MIN ? bk_clock_now() - last : 0);
}

void
dormancy_update(struct source *s, struct generation *g)
{
	if (g->file == NULL || g->lost || g->busy || !s->positioned ||
	    !s->settled)
		return;
	if (!g->live) {
		g->dormant = false;
	} else if (!is_idle_for(g, SOURCE_DORMANT)) {
		s->has_idle_position = false;
		watch_schedule(s->watch, &s->watcher,
		    g->written + SOURCE_DORMANT);
	} else if (!progress_has_unread(&g->p) || g->scanned >= g->p.seen.end) {
		s->modified |= !progress_is_empty(&g->p) &&
		    !s->has_idle_position &&
		    is_idle_for(g, UNUSED_SECONDS * BK_SECOND);
		s->arrivals.has_write &= g->dormant;
		g->dormant = true;
	}
}

void
dormancy_save(struct source *s, struct position *p)
{
	const struct generation *g = source_live_generation(s);

	if (g != NULL && is_idle_for(g, UNUSED_SECONDS * BK_SECOND))
		p->idle_at = bk_wall_ms() / 1000;
	s->has_idle_position = p->idle_at != 0;
}

void
dormancy_load(struct source *s, const struct position *p)
{
	struct generation *g = s->n > 0 ? s->generations[s->n - 1] : NULL;

	/* If more is stored than was seen, the file has grown since it was idle.
	 * A stored `idle_at` may also be too early to prove dormancy. */
	s->has_idle_position = g != NULL && p->idle_at != 0 &&
	    progress_left(&g->p) >= 0 &&
	    p->idle_at - g->p.mtime / BK_SECOND >= UNUSED_SECONDS;
	if (s->has_idle_position && !g->p.rotated)
		g->dormant = bk_wall_ms() / 1000 - p->idle_at < TRUSTED_SECONDS;
}

static bool
is_newer_version(const struct source *s, const struct candidate *c,
    const struct generation *g)
{
	bool is_unclaimed =
	    !c->live && !c->taken && c->membership != MEMBER_SOURCE;

	return (is_unclaimed && c->file->info.mtime > g->p.mtime &&
	    source_names_version(s, candidate_name(c)));
}

bool
dormancy_explains_loss(const struct scan *scan, const struct generation *g)
{
	const struct arrivals *a = &scan->s->arrivals;

	if (!g->dormant || a->has_overflow || progress_has_unread(&g->p))
		return (false);
	/* A newer rotated file shows that more has happened. */
	for (const struct candidate *c = scan->files; c < scan->files + scan->n;
	     c++)
		if (is_newer_version(scan->s, c, g))
			return (false);
	if (scan->live != NULL && candidate_has_inode_of(scan->live, g))
		return (true);
	/* The application may still write to a file that was rotated out of sight. */
	if (scan->live != NULL && !a->has_deletion)
		return (false);
	/* Only a process that was watching knows that no write preceded a deletion. */
	return (!scan->s->after_downtime && !(a->has_write && a->seen));
}
