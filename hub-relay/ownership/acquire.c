/*
 * acquire.c - acquires and releases shards.
 *
 * To acquire a shard, the hub checks that the old owner is really gone, reads
 * the shard's metadata node, writes its own id there as the owner (claim.h) and
 * opens the shard. If any step fails, the node is read again, and slot_decide()
 * retries with exponential backoff.
 */
#include "base/log.h"
#include "hub-relay/ownership/ownership_impl.h"
#include "hub-relay/persistence/log.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PAUSE_MIN (100 * BK_MS)
#define PAUSE_MAX (5 * BK_SECOND)
#define AFTER_LOSS (30 * BK_SECOND)
#define ERROR_LIFETIME (30 * BK_SECOND)

/* Abandon an attempt to acquire a shard, and read the shard's metadata node
 * again. */
static void
abort_acquire(struct slot *s)
{
	s->ownership->ntaking--;
	s->state = SLOT_OTHER;
	slot_read(s);
}

static void
failed(struct slot *s, enum bk_status why)
{
	int64_t pause = PAUSE_MIN << (s->failures < 6 ? s->failures : 6);

	if (s->failures++ == 3)
		bk_log(BK_LOG_WARNING, "shard %u: cannot be served: %s",
		    slot_number(s), bk_status_text(why));
	s->not_before =
	    bk_clock_now() + (pause < PAUSE_MAX ? pause : PAUSE_MAX);
	slot_mark_checked(s);
	abort_acquire(s);
}

void
slot_set_error(struct slot *s, enum bk_status status, const char *text)
{
	if (!log_is_damage(status) && status != BK_EUNDECIDED)
		return;
	(void)snprintf(s->error, sizeof(s->error),
	    "shard %u: cannot be served: %s", slot_number(s),
	    text[0] != '\0' ? text : bk_status_brief(status));
	s->error_until = bk_clock_now() + ERROR_LIFETIME;
}

const char *
ownership_error(const struct ownership *o, uint32_t shard)
{
	const struct slot *s = &o->slots[shard];

	return (bk_clock_now() < s->error_until ? s->error : NULL);
}

/* Callbacks through which an open shard reports its events. */

static void
on_opened(void *arg, enum bk_status status)
{
	struct slot *s = arg;
	struct ownership *o = s->ownership;

	if (status != BK_OK) {
		slot_set_error(s, status, shard_error(s->shard));
		shard_free(s->shard);
		s->shard = NULL;
		o->unable_since = bk_clock_now();
		failed(s, status);
		return;
	}
	o->ntaking--;
	s->state = SLOT_OURS;
	bk_log(BK_LOG_DEBUG,
	    "shard %u: now served by this hub, in epoch %" PRIu64,
	    slot_number(s), s->epoch);
	s->failures = 0;
	s->error_until = 0;
	o->hub->counters.taken++;
	slot_changed(s);
	slot_mark_checked(s);
	o->events.settled(o->arg, slot_number(s));
	/* At most TAKING_MAX shards are acquired at a time. This acquisition
	 * has finished, so the hub may start acquiring another shard. */
	ownership_decide_all(o);
}

static void
on_lost(void *arg, enum bk_status status)
{
	struct slot *s = arg;
	struct ownership *o = s->ownership;

	shard_free(s->shard);
	s->shard = NULL;
	o->hub->counters.lost++;
	/* Log a lack of writable bookies only at debug level. It affects all
	 * shards, and monitor.c prints one warning for it. */
	bk_log(status == BK_ENOTENOUGH ? BK_LOG_DEBUG : BK_LOG_WARNING,
	    "shard %u: this hub lost ownership: %s", slot_number(s),
	    bk_status_text(status));
	if (status == BK_EFENCED)
		s->retake_after = bk_clock_now() + AFTER_LOSS;
	if (status == BK_EOUTCOME || status == BK_ETIMEOUT)
		o->unable_since = bk_clock_now();
	s->state = SLOT_OTHER;
	slot_changed(s);
	slot_read(s);
}

static void
on_drained(void *arg)
{
	struct slot *s = arg;

	s->ownership->events.drained(s->ownership->arg);
}

static const struct shard_events shard_events = {
    .opened = on_opened,
    .lost = on_lost,
    .drained = on_drained,
};

/* Functions that acquire a shard. */

