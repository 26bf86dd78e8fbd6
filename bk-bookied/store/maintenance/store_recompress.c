/*
 * store_recompress.c - carries out an operator's request for recompression.
 *
 * The request flushes the memtable and counts the live data. It then goes through
 * the unmarked entry logs once, from the newest to the oldest, so it ends however
 * much is added meanwhile. Each piece of that work is a compaction, which starts
 * only if no other task is due.
 *
 * A running piece blocks the other tasks. It is therefore abandoned as soon as one of
 * them is urgent, which loses only the work on that piece.
 */
#include "bk-bookied/store/maintenance/store_compact_choice.h"

#include <sys/param.h>

/* While adds arrive, a piece rests this many times as long as it works. The time of a
 * step can include a whole flush, so no rest is longer than REST_MAX. */
#define REST_FACTOR 4
#define REST_MAX (100 * BK_MS)
/* A piece is abandoned if this many new index files wait for a merge. */
#define UNMERGED_MAX 32

static bool
is_running(const struct store *s)
{
	return (s->tasks->recompression.state == RECOMPRESS_RUNNING);
}

static void
end_if_blocked(struct store *s)
{
	struct store_tasks *t = s->tasks;
	struct recompression *r = &t->recompression;

	if (!is_running(s))
		return;
	if (!s->compresses)
		r->state = RECOMPRESS_DISABLED;
	else if (space_is_tight(s->space) || store_why_full(s) != NULL)
		r->state = RECOMPRESS_NO_SPACE;
	else if (MAX(t->paused_until, t->retry_at) > bk_clock_now())
		r->state = RECOMPRESS_PAUSED;
}

/* Return whether the entries that were added before the request are in entry logs.
 * If not, start their flush. */
static bool
flush_older(struct store *s, uint32_t below)
{
	if (s->frozen != NULL)
		return (memtable_number(s->frozen) >= below);
	if (memtable_count(s->active) == 0 ||
	    memtable_number(s->active) >= below)
		return (true);
	store_freeze(s);
	return (false);
}

static void
count_now(struct store *s)
{
	s->tasks->count_due = true;
	(void)task_start_count(s);
}

bool
recompress_choose(struct store *s, struct compact_config *c, uint32_t *old)
{
	struct recompression *r = &s->tasks->recompression;

	end_if_blocked(s);
	if (!is_running(s) || s->tasks->is_requested)
		return (false);
	if (!r->has_begun) {
		if ((r->has_begun = flush_older(s, r->below)))
			count_now(s);
		return (false);
	}
	c->recompresses = choose_unmarked(s, c, old);
	if (c->recompresses)
		r->needs_count = true;
	else if (r->needs_count) {
		r->needs_count = false;
		count_now(s);
	} else
		r->state =
		    r->has_skipped ? RECOMPRESS_PARTIAL : RECOMPRESS_FINISHED;
	return (c->recompresses);
}

bool
recompress_gives_way(struct store *s, const struct compact_config *c)
{
	struct recompression *r = &s->tasks->recompression;
	bool blocks_merge = s->set->n >= c->set->n + UNMERGED_MAX;

	end_if_blocked(s);
	if (blocks_merge) {
		/* Another attempt could fail in the same way, so skip these logs. */
		r->below = c->old[0];
		r->has_skipped = true;
	}
	return (blocks_merge || !is_running(s) || s->tasks->is_requested);
}

int64_t
recompress_rest(struct store *s, int64_t worked)
{
	struct recompression *r = &s->tasks->recompression;
	bool has_writers = r->seen_position != s->last_position;

	r->seen_position = s->last_position;
	return (has_writers ? MIN(worked * REST_FACTOR, REST_MAX) : 0);
}

void
store_recompress(struct store *s)
{
	s->tasks->recompression = (struct recompression){
	    .state = RECOMPRESS_RUNNING,
	    .below = s->next_log,
	};
	task_start_next(s);
}

enum recompress_state
store_recompress_poll(struct store *s)
{
	end_if_blocked(s);
	task_compact_interrupt(s);
	task_start_next(s);
	return (s->tasks->recompression.state);
}

void
store_recompress_stop(struct store *s)
{
	if (is_running(s))
		s->tasks->recompression.state = RECOMPRESS_STOPPED;
	task_compact_interrupt(s);
}
