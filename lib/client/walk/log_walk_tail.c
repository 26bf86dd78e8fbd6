/* log_walk_tail.c - judges the tail of a walk's ledger: the entries after its LAC. */
#include "client/walk/log_walk.h"

#include "client/core/lost.h"
#include "client/name/lock/writer_lock.h"

/* A running writer confirms an entry within milliseconds. */
#define CONFIRM_TIMEOUT (2 * BK_SECOND)

enum writer_state { WRITER_UNKNOWN, WRITER_RUNNING, WRITER_GONE };

/* Judge the ledger's writer by the lock of its named log, if it has one. */
static enum writer_state
judge_writer(const struct bk_walk *w)
{
	int64_t chain_id = bk_ledger_chain_id(bk_reader_meta(w->reader));
	struct bk_lock_holder holder;

	if (chain_id < 0)
		return (WRITER_UNKNOWN);
	(void)bk_writer_lock_read(w->client->tree, chain_id, BK_NO_WATCH,
	    &holder);
	if (!holder.is_alive)
		return (WRITER_GONE);
	return (bk_lock_owner_running(holder.owner) ? WRITER_RUNNING :
						      WRITER_UNKNOWN);
}

static bool
is_confirmed(const struct bk_walk *w, int64_t entry)
{
	return (
	    bk_reader_closed(w->reader) || bk_reader_lac(w->reader) >= entry);
}

static enum bk_status
await_confirmation(struct bk_walk *w, int64_t entry)
{
	enum bk_status status;

	bk_reader_wait(w->reader, entry - 1, CONFIRM_TIMEOUT, bk_event_complete,
	    &w->confirmed);
	status = bk_event_wait(w->client->env, &w->confirmed, BK_FOREVER);
	return (
	    status == BK_ETIMEOUT ? bk_fiber_check(w->client->env) : status);
}

static enum bk_tail_state
tail_state(const struct bk_walk *w)
{
	return (w->tail.ledger_id == w->ledger_id ? w->tail.state :
						    BK_TAIL_UNEXAMINED);
}

/* The writer is judged after the ledger's metadata was read, so the verdict concerns the
 * writer of that version, and not an earlier one that has parked the ledger. */
enum bk_status
bk_walk_examine_tail(struct bk_walk *w)
{
	struct bk_reader *r = w->reader;
	enum bk_tail_state state = BK_TAIL_PENDING;
	enum bk_status status;

	if (tail_state(w) != BK_TAIL_UNEXAMINED) {
		bk_reader_raise_lac(r, w->tail.last);
		return (BK_OK);
	}
	if (!w->reads_tail || w->unconfirmed ||
	    is_confirmed(w, bk_reader_last_stored(r)) ||
	    bk_is_restored_open(bk_reader_meta(r)))
		return (BK_OK);
	if (judge_writer(w) == WRITER_GONE) {
		if ((status = bk_reader_confirm_tail(r)) == BK_OK)
			state = BK_TAIL_COMPLETE;
		else if (status == BK_EUNDECIDED)
			state = BK_TAIL_IN_DOUBT;
		else if (status != BK_EVERSION)
			return (status);
	}
	w->tail = (struct bk_tail){state, w->ledger_id, bk_reader_lac(r)};
	return (BK_OK);
}

enum bk_status
bk_walk_reopen_ledger(struct bk_walk *w)
{
	bk_walk_close_ledger(w);
	w->tail.state = BK_TAIL_UNEXAMINED;
	return (bk_walk_open_ledger(w, w->ledger_id));
}

static bool
has_known_end(const struct bk_walk *w, int64_t last)
{
	return (is_confirmed(w, last) || tail_state(w) == BK_TAIL_COMPLETE);
}

enum bk_status
bk_walk_confirm_end(struct bk_walk *w, enum bk_ledger_end *end)
{
	int64_t last = bk_reader_last_stored(w->reader);
	enum bk_status status = BK_OK;
	enum writer_state writer = WRITER_UNKNOWN;

	*end = BK_END_CONFIRMED;
	if (w->unconfirmed || has_known_end(w, last))
		return (BK_OK);
	if (tail_state(w) == BK_TAIL_IN_DOUBT) {
		*end = BK_END_ABANDONED;
		return (BK_OK);
	}
	if (tail_state(w) == BK_TAIL_PENDING ||
	    (writer = judge_writer(w)) != WRITER_GONE)
		status = await_confirmation(w, last);
	if (status == BK_OK && is_confirmed(w, last))
		return (BK_OK);
	if (status == BK_OK && writer != WRITER_GONE)
		writer = judge_writer(w);
	/* The owner of the lock may be a successor that recovers the ledger. */
	if (status == BK_OK && writer == WRITER_RUNNING &&
	    bk_reader_meta(w->reader)->state == BK_LEDGER_OPEN)
		return (BK_OK);
	/* The writer may have closed the ledger just before it ended. */
	if (status != BK_OK)
		bk_walk_close_ledger(w);
	else if ((status = bk_walk_reopen_ledger(w)) == BK_OK &&
	    !has_known_end(w, last))
		*end = writer == WRITER_GONE ? BK_END_ABANDONED :
					       BK_END_UNCONFIRMED;
	return (status);
}
