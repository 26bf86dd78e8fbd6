/*
 * store_journal.c - appends the records of changes to the journal, and submits
 * them once per event loop iteration.
 */
#include "bk-bookied/store/store_impl.h"

#include "base/xalloc.h"

#include <assert.h>
#include <errno.h>

static_assert(BK_ENTRY_MAX + BK_BATCH_OVERHEAD_MAX <= JOURNAL_RECORD_MAX,
    "the journal refuses no add for its size");

/* How long the event loop polls for the next add, and how many adds in a row
 * must first have arrived within that time. Polling after only one would slow
 * down several bookies that share a machine. */
#define POLL_TIME (BK_MS / 10)
#define POLL_AFTER 8

/* Submit the records of this loop iteration. If adds keep arriving right after
 * the previous sync, a client is sending one add at a time. Poll for its next
 * add, because waking the thread would be a noticeable part of the latency. */
static void
end_iteration(void *arg)
{
	struct store *s = arg;
	bool is_prompt = bk_clock_now() - s->last_inline_sync < POLL_TIME;

	s->sync_scheduled = false;
	if (!journal_end_iteration(s->journal))
		return;
	s->last_inline_sync = bk_clock_now();
	s->prompt_syncs = is_prompt ? s->prompt_syncs + 1 : 0;
	if (s->prompt_syncs >= POLL_AFTER)
		bk_loop_poll(s->loop, POLL_TIME);
}

/* Schedule the journal's new records to be written at the end of the current
 * event loop iteration. */
static void
schedule_sync(struct store *s)
{
	if (s->sync_scheduled)
		return;
	/* Submit the records at the end of the loop iteration, not now.
	 * journal_end_iteration() runs callbacks that could freeze the memtable
	 * while our caller is still changing it. If the call cannot be
	 * deferred, submit the records with journal_push(), which runs no
	 * callbacks. */
	xcheck(bk_loop_later(s->loop, end_iteration, s));
	s->sync_scheduled = true;
}

void
store_cancel_sync(struct store *s)
{
	bk_loop_later_cancel(s->loop, end_iteration, s);
}

uint64_t
store_append_pieces(struct store *s, enum journal_kind kind,
    const struct bk_bytes *pieces, size_t npieces, bool reserve)
{
	uint64_t position;

	position = journal_append(s->journal, kind, pieces, npieces, reserve);
	if (position == 0)
		return (0);
	/* The record is in the open batch, so its response has to wait. */
	assert(position == journal_filling(s->journal));
	assert(position != journal_synced(s->journal));
	s->last_position = position;
	schedule_sync(s);
	return (position);
}

uint64_t
store_append(struct store *s, enum journal_kind kind, int64_t ledger_id,
    struct bk_bytes rest, bool reserve)
{
	uint8_t id[8];
	struct bk_bytes pieces[] = {{id, sizeof(id)}, rest};

	bk_be64_put(id, (uint64_t)ledger_id);
	return (store_append_pieces(s, kind, pieces, rest.len > 0 ? 2 : 1,
	    reserve));
}

enum bk_status
store_append_error(struct store *s)
{
	switch (errno) {
	case ENOSPC:
		if (store_why_full(s) != NULL)
			return (BK_EREADONLY);
		/* Have the caller retry later, because the journal is about to
		 * get space by recycling a segment. */
		s->wants_capacity = true;
		return (BK_ECANCELED);
	case EAGAIN:
	case ENOMEM:
		s->wants_capacity = true;
		return (BK_ECANCELED);
	default:
		return (BK_EIO);
	}
}

enum bk_status
store_no_memory(struct store *s)
{
	errno = ENOMEM;
	return (store_append_error(s));
}

uint64_t
store_required_position(const struct store *s, const struct ledger *l)
{
	uint64_t changed;

	changed = ledger_changed_at(l, journal_filling(s->journal));
	return (changed > journal_synced(s->journal) ? changed : 0);
}
