/*
 * journal_lost.c - replaces the segments that were deleted, replaced or
 * truncated while the journal was open.
 *
 * The memtables hold every record that is not flushed yet, so such a segment
 * loses nothing unless the bookie crashes before the next flush. After that
 * flush, the segment is released like any other.
 */
#include "bk-bookied/journal/journal_impl.h"

#include "base/log/log.h"

static void
report(const struct segment *s)
{
	char name[SEGMENT_NAME];

	segment_name(s->epoch, name);
	bk_log(BK_LOG_WARNING,
	    "%s/%s: the file was deleted, replaced or truncated while the bookie "
	    "was running; continuing with a new journal segment",
	    s->dir, name);
}

void
journal_abandon_lost(struct journal *j)
{
	struct segment *s;

	while ((s = spares_take_lost(j->spares)) != NULL) {
		report(s);
		spares_release(j->spares, s);
	}
	TAILQ_FOREACH(s, &j->live, link) {
		if (s->is_abandoned || !segment_is_lost(s))
			continue;
		report(s);
		s->is_abandoned = true;
		if (s == j->current) {
			journal_push(j);
			j->current = NULL;
		}
		j->unflushed.is_exposed = true;
		/* The capacity() event makes the caller start the flush. */
		j->refused = true;
	}
}
