/*
 * fitness.c - decides whether this hub is fit to own shards.
 *
 * A hub that cannot reach an ack quorum of bookies accepts no shards, and gives up all
 * of its own if another hub keeps accepting shards. In a general outage no hub does,
 * so no shard moves.
 */
#include "base/log/log.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/ownership/ownership_impl.h"
#include "loop/rpc/rpc.h"

#include <string.h>
#include <sys/param.h>

/* After its writes have stalled for this many seconds, the hub accepts no shards. */
#define SLOW_TICKS 3
/* Give up a shard after its writes have stalled for this many seconds. The
 * limit is long enough for the writer to replace a dead bookie first. */
#define STALLED_TICKS 10
/* Seconds without a quorum after which the hub reports that it is cut off. */
#define OUTAGE_TICKS 3
/* Seconds for which another hub must accept shards before it gets this hub's. Two hubs
 * notice the start or the end of a general outage within less than this time. */
#define HANDOVER_TICKS 8
/* Seconds between the reconnections that requests cause. Each logs its failures. */
#define RECONNECT_TICKS 10
/* A dead bookie loses its registration well within this many seconds. */
#define PARTITION_TICKS 30
/* Seconds without a heartbeat after which the hub counts as unreachable. A frozen peer
 * counts as silent before that. */
#define UNREACHED_TICKS 6

#define SILENT_BOOKIES \
	"too few bookies respond to the hub; run 'bk-ledger status'"
#define SILENT_STORE \
	"the hub cannot reach the metadata store, which it needs to start serving or writing this topic; run 'bk-ledger status'"

static bool
has_failed_lately(const struct ownership *o)
{
	return (o->unable_since != 0 &&
	    bk_clock_now() - o->unable_since <= AFTER_FAILURE);
}

bool
ownership_has_bookies(const struct ownership *o)
{
	return (bookie_probe_has_quorum(o->bookies) && !o->is_partly_cut_off);
}

unsigned
ownership_bookie_outage(const struct ownership *o)
{
	const struct bk_runtime *r = o->hub->runtime;
	unsigned seconds = bookie_probe_outage(o->bookies);

	if (o->is_partly_cut_off)
		return (bookie_probe_longest_silence(o->bookies));
	if (bk_registry_count(r->registry) < (size_t)r->client.ack_quorum)
		return (0);
	return (seconds >= OUTAGE_TICKS ? seconds : 0);
}

bool
fitness_is_draining(const struct ownership *o)
{
	return (o->is_drained || o->unreached_ticks >= UNREACHED_TICKS);
}

bool
ownership_takes_shards(const struct ownership *o)
{
	return (o->left == NULL && !fitness_is_draining(o) && !o->is_stalled &&
	    ownership_has_bookies(o) && !has_failed_lately(o));
}

bool
fitness_allows(const struct slot *s)
{
	const struct ownership *o = s->ownership;
	bool is_from_peer = strcmp(s->released_by, o->self.id) != 0 &&
	    bk_hub_list_find(o->list, s->released_by) != NULL;

	/* No other hub takes a shard whose node names this hub. Even to release such a
	 * shard, this hub must claim it again. */
	if (ownership_has_bookies(o) || strcmp(s->owner, o->self.id) == 0)
		return (true);
	if (o->has_yielded || peers_accept_shards(o->peers))
		return (false);
	/* No hub can write, but this one may be able to deliver stored messages. */
	return (!peers_any(o->peers) ||
	    (bookie_probe_has_any(o->bookies) && !is_from_peer));
}

/* An outage explains the failures during it, so they delay nothing afterwards. */
void
fitness_restored(void *arg, unsigned outage)
{
	struct ownership *o = arg;

	if (o->has_yielded)
		bk_log(BK_LOG_INFO,
		    "the bookies respond again; accepting shards");
	o->has_yielded = false;
	if (outage >= OUTAGE_TICKS) {
		o->unable_since = 0;
		o->handover_ticks = 0;
		for (uint32_t i = 0; i < o->hub->region.nshards; i++) {
			struct slot *s = &o->slots[i];

			s->not_before = 0;
			s->spans_outage =
			    s->shard != NULL && shard_claim(s->shard) == NULL;
		}
	}
	ping_responder_set(&o->pings, ownership_takes_shards(o));
	ownership_decide_all(o);
	if (o->events.bookies_reached != NULL)
		o->events.bookies_reached(o->arg);
}

/* Failed probes lengthen the backoff of the connections. End it when a request arrives or
 * another hub recovers, because the outage may be over. */
static void
reconnect(struct ownership *o)
{
	const struct bk_runtime *r = o->hub->runtime;

	if (bookie_probe_outage(o->bookies) == 0)
		return;
	o->reconnect_wait = RECONNECT_TICKS;
	for (size_t i = 0; i < bk_registry_count(r->registry); i++)
		bk_rpc_reset_backoff(r->env,
		    bk_registry_at(r->registry, i)->id);
}

void
fitness_note_request(struct ownership *o)
{
	if (o->reconnect_wait == 0)
		reconnect(o);
}

void
ownership_bookies_changed(struct ownership *o)
{
	bookie_probe_update(o->bookies);
}

const char *
ownership_outage(const struct ownership *o)
{
	if (o->store_silence >= CUT_OFF_TICKS)
		return (SILENT_STORE);
	return (bookie_probe_outage(o->bookies) >= OUTAGE_TICKS ?
		SILENT_BOOKIES :
		NULL);
}

