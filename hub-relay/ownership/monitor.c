/*
 * monitor.c - checks once a second whether the hub can reach the metadata store
 * and other hubs, and whether bookies accept the writes of its shards.
 *
 * The check of the metadata store also looks for the node with which "bk-ledger
 * compact" asks this hub to free log space; see bk_hub_request_path().
 */
#include "base/log/log.h"
#include "hub-relay/ownership/ownership_impl.h"
#include "hub-relay/persistence/ledger.h"

#include <malloc.h>
#include <string.h>

#define TRIM_TICKS 10
/* Seconds to wait before warning that shards are read-only or lack copies, since
 * bookies may return quickly. */
#define READ_ONLY_TICKS 3
/* Time between checks of whether a request to reclaim space is complete. */
#define REQUEST_POLL (20 * BK_MS)
/* ZooKeeper's client disconnects after two thirds of the session timeout without a
 * response. When an upload fills a narrow link, that time must cover both the link's
 * queue and the pause between two checks, so a second check runs between the ticks. */
#define ZOOKEEPER_POLL (OWNERSHIP_TICK / 2)
#define TOO_FEW_BOOKIES "too few writable bookies"
#define SILENT_STORE "the metadata store does not respond"

void
ownership_reclaim(struct ownership *o)
{
	orphans_scan(o);
	for (uint32_t i = 0; i < o->hub->region.nshards; i++)
		if (o->slots[i].state == SLOT_OURS)
			shard_reclaim(o->slots[i].shard);
}

int64_t
ownership_next_wakeup(const struct ownership *o, int64_t recent_ms)
{
	int64_t first = INT64_MAX, next;

	for (uint32_t i = 0; i < o->hub->region.nshards; i++)
		if (o->slots[i].state == SLOT_OURS &&
		    (next = shard_next_wakeup(o->slots[i].shard, recent_ms)) <
			first)
			first = next;
	return (first);
}

bool
ownership_is_reclaiming(const struct ownership *o)
{
	for (uint32_t i = 0; i < o->hub->region.nshards; i++)
		if (o->slots[i].state == SLOT_OURS &&
		    shard_is_reclaiming(o->slots[i].shard))
			return (true);
	return (false);
}

void
ownership_on_request(void *arg, enum bk_watch_event event, const char *path)
{
	struct ownership *o = arg;

	(void)path;
	if (event == BK_WATCH_CREATED)
		bk_event_signal(&o->probe_due);
}

/* Handle the metadata node that asks this hub to free log space. Start freeing
 * space unless *started is true, and return whether that work is done. */
static bool
serve_request(struct ownership *o, bool *started)
{
	if (!*started && o->ntaking == 0) {
		*started = true;
		ownership_reclaim(o);
	}
	return (*started && !ownership_is_reclaiming(o));
}

/* A ledger on the ack quorum lists an absent bookie. Allow such ledgers only if
 * the cluster has one. Otherwise the shards of a cluster that is too small would
 * fail at each write, instead of being read-only. */
static void
check_cluster_size(struct hub *hub)
{
	struct bk_client *c = &hub->runtime->client;
	struct bk_ledger_params p = ledger_params(c);
	enum bk_status status;

	p.allow_degraded = hub->allow_degraded;
	if (!p.allow_degraded ||
	    ledger_bookies_writable(c) < bk_ledger_params_needed(&p))
		return;
	status = bk_writer_check_ensemble(c, &p);
	if (status == BK_OK || status == BK_ENOTENOUGH)
		c->allow_degraded = status == BK_OK;
}

void
ownership_probe(void *arg)
{
	struct ownership *o = arg;
	const struct bk_watch watch = {ownership_on_request, o};
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	bool started = false;
	int64_t pause = BK_FOREVER;

	(void)bk_hub_request_path(o->tree, o->self.id, path);
	while (bk_event_wait(o->hub->runtime->env, &o->probe_due, pause) !=
	    BK_ECANCELED) {
		pause = o->hub->runtime->local ? BK_FOREVER : ZOOKEEPER_POLL;
		status = bk_node_exists(o->tree->meta, path, watch, NULL);
		if (status != BK_OK && status != BK_ENONODE)
			continue;
		o->store_responded = true;
		ownership_balance(o, bk_clock_now());
		check_cluster_size(o->hub);
		if (bk_fiber_cancelled())
			return;
		if (status == BK_OK && !serve_request(o, &started)) {
			pause = REQUEST_POLL;
			continue;
		}
		started = false;
		/* If the deletion fails, the next check finds the node again. */
		if (status == BK_OK)
			(void)bk_node_remove(o->tree->meta, path,
			    BK_ANY_VERSION);
	}
}

/* Detect that neither the metadata store nor any other hub responds. The time
 * without a response is counted in calls of this function, not by the clock.
 * Time during which this process was suspended therefore does not count. */
static void
check_connectivity(struct ownership *o)
{
	bool responded = peers_responded(o->peers) || o->store_responded,
	     cut_off;

	o->silence = responded || !peers_any(o->peers) ? 0 : o->silence + 1;
	o->store_silence = o->store_responded ? 0 : o->store_silence + 1;
	o->store_responded = false;
	cut_off = o->silence >= CUT_OFF_TICKS;
	if (cut_off == o->is_cut_off)
		return;
	o->is_cut_off = cut_off;
	if (cut_off) {
		bk_log(BK_LOG_WARNING,
		    "cannot reach the metadata store or any other hub; "
		    "disconnecting subscribers");
		o->events.cut_off(o->arg);
	} else {
		bk_log(BK_LOG_INFO,
		    "the metadata store or another hub is reachable again");
		ownership_notify_all(o, NULL);
	}
}

