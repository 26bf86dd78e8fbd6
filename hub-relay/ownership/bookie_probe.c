/*
 * bookie_probe.c - probes the bookies with a request to sync a nonexistent
 * ledger to disk (BookKeeper's force request).
 *
 * The request causes no disk I/O. A bookie permits it only for clients that may
 * add entries, so the response shows whether the hub may write. A hub that stores
 * entries, or whose slow transfers make progress, needs no probes.
 */
#include "hub-relay/ownership/bookie_probe.h"

#include "base/xalloc.h"

#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT (10 * BK_SECOND)
#define PROBE_TICKS 2 /* the interval between probes while a quorum responds */
/* A bookie no longer counts after this many ticks of failures or stalls. */
#define SILENT_TICKS 3
#define SPACE_TICKS 10 /* the interval between queries for disk space */
#define STALL_MIN (500 * BK_MS)
#define PROGRESS_MEMORY (2 * BK_SECOND)

struct target {
	LIST_ENTRY(target) link;
	struct bookie_probe *probe;
	struct bk_peer *peer;
	uint64_t ticket;        /* the outstanding probe, or 0 */
	enum bk_status failure; /* of the latest probe, or BK_OK */
	unsigned silence;       /* in ticks */
	bool is_writable, is_on_demand;
	uint64_t space_ticket; /* the outstanding query for disk space, or 0 */
	bool lacks_space;
	char id[];
};

struct bookie_probe {
	const struct bk_client *client;
	const struct bk_registry *registry;
	bookie_probe_cb *reached;
	void *arg;
	LIST_HEAD(, target) targets;
	unsigned ticks, outage;
	bool has_quorum, has_any;
};

/* Read-only bookies count only if too few are writable. All hubs are then limited to
 * reading, so none is a better owner than this one. */
static void
evaluate(struct bookie_probe *p)
{
	int needed = p->client->ack_quorum, writable = 0, responding = 0,
	    usable = 0;
	bool had_quorum = p->has_quorum;
	unsigned outage = p->outage;
	const struct target *t;

	LIST_FOREACH(t, &p->targets, link) {
		writable += t->is_writable;
		responding += t->silence < SILENT_TICKS;
		usable += t->is_writable && t->silence < SILENT_TICKS;
	}
	p->has_any = responding > 0;
	p->has_quorum = (writable >= needed ? usable : responding) >= needed;
	if (p->has_quorum && !had_quorum) {
		p->outage = 0;
		p->reached(p->arg, outage);
	}
}

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct target *t = arg;

	t->ticket = 0;
	switch (resp->status) {
	case BK_EUNREACHABLE:
	case BK_ETIMEOUT:
	case BK_EPROTO:
	case BK_ETLS:
	case BK_ESASL:
	case BK_EACCESS:
		t->failure = resp->status;
		break;
	/* Any other status shows that the bookie is reachable and has not
	 * denied access. For example, older Apache bookies reject the probe as
	 * an unknown request. */
	default:
		t->failure = BK_OK;
		t->silence = 0;
		evaluate(t->probe);
		break;
	}
}

static void
send_probe(struct target *t)
{
	const struct bk_request force = {.op = BK_OP_FORCE,
	    .ledger_id = INT64_MAX};
	struct bk_env *env = t->probe->client->env;

	if (t->ticket != 0)
		return;
	t->ticket =
	    env->ops->send(env, t->peer, &force, TIMEOUT, on_response, t);
}

/* Count a tick of silence, and send a probe if one is due. Unless the quorum is in doubt,
 * a busy bookie gets none, because the response would postpone the timeouts of its other
 * requests. A bookie that starts on demand is allowed to exit. */
static void
check_target(struct target *t, enum write_activity writes)
{
	const struct bookie_probe *p = t->probe;
	struct bk_env *env = p->client->env;
	int64_t stalled = t->ticket != 0 ?
	    env->ops->stalled(env, t->ticket) :
	    bk_flow_of(env, t->peer, BK_UPLOAD).stalled;
	bool may_rest = t->is_on_demand && writes == WRITES_NONE;

	if (t->failure != BK_OK || stalled >= STALL_MIN)
		t->silence++;
	if (stalled == 0 &&
	    (t->silence > 0 || (p->ticks % PROBE_TICKS == 0 && !may_rest)))
		send_probe(t);
}

static bool
has_slow_progress(struct bk_env *env)
{
	int64_t at = bk_flow_of(env, NULL, BK_DOWNLOAD).sampled_at;

	return (at != 0 && bk_now(env) - at < PROGRESS_MEMORY);
}

