/*
 * hub_rules.c - recomputes a shard's counters, lists and cross-references, and
 * compares them with the hub's own. Each section covers one folder of hub-relay.
 */
#include "t/lib/hub_rules.h"

#include "hub-relay/delivery/deliver_impl.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/region/repl_source_impl.h"
#include "hub-relay/shard/deferred_impl.h"
#include "hub-relay/sharing/sharing_impl.h"
#include "hub-relay/subscriptions/topics_impl.h"

#include <stdlib.h>

#define TOPICS_FOREACH(n, t) \
	for (uint32_t n = topics_next(t, 0); (n) != TOPIC_NONE; \
	     (n) = topics_next(t, (n) + 1))

struct review {
	struct shard *shard;
	struct shard *const *all; /* The shards that the hub serves. */
	size_t n;
	const char *broken; /* The first broken rule, or NULL. */
	size_t catchups,
	    loaded_bytes; /* The shard's part of the hub's totals. */
};

static void
require(struct review *r, bool holds, const char *rule)
{
	if (!holds && r->broken == NULL)
		r->broken = rule;
}

/* hub-relay/subscriptions */

static void
check_subs(struct review *r, uint32_t topic)
{
	const struct topics *t = r->shard->topics;
	const struct sub *subs = topics_subs(t, topic);

	for (uint32_t i = 0; i < topics_at(t, topic)->nsubs; i++) {
		require(r, i == 0 || subs[i - 1].name < subs[i].name,
		    "a topic's subscriptions are sorted by name");
		require(r,
		    topics_consumed(t, topic, &subs[i]) <=
			topics_at(t, topic)->last,
		    "a consume position does not pass the topic's last id");
		require(r,
		    subs[i].prefs == 0 || t->kinds[subs[i].prefs].uses > 0,
		    "a subscription has a reference to its preferences");
	}
}

static void
check_topics(struct review *r)
{
	const struct topics *t = r->shard->topics;
	size_t count = 0;

	for (uint32_t n = 0; n < t->lowest; n++)
		require(r, t->items[n].used || t->items[n].hold > 0,
		    "no topic number below `lowest` is free");
	TOPICS_FOREACH(n, t) {
		require(r, topics_find(t, topics_name(t, n)) == n,
		    "a topic is found by its name");
		check_subs(r, n);
		count++;
	}
	require(r, count == topics_count(t), "`count` counts the topics");
}

static void
check_job_list(struct review *r, const struct job_list *l)
{
	const struct shard *s = r->shard;
	const struct attachment *a =
	    attachment_table_find(s->deliver, l->topic, l->subscriber, NULL);
	uint64_t last = topics_at(s->topics, l->topic)->last;
	uint32_t nsent = 0;

	require(r,
	    topics_has(s->topics, l->topic) &&
		topics_sub_find(s->topics, l->topic, l->subscriber) != NULL,
	    "a job list belongs to a subscription");
	require(r, l->frontier <= last,
	    "a frontier does not pass the topic's last id");
	require(r, l->queue == NULL || l->queue->attachment == a,
	    "a queue belongs to its subscription's attachment");
	for (size_t i = 0; i < l->n; i++) {
		const struct job *j = &l->items[i];

		require(r, (i == 0 || j[-1].id < j->id) && j->id <= last,
		    "a job list has sorted ids of existing messages");
		require(r, i >= l->first || j->state == JOB_DONE,
		    "the jobs before `first` are finished");
		require(r, j->load == NULL || j->state == JOB_HELD,
		    "only a held job adds to a worker's load");
		require(r,
		    l->queue != NULL ||
			(j->load == NULL && j->state != JOB_LOADED),
		    "only a list with a queue has loaded or assigned jobs");
		require(r, !j->dirty || l->dirty,
		    "a changed job makes its list dirty");
		nsent += j->state == JOB_SENT;
	}
	require(r, nsent == l->nsent, "`nsent` counts the sent jobs");
	require(r, nsent == 0 || (a != NULL && l->queue == NULL),
	    "only a subscription's only consumer has sent jobs");
}