/* Log once when shards become read-only, and once when all are writable
 * again. */
static void
check_writable(struct ownership *o)
{
	const struct bk_client *c = &o->hub->runtime->client;
	uint32_t i, ours = 0, read_only = 0;

	for (i = 0; i < o->hub->region.nshards; i++) {
		if (o->slots[i].state != SLOT_OURS)
			continue;
		ours++;
		read_only += shard_is_read_only(o->slots[i].shard);
	}
	if (ours == 0)
		/* The hub serves no shard, perhaps because it is reopening them
		 * all. It cannot tell whether bookies are writable, so it logs
		 * nothing. */
		return;
	if (read_only > 0 && c->candidates.need != NULL)
		c->candidates.need(c->candidates.arg);
	o->read_only = read_only > 0 ? o->read_only + 1 : 0;
	if (!o->read_only_logged && o->read_only >= READ_ONLY_TICKS) {
		o->read_only_logged = true;
		bk_log(BK_LOG_WARNING,
		    "too few writable bookies; topics are read-only "
		    "until enough bookies run and have disk space");
	} else if (o->read_only_logged && read_only == 0) {
		o->read_only_logged = false;
		bk_log(BK_LOG_INFO,
		    "enough writable bookies: topics can be written again");
	}
}

/* Log once when messages start to get fewer copies than the write quorum, and
 * once when that ends. */
static void
check_degraded(struct ownership *o)
{
	const struct bk_client *c = &o->hub->runtime->client;
	int writable = ledger_bookies_writable(c);

	if (writable >= c->ensemble_size) {
		if (o->degraded >= READ_ONLY_TICKS)
			bk_log(BK_LOG_INFO,
			    "enough writable bookies: messages get all their copies again");
		o->degraded = 0;
	} else if (writable >= ledger_bookies_needed(c) &&
	    o->degraded < READ_ONLY_TICKS && ++o->degraded == READ_ONLY_TICKS) {
		bk_log(BK_LOG_WARNING,
		    "only %d of %d bookies are writable; continuing on the ack quorum, and repair adds the missing copies later",
		    writable, c->ensemble_size);
	}
}

/* Return why the shards that this hub should serve cannot store messages, or
 * NULL if they can. */
static const char *
shards_problem(const struct ownership *o)
{
	bool serves = false, has_ledger = false;

	for (uint32_t i = 0; i < o->hub->region.nshards; i++) {
		const struct slot *s = &o->slots[i];

		if (s->state == SLOT_OURS) {
			if (shard_is_read_only(s->shard))
				return (TOO_FEW_BOOKIES);
			serves = true;
			has_ledger |= shard_has_ledger(s->shard);
		} else if (s->failures > 0 &&
		    (s->owner[0] == '\0' ||
			strcmp(s->owner, o->self.id) == 0)) {
			return ("a shard cannot be opened");
		}
	}
	if (o->store_silence >= CUT_OFF_TICKS && !has_ledger &&
	    (serves || !peers_any(o->peers)))
		return (SILENT_STORE);
	return (NULL);
}

const char *
ownership_problem(const struct ownership *o)
{
	const struct bk_client *c = &o->hub->runtime->client;

	if (o->is_cut_off)
		return ("neither the store nor another hub is heard");
	if (o->awaits_store)
		return (SILENT_STORE);
	if (o->is_stalled || ownership_bookie_outage(o) > 0)
		return ("bookies do not answer");
	if (ledger_bookies_writable(c) < c->ack_quorum)
		return (TOO_FEW_BOOKIES);
	return (shards_problem(o));
}

/* Return freed heap memory to the system after a burst of traffic, because
 * glibc would keep it. Repeat that once a second for TRIM_TICKS seconds,
 * because some buffers are freed later. */
static void
trim_heap(struct ownership *o)
{
	if (o->hub->trim_due)
		o->trim_ticks = TRIM_TICKS;
	o->hub->trim_due = false;
	if (o->trim_ticks == 0)
		return;
	o->trim_ticks--;
#ifdef __GLIBC__
	(void)malloc_trim(0);
#endif
}

void
ownership_tick(void *arg)
{
	struct ownership *o = arg;
	uint32_t i;

	bk_timer_set(o->timer, OWNERSHIP_TICK);
	bk_event_signal(&o->probe_due);
	check_connectivity(o);
	for (i = 0; i < o->hub->region.nshards; i++) {
		struct slot *s = &o->slots[i];

		if (s->state == SLOT_OURS)
			shard_tick(s->shard);
		if (s->former[0] != '\0' &&
		    peers_state(o->peers, s->former) != PEER_ALIVE &&
		    peers_state(o->peers, s->former) != PEER_SILENT)
			s->former[0] = '\0';
	}
	trim_heap(o);
	check_writable(o);
	check_degraded(o);
	fitness_tick(o);
	ping_responder_set(&o->pings, ownership_takes_shards(o));
	orphans_tick(o);
	store_clock_tick(o);
	if (o->events.tick != NULL)
		o->events.tick(o->arg);
	ownership_decide_all(o);
}
