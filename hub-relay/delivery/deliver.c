/*
 * deliver.c - manages attachments and delivers newly stored messages.
 *
 * A subscriber that keeps up gets each message in the loop iteration in which
 * the log stores it, at the cost of one copy into its output buffer. An
 * attachment is skipped if it has too many unacknowledged messages, if its
 * output buffer is full, or if its stored consume position lags too far behind.
 * Such an attachment later reads the missed messages from the log (catchup.c).
 */
#include "hub-relay/delivery/deliver_impl.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

/*
 * Maximum number of runs (consecutive messages of one topic) that
 * deliver_runs() handles at a time.
 */
#define RUNS_MAX 8

/* Consecutive messages of one topic, and the next attachment to get them. */
struct run {
	const struct record *m;
	size_t n;
	uint32_t attachment; /* 0 after the topic's last attachment */
};

struct deliver *
deliver_new(struct hub *hub, struct topics *topics, struct log *log,
    struct index *ix, const struct deliver_events *events, void *arg)
{
	struct deliver *d = xcalloc(1, sizeof(*d));

	d->hub = hub;
	d->topics = topics;
	d->log = log;
	d->index = ix;
	d->events = *events;
	d->arg = arg;
	catchup_init(d);
	return (d);
}

void
deliver_free(struct deliver *d)
{
	uint32_t i;

	if (d == NULL)
		return;
	for (i = 1; i <= d->used; i++)
		if (attachment_at(d, i)->client != NULL)
			deliver_detach(attachment_at(d, i));
	d->hub->runtime->env->ops->timer_free(d->catchup_timer);
	idle_fini(d);
	attachment_table_fini(d);
	free(d);
}

struct attachment *
deliver_find(struct deliver *d, uint32_t topic, uint32_t subscriber)
{
	struct attachment *a =
	    attachment_table_find(d, topic, subscriber, NULL);

	return (a != NULL ? a : idle_wake(d, topic, subscriber));
}

struct client *
attachment_client(const struct attachment *a)
{
	return (a->client);
}

bool
attachment_is_native(const struct attachment *a)
{
	return (a->is_native);
}

bool
attachment_is_transient(const struct attachment *a)
{
	return (a->is_transient);
}

uint32_t
attachment_number(const struct attachment *a)
{
	return (a->number);
}

bool
deliver_postpone(struct attachment *a, uint64_t generation)
{
	if (a->state == ATTACHMENT_WAITING)
		a->generation = generation;
	return (a->state == ATTACHMENT_WAITING);
}

uint64_t
attachment_next(const struct attachment *a)
{
	return (a->next);
}

struct bk_bytes
attachment_topic(const struct attachment *a)
{
	return (topics_name(a->deliver->topics, a->topic));
}

int64_t
attachment_clock(const struct attachment *a)
{
	return (a->deliver->events.clock(a->deliver->arg));
}

struct attachment_source
attachment_source(const struct attachment *a)
{
	const struct deliver *d = a->deliver;

	return (
	    (struct attachment_source){d->hub, d->topics, d->log, d->index});
}

/* Give an attachment its filter, if it needs one. */
static void
set_filter(struct attachment *a, const struct attachment_params *p)
{
	struct bk_bytes viewed = filter_view_option(p->options);

	if (!p->filtered && (!p->is_transient || viewed.len == 0))
		return;
	a->filter =
	    p->filtered ? filter_new(p->options) : filter_new_view(viewed);
}

struct bk_hub_prefs
attachment_prefs(const struct attachment *a)
{
	const struct topics *t = a->deliver->topics;
	const struct sub *sub = a->is_transient ?
	    NULL :
	    topics_sub_find(t, a->topic, a->subscriber);

	return (topics_decode_prefs(t, sub != NULL ? sub->prefs : 0));
}

void
deliver_refresh(struct attachment *a)
{
	struct job_list *l = attachment_jobs(a);

	a->is_halted = attachment_prefs(a).pause_ms != 0;
	if (l != NULL && l->queue != NULL)
		client_streams(a->client)->queue_ops->refresh(l);
	a->deliver->idle.sweep_due = true;
	attachment_unblock(a);
}