static void
check_jobs(struct review *r)
{
	const struct job_table *t = topics_jobs(r->shard->topics);
	const struct job_list *l;
	size_t count = 0;

	LIST_FOREACH(l, &t->lists, next) {
		require(r, jobs_of(t, l->topic, l->subscriber) == l,
		    "a job list is found by its subscription");
		check_job_list(r, l);
		count++;
	}
	require(r, count == t->index.n, "the index has only the job lists");
}

/* hub-relay/delivery */

static bool
is_on_client(const struct attachment *a)
{
	const struct client_streams *streams = client_streams(a->client);
	const struct attachment *b;

	TAILQ_FOREACH(b, a->waits ? &streams->waiting : &streams->served,
	    on_client)
		if (b == a)
			return (true);
	return (false);
}

static bool
is_on_topic(const struct attachment *a)
{
	const struct deliver *d = a->deliver;
	uint32_t i = topics_at(d->topics, a->topic)->attached, previous = 0;

	for (; i != 0 && i != a->number; i = attachment_at(d, i)->topic_next)
		previous = i;
	return (i != 0 && a->topic_prev == previous);
}

/* Check an attachment that has a client and is not a placeholder. */
static void
check_attachment(struct review *r, const struct attachment *a)
{
	const struct deliver *d = a->deliver;

	require(r, attachment_table_find(d, a->topic, a->subscriber, NULL) == a,
	    "a subscriber has one attachment to a topic");
	require(r,
	    topics_has(d->topics, a->topic) &&
		(a->is_transient ||
		    topics_sub_find(d->topics, a->topic, a->subscriber) !=
			NULL),
	    "an attachment's topic and stored subscription exist");
	require(r,
	    a->sent < a->next &&
		a->next - 1 <= topics_at(d->topics, a->topic)->last,
	    "an attachment does not pass the topic's last id");
	require(r, a->window == 0 || a->outstanding <= a->window,
	    "the unconsumed messages fit into the window");
	require(r,
	    a->sparse == NULL || a->individual ||
		a->sparse->n == a->outstanding,
	    "`sparse` lists every unconsumed message");
	require(r, a->unlogged <= a->unstored,
	    "a position is logged before it is stored");
	require(r, a->state != ATTACHMENT_LIVE || !a->behind,
	    "a live attachment has missed no message");
	require(r,
	    a->state != ATTACHMENT_BLOCKED || a->waits || !window_open(a),
	    "a blocked attachment waits for its window or its connection");
	require(r, a->state != ATTACHMENT_READING || a->catchup != NULL,
	    "a reading attachment has a read position");
}

/* Check the two lists of attachments that are linked by number. `states` counts
 * the attachments in each state. */
static void
check_attachment_lists(struct review *r, const uint32_t *states)
{
	const struct deliver *d = r->shard->deliver;
	uint32_t nfree = 0, nqueued = 0;

	for (uint32_t i = d->unused; i != 0 && nfree <= d->used;
	     i = attachment_at(d, i)->chain)
		nfree++;
	require(r, nfree == states[ATTACHMENT_FREE],
	    "the free list has every free attachment");
	for (uint32_t i = d->queue_first; i != 0 && nqueued <= d->used;
	     i = attachment_at(d, i)->queue_next)
		nqueued++;
	require(r,
	    nqueued == states[ATTACHMENT_QUEUED] + states[ATTACHMENT_DETACHED],
	    "the catch-up queue has every queued attachment");
	require(r, nqueued == 0 || d->reading > 0 || d->timer_armed,
	    "the catch-up queue is being served");
}

