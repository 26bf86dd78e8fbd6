/*
 * follow_choose.c - chooses the generation to read.
 *
 * One generation is read at a time, normally the oldest that has unread lines.
 * Changing to another needs a new ledger, so the reader returns to a rotated
 * file that is still growing at longer and longer intervals.
 */
#include "bk-add/bk-ship/follow/follow_impl.h"

#include "base/os/clock.h"
#include "bk-add/bk-ship/history/version_alias.h"

/* Each return to a rotated file postpones the next by one more second, up to
 * this many. */
#define VISITS_MAX 60

/* Return whether `g` has bytes that have not been searched for lines. */
static bool
has_unread(const struct generation *g)
{
	return (g->file != NULL && g->p.seen.end > g->scanned &&
	    progress_left(&g->p) > 0 && g->retry <= bk_clock_now());
}

bool
follow_has_fragment(const struct follow *f, const struct generation *g)
{
	const struct reader *r = f->reader;

	if (g->file == NULL || g->p.seen.end > g->scanned)
		return (false);
	return (r != NULL && r->g == g ? bk_splitter_rest(r->splitter).len > 0 :
					 progress_left(&g->p) > 0);
}

bool
follow_has_successor(const struct source *s, const struct generation *g,
    bool unread)
{
	for (size_t i = s->n; i > 0 && s->generations[--i] != g;)
		if (unread ? has_unread(s->generations[i]) :
			     s->generations[i]->p.head.len > 0)
			return (true);
	return (false);
}

int64_t
follow_fragment_due(const struct follow *f, const struct generation *g)
{
	if (content_is_compressed(g->file) || g->copied)
		return (0);
	if (g->live ||
	    (g->file->info.nlinks > 0 &&
		!follow_has_successor(&f->source, g, false)))
		return (BK_FOREVER);
	return (g->changed + SOURCE_GRACE);
}

enum outcome
follow_choose_in_source(struct follow *f, struct generation **next)
{
	const struct source *s = &f->source;
	int64_t now = bk_clock_now(), due;

	*next = NULL;
	for (size_t i = 0; i < s->n; i++) {
		struct generation *g = s->generations[i];

		if (!s->settled && (!g->started || g->lost))
			break;
		if (f->history != NULL)
			history_skip_copy(f->history, g);
		version_skip_stored(&f->source, g);
		if (follow_has_fragment(f, g) &&
		    (due = follow_fragment_due(f, g)) > now) {
			if (due == BK_FOREVER)
				continue;
			(void)follow_wait_until(f, due);
			/* Keep the order of the lines, unless that takes
			 * long. */
			if (g->hold == 0)
				g->hold = now + SOURCE_GRACE;
			if (now < g->hold)
				return (follow_wait_until(f, g->hold));
		} else if (has_unread(g) || follow_has_fragment(f, g)) {
			if (g->due <= now || g->p.id == f->ledger_generation)
				*next = g;
			if (g->due <= now)
				break;
			(void)follow_wait_until(f, g->due);
		}
	}
	if (*next != NULL)
		return (PROGRESS);
	return (source_is_ready(s) ? AT_END : NOT_YET);
}

enum outcome
follow_choose(struct follow *f, struct generation **next)
{
	struct generation *g;

	*next = NULL;
	if (f->history != NULL && f->o->follow && !f->stopping &&
	    history_is_retry_due(f->history)) {
		/* Without a generation, the reader stores its pending lines and closes. */
		if (f->reader != NULL)
			return (NOT_YET);
		history_retry(f->history);
	}
	while (follow_is_importing(f)) {
		if (!history_current(f->history, &g))
			return (follow_wait_until(f,
			    bk_clock_now() + HISTORY_PAUSE));
		if (g == NULL)
			break;
		if (has_unread(g) || follow_has_fragment(f, g)) {
			*next = g;
			return (PROGRESS);
		}
		if (g->busy)
			return (NOT_YET);
		history_advance(f->history);
	}
	return (follow_choose_in_source(f, next));
}

void
follow_postpone(struct generation *g)
{
	g->visits += g->visits < VISITS_MAX;
	g->due = bk_clock_now() + g->visits * BK_SECOND;
}