struct attachment *
deliver_attach(struct deliver *d, const struct attachment_params *p)
{
	struct attachment *a = attachment_table_alloc(d);

	attachment_set_state(a, ATTACHMENT_WAITING);
	a->generation = p->generation;
	a->topic = p->topic;
	a->subscriber = p->subscriber;
	a->next = p->consumed + 1;
	a->sent = p->consumed;
	a->window = p->window;
	a->delivery = (uint16_t)(p->tries + 1);
	a->is_transient = p->is_transient;
	a->is_native = p->is_native;
	a->is_remote = p->is_remote;
	a->individual = p->individual;
	a->is_halted = attachment_prefs(a).pause_ms != 0;
	a->behind = a->next <= topics_at(d->topics, p->topic)->last;
	set_filter(a, p);
	attachment_table_add(a);
	a->client = p->client;
	a->client_id = p->client_id;
	client_join(a);
	intern_ref(d->hub->names, a->subscriber);
	return (a);
}

void
deliver_start(struct deliver *d, uint32_t number, uint64_t generation)
{
	struct attachment *a;

	if (number > d->used)
		return; /* the attachment has ended, and its memory was freed */
	a = attachment_at(d, number);
	if (generation == DELIVER_REFRESH && a->client != NULL) {
		deliver_refresh(a);
		return;
	}
	if (a->state != ATTACHMENT_WAITING || a->generation != generation)
		return;
	a->catchup = NULL;
	attachment_resume(a);
	idle_park(a);
}

/* Stop an attachment's catch-up, and free its window state and filter. */
static void
release_resources(struct attachment *a)
{
	assert(a->deliver->retries > 0 || a->state != ATTACHMENT_RETRY);
	if (a->state != ATTACHMENT_WAITING)
		catchup_stop(a);
	if (a->state == ATTACHMENT_RETRY)
		a->deliver->retries--;
	window_free(a);
	filter_free(a->filter);
	a->filter = NULL;
}

/* Each attach counts as an attempt to deliver the first unconsumed message. If
 * the subscriber detaches without having seen that message, take the
 * attempt off the count. */
static void
undo_delivery_attempt(const struct attachment *a)
{
	struct sub *sub;

	if (a->is_transient || a->state == ATTACHMENT_EVICTED)
		return;
	sub = topics_sub_find(a->deliver->topics, a->topic, a->subscriber);
	if (sub != NULL && sub->tries > 0)
		sub->tries--;
}

void
attachment_free(struct attachment *a)
{
	bool reads =
	    a->state == ATTACHMENT_QUEUED || a->state == ATTACHMENT_READING;
	struct client *c = a->client;

	attachment_release_jobs(a);
	release_resources(a);
	attachment_table_remove(a);
	client_leave(a);
	a->client = NULL;
	intern_unref(a->deliver->hub->names, a->subscriber);
	if (a->state == ATTACHMENT_QUEUED)
		attachment_set_state(a, ATTACHMENT_DETACHED);
	else
		attachment_table_release(a);
	if (reads)
		client_wake(c, 1);
}

void
deliver_detach(struct attachment *a)
{
	if (a->outstanding == 0)
		undo_delivery_attempt(a);
	attachment_free(a);
}

void
deliver_detach_unseen(struct attachment *a)
{
	undo_delivery_attempt(a);
	attachment_free(a);
}

/* Detach the attachment, and leave a placeholder attachment which records that
 * its connection lost the subscription. The placeholder is newly allocated,
 * because the old attachment may be in the catch-up queue, which cannot remove
 * it early. */
void
deliver_evict(struct attachment *a)
{
	struct attachment *mark = attachment_table_alloc(a->deliver);

	attachment_set_state(mark, ATTACHMENT_EVICTED);
	mark->topic = a->topic;
	mark->subscriber = a->subscriber;
	attachment_table_add(mark);
	mark->client = a->client;
	client_join(mark);
	intern_ref(a->deliver->hub->names, mark->subscriber);
	deliver_detach(a);
}