static void
check_attachments(struct review *r)
{
	const struct deliver *d = r->shard->deliver;
	uint32_t states[ATTACHMENT_DETACHED + 1] = {0};
	size_t count = 0, nbehind = 0, catchups = 0;

	for (uint32_t i = 1; i <= d->used; i++) {
		const struct attachment *a = attachment_at(d, i);

		states[a->state]++;
		require(r,
		    (a->client == NULL) ==
			(a->state == ATTACHMENT_FREE ||
			    a->state == ATTACHMENT_DETACHED),
		    "an attachment has a client until it is detached");
		if (a->client == NULL)
			continue;
		require(r, is_on_client(a) && is_on_topic(a),
		    "an attachment is listed by its client and its topic");
		if (a->state != ATTACHMENT_EVICTED)
			check_attachment(r, a);
		count++;
		nbehind += attachment_is_behind(a);
		catchups +=
		    a->state != ATTACHMENT_WAITING && a->catchup != NULL;
	}
	require(r, count == d->count, "`count` counts the attachments");
	require(r, nbehind == d->nbehind,
	    "`nbehind` counts the attachments that are behind");
	r->catchups = catchups;
	require(r,
	    states[ATTACHMENT_EVICTED] == d->evicted &&
		states[ATTACHMENT_READING] == d->reading &&
		states[ATTACHMENT_RETRY] == d->retries,
	    "`evicted`, `reading` and `retries` count their states");
	check_attachment_lists(r, states);
}

/* Check a topic's parked subscriptions, and count them by group in `counts`. */
static void
check_parked(struct review *r, uint32_t topic, uint32_t *counts)
{
	const struct deliver *d = r->shard->deliver;
	const struct sub *subs = topics_subs(d->topics, topic);

	for (uint32_t i = 0; i < topics_at(d->topics, topic)->nsubs; i++) {
		const struct idle_group *g;

		if (subs[i].idle == 0)
			continue;
		g = d->idle.groups[subs[i].idle - 1];
		counts[subs[i].idle]++;
		require(r, topics_at(d->topics, topic)->has_idle,
		    "a new message wakes a parked subscription");
		require(r, g->subscriber == subs[i].name,
		    "a parked subscription is in a group of its subscriber");
		require(r,
		    attachment_table_find(d, topic, subs[i].name, NULL) == NULL,
		    "a parked subscription has no attachment");
	}
}

static void
check_idle(struct review *r)
{
	const struct idle *idle = &r->shard->deliver->idle;
	uint32_t *counts =
	    sim_checked(calloc(idle->ngroups + 1, sizeof(*counts)));
	size_t connected = 0, nopen = 0;

	TOPICS_FOREACH(n, r->shard->topics)
		check_parked(r, n, counts);
	for (uint32_t i = 0; i < idle->ngroups; i++) {
		const struct idle_group *g = idle->groups[i];

		require(r, g->count == counts[g->number],
		    "an idle group counts its subscriptions");
		nopen += g->client != NULL;
		connected += g->client != NULL ? g->count : 0;
	}
	require(r, connected == idle->count && nopen == idle->open.n,
	    "the idle groups of open connections are counted and indexed");
	free(counts);
}

/* hub-relay/sharing */

static size_t
bytes_of(const struct messages *list)
{
	const struct message *m;
	size_t bytes = 0;

	STAILQ_FOREACH(m, list, next)
		bytes += sizeof(*m) + m->len;
	return (bytes);
}

static size_t
memory_of(const struct messages *list)
{
	const struct message *m;
	size_t bytes = 0;

	STAILQ_FOREACH(m, list, next)
		bytes += message_memory(m);
	return (bytes);
}

static bool
has_message(const struct messages *list, uint64_t id)
{
	const struct message *m;

	STAILQ_FOREACH(m, list, next)
		if (m->id == id)
			return (true);
	return (false);
}

static bool
has_load(const struct pool *p, const struct job_load *load)
{
	for (size_t i = 0; i < p->group.n; i++)
		if (&worker_of(p->members[i])->load == load)
			return (true);
	return (false);
}

static void
check_worker(struct review *r, const struct worker *w, const struct pool *p)
{
	struct job_load sum = {0};
	const struct job_list *l;
	size_t listed = 0;
	struct job *j;

	for (size_t i = 0; i < w->npools; i++)
		listed += w->pools[i] == p;
	require(r, listed == 1, "a worker lists each of its pools once");
	for (size_t i = 0; i < r->n; i++)
		LIST_FOREACH(l, &topics_jobs(r->all[i]->topics)->lists, next)
			JOBS_FOREACH(j, l)
				if (j->load == &w->load) {
					require(r, j->holder == w->id,
					    "a job adds to the load of its holder");
					sum.count++;
					sum.bytes += j->size;
				}
	require(r, sum.count == w->load.count && sum.bytes == w->load.bytes,
	    "a worker's load is the sum of its jobs");
}

