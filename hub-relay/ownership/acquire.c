/*
 * acquire.c - acquires and releases shards.
 *
 * To acquire a shard, the hub checks that the old owner is really gone, reads
 * the shard's metadata node, writes its own id there as the owner (claim.h) and
 * opens the shard. If any step fails, the node is read again, and slot_decide()
 * retries with exponential backoff.
 */
#include "base/backoff.h"
#include "base/log/log.h"
#include "hub-relay/ownership/ownership_impl.h"
#include "hub-relay/persistence/cache.h"
#include "hub-relay/persistence/log.h"

#include <assert.h>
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
	assert(s->ownership->ntaking > 0 && s->shard == NULL);
	s->ownership->ntaking--;
	s->state = SLOT_OTHER;
	slot_read(s);
}

static void
failed(struct slot *s, enum bk_status why)
{
	if (s->failures++ == 3)
		bk_log(BK_LOG_WARNING, "shard %u: cannot be served: %s",
		    slot_number(s), bk_status_text(why));
	s->not_before =
	    bk_clock_now() + bk_backoff(&s->backoff, PAUSE_MIN, PAUSE_MAX);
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

/* Count a step in opening a shard as progress for all shards, because the others may be
 * waiting for their turn or for bandwidth. */
static void
note_progress(const struct slot *s)
{
	struct hub *hub = s->ownership->hub;

	if (slot_is_coming(s))
		cache_load(hub->cache)->moved_at = bk_now(hub->runtime->env);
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
		/* A damaged log says nothing about this hub. */
		if (!log_is_damage(status) && !s->spans_outage)
			o->unable_since = bk_clock_now();
		failed(s, status);
		return;
	}
	note_progress(s);
	o->ntaking--;
	s->state = SLOT_OURS;
	s->spans_outage = false;
	bk_log(BK_LOG_DEBUG,
	    "shard %u: now served by this hub, in epoch %" PRIu64,
	    slot_number(s), s->epoch);
	s->failures = 0;
	s->backoff = 0;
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
	s->lost_at = bk_clock_now();
	o->hub->counters.lost++;
	/* Log a lack of bookies only at debug level. It affects all shards, and
	 * the hub prints one warning for it. */
	bk_log(status == BK_ENOTENOUGH || o->has_yielded ? BK_LOG_DEBUG :
							   BK_LOG_WARNING,
	    "shard %u: this hub lost ownership: %s", slot_number(s),
	    bk_status_text(status));
	if (status == BK_EFENCED)
		s->retake_after = bk_clock_now() + AFTER_LOSS;
	if ((status == BK_EOUTCOME || status == BK_ETIMEOUT) &&
	    !s->spans_outage)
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

/* Return BK_EHELD if the shard's owner is still registered and not known to be
 * dead. This hub's list of hubs was then out of date. */
static enum bk_status
check_owner_gone(const struct slot *s)
{
	const struct ownership *o = s->ownership;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	if (s->owner[0] == '\0' || strcmp(s->owner, o->self.id) == 0 ||
	    peers_state(o->peers, s->owner) == PEER_DEAD)
		return (BK_OK);
	(void)bk_hub_path(o->tree, s->owner, path);
	status = bk_node_exists(o->tree->meta, path, BK_NO_WATCH, NULL);
	if (status == BK_ENONODE)
		return (BK_OK);
	return (status == BK_OK ? BK_EHELD : status);
}

/* Claim the shard. Return BK_EVERSION if its owner has changed since this hub
 * decided to take it. */
static enum bk_status
claim_slot(const struct slot *s, struct claim **c)
{
	const struct ownership *o = s->ownership;
	int32_t version = -1;
	struct bk_age_clock clock;
	struct bk_shard at;
	enum bk_status status =
	    bk_shard_read(o->tree, slot_number(s), &at, &version);

	if (status == BK_ENONODE && s->epoch == 0)
		status = BK_OK;
	else if (status == BK_OK &&
	    (at.epoch != s->epoch || strcmp(at.owner, s->owner) != 0))
		status = BK_EVERSION;
	if (status == BK_OK && (status = store_clock_read(o, &clock)) == BK_OK)
		status = claim_take(o->tree, slot_number(s), &at, version,
		    o->self.id, c);
	if (status == BK_OK &&
	    (status = store_clock_set_jumps(s->ownership, &clock, *c)) != BK_OK)
		claim_free(*c);
	bk_shard_fini(&at);
	return (status);
}

static void
open_shard(struct slot *s, struct claim *c)
{
	struct ownership *o = s->ownership;

	assert(s->state == SLOT_TAKING && claim_at(c)->epoch > s->epoch);
	(void)strlcpy(s->former,
	    strcmp(s->owner, o->self.id) == 0 ? "" : s->owner,
	    sizeof(s->former));
	slot_set_owner(s, o->self.id, claim_at(c)->epoch);
	s->shard = shard_open(o->hub, c, &shard_events, s);
	s->state = SLOT_OPENING;
	s->spans_outage = false;
	note_progress(s);
	notify_former_owner(s);
}

static void
take(void *arg)
{
	struct slot *s = arg;
	enum bk_status status;
	struct claim *c = NULL;

	assert(s->state == SLOT_TAKING && s->shard == NULL);
	status = check_owner_gone(s);
	if (status == BK_OK)
		status = claim_slot(s, &c);
	if (status == BK_OK)
		open_shard(s, c);
	if (status == BK_EVERSION)
		abort_acquire(s);
	else if (status != BK_OK && status != BK_ECANCELED)
		failed(s, status);
}

void
slot_take(struct slot *s)
{
	struct ownership *o = s->ownership;

	assert(s->state == SLOT_OTHER);
	s->state = SLOT_TAKING;
	o->ntaking++;
	bk_log(BK_LOG_DEBUG, "shard %u: taking ownership (previous owner: %s)",
	    slot_number(s), s->owner[0] != '\0' ? s->owner : "none");
	if (bk_fiber_start(o->hub->runtime->env, &s->taker, take, s) != BK_OK)
		failed(s, BK_ENOMEM);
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
	assert(s->shard != NULL);
	bk_log(BK_LOG_DEBUG, "shard %u: releasing ownership", slot_number(s));
	store_clock_hand_over(s->ownership);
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
	bk_fiber_cancel(&s->taker);
	shard_free(s->shard);
	s->shard = NULL;
}
