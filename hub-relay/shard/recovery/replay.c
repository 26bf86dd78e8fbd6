/*
 * replay.c - rebuilds a shard's state from its newest snapshot and later
 * records.
 *
 * A replay may start before the snapshot, with entries that the bookies had not
 * yet stored when the snapshot was taken. The snapshot already reflects their
 * records, so only their messages are used, to complete the index.
 */
#include "hub-relay/shard/recovery/shard_recovery.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/topics/shard_topics.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "hub-relay/persistence/copy_table.h"

#include <stdlib.h>

/* Load the part of a snapshot that the snapshot loader treats as opaque: the
 * state of the retention policies, the delayed messages and the message index. */
static enum bk_status
load_extra(void *arg, struct bk_bytes saved)
{
	struct shard *s = arg;
	struct bk_cursor at;
	enum bk_status status;

	bk_cursor_init(&at, saved.data, saved.len);
	if ((status = retention_load(s->retention, &at)) != BK_OK ||
	    (status = delay_log_load(s, &at)) != BK_OK)
		return (status);
	return (
	    index_load(s->index, (struct bk_bytes){at.p, bk_cursor_left(&at)}));
}

void
replay_begin(struct shard *s)
{
	struct replay *p = &s->replay;

	s->marks.topics_valid = s->start.from;
	if (s->start.snapshot.ledger == 0)
		return;
	p->loader = snapshot_loader_new(s->topics, s->producers, load_extra, s);
}

void
replay_fini(struct shard *s)
{
	snapshot_loader_free(s->replay.loader);
	free(s->replay.early);
	free(s->replay.early_delays);
	free(s->replay.history);
	s->replay = (struct replay){.loader = NULL};
}

static void
add_early(struct replay *p, const struct record *r,
    struct bk_shard_position pos)
{
	XARRAY_RESERVE(p->early, p->size, p->n_early + 1);
	p->early[p->n_early++] =
	    (struct early_message){r->topic, r->id, pos, r->body.len};
}

/* Finish loading a snapshot. Index the messages that precede it in the log but
 * are missing from its index, and count the subscriptions. */
static void
on_snapshot_loaded(struct shard *s)
{
	struct replay *p = &s->replay;
	const struct early_message *e;
	struct bk_shard_position indexed = index_open_end(s->index);
	bool has_had_messages = topics_floor(s->topics) != 0;
	uint32_t i;

	snapshot_loader_free(p->loader);
	p->loader = NULL;
	for (e = p->early; e < p->early + p->n_early; e++)
		if (topics_has(s->topics, e->topic) &&
		    pos_compare(e->pos, indexed) > 0)
			index_add(s->index, e->topic, e->id, e->pos, e->bytes);
	s->subscriptions = 0;
	for (i = topics_next(s->topics, 0); i != TOPIC_NONE;
	     i = topics_next(s->topics, i + 1)) {
		s->subscriptions += topics_at(s->topics, i)->nsubs;
		has_had_messages |= topics_at(s->topics, i)->last != 0;
	}
	if (!has_had_messages)
		s->marks.topics_valid = (struct bk_shard_position){0, 0};
}

static enum bk_status
apply_before_snapshot(struct shard *s, const struct record *r,
    struct bk_shard_position pos)
{
	enum bk_status status;

	if (r->type == REC_MSG) {
		s->observer->replay_skipped(s->observer_arg, pos);
		add_early(&s->replay, r, pos);
		return (BK_OK);
	}
	if (r->type == REC_DELAY) {
		delay_log_replay_early(s, r, pos);
		return (BK_OK);
	}
	if (r->type != REC_SNAP || pos_compare(pos, s->start.snapshot) < 0)
		return (BK_OK);
	s->checkpoint.size += r->body.len;
	status = snapshot_load(s->replay.loader, r);
	if (status != BK_OK || !r->last)
		return (status);
	on_snapshot_loaded(s);
	return (BK_OK);
}

static void
set_open(struct sub *sub, bool open)
{
	sub->flags = open ? SUB_OPEN : 0;
}

