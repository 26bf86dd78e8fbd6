/* costs.c - bounds the moves of shards, the ledgers, the nodes and the traffic. */
#include "t/sim/hubs/world.h"

#include <bsd/string.h>
#include <ctype.h>

#define FIXED_NODES 40
/* Two unreachable bookies replace each other at doubling intervals in an episode. */
#define FUTILE_REPLACEMENTS 8
#define MESSAGE_OVERHEAD 300
/* The traffic of an idle hub in a second, and that of opening or closing a ledger. */
#define IDLE_BYTES 1000
#define LEDGER_BYTES 4000
/* The records of one round of the operator. */
#define ROUND_BYTES 1000

static void
observe_shard(struct site *s, uint32_t shard)
{
	static const struct bk_tree tree = {.root = "/ledgers"};
	struct tenure *t = &s->tenures[shard];
	struct bk_node_stat stat;
	char path[BK_PATH_MAX + 1];
	struct bk_bytes data;
	struct bk_shard at;

	(void)bk_shard_path(&tree, shard, path);
	if (!mem_get(s->life.store, path, &data, &stat) ||
	    t->version == stat.version + 1)
		return;
	if (bk_shard_decode(data, &at) != BK_OK) {
		life_fail(&s->life, "safety: %s is corrupt", path);
		return;
	}
	if (at.epoch != t->epoch || strcmp(at.owner, t->owner) != 0)
		life_trace(&s->life,
		    "shard %u of %s has the owner '%s' in epoch %" PRIu64,
		    shard, s->name, at.owner, at.epoch);
	FOREACH(term, at.terms, at.nterms)
		if (term->epoch > t->epoch && term->owner != t->last_owner) {
			t->moves += t->last_owner != 0;
			t->last_owner = term->owner;
		}
	(void)strlcpy(t->owner, at.owner, sizeof(t->owner));
	t->version = stat.version + 1;
	t->epoch = at.epoch;
	t->listed = (int64_t)at.nledgers;
	t->created = (int64_t)at.next - 1;
	bk_shard_fini(&at);
}

void
costs_observe(struct site *s)
{
	for (int i = 0; i < s->world->nshards; i++)
		observe_shard(s, (uint32_t)i);
}

void
costs_check_moves(struct world *w, int most, const char *when)
{
	FOREACH(s, w->sites, w->nsites)
		FOREACH(t, s->tenures, w->nshards) {
			if (t->moves > most)
				life_fail(w->life,
				    "cost: shard %d of %s moves %d times %s, instead of at most %d",
				    (int)(t - s->tenures), s->name, t->moves,
				    when, most);
			t->moves = 0;
		}
}

struct census {
	const struct life *life;
	int64_t ledgers, replacements, others;
};

static void
count_node(void *arg, const char *path)
{
	const char *name = strrchr(path, '/') + 1;
	struct census *c = arg;
	struct bk_node_stat stat;
	struct bk_ledger_meta m;
	struct bk_bytes data;

	/* The repair service may still have a mark and a lock for each ledger. In Apache's
	 * layout, each mark has a parent of its own, which counts only if it is left empty. */
	if (strncmp(name, "urL", 3) == 0) {
		c->others -= strstr(path, "/underreplication/ledgers/") != NULL;
		return;
	}
	if (name[0] != 'L' || !isdigit((unsigned char)name[1])) {
		c->others++;
	} else if (mem_get(c->life->store, path, &data, &stat) &&
	    bk_ledger_meta_decode(data, &m, NULL) == BK_OK) {
		c->ledgers++;
		c->replacements =
		    MAX(c->replacements, (int64_t)m.nfragments - 1);
		bk_ledger_meta_fini(&m);
	}
}

static int64_t
count_orphans(const struct site *s)
{
	struct census c = {.life = &s->life};

	mem_walk(s->life.store, count_node, &c);
	FOREACH(t, s->tenures, s->world->nshards)
		c.ledgers -= t->listed;
	return (c.ledgers);
}

static int64_t
orphans_allowed(const struct site *s)
{
	return ((s->world->nfaults + s->life.nfaults) * s->world->nshards);
}

bool
costs_has_many_orphans(const struct site *s)
{
	return (count_orphans(s) > orphans_allowed(s));
}

void
costs_check(const struct site *s)
{
	const struct world *w = s->world;
	int64_t bytes = 0, sent = 0, claims = 0, created = 0;
	int64_t faults = w->nfaults + s->life.nfaults;
	int64_t seconds = (sim_now(w->sim) - w->began) / BK_SECOND;
	struct census c = {.life = &s->life};

	mem_walk(s->life.store, count_node, &c);
	bytes += w->nrounds * ROUND_BYTES;
	/* A delayed message is stored twice. */
	FOREACH(m, w->messages, w->nmessages)
		bytes += ((int64_t)m->size + MESSAGE_OVERHEAD) *
		    (m->delay.time != 0 ? 2 : 1);
	FOREACH(t, s->tenures, w->nshards) {
		claims += (int64_t)t->epoch;
		created += t->created;
	}
	FOREACH(p, s->life.programs, s->life.nprograms)
		sent += p->machine->port.host->out.bytes;
	/* An owner that cannot open its shard tries again every five seconds. */
	life_check_bound(w->life, "claims of shards", claims,
	    w->nshards *
		(s->nhubs + 4 * faults + w->faulty_time / (5 * BK_SECOND)));
	/* To free a full disk, a shard writes a snapshot to a ledger in the bookies'
	 * reserve. Its next messages need an ordinary ledger again. */
	life_check_bound(w->life, "ledgers created", created,
	    2 * claims + 2 * bytes / w->ledger_size +
		2 * (int64_t)s->nfull_disks * w->nshards);
	life_check_bound(w->life, "ledgers outside any shard", count_orphans(s),
	    orphans_allowed(s));
	life_check_bound(w->life, "bookies replaced in one ledger",
	    c.replacements,
	    FUTILE_REPLACEMENTS * MIN(faults, EPISODES) + 2 * faults);
	life_check_bound(w->life, "other nodes", c.others,
	    FIXED_NODES + w->nshards + 2 * (s->life.nbookies + s->nhubs) +
		faults);
	life_check_bound(w->life, "bytes sent", sent,
	    bytes * (10 + 2 * faults) + LEDGER_BYTES * (claims + created) +
		IDLE_BYTES * seconds * s->nhubs);
}