static void
check_pool(struct review *r, const struct pool *p)
{
	const struct queue *q;
	size_t flagged = 0, listed = 0;

	for (size_t i = 0; i < p->group.n; i++) {
		require(r,
		    i == 0 || member_precedes(p->members[i - 1], p->members[i]),
		    "a pool's members are sorted");
		check_worker(r, worker_of(p->members[i]), p);
	}
	TAILQ_FOREACH(q, &p->all, in_all)
		flagged += q->is_ready;
	TAILQ_FOREACH(q, &p->ready, in_ready)
		listed++;
	require(r, flagged == p->nready && listed == p->nready,
	    "`nready` counts a pool's ready queues");
}

static void
check_queue(struct review *r, const struct queue *q)
{
	struct job *j;

	require(r, q->pool == pool_of(q->attachment),
	    "a queue is in the pool of its attachment");
	require(r,
	    bytes_of(&q->fresh) == q->fresh_bytes &&
		bytes_of(&q->again) == q->again_bytes,
	    "a queue counts the bytes of its loaded messages");
	require(r,
	    q->is_ready == (q->fresh_bytes + q->again_bytes > 0) ||
		(!q->is_ready && queue_last_place(q) != UINT64_MAX),
	    "a queue is ready while it has loaded messages");
	JOBS_FOREACH(j, q->jobs) {
		require(r,
		    q->is_ready || j->state != JOB_LOADED ||
			j->id > queue_last_place(q),
		    "a queue is ready while a loaded job has a place");
		require(r,
		    j->state != JOB_LOADED || has_message(&q->fresh, j->id) ||
			has_message(&q->again, j->id),
		    "a loaded job has its message in the queue");
		require(r, j->load == NULL || has_load(q->pool, j->load),
		    "a job's worker is a member of the pool");
	}
	check_pool(r, q->pool);
}

static void
check_sharing(struct review *r)
{
	const struct job_list *l;
	size_t bytes = 0;

	LIST_FOREACH(l, &topics_jobs(r->shard->topics)->lists, next)
		if (l->queue != NULL) {
			check_queue(r, l->queue);
			bytes += memory_of(&l->queue->fresh) +
			    memory_of(&l->queue->again);
		}
	r->loaded_bytes = bytes;
}

/* hub-relay/shard */

static bool
is_listed_as_moved(const struct positions *p, uint32_t topic,
    uint32_t subscriber)
{
	for (size_t i = 0; i < p->nmoved; i++)
		if (p->moved[i].topic == topic &&
		    p->moved[i].subscriber == subscriber)
			return (true);
	return (false);
}

static void
check_positions(struct review *r)
{
	const struct shard *s = r->shard;
	const struct positions *p = &s->positions;
	uint64_t previous = log_stored(s->log);
	size_t count = 0;

	TOPICS_FOREACH(n, s->topics) {
		const struct sub *subs = topics_subs(s->topics, n);

		for (uint32_t i = 0; i < topics_at(s->topics, n)->nsubs;
		     i++, count++)
			require(r,
			    (subs[i].flags & SUB_DIRTY) == 0 ||
				is_listed_as_moved(p, n, subs[i].name),
			    "a changed position will be logged");
	}
	require(r, count == s->subscriptions,
	    "`subscriptions` is the sum over all topics");
	for (size_t i = 0; i < p->n; i++) {
		uint64_t ticket =
		    p->ring[(p->first + i) & (p->size - 1)].ticket;

		require(r, previous < ticket && ticket <= log_tickets(s->log),
		    "the pending positions wait for unstored records, in order");
		previous = ticket;
	}
}

