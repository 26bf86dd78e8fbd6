/*
 * follow_renew.c - decides when to store a position although there are no new lines.
 *
 * A position proves that nothing was missed only while the files that it describes
 * exist. It is therefore renewed after each rotation.
 */
#include "bk-add/bk-ship/follow/follow_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"

static const struct generation *
newest_generation(const struct source *s)
{
	return (s->n > 0 ? s->generations[s->n - 1] : NULL);
}

void
follow_note_position(struct follow *f, const struct position *p)
{
	const struct generation *g = newest_generation(&f->source);
	const struct progress *newest = g != NULL ? &g->p : NULL;

	if (p != NULL)
		newest = &p->generations[p->n - 1];
	f->recorded_generation = newest != NULL ? newest->id : 0;
	f->is_rotation_recorded = newest != NULL && newest->rotated;
	f->renewal_due = 0;
}

bool
follow_needs_update(const struct follow *f)
{
	const struct generation *g = newest_generation(&f->source);

	if (f->source.modified || g == NULL)
		return (f->source.modified);
	return (g->p.id != f->recorded_generation ||
	    (g->p.rotated && g->shape != 0 && !f->is_rotation_recorded));
}

/* Return whether the file is empty, and was also empty before its last rotation. Such a file
 * keeps its generation if it is copied and truncated. */
static bool
stays_empty(const struct source *s)
{
	return (s->n > 0 && newest_generation(s)->p.head.len == 0 &&
	    (s->modified ||
		(s->n > 1 && s->generations[s->n - 2]->p.head.len == 0)));
}

bool
follow_is_renewal_due(struct follow *f)
{
	struct generation *g;

	if (!f->o->follow || f->stopping || f->reader != NULL ||
	    !follow_needs_update(f) || follow_choose(f, &g) != AT_END)
		return (false);
	/* The next line of a busy file starts a ledger anyway. */
	if (f->renewal_due == 0)
		f->renewal_due = bk_clock_now() + SOURCE_GRACE;
	if (f->renewal_due > bk_clock_now() && !stays_empty(&f->source)) {
		(void)follow_wait_until(f, f->renewal_due);
		return (false);
	}
	f->renewal_due = 0;
	bk_log(BK_LOG_DEBUG, "%s: renewing the stored position", f->o->source);
	return (true);
}

bool
follow_take_record_request(struct follow *f)
{
	const struct content *live = follow_live_file(f);
	bool is_archive = live != NULL && content_is_compressed(live);

	if (!f->must_record_end || !(f->complete || is_archive))
		return (false);
	f->must_record_end = false;
	return (true);
}