bool
deliver_evicted(struct deliver *d, uint32_t topic, uint32_t subscriber,
    const struct client *c)
{
	struct attachment *mark;

	if (d->evicted == 0 ||
	    (mark = attachment_table_find(d, topic, subscriber, c)) == NULL)
		return (false);
	deliver_detach(mark);
	return (true);
}

void
attachment_resume(struct attachment *a)
{
	assert(
	    a->state == ATTACHMENT_WAITING || a->state == ATTACHMENT_BLOCKED);
	if (a->behind)
		catchup_enqueue(a);
	else
		attachment_set_state(a, ATTACHMENT_LIVE);
}

void
attachment_caught_up(struct attachment *a)
{
	assert(attachment_is_behind(a) && a->catchup == NULL);
	a->behind = false;
	attachment_set_state(a, ATTACHMENT_LIVE);
	a->deliver->idle.sweep_due = true;
	client_wake(a->client, 1);
}

void
attachment_block(struct attachment *a)
{
	attachment_set_state(a, ATTACHMENT_BLOCKED);
	a->behind = true;
	if (client_stalled(a->client))
		client_wait(a);
	else
		client_wake(a->client, 1);
}

void
attachment_unblock(struct attachment *a)
{
	if (a->state != ATTACHMENT_BLOCKED)
		return;
	if (window_open(a))
		attachment_resume(a);
	else if (client_stalled(a->client))
		client_wait(a);
}

void
attachment_skipped(struct attachment *a)
{
	if (a->outstanding != 0 || a->is_transient || a->moved)
		return;
	a->moved = true;
	a->deliver->events.moved(a->deliver->arg, a->topic, a->subscriber);
}

static void
offer(struct attachment *a, const struct run *r)
{
	if (record_last_id(&r->m[r->n - 1]) < a->next)
		return;
	if (a->state != ATTACHMENT_LIVE)
		a->behind = true;
	else if (!attachment_send(a, r->m, r->n))
		attachment_block(a);
}

/*
 * Prefetch attachments into the CPU cache. A run is a sequence of
 * messages of one topic. For each of the `n` runs, prefetch the next attachment
 * that will get its messages. Return how many runs have such an attachment.
 */
static size_t
prefetch_attachments(const struct deliver *d, const struct run *runs, size_t n)
{
	const struct attachment *a;
	size_t i, found = 0;

	for (i = 0; i < n; i++) {
		if (runs[i].attachment == 0)
			continue;
		a = attachment_at(d, runs[i].attachment);
		__builtin_prefetch(a, 1);
		/* An attachment spans two cache lines; prefetch the second one
		 * too. */
		__builtin_prefetch(&a->sent, 1);
		found++;
	}
	return (found);
}

/*
 * Offer each of the `n` runs of messages to all attachments of its topic. Each
 * topic has a linked list of attachments. Walk the lists in parallel, one step
 * at a time, so that the CPU cache misses overlap. Messages of the same topic
 * still reach each attachment in order.
 */
static void
deliver_runs(struct deliver *d, struct run *runs, size_t n)
{
	struct attachment *a;
	size_t i;

	for (i = 0; i < n; i++) {
		idle_wake_topic(d, runs[i].m->topic);
		runs[i].attachment =
		    topics_at(d->topics, runs[i].m->topic)->attached;
	}
	while (prefetch_attachments(d, runs, n) > 0)
		for (i = 0; i < n; i++) {
			if (runs[i].attachment == 0)
				continue;
			a = attachment_at(d, runs[i].attachment);
			runs[i].attachment = a->topic_next;
			offer(a, &runs[i]);
		}
}

void
deliver_messages(struct deliver *d, const struct record *m, size_t n)
{
	struct run runs[RUNS_MAX];
	size_t nruns = 0;

	d->now_ms = d->events.clock(d->arg);
	for (size_t i = 0; i < n; i++) {
		if (nruns > 0 && m[i].topic == m[i - 1].topic) {
			runs[nruns - 1].n++;
			continue;
		}
		if (nruns == RUNS_MAX) {
			deliver_runs(d, runs, nruns);
			nruns = 0;
		}
		runs[nruns++] = (struct run){&m[i], 1, 0};
	}
	deliver_runs(d, runs, nruns);
}