static void
check_patterns(struct review *r)
{
	const struct shard *s = r->shard;
	const struct pattern *p;
	size_t count = 0;

	LIST_FOREACH(p, &s->matching.stored, next) {
		TOPICS_FOREACH(n, s->topics)
			require(r,
			    !pattern_matches(p, topics_name(s->topics, n)) ||
				topics_sub_find(s->topics, n, p->subscriber) !=
				    NULL,
			    "a stored pattern subscribes to every topic that it selects");
		count++;
	}
	require(r, count == s->matching.nstored,
	    "`nstored` counts the patterns");
}

/* Check the responses, requests and upkeep steps that wait for something. */
static void
check_waiting(struct review *r)
{
	const struct shard *s = r->shard;
	uint64_t stored = log_stored(s->log), issued = log_tickets(s->log);
	const struct checkpoint *cp = &s->checkpoint;
	const struct deferred *h;
	size_t count = 0;

	require(r, s->responses.n == 0 || stored < issued,
	    "a response waits only while a record is unstored");
	require(r, s->responses.n > 0 || bk_buf_len(&s->responses.frames) == 0,
	    "an encoded response is in the queue");
	require(r,
	    (cp->last == 0 || (stored < cp->last && cp->last <= issued)) &&
		(cp->index == 0 || (stored < cp->index && cp->index <= issued)),
	    "a snapshot or an index record waits for an unstored record");
	require(r,
	    s->cleanup.step != CLEANUP_WAITING ||
		(stored < s->cleanup.ticket && s->cleanup.ticket <= issued),
	    "a reclamation pass waits for an unstored record");
	LIST_FOREACH(h, &s->deferred, link)
		count++;
	require(r, count == s->ndeferred,
	    "`ndeferred` counts the deferred requests");
}

/* hub-relay/region */

static void
check_replication(struct review *r)
{
	const struct replication *rp = shard_observer_state(r->shard);
	const struct repl_source *f, *other;
	const struct region_state *region;

	require(r, pos_compare(rp->published, rp->marks->head) <= 0,
	    "the last published message is within the log");
	require(r,
	    rp->oldest_pending == 0 || rp->oldest_pending > log_stored(rp->log),
	    "a stored message is not pending");
	LIST_FOREACH(region, &rp->regions.all, next)
		for (uint32_t n = 0; n < region->nlast; n++)
			require(r,
			    region->last[n] == 0 || topics_has(rp->topics, n),
			    "a removed topic leaves no remote id behind");
	LIST_FOREACH(f, &rp->sources, of_shard) {
		require(r, pos_compare(f->at, rp->marks->head) <= 0,
		    "a source does not pass the end of the log");
		require(r, f->is_started || f->read == NULL,
		    "a source reads only once it knows the wanted topics");
		LIST_FOREACH(other, &rp->sources, of_shard)
			require(r, other == f || other->region != f->region,
			    "a remote region has one source");
	}
}

static void
check_shard(struct review *r)
{
	check_topics(r);
	check_jobs(r);
	check_attachments(r);
	check_idle(r);
	check_sharing(r);
	check_positions(r);
	check_patterns(r);
	check_waiting(r);
	check_replication(r);
}

const char *
hub_broken_rule(struct shard *const *shards, size_t n)
{
	struct review r = {.all = shards, .n = n};

	for (size_t i = 0; i < n; i++) {
		r.shard = shards[i];
		if (shard_is_serving(r.shard))
			check_shard(&r);
	}
	return (r.broken);
}

/* A rig has one shard, so the hub's totals are those of that shard. */
void
rig_check_rules(const struct rig *rig)
{
	struct review r = {.shard = rig->shard, .all = &rig->shard, .n = 1};

	if (r.shard == NULL || !shard_is_serving(r.shard))
		return;
	check_shard(&r);
	require(&r, r.catchups == rig->hub.catchups,
	    "`catchups` counts the read positions");
	require(&r,
	    r.loaded_bytes + rig->loaded_elsewhere == rig->hub.loaded_bytes,
	    "`loaded_bytes` is the sum over all queues");
	if (r.broken != NULL)
		sim_fail(rig->c, "hub %s broke a rule: %s", rig->hub.id,
		    r.broken);
}