/* Tell the clients of a stalled shard the cause. */
static void
explain_stall(struct ownership *o, struct shard *shard, unsigned ticks)
{
	if (o->store_silence >= CUT_OFF_TICKS && !shard_has_ledger(shard)) {
		o->awaits_store = true;
		shard_explain_delay(shard, SILENT_STORE);
	} else if (ticks >= 2 * SLOW_TICKS) {
		shard_explain_delay(shard, SILENT_BOOKIES);
	}
}

static unsigned
stalled_ticks(const struct slot *s)
{
	return (s->state == SLOT_OURS ? shard_stalled_ticks(s->shard) : 0);
}

/* A hub learns from the metadata store or the bookies that it has lost a shard. If
 * neither responds, it believes the new owner, so that its publishers move there. */
static bool
is_superseded(const struct slot *s)
{
	return (ownership_is_disputed(s->ownership, slot_number(s)) &&
	    stalled_ticks(s) >= SLOW_TICKS);
}

/* A shard that is stuck while the store is silent may fail as soon as the store responds. */
static void
note_store_outage(struct slot *s)
{
	bool is_stuck = s->shard != NULL &&
	    (shard_claim(s->shard) == NULL || stalled_ticks(s) > 0);

	if (!is_stuck)
		s->spans_outage = false;
	else if (s->ownership->store_silence >= CUT_OFF_TICKS)
		s->spans_outage = true;
}

static void
check_stalls(struct ownership *o)
{
	unsigned n, longest = 0;

	o->awaits_store = false;
	for (uint32_t i = 0; i < o->hub->region.nshards; i++) {
		if ((n = stalled_ticks(&o->slots[i])) > 0)
			explain_stall(o, o->slots[i].shard, n);
		note_store_outage(&o->slots[i]);
		if (is_superseded(&o->slots[i]))
			shard_abandon(o->slots[i].shard);
		longest = MAX(longest, n);
	}
	o->is_stalled = longest >= SLOW_TICKS;
}

/* Return whether the hub cannot serve, open or release the shard without bookies. */
static bool
needs_bookies(const struct slot *s)
{
	return (s->state == SLOT_OURS || s->state == SLOT_OPENING ||
	    (s->state == SLOT_LEAVING && shard_has_ledger(s->shard)));
}

/* Give up all shards if the hub is cut off. If a quorum responds, give up only the shards
 * that are stuck on their own bookies. */
static void
hand_over(struct ownership *o)
{
	bool is_cut_off = ownership_bookie_outage(o) > 0;
	uint32_t n = 0;

	for (uint32_t i = 0; i < o->hub->region.nshards; i++) {
		struct slot *s = &o->slots[i];

		if (is_cut_off ? needs_bookies(s) :
				 stalled_ticks(s) >= STALLED_TICKS) {
			shard_abandon(s->shard);
			n++;
		}
	}
	if (n > 0 && !o->has_yielded)
		bk_log(BK_LOG_WARNING,
		    "bookies are not responding to this hub; releasing "
		    "%u shards to other hubs",
		    n);
	o->has_yielded = is_cut_off;
}

/* If no other hub can connect to this one, clients may fail too. A hub that this one can
 * connect to is then the better owner. */
static void
check_reachability(struct ownership *o)
{
	if (!o->pings.was_pinged || !peers_accept_directly(o->peers)) {
		o->unreached_ticks = 0;
	} else if (++o->unreached_ticks == UNREACHED_TICKS) {
		bk_log(BK_LOG_WARNING,
		    "no other hub can connect to this hub, so it releases its shards; check the firewall and --advertise");
		o->balanced = 0;
	}
}

static bool
has_failed_read(const struct ownership *o)
{
	for (uint32_t i = 0; i < o->hub->region.nshards; i++)
		if (o->slots[i].state == SLOT_OURS &&
		    shard_has_failed_read(o->slots[i].shard))
			return (true);
	return (false);
}

/* To open or read a shard, a hub needs the bookies that hold its log. A hub that has failed with a
 * shard therefore counts as cut off while it cannot reach a running bookie, unless no other
 * hub accepts shards. */
static void
check_partition(struct ownership *o, bool has_failed)
{
	bool was_cut_off = o->is_partly_cut_off;

	o->is_partly_cut_off = has_failed &&
	    bookie_probe_has_quorum(o->bookies) &&
	    bookie_probe_longest_silence(o->bookies) >= PARTITION_TICKS &&
	    peers_accept_shards(o->peers);
	if (was_cut_off && ownership_has_bookies(o))
		fitness_restored(o, PARTITION_TICKS);
}

static void
check_space(struct ownership *o)
{
	struct remotes *rs = o->hub->remotes;

	if (rs == NULL)
		return;
	rs->is_short_of_space =
	    bookie_probe_lacks_space(o->bookies, rs->needs_space_check);
	rs->needs_space_check = false;
}

void
fitness_tick(struct ownership *o)
{
	enum write_activity writes = WRITES_NONE;
	bool has_failed =
	    has_failed_lately(o) || has_failed_read(o) || o->is_partly_cut_off;

	if (o->reconnect_wait > 0)
		o->reconnect_wait--;
	check_stalls(o);
	if (!has_failed && o->hub->latency.store.count != o->entries_stored)
		writes = WRITES_STORED;
	else if (has_failed || o->is_stalled)
		writes = WRITES_FAILING;
	o->entries_stored = o->hub->latency.store.count;
	bookie_probe_tick(o->bookies, writes);
	check_space(o);
	check_partition(o, has_failed);
	check_reachability(o);
	if ((ownership_has_bookies(o) && !o->is_stalled) ||
	    !peers_accept_shards(o->peers))
		o->handover_ticks = 0;
	else if (++o->handover_ticks == 1)
		reconnect(o);
	else if (o->handover_ticks >= HANDOVER_TICKS && o->store_silence == 0)
		hand_over(o);
}
