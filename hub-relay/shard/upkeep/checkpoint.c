/*
 * checkpoint.c - writes snapshots and index records, so that a takeover is
 * fast.
 *
 * The shard's state is periodically appended to its log as a snapshot, and the
 * shard's metadata then records the log position from which the next owner must
 * replay.
 *
 * A snapshot reflects every record appended before it, stored or not. Messages
 * that the bookies had not yet stored precede the snapshot in the log, but are
 * missing from the message index that the snapshot contains. The replay
 * therefore starts at the first entry that was stored after the snapshot was
 * taken.
 */
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/topics/shard_topics.h"
#include "hub-relay/shard/upkeep/shard_upkeep.h"

#include "hub-relay/delays/codec.h"

#include <assert.h>

/* A new snapshot is due only when the log has grown by this many times the size
 * of the previous snapshot. */
#define LOGGED_FACTOR 4

static int
put_piece(void *arg, const struct record *piece)
{
	struct shard *s = arg;

	s->checkpoint.last = shard_put(s, piece);
	s->checkpoint.size += piece->body.len;
	return (0);
}

static void
write_snapshot(struct shard *s)
{
	struct checkpoint *cp = &s->checkpoint;
	struct snapshot what = {.topics = s->topics, .producers = s->producers};

	assert(cp->last == 0 && cp->index == 0 && !cp->committing);
	cp->on_request = cp->requested;
	cp->requested = false;
	unused_remove(s, !cp->on_request);
	if (cp->on_request)
		watermarks_prune(s);
	cp->size = 0;
	cp->pos.ledger = 0;
	bk_buf_consume(&s->scratch2, bk_buf_len(&s->scratch2));
	retention_save(s->retention, &s->scratch2);
	delays_save(&s->delays, shard_clock_ms(s), &s->scratch2);
	index_save(s->index, &s->scratch2);
	what.extra = bk_buf_content(&s->scratch2);
	if (snapshot_write(&what, put_piece, s) == -1 ||
	    s->observer->save(s->observer_arg) == -1)
		shard_fail(s, BK_ENOMEM);
	match_save(s);
	job_log_save(s);
	cp->last = log_tickets(s->log);
	/* Start a new log entry for the records after the snapshot. cp->logged
	 * counts only the entries after the snapshot's last one, so it would
	 * miss any records that shared that entry. */
	log_end_entry(s->log);
	bk_buf_fini(&s->scratch2);
}

void
checkpoint_advance(struct shard *s)
{
	struct checkpoint *cp = &s->checkpoint;
	void (*done)(struct shard *) = cp->done;

	if (cp->last != 0 || cp->committing || cp->index != 0)
		return;
	if (cp->requested || (done != NULL && cp->logged > 0) ||
	    s->loss_ms != claim_at(s->claim)->loss_ms) {
		write_snapshot(s);
	} else if (done != NULL) {
		cp->done = NULL;
		done(s);
	} else if (cp->logged >= SNAPSHOT_DISTANCE &&
	    cp->logged >= cp->size * LOGGED_FACTOR) {
		write_snapshot(s);
	}
}

static bool
set_snapshot_in_node(void *arg, struct bk_shard *node)
{
	struct shard *s = arg;

	node->snapshot = s->checkpoint.pos;
	node->loss_ms = s->loss_ms;
	node->has_loss |= s->loss_ms != 0;
	return (true);
}

static void
on_committed(void *arg, enum bk_status status)
{
	struct shard *s = arg;

	assert(s->checkpoint.committing);
	s->checkpoint.committing = false;
	if (status != BK_OK) {
		shard_fail(s, status);
		return;
	}
	if (s->claim == NULL || s->state == SHARD_OVER)
		return;
	s->cleanup.due = true;
	if (s->checkpoint.on_request)
		cleanup_snapshot_saved(s);
	checkpoint_advance(s);
}

static void
write_index(struct shard *s)
{
	index_put(s->index, log_out(s->log));
	s->checkpoint.index = log_put(s->log);
}

void
checkpoint_stored(struct shard *s, uint64_t ticket,
    const struct log_entry *entry)
{
	struct checkpoint *cp = &s->checkpoint;

	cp->logged += entry->payload.len;
	if (cp->index != 0 && cp->index <= ticket)
		cp->index = 0;
	if (cp->last != 0) {
		if (cp->pos.ledger == 0)
			cp->pos = entry->pos;
		if (cp->last > ticket)
			return;
		cp->last = 0;
		if (!cp->on_request)
			s->unused.end = entry->pos;
		cp->logged = 0;
		assert(!cp->committing);
		cp->committing = true;
		claim_change(s->claim, set_snapshot_in_node, on_committed, s);
	} else if (cp->index == 0 && index_due(s->index)) {
		write_index(s);
	}
	checkpoint_advance(s);
}

void
checkpoint_last(struct shard *s, void (*done)(struct shard *s))
{
	assert(s->state == SHARD_RELEASING && s->checkpoint.done == NULL);
	s->checkpoint.done = done;
	checkpoint_advance(s);
}

void
checkpoint_request(struct shard *s)
{
	s->checkpoint.requested = true;
	checkpoint_advance(s);
}