void
bookie_probe_tick(struct bookie_probe *p, enum write_activity writes)
{
	bool is_slow = has_slow_progress(p->client->env);
	struct target *t;

	p->ticks++;
	LIST_FOREACH(t, &p->targets, link)
		if (writes == WRITES_STORED)
			t->silence = 0;
		else if (!is_slow)
			check_target(t, writes);
	bookie_probe_update(p);
	if (!p->has_quorum && !is_slow)
		p->outage++;
}

static void
remove_target(struct target *t)
{
	bk_env_cancel(t->probe->client->env, &t->ticket);
	bk_env_cancel(t->probe->client->env, &t->space_ticket);
	LIST_REMOVE(t, link);
	free(t);
}

/* Return the target with this id, which is added if needed, or NULL. */
static struct target *
find_target(struct bookie_probe *p, const char *id)
{
	struct bk_env *env = p->client->env;
	size_t size = strlen(id) + 1;
	struct bk_peer *peer = env->ops->peer(env, id);
	struct target *t;

	LIST_FOREACH(t, &p->targets, link)
		if (t->peer == peer)
			return (t);
	if (peer == NULL)
		return (NULL);
	t = xcalloc(1, sizeof(*t) + size);
	t->probe = p;
	t->peer = peer;
	t->silence = SILENT_TICKS;
	memcpy(t->id, id, size);
	LIST_INSERT_HEAD(&p->targets, t, link);
	return (t);
}

void
bookie_probe_update(struct bookie_probe *p)
{
	struct target *t, *next;

	LIST_FOREACH_SAFE(t, &p->targets, link, next)
		if (bk_registry_find(p->registry, t->id) == NULL)
			remove_target(t);
	for (size_t i = 0; i < bk_registry_count(p->registry); i++) {
		const struct bk_bookie_info *b = bk_registry_at(p->registry, i);

		if ((t = find_target(p, b->id)) == NULL)
			continue;
		t->is_writable = b->writable;
		t->is_on_demand = b->is_persistent;
	}
	evaluate(p);
	if (!p->has_quorum)
		LIST_FOREACH(t, &p->targets, link)
			send_probe(t);
}

struct bookie_probe *
bookie_probe_new(const struct bk_client *client,
    const struct bk_registry *registry, bookie_probe_cb *reached, void *arg)
{
	struct bookie_probe *p = xcalloc(1, sizeof(*p));

	p->client = client;
	p->registry = registry;
	p->reached = reached;
	p->arg = arg;
	bookie_probe_update(p);
	return (p);
}

void
bookie_probe_free(struct bookie_probe *p)
{
	struct target *t, *next;

	if (p == NULL)
		return;
	LIST_FOREACH_SAFE(t, &p->targets, link, next)
		remove_target(t);
	free(p);
}

bool
bookie_probe_has_quorum(const struct bookie_probe *p)
{
	return (p->has_quorum);
}

unsigned
bookie_probe_outage(const struct bookie_probe *p)
{
	return (p->outage);
}

bool
bookie_probe_has_any(const struct bookie_probe *p)
{
	return (p->has_any);
}

static void
on_space(void *arg, const struct bk_response *resp)
{
	const unsigned both = BK_RESP_TOTAL | BK_RESP_FREE;
	struct target *t = arg;

	t->space_ticket = 0;
	t->lacks_space = resp->status == BK_OK &&
	    (resp->present & both) == both &&
	    resp->free_space < resp->total_space / 5 - resp->reserved_space / 5;
}

bool
bookie_probe_lacks_space(struct bookie_probe *p, bool is_needed)
{
	static const struct bk_request info = {.op = BK_OP_BOOKIE_INFO,
	    .version = 3,
	    .requested_info = BK_INFO_TOTAL | BK_INFO_FREE | BK_INFO_RESERVED};
	struct bk_env *env = p->client->env;
	bool lacks_space = false;
	struct target *t;

	LIST_FOREACH(t, &p->targets, link) {
		if (!is_needed) {
			bk_env_cancel(env, &t->space_ticket);
			t->lacks_space = false;
		} else if (t->space_ticket == 0 &&
		    p->ticks % SPACE_TICKS == 0) {
			t->space_ticket = env->ops->send(env, t->peer, &info,
			    TIMEOUT, on_space, t);
		}
		lacks_space |= t->lacks_space;
	}
	return (lacks_space);
}

unsigned
bookie_probe_longest_silence(const struct bookie_probe *p)
{
	const struct target *t;
	unsigned longest = 0;

	LIST_FOREACH(t, &p->targets, link)
		if (t->silence > longest)
			longest = t->silence;
	return (longest);
}