static enum bk_status
set_sub(struct shard *s, const struct record *r)
{
	struct sub *sub = topics_sub_find(s->topics, r->topic,
	    intern_find(s->hub->names, r->name));

	if (sub == NULL) {
		sub = topics_sub_add(s->topics, r->topic, r->name, r->id,
		    r->body);
		if (sub == NULL)
			return (BK_ENOMEM);
		sub->tries = r->open;
		s->subscriptions++;
	} else {
		if (topics_set_prefs(s->topics, sub, r->body) == -1)
			return (BK_ENOMEM);
		topics_set_consumed(s->topics, r->topic, sub, r->id);
	}
	set_open(sub, r->open);
	return (BK_OK);
}

/* Apply a record that removes an existing subscription (REC_UNSUB), opens or
 * closes it (REC_OPEN), or sets its consume position (REC_POS). */
static enum bk_status
change_sub(struct shard *s, const struct record *r)
{
	uint32_t name = intern_find(s->hub->names, r->name);
	struct sub *sub = topics_sub_find(s->topics, r->topic, name);
	struct job_list *l;

	if (sub == NULL)
		return (BK_EBADMETA);
	if (r->type == REC_UNSUB) {
		topics_sub_remove(s->topics, r->topic, name);
		s->subscriptions--;
	} else if (r->type == REC_OPEN) {
		set_open(sub, r->open);
		sub->tries = (uint8_t)r->tries;
		job_log_replay_tries(s, r, sub);
		return (BK_OK);
	} else {
		topics_set_consumed(s->topics, r->topic, sub, r->id);
		sub->tries = (sub->flags & SUB_OPEN) != 0;
		if ((l = shard_jobs(s, r->topic, name)) != NULL) {
			l->frontier = 0;
			jobs_prune(l, r->id);
			bk_id_set_trim(&l->skipped, r->id);
		}
	}
	return (BK_OK);
}

/* Remember the producer and sequence number of a replayed message, to detect
 * duplicates. A message from a remote region is recorded by the replication
 * code instead. */
static void
record_origin(struct shard *s, const struct record *r,
    struct bk_shard_position pos)
{
	bool is_remote = s->observer->replay_message(s->observer_arg, r, pos);

	if (is_remote || r->producer == 0)
		return;
	producers_record(s->producers, r->topic, r->producer, r->number, r->id,
	    r->time_ms);
}

static void
apply_message(struct shard *s, const struct record *r,
    struct bk_shard_position pos)
{
	topics_at(s->topics, r->topic)->last = r->id;
	if (r->time_ms > s->replay.latest_ms)
		s->replay.latest_ms = r->time_ms;
	index_add(s->index, r->topic, r->id, pos, r->body.len);
	record_origin(s, r, pos);
	if (topics_at(s->topics, r->topic)->has_policy)
		retention_record(s->retention, r->topic, r->id, r->time_ms,
		    r->body.len);
}

static void
apply_policy(struct shard *s, const struct record *r)
{
	struct retention_policy keep = {r->keep_age_ms, r->keep_bytes,
	    r->keep_count};

	topics_set_policy(s->topics, r->topic, &keep);
}

static bool
is_replication_state(const struct record *r)
{
	return (r->type == REC_REGION || r->type == REC_VECTOR ||
	    r->type == REC_BACKLOG);
}