uint64_t
deliver_position(struct attachment *a)
{
	const struct job_list *l = a->individual ? attachment_jobs(a) : NULL;
	const struct job *oldest = l != NULL ? jobs_from(l, 0) : NULL;

	a->moved = false;
	if (a->outstanding != 0 || (oldest != NULL && oldest->id < a->next))
		return (0);
	return (a->next - 1);
}

uint64_t
deliver_consumed(struct attachment *a, uint64_t id)
{
	uint32_t before = a->outstanding;
	uint64_t position;

	if (id >= a->next)
		a->next = id + 1;
	/* The outcomes of an attachment have already counted its messages. */
	if (!a->individual)
		window_consumed(a, id);
	deliver_finished(a, before - a->outstanding);
	position = deliver_position(a);
	return (position > id ? position : id);
}

uint32_t
deliver_logged(struct attachment *a)
{
	uint32_t messages = a->unlogged;

	a->unlogged = 0;
	a->logged++;
	return (messages);
}

void
deliver_saved(struct attachment *a, uint32_t messages)
{
	if (a->logged == 0)
		return;
	if (--a->logged > 0 && messages < a->unstored - a->unlogged)
		a->unstored -= messages;
	else
		a->unstored = a->unlogged;
	attachment_unblock(a);
	idle_park(a);
}

static void
unblock_all(struct deliver *d)
{
	for (uint32_t i = 1; i <= d->used; i++)
		attachment_unblock(attachment_at(d, i));
}

void
deliver_throttle(struct deliver *d, bool throttled)
{
	if (d->throttled == throttled)
		return;
	d->throttled = throttled;
	if (!throttled)
		unblock_all(d);
}

void
deliver_waive_limit(struct deliver *d, bool limit_waived)
{
	if (d->limit_waived == limit_waived)
		return;
	d->limit_waived = limit_waived;
	if (limit_waived)
		unblock_all(d);
}

void
deliver_tick(struct deliver *d)
{
	catchup_retry(d);
	catchup_trim(d);
	idle_tick(d);
	attachment_table_trim(d);
}

size_t
deliver_count(const struct deliver *d)
{
	return (d->count - d->evicted + d->idle.count);
}

bool
deliver_has_transients(const struct deliver *d)
{
	return (d->transients > 0);
}

size_t
deliver_behind(const struct deliver *d)
{
	return (d->nbehind);
}

uint32_t
attachment_subscriber(const struct attachment *a)
{
	return (a->subscriber);
}

struct attachment *
deliver_next(const struct deliver *d, uint32_t topic,
    const struct attachment *a)
{
	uint32_t i =
	    a != NULL ? a->topic_next : topics_at(d->topics, topic)->attached;

	while (i != 0 && attachment_at(d, i)->state == ATTACHMENT_EVICTED)
		i = attachment_at(d, i)->topic_next;
	return (i != 0 ? attachment_at(d, i) : NULL);
}

uint64_t
deliver_first_unsent(const struct deliver *d, uint32_t topic, bool blocked)
{
	uint64_t first = UINT64_MAX;
	const struct attachment *a;

	for (uint32_t i = topics_at(d->topics, topic)->attached; i != 0;
	     i = a->topic_next) {
		a = attachment_at(d, i);
		if (a->is_transient && a->state != ATTACHMENT_EVICTED &&
		    a->next < first &&
		    (blocked || a->state != ATTACHMENT_BLOCKED))
			first = a->next;
	}
	return (first);
}

size_t
deliver_bytes(const struct deliver *d)
{
	return (sizeof(*d) + idle_bytes(d) + d->nbuckets * sizeof(*d->buckets) +
	    d->nchunks * POOL_CHUNK * sizeof(struct attachment));
}
