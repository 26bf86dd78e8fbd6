/*
 * store_mode.c - determines whether the ledger storage can accept adds, and
 * reports when that changes or the storage fails.
 */
#include "bk-bookied/store/store_flush.h"

#include "base/log/log.h"

/* Adds count as stalled once they have been blocked for this long. Clients give
 * up on a request after the same time by default. */
#define STALL_AFTER (5 * BK_SECOND)
/* If adds are blocked for this long, the bookie reports itself as read-only, so
 * that clients put new ledgers elsewhere. The time is long enough that a merely
 * slow disk does not trigger it, because the cluster may have no other bookie
 * to use. */
#define READONLY_AFTER (15 * BK_SECOND)
/* A repair may fill the disks to these fractions of --disk-full, which by default
 * is 88% and 92% of their size. The rest is left to writers. The second limit is
 * higher, so that a new disk can take all that the old one held. */
#define SPARE_SHARE 0.93
#define REFILL_SHARE 0.97

void
store_failed(struct store *s, const char *what)
{
	if (s->has_failed || s->is_closing)
		return;
	s->has_failed = true;
	s->events.failed(s->arg, what);
}

/* Return true if the disks are too full to flush, even after all ballast files
 * were deleted. Each failed attempt deletes one directory's ballast file, so
 * this is the case after more consecutive failures than there are data
 * directories. */
bool
store_flush_is_stuck(const struct store *s)
{
	return (s->flush->nfull > space_ndirs(s->space));
}

const char *
store_why_full(const struct store *s)
{
	if (space_readonly(s->space))
		return (space_why(s->space));
	if (store_flush_is_stuck(s))
		return ("no room to flush entries");
	/* A full journal does not make the bookie read-only if segments can be
	 * recycled, because adds then only have to wait. A bookie that is
	 * already read-only stays so until the segments are ready. */
	if (journal_full(s->journal) &&
	    (s->was_full || !journal_can_recycle(s->journal)))
		return (s->journal_full);
	return (NULL);
}

/* If a flush or the journal has blocked adds for at least `ns` nanoseconds,
 * return a message that names the cause. Otherwise return NULL. */
static const char *
why_stalled(const struct store *s, int64_t ns)
{
	int64_t flush = s->flush->blocked_since;
	int64_t journal = journal_blocked_since(s->journal);

	if (flush != 0 && bk_clock_now() - flush >= ns)
		return ("a flush to the data disk is not finishing");
	if (journal != 0 && bk_clock_now() - journal >= ns)
		return ("a write to the journal disk is not finishing");
	return (NULL);
}

static void
report_stall(struct store *s)
{
	const char *why = s->was_full ? NULL : why_stalled(s, STALL_AFTER);

	if (why != NULL && !s->was_stalled)
		bk_log(BK_LOG_WARNING, "adds are stalled: %s; check the disk",
		    why);
	else if (why == NULL && s->was_stalled && !s->was_full)
		bk_log(BK_LOG_INFO, "adds are no longer stalled");
	s->was_stalled = why != NULL;
}

struct space_figures
store_journal_disk(const struct store *s)
{
	return (space_journal_usage(s->space));
}

/* Return the message that explains why the bookie is writable again after a
 * full or hung disk. A full journal can become writable merely by reusing old
 * segments, so the message warns if the journal's disk is still nearly full. */
static const char *
why_recovered(const struct store *s, bool was_full)
{
	struct space_figures disk;

	if (!was_full)
		return ("the disk is responding again");
	disk = store_journal_disk(s);
	return (disk.free < (disk.total - disk.reserved) / 20 ?
		"the journal accepts entries, but its disk is nearly full" :
		"disk space is available again");
}

void
store_report_mode(struct store *s)
{
	bool was_unwritable = s->was_full || s->long_stall != NULL;
	bool was_full = s->was_full;
	const char *why;

	if (s->is_closing)
		return;
	why = store_why_full(s);
	s->was_full = why != NULL;
	s->long_stall = s->was_full ? NULL : why_stalled(s, READONLY_AFTER);
	if (why == NULL)
		why = s->long_stall;
	if ((why != NULL) != was_unwritable) {
		if (why == NULL && s->is_readonly)
			why = "set by the operator";
		s->events.mode(s->arg, why != NULL,
		    why != NULL ? why : why_recovered(s, was_full));
	}
	report_stall(s);
}

void
store_set_readonly(struct store *s, bool readonly)
{
	s->is_readonly = readonly;
}

bool
store_is_set_readonly(const struct store *s)
{
	return (s->is_readonly);
}

bool
store_readonly(const struct store *s, const char **why)
{
	const char *reason;

	reason = s->is_readonly ? "set by the operator" : store_why_full(s);
	if (reason == NULL)
		reason = s->long_stall;
	if (reason != NULL && why != NULL)
		*why = reason;
	return (reason != NULL);
}

bool
store_takes_high_priority(const struct store *s)
{
	return (!store_flush_is_stuck(s));
}

static uint64_t
unflushed_bytes(const struct memtable *m)
{
	return (m != NULL ? memtable_bytes(m) - memtable_discarded(m) : 0);
}

int64_t
store_repair_space(const struct store *s, bool as_spare)
{
	uint64_t unflushed =
	    unflushed_bytes(s->active) + unflushed_bytes(s->frozen);
	uint64_t bytes =
	    space_below(s->space, as_spare ? SPARE_SHARE : REFILL_SHARE);

	if (store_why_full(s) != NULL || bytes < unflushed)
		return (0);
	return ((int64_t)(bytes - unflushed));
}

const char *
store_why_unready(const struct store *s)
{
	if (s->is_readonly)
		return ("read-only: set by the operator");
	if (store_why_full(s) != NULL)
		return ("read-only: a disk is full");
	if (s->limbo_all)
		return ("all ledgers are in limbo");
	return (why_stalled(s, STALL_AFTER));
}
