/* journal_stats.c - the metrics of bk-journal. */
#include "bk-add/bk-journal/journal_stats.h"

#include "base/os/clock.h"
#include "bk-add/bk-journal/journal.h"
#include "client/name/shipper_state.h"

#include <stdlib.h>
#include <sys/param.h>

static struct {
	struct tracker tracker;
	struct presence *presence;
	uint64_t stored;
	bool has_opened;
} run;

static void
on_stored(void *journal, size_t n)
{
	run.stored += n;
	journal_tracker.stored(journal, n);
}

static void
on_attempted(void *journal, bool opened)
{
	run.has_opened |= opened;
	presence_update(run.presence);
	if (journal_tracker.attempted != NULL)
		journal_tracker.attempted(journal, opened);
}

const struct tracker *
journal_stats_tracker(struct presence *presence)
{
	run.presence = presence;
	run.tracker = journal_tracker;
	run.tracker.stored = on_stored;
	run.tracker.attempted = on_attempted;
	return (&run.tracker);
}

bool
journal_stats_has_log(void *feeder)
{
	(void)feeder;
	return (run.has_opened);
}

/* Return the age of a journal entry in nanoseconds, less `linger`, or -1. */
static int64_t
entry_age(struct bk_bytes entry, int64_t linger)
{
	char cursor[BK_CURSOR_SIZE];
	const char *field;
	int64_t ms;

	if (!bk_journal_cursor(entry, cursor) ||
	    (field = strstr(cursor, ";t=")) == NULL)
		return (-1);
	ms = bk_wall_ms() - (int64_t)(strtoull(field + 3, NULL, 16) / 1000);
	return (MAX(ms - linger / BK_MS, 0) * BK_MS);
}

/* The journal is not read during a wait, and its unread size is never known. */
struct shipper_stats
journal_stats_collect(void *arg)
{
	const struct feeder *f = arg;
	const struct bk_pending_items *pending = bk_ingest_pending(f->feed);
	struct shipper_stats s = {.unread_bytes = -1,
	    .stored_lines = run.stored};

	if (f->waiting.since != 0) {
		s.waiting = bk_clock_now() - f->waiting.since;
		s.unread_age = -1;
	}
	if (bk_pending_first(pending) != NULL)
		s.unread_age =
		    entry_age(bk_pending_payload(pending), f->o->linger);
	return (s);
}
