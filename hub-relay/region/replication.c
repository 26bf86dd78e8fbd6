/*
 * replication.c - passes a shard's events to the modules that send its log to
 * remote regions, receive their messages, and retain the log for them.
 */
#include "hub-relay/region/replication_impl.h"

#include "base/xalloc.h"

#include <stdlib.h>

static void *
create(struct shard *s, struct shard_parts parts)
{
	struct replication *rp = xcalloc(1, sizeof(*rp));

	rp->shard = s;
	rp->hub = parts.hub;
	rp->claim = parts.claim;
	rp->log = parts.log;
	rp->topics = parts.topics;
	rp->marks = parts.marks;
	LIST_INIT(&rp->regions.all);
	LIST_INIT(&rp->sources);
	LIST_INIT(&rp->receivers);
	return (rp);
}

static void
destroy(void *arg)
{
	struct replication *rp = arg;

	repl_sources_end(rp, "the hub is shutting down");
	repl_receivers_end(rp);
	regions_fini(&rp->regions);
	repl_backlog_fini(&rp->backlog);
	bk_buf_fini(&rp->scratch);
	free(rp);
}

static enum bk_status
replay_state(void *arg, const struct record *r)
{
	struct replication *rp = arg;
	const struct region_state *f;
	enum bk_status status;

	if (r->type == REC_BACKLOG) {
		repl_backlog_load(&rp->backlog, r->body, rp->marks->head);
		return (BK_OK);
	}
	status = regions_load(&rp->regions, r);
	f = regions_find(&rp->regions, r->name);
	/* A region counts as lagging if it has not confirmed rp->published, the
	 * position of the last locally published message. The replay does not
	 * see that message if it precedes the snapshot, and rp->published is
	 * then unset. If the saved state says that the region was lagging, set
	 * rp->published to the current end of the log, so that the region still
	 * counts as lagging. */
	if (f != NULL && f->behind_ms != 0 && rp->published.ledger == 0)
		rp->published = rp->marks->head;
	return (status);
}

static bool
replay_message(void *arg, const struct record *r, struct bk_shard_position pos)
{
	struct replication *rp = arg;
	struct region_state *f = regions_source(&rp->regions, r);
	struct bk_hub_message m;

	if (f == NULL) {
		repl_retention_replayed(rp, pos, r);
		return (false);
	}
	if (bk_hub_message_decode(r->body, &m) == BK_OK &&
	    f->newest_ms < m.time_ms)
		f->newest_ms = m.time_ms;
	region_record(f, r->topic, r->number);
	return (true);
}

static void
replay_skipped(void *arg, struct bk_shard_position pos)
{
	struct replication *rp = arg;

	rp->published = pos;
}

static void
opened(void *arg)
{
	struct replication *rp = arg;
	const struct region_state *f;

	/* For each topic number, the shard remembers the newest message id
	 * received from each remote region. Clear the ids of topics that no
	 * longer exist, so that a new topic with the same number does not
	 * inherit them. */
	LIST_FOREACH(f, &rp->regions.all, next)
		for (uint32_t i = 0; i < f->nlast; i++)
			if (!topics_has(rp->topics, i))
				regions_forget_topic(&rp->regions, i);
	repl_retention_tick(rp);
}

static bool
reserves_producer(void *arg, uint64_t producer)
{
	const struct replication *rp = arg;

	return (regions_by_producer(&rp->regions, producer) != NULL);
}

static void
put_vector(void *arg, uint32_t topic, struct bk_buf *out)
{
	const struct replication *rp = arg;

	regions_vector(&rp->regions, topic, out);
}

static void
topic_removed(void *arg, uint32_t topic)
{
	struct replication *rp = arg;

	regions_forget_topic(&rp->regions, topic);
}

static void
stored(void *arg, uint64_t ticket, struct bk_shard_position previous,
    const struct log_entry *entry)
{
	struct replication *rp = arg;

	if (entry->pos.ledger != previous.ledger)
		rp->previous_end = previous;
	repl_retention_stored(rp, ticket, entry);
	repl_sources_stored(rp, previous, entry);
	repl_receivers_stored(rp, ticket);
}

static void
tick(void *arg)
{
	struct replication *rp = arg;

	if (!shard_is_read_only(rp->shard)) {
		repl_retention_tick(rp);
		repl_receivers_tick(rp);
	}
	repl_sources_tick(rp);
}

static void
ended(void *arg, const char *why)
{
	struct replication *rp = arg;

	/* If the shard is being released normally, save how far it has read
	 * each remote log. The shard's next owner resumes from there. */
	if (shard_is_serving(rp->shard) && !shard_is_read_only(rp->shard))
		repl_receivers_tick(rp);
	repl_receivers_end(rp);
	repl_sources_end(rp, why);
}

const struct shard_observer replication_observer = {
    .create = create,
    .destroy = destroy,
    .replay_state = replay_state,
    .replay_message = replay_message,
    .replay_skipped = replay_skipped,
    .opened = opened,
    .request = repl_source_request,
    .reserves_producer = reserves_producer,
    .publishing = repl_retention_publish,
    .put_vector = put_vector,
    .interest_changed = repl_receivers_changed,
    .pattern_changed = repl_receivers_pattern_changed,
    .topic_removed = topic_removed,
    .stored = stored,
    .tick = tick,
    .save = repl_retention_save,
    .retention_floor = repl_retention_floor,
    .ended = ended,
};