static void
on_claimed(void *arg, enum bk_status status, struct claim *c)
{
	struct slot *s = arg;
	struct ownership *o = s->ownership;

	if (status != BK_OK) {
		s->claim = NULL;
		if (status == BK_EVERSION)
			abort_acquire(s);
		else
			failed(s, status);
		return;
	}
	(void)strlcpy(s->former,
	    strcmp(s->owner, o->self.id) == 0 ? "" : s->owner,
	    sizeof(s->former));
	slot_set_owner(s, o->self.id, claim_at(c)->epoch);
	s->claim = NULL;
	s->shard = shard_open(o->hub, c, &shard_events, s);
	if (s->shard == NULL) {
		claim_free(c);
		failed(s, BK_ENOMEM);
		return;
	}
	s->state = SLOT_OPENING;
	notify_former_owner(s);
}

static void
claim_now(struct slot *s, const struct bk_shard *at, int32_t version)
{
	struct ownership *o = s->ownership;

	s->claim = claim_take(o->tree, slot_number(s), at, version, o->self.id,
	    on_claimed, s);
}

static void
on_current(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct slot *s = arg;
	struct bk_shard at = {0};
	bool same;

	if (!ownership_end_call(s->ownership, status))
		return;
	if (status == BK_ENONODE && s->epoch == 0) {
		claim_now(s, &at, -1);
		return;
	}
	if (status == BK_OK)
		status = bk_shard_decode(reply->data, &at);
	if (status != BK_OK) {
		failed(s, status);
		return;
	}
	same = at.epoch == s->epoch && strcmp(at.owner, s->owner) == 0;
	if (same)
		claim_now(s, &at, reply->stat.version);
	else
		abort_acquire(s);
	bk_shard_fini(&at);
}

static void
read_current(struct slot *s)
{
	char path[BK_PATH_MAX + 1];

	(void)bk_shard_path(s->ownership->tree, slot_number(s), path);
	bk_pin(&s->ownership->pins);
	bk_meta_get(s->ownership->tree->meta, path, BK_NO_WATCH, on_current, s);
}

/* Handle the metadata store's answer to whether the shard's owner is still
 * registered. If the owner is registered, this hub's list of hubs was out of
 * date, and this hub must not take the shard. */
static void
on_owner(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct slot *s = arg;

	(void)reply;
	if (!ownership_end_call(s->ownership, status))
		return;
	if (status == BK_ENONODE)
		read_current(s);
	else
		failed(s, status == BK_OK ? BK_EHELD : status);
}

void
slot_take(struct slot *s)
{
	struct ownership *o = s->ownership;
	char path[BK_PATH_MAX + 1];

	s->state = SLOT_TAKING;
	o->ntaking++;
	bk_log(BK_LOG_DEBUG, "shard %u: taking ownership (previous owner: %s)",
	    slot_number(s), s->owner[0] != '\0' ? s->owner : "none");
	if (s->owner[0] == '\0' || strcmp(s->owner, o->self.id) == 0 ||
	    peers_state(o->peers, s->owner) == PEER_DEAD) {
		read_current(s);
		return;
	}
	(void)bk_hub_path(o->tree, s->owner, path);
	bk_pin(&o->pins);
	bk_meta_exists(o->tree->meta, path, BK_NO_WATCH, on_owner, s);
}

/* Functions that release a shard. */

static void
on_released(void *arg, enum bk_status status)
{
	struct slot *s = arg;
	struct ownership *o = s->ownership;

	shard_free(s->shard);
	s->shard = NULL;
	s->state = SLOT_OTHER;
	if (status == BK_OK) {
		o->hub->counters.released++;
		slot_set_owner(s, "", s->epoch);
	}
	slot_changed(s);
	slot_read(s);
	ownership_decide_all(o);
}

void
slot_release(struct slot *s)
{
	bk_log(BK_LOG_DEBUG, "shard %u: releasing ownership", slot_number(s));
	s->state = SLOT_LEAVING;
	slot_changed(s);
	shard_release(s->shard, on_released, s);
}

/* Stop serving a shard that another hub has taken. The shard would also stop
 * when its next log write failed, but stopping now redirects clients sooner. */
void
slot_lose(struct slot *s)
{
	struct ownership *o = s->ownership;

	bk_log(BK_LOG_WARNING,
	    "shard %u: another hub has taken ownership of this group of "
	    "topics; their clients will reconnect to that hub",
	    slot_number(s));
	o->hub->counters.lost++;
	s->retake_after = bk_clock_now() + AFTER_LOSS;
	if (s->state == SLOT_OPENING)
		o->ntaking--;
	slot_release(s);
}

void
slot_drop(struct slot *s)
{
	slot_unwatch(s);
	claim_free(s->claim);
	shard_free(s->shard);
	s->claim = NULL;
	s->shard = NULL;
}
