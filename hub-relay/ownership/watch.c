/* watch.c - reads and watches the node of each shard in the metadata store. */
#include "hub-relay/ownership/ownership_impl.h"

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

static void
on_paused(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct slot *s = arg;

	(void)reply;
	if (!ownership_end_call(s->ownership, status))
		return;
	s->reading = false;
	slot_read(s);
}

static void
finish_read(struct slot *s)
{
	s->reading = false;
	if (s->again) {
		slot_read(s);
		return;
	}
	slot_decide(s);
	if (s->state == SLOT_OTHER)
		s->ownership->events.settled(s->ownership->arg, slot_number(s));
}

/* Handle the result of bk_meta_exists(), which the hub calls after finding that
 * a shard has no metadata node. Unlike a read, that call sets a watch even on a
 * missing node, so the hub learns when the node is created. */
static void
on_exists(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct slot *s = arg;

	(void)reply;
	if (!ownership_end_call(s->ownership, status))
		return;
	s->watched = status == BK_OK || status == BK_ENONODE;
	if (status == BK_ENONODE)
		apply_node(s, "", 0);
	else
		s->again = true;
	finish_read(s);
}

static void
on_node(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct slot *s = arg;
	struct ownership *o = s->ownership;
	struct bk_shard shard;
	char path[BK_PATH_MAX + 1];

	if (!ownership_end_call(o, status))
		return;
	if (status == BK_ENONODE) {
		(void)bk_shard_path(o->tree, slot_number(s), path);
		bk_pin(&o->pins);
		bk_meta_exists(o->tree->meta, path,
		    (struct bk_watch){on_event, s}, on_exists, s);
		return;
	}
	if (status == BK_OK) {
		/* If this read set a watch on the node, record that in
		 * `watched`. Otherwise do not set the flag: the existing watch
		 * may have fired during the read, and a watch fires only
		 * once. */
		s->watched |= s->sets_watch;
		status = bk_shard_decode(reply->data, &shard);
	}
	if (status == BK_EBADMETA || status == BK_ENEWER) {
		bk_log_ratelimited(&o->unreadable, bk_clock_now(), BK_LOG_ERROR,
		    "shard %u: topics are unavailable, because the shard's "
		    "record in the metadata store cannot be read: %s",
		    slot_number(s), bk_status_text(status));
		slot_set_error(s, status, "");
		/* Do not let this unreadable shard delay the startup, because
		 * the other shards can be served. */
		if (o->registered)
			slot_mark_checked(s);
	}
	if (status != BK_OK) {
		bk_pin(&o->pins);
		bk_meta_pause(o->tree->meta, PAUSE, on_paused, s);
		return;
	}
	apply_node(s, shard.owner, shard.epoch);
	bk_shard_fini(&shard);
	finish_read(s);
}

void
slot_read(struct slot *s)
{
	char path[BK_PATH_MAX + 1];

	if (s->reading) {
		s->again = true;
		return;
	}
	s->reading = true;
	s->again = false;
	s->sets_watch = !s->watched;
	(void)bk_shard_path(s->ownership->tree, slot_number(s), path);
	bk_pin(&s->ownership->pins);
	bk_meta_get(s->ownership->tree->meta, path,
	    s->sets_watch ? (struct bk_watch){on_event, s} : BK_NO_WATCH,
	    on_node, s);
}
