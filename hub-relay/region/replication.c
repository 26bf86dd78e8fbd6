/* replication.c - routes a shard's events to the parts of its replication. */
#include "hub-relay/region/replication_impl.h"

#include <stdlib.h>

static void *
create(struct shard *s, struct shard_parts parts)
{
	struct replication *rp = calloc(1, sizeof(*rp));

	if (rp == NULL)
		return (NULL);
	rp->shard = s;
	rp->hub = parts.hub;
	rp->claim = parts.claim;
	rp->log = parts.log;
	rp->topics = parts.topics;
	rp->marks = parts.marks;
	LIST_INIT(&rp->regions.all);
	LIST_INIT(&rp->feeds);
	LIST_INIT(&rp->follows);
	return (rp);
}

static void
destroy(void *arg)
{
	struct replication *rp = arg;

	feeds_end(rp, "the hub is shutting down");
	follows_end(rp);
	regions_fini(&rp->regions);
	bk_buf_fini(&rp->scratch);
	free(rp);
}

static enum bk_status
replay_state(void *arg, const struct record *r)
{
	struct replication *rp = arg;

	return (regions_load(&rp->regions, r));
}

static int
replay_message(void *arg, const struct record *r, struct bk_shard_place place)
{
	struct replication *rp = arg;
	struct far_region *f = regions_source(&rp->regions, r);
	struct bk_hub_message m;

	if (f == NULL) {
		hold_replayed(rp, place, r->time_ms);
		return (0);
	}
	if (bk_hub_message_decode(r->body, &m) == BK_OK &&
	    f->newest_ms < m.time_ms)
		f->newest_ms = m.time_ms;
	return (region_note(f, r->topic, r->number) == -1 ? -1 : 1);
}

static void
replay_skipped(void *arg, struct bk_shard_place place)
{
	struct replication *rp = arg;

	rp->published = place;
}

static void
opened(void *arg)
{
	struct replication *rp = arg;
	const struct far_region *f;

	/* A new topic must not inherit the remote ids of a topic that was lost. */
	LIST_FOREACH(f, &rp->regions.all, next)
		for (uint32_t i = 0; i < f->nlast; i++)
			if (!topics_has(rp->topics, i))
				regions_forget_topic(&rp->regions, i);
	hold_tick(rp);
}

static bool
reserves_producer(void *arg, uint64_t producer)
{
	const struct replication *rp = arg;

	return (regions_of(&rp->regions, producer) != NULL);
}

static int
put_vector(void *arg, uint32_t topic, struct bk_buf *out)
{
	const struct replication *rp = arg;

	return (regions_vector(&rp->regions, topic, out));
}

static void
topic_removed(void *arg, uint32_t topic)
{
	struct replication *rp = arg;

	regions_forget_topic(&rp->regions, topic);
}

static void
stored(void *arg, uint64_t ticket, struct bk_shard_place previous,
    const struct log_entry *entry)
{
	struct replication *rp = arg;

	if (entry->place.ledger != previous.ledger)
		rp->previous_end = previous;
	hold_stored(rp, ticket);
	feeds_stored(rp, previous, entry);
	follows_stored(rp, ticket);
}

static void
tick(void *arg)
{
	struct replication *rp = arg;

	if (!shard_is_stuck(rp->shard)) {
		hold_tick(rp);
		follows_tick(rp);
	}
	feeds_tick(rp);
}

static void
ended(void *arg, const char *why)
{
	struct replication *rp = arg;

	/* In an orderly release, save the sinks' positions for the next owner. */
	if (shard_is_serving(rp->shard) && !shard_is_stuck(rp->shard))
		follows_tick(rp);
	follows_end(rp);
	feeds_end(rp, why);
}

const struct shard_observer replication_observer = {
    .create = create,
    .destroy = destroy,
    .replay_state = replay_state,
    .replay_message = replay_message,
    .replay_skipped = replay_skipped,
    .opened = opened,
    .request = feed_request,
    .reserves_producer = reserves_producer,
    .publishing = hold_publish,
    .put_vector = put_vector,
    .interest_changed = follows_changed,
    .topic_removed = topic_removed,
    .stored = stored,
    .tick = tick,
    .save = hold_save,
    .retention_floor = hold_floor,
    .ended = ended,
};
