/*
 * watch.c - reads and watches the node of each shard in the metadata store.
 *
 * Thousands of nodes can change together, so a few fibers work through a queue
 * of the shards whose nodes must be read.
 */
#include "hub-relay/ownership/ownership_impl.h"
#include "meta/store/undecodable.h"

#include <assert.h>
#include <bsd/string.h>
#include <string.h>

#define PAUSE (200 * BK_MS)

static void
on_event(void *arg, enum bk_watch_event event, const char *path)
{
	struct slot *s = arg;

	(void)event;
	(void)path;
	s->watched = false;
	slot_read(s);
}

void
slot_unwatch(struct slot *s)
{
	bk_meta_unwatch(s->ownership->tree->meta, on_event, s);
}

void
slot_set_owner(struct slot *s, const char *owner, uint64_t epoch)
{
	bool changed = strcmp(s->owner, owner) != 0 || s->epoch != epoch;

	/* Remember which hub released the shard, if that is known. If the node
	 * has no owner and its epoch is unchanged, the last known owner
	 * released it. A new epoch means that some unknown hub owned the shard
	 * in between. */
	if (owner[0] != '\0' || epoch != s->epoch)
		s->released_by[0] = '\0';
	else if (s->owner[0] != '\0')
		(void)strlcpy(s->released_by, s->owner, sizeof(s->released_by));
	(void)strlcpy(s->owner, owner, sizeof(s->owner));
	s->epoch = epoch;
	if (changed)
		slot_changed(s);
}

/* Record the shard's owner and epoch, as read from the metadata store. The
 * epoch grows with each acquisition, so ignore the values if this hub already
 * knows a higher epoch. */
static void
apply_node(struct slot *s, const char *owner, uint64_t epoch)
{
	if (epoch < s->epoch)
		return;
	switch (s->state) {
	case SLOT_UNREAD:
		s->state = SLOT_OTHER;
		slot_set_owner(s, owner, epoch);
		break;
	case SLOT_OTHER:
		slot_set_owner(s, owner, epoch);
		break;
	case SLOT_OPENING:
	case SLOT_OURS:
		if (epoch > s->epoch) {
			slot_lose(s);
			slot_set_owner(s, owner, epoch);
		}
		break;
	case SLOT_TAKING:
	case SLOT_LEAVING:
		/* Do nothing now. The shard's metadata is read again after the
		 * acquisition or release has finished. */
		break;
	}
}

/* Read a shard's node, and watch it unless a watch is set. A shard without a
 * node has no owner. Return BK_EEXIST if the node has just been created. */
static enum bk_status
read_node(struct slot *s, struct bk_shard *shard)
{
	const struct bk_tree *tree = s->ownership->tree;
	const struct bk_watch watch = {on_event, s};
	bool sets_watch = !s->watched;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	(void)bk_shard_path(tree, slot_number(s), path);
	/* The flag is set before each call, so that an event during the call clears it. */
	s->watched = true;
	status = bk_node_get(tree->meta, path, sets_watch ? watch : BK_NO_WATCH,
	    &node);
	if (status == BK_ENONODE) {
		/* Unlike a read, this call sets a watch even on a missing node,
		 * so the hub learns when the node is created. */
		s->watched = sets_watch = true;
		status = bk_node_exists(tree->meta, path, watch, NULL);
		if (status == BK_OK || status == BK_ENONODE)
			return (status == BK_OK ? BK_EEXIST : BK_OK);
	}
	if (status != BK_OK) {
		if (sets_watch)
			s->watched = false;
		return (status);
	}
	status = bk_shard_decode(node.data, shard);
	bk_node_fini(&node);
	return (status);
}

static void
retry_later(struct slot *s)
{
	struct ownership *o = s->ownership;

	assert(s->reading);
	if (STAILQ_EMPTY(&o->failed))
		bk_timer_set(o->reread_timer, PAUSE);
	STAILQ_INSERT_TAIL(&o->failed, s, queue);
}

static void
report_unreadable(struct slot *s, enum bk_status status)
{
	struct ownership *o = s->ownership;

	bk_log_ratelimited(&o->unreadable, bk_clock_now(), BK_LOG_ERROR,
	    "shard %u: topics are unavailable, because the shard's "
	    "record in the metadata store cannot be read: %s",
	    slot_number(s), bk_status_text(status));
	slot_set_error(s, status, "");
	/* Do not let this unreadable shard delay the startup, because the other
	 * shards can be served. */
	if (o->registered)
		slot_mark_checked(s);
}

static void
refresh(struct slot *s)
{
	struct bk_shard shard = {0};
	enum bk_status status;

	assert(s->reading);
	do {
		s->again = false;
		if ((status = read_node(s, &shard)) == BK_OK)
			apply_node(s, shard.owner, shard.epoch);
		bk_shard_fini(&shard);
	} while (status == BK_EEXIST || (status == BK_OK && s->again));
	if (bk_is_undecodable(status))
		report_unreadable(s, status);
	if (status != BK_OK) {
		retry_later(s);
		return;
	}
	s->reading = false;
	slot_decide(s);
	if (s->state == SLOT_OTHER)
		s->ownership->events.settled(s->ownership->arg, slot_number(s));
}

static void
read_queued(void *arg)
{
	struct ownership *o = arg;
	struct slot *s;

	while (
	    !bk_fiber_cancelled() && (s = STAILQ_FIRST(&o->unread)) != NULL) {
		STAILQ_REMOVE_HEAD(&o->unread, queue);
		refresh(s);
	}
}

static void
queue_read(struct slot *s)
{
	struct ownership *o = s->ownership;
	size_t i = 0;

	assert(s->reading);
	while (i < READERS_MAX && o->readers[i] != NULL)
		i++;
	if (i < READERS_MAX &&
	    bk_fiber_start(o->hub->runtime->env, &o->readers[i], read_queued,
		o) != BK_OK)
		retry_later(s);
	else
		STAILQ_INSERT_TAIL(&o->unread, s, queue);
}

void
ownership_reread(void *arg)
{
	struct ownership *o = arg;
	struct slot *s = STAILQ_FIRST(&o->failed), *next;

	STAILQ_INIT(&o->failed);
	for (; s != NULL; s = next) {
		next = STAILQ_NEXT(s, queue);
		queue_read(s);
	}
}

void
slot_read(struct slot *s)
{
	s->again = true;
	if (s->reading)
		return;
	s->reading = true;
	queue_read(s);
}
