/*
 * unused.c - removes topics without subscribers, delayed messages or a retention policy.
 *
 * Removal takes two steps. A topic is first marked as idle, and any use clears
 * the mark. The next snapshot then removes the topics that are still marked.
 *
 * Under heavy traffic, snapshots are frequent, and each one also marks the
 * unused topics. Under light traffic, a periodic check marks a topic once the
 * deduplication state of its publishers has expired, and cleanup.c then
 * requests a snapshot. If a removed topic is used again, it continues with
 * higher message ids; see topics_floor().
 *
 * A topic whose only subscribers come from patterns is removed too, once they
 * have received all its messages. Only the periodic check marks such a topic.
 * An earlier removal would discard the deduplication state, and the subscribers
 * could then receive a resent message twice. The same holds for the subscribers in
 * remote regions.
 */
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/topics/shard_topics.h"
#include "hub-relay/shard/upkeep/shard_upkeep.h"

#include "hub-relay/core/remote.h"
#include "hub-relay/persistence/copy_table.h"

#define CHECK_TICKS 60 /* seconds between checks for unused topics */
/* Removing idle topics requires writing a snapshot. If the last snapshot was
 * larger than SNAPSHOT_SMALL bytes, a new one is requested for this purpose
 * only when at least 1/SHARE of the topics are idle. */
#define SNAPSHOT_SMALL (64 << 10)
#define SHARE 16

static bool
is_unused(const struct topic *t)
{
	return (t->nsubs == 0 && t->attached == 0 && !t->has_policy);
}

static bool
is_removable(const struct shard *s, uint32_t topic)
{
	const struct topic *t = topics_at(s->topics, topic);

	if (delays_count(&s->delays, topic) > 0)
		return (false);
	return (is_unused(t) || (!t->has_policy && match_is_idle(s, topic)));
}

/* Return true if a topic must stay because a publisher may resend a message. A long
 * wait counts only if some subscriber could receive the duplicate. */
static bool
has_publishers(const struct shard *s, uint32_t topic)
{
	return (producers_any(s->producers, topic,
	    !is_unused(topics_at(s->topics, topic)) ||
		remotes_any(s->hub->remotes),
	    shard_retention_clock(s)));
}

/* Under heavy traffic, only unique ids and remote regions keep an unused topic. */
static bool
may_remove_unused(const struct shard *s, uint32_t topic, bool regular)
{
	if (regular && !remotes_any(s->hub->remotes))
		return (!producers_any_unique(s->producers, topic,
		    shard_retention_clock(s)));
	return (!has_publishers(s, topic));
}

static void
remove_topic(struct shard *s, uint32_t topic)
{
	(void)shard_put(s,
	    &(struct record){.type = REC_FORGET, .topic = topic});
	watermarks_note_removal(s, topic);
	shard_forget_topic(s, topic);
}

/* Return true if a remote region has yet to receive records of the topics that
 * are marked as idle. Those records identify topics by number, and removing a
 * topic would allow its number to be reused. */
static bool
is_needed_by_region(const struct shard *s)
{
	return (pos_compare(s->observer->retention_floor(s->observer_arg),
		    s->unused.end) < 0);
}

void
unused_remove(struct shard *s, bool regular)
{
	struct topic *t;

	if (is_needed_by_region(s) || transients_are_awaited(s))
		return;
	topics_age_holds(s->topics);
	watch_keep_topics(s);
	for (uint32_t i = topics_next(s->topics, 0); i != TOPIC_NONE;
	     i = topics_next(s->topics, i + 1)) {
		t = topics_at(s->topics, i);
		if (!is_unused(t) || delays_count(&s->delays, i) > 0) {
			if (t->idle && is_removable(s, i) &&
			    match_release(s, i))
				remove_topic(s, i);
		} else if (!t->idle) {
			t->idle = regular;
		} else if (may_remove_unused(s, i, regular)) {
			remove_topic(s, i);
		}
	}
}

void
unused_tick(struct shard *s)
{
	struct unused_topics *u = &s->unused;
	size_t idle = 0;
	struct topic *t;

	if (u->ticket != 0 && u->ticket <= log_stored(s->log)) {
		u->checked = s->marks.head;
		u->ticket = 0;
	}
	if (s->ticks % CHECK_TICKS != RECONNECT_TICKS || u->ticket != 0 ||
	    shard_is_waking(s))
		return;
	for (uint32_t i = topics_next(s->topics, 0); i != TOPIC_NONE;
	     i = topics_next(s->topics, i + 1)) {
		bool removable = is_removable(s, i);

		t = topics_at(s->topics, i);
		if (removable && !t->active && !has_publishers(s, i)) {
			t->idle = true;
			idle++;
		}
		t->active = !removable;
	}
	if (pos_compare(u->end, u->checked) < 0)
		u->end = u->checked;
	u->ticket = log_tickets(s->log);
	u->due = idle > 0 && !is_needed_by_region(s) &&
	    (s->checkpoint.size <= SNAPSHOT_SMALL ||
		idle * SHARE >= topics_count(s->topics));
}