static enum bk_status
apply(struct shard *s, const struct record *r, struct bk_shard_position pos)
{
	enum bk_status status;

	if (s->replay.lost.ledger != 0 &&
	    (status = salvage_record(s, r)) != BK_OK)
		return (status == BK_ENOENTRY ? BK_OK : status);
	if (r->type == REC_INDEX)
		return (index_apply(s->index, r, pos));
	if (r->type == REC_SNAP)
		/* Only the snapshot that the replay started from is loaded.
		 * Skip the pieces of any later one. */
		return (BK_OK);
	if (r->type == REC_TOPIC) {
		if (topics_put(s->topics, r->topic, r->name, r->id) == -1 ||
		    match_topic(s, r->topic) == -1)
			return (BK_ENOMEM);
		apply_policy(s, r);
		return (BK_OK);
	}
	if (r->type == REC_JOBS)
		return (job_log_replay(s, r));
	if (r->type == REC_PATTERN)
		return (match_replay(s, r));
	if (r->type == REC_DUE) {
		delays_end(&s->delays, delays_find(&s->delays, r->id));
		return (BK_OK);
	}
	if (is_replication_state(r))
		return (s->observer->replay_state(s->observer_arg, r));
	if (!topics_has(s->topics, r->topic))
		return (BK_EBADMETA);
	switch (r->type) {
	case REC_FORGET:
		/* Do not reuse the topic's number until two more snapshots have
		 * been written. The record may come from the deletion of a
		 * topic that was in use, which requires this delay; see
		 * delete.c. */
		watermarks_note_removal(s, r->topic);
		delays_forget_topic(&s->delays, r->topic);
		shard_forget_topic(s, r->topic);
		topics_hold(s->topics, r->topic);
		return (BK_OK);
	case REC_SUB:
		return (set_sub(s, r));
	case REC_UNSUB:
	case REC_OPEN:
	case REC_POS:
		return (change_sub(s, r));
	case REC_MSG:
		apply_message(s, r, pos);
		return (BK_OK);
	case REC_DELAY:
		return (delay_log_replay(s, r, pos));
	case REC_CANCEL:
		delay_log_cancel(s, r, &(uint64_t){0});
		return (BK_OK);
	case REC_KEEP:
		apply_policy(s, r);
		return (BK_OK);
	default:
		return (BK_EBADMETA);
	}
}

void
replay_entry(void *arg, const struct log_entry *entry)
{
	struct shard *s = arg;
	struct replay *p = &s->replay;
	struct entry_reader reader;
	struct record r;
	bool changed = false;

	if (p->status != BK_OK)
		return;
	p->offset += entry->payload.len;
	s->marks.head = entry->pos;
	if (entry->lost != 0) {
		if (p->loader == NULL)
			p->status = salvage_gap(s, entry);
		else if (pos_compare(entry->pos, s->start.snapshot) >= 0)
			p->status = LOG_LOST;
		return;
	}
	p->status = entry_open(&reader, entry->payload);
	while (p->status == BK_OK &&
	    (p->status = entry_next(&reader, &r)) == BK_OK) {
		changed |= p->loader == NULL && !is_replication_state(&r) &&
		    r.type != REC_JOBS && !match_is_saved(&r);
		p->status = p->loader != NULL ?
		    apply_before_snapshot(s, &r, entry->pos) :
		    apply(s, &r, entry->pos);
	}
	/* checkpoint.logged counts the log bytes that make the next snapshot
	 * due. Do not count the snapshot itself or the state saved directly
	 * after it. Otherwise every new owner of an unchanged shard would write
	 * another snapshot. */
	if (changed)
		s->checkpoint.logged += entry->payload.len;
	if (p->status == BK_ENOENTRY)
		p->status = BK_OK;
	else
		bk_log(BK_LOG_ERROR,
		    "shard %u: cannot replay ledger %u entry %u: %s",
		    claim_shard(s->claim), entry->pos.ledger, entry->pos.entry,
		    bk_status_text(p->status));
}

/* Return whether a message's ledger still exists. It may have been reclaimed
 * after the snapshot was written. */
static bool
is_still_stored(void *arg, uint32_t topic, const struct index_hit *hit,
    size_t bytes)
{
	(void)topic;
	(void)bytes;
	return (bk_shard_find(claim_at(arg), hit->pos.ledger) != NULL);
}

enum bk_status
replay_end(struct shard *s)
{
	enum bk_status status = s->replay.status;

	if (status == BK_OK && s->replay.loader != NULL)
		status = BK_EBADMETA;
	if (status == BK_OK && s->replay.lost.ledger != 0)
		s->loss_ms = shard_clock_ms(s);
	if (status == BK_OK) {
		index_prune(s->index, is_still_stored, s->claim);
		topics_jobs(s->topics)->changed = position_moved;
		topics_jobs(s->topics)->arg = s;
		job_log_replayed(s);
	}
	replay_fini(s);
	return (status);
}
