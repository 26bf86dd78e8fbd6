/*
 * shard.c - opens a shard, follows its log and releases it.
 *
 * A shard passes through these states:
 *
 * - SHARD_OPENING: the log is being recovered and replayed.
 * - SHARD_SERVING: a request changes the state as its record is appended to the
 *   log. Once the record is stored, on_stored() delivers messages and sends the
 *   responses.
 * - SHARD_RELEASING: subscribers are disconnected, a final snapshot is written,
 *   the ledger is closed and ownership is given up in the metadata store.
 * - SHARD_OVER: writing the log or the shard's metadata has failed, and pending
 *   requests are refused.
 */
#include "hub-relay/shard/dispatch/shard_dispatch.h"
#include "hub-relay/shard/jobs/shard_jobs.h"
#include "hub-relay/shard/recovery/shard_recovery.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/subscribers/shard_subscribers.h"
#include "hub-relay/shard/topics/shard_topics.h"
#include "hub-relay/shard/upkeep/shard_upkeep.h"

#include "base/xalloc.h"
#include "hub-relay/persistence/packed_entry.h"

#include <assert.h>
#include <bsd/string.h>
#include <stdlib.h>

static int64_t
clock_ms(void *arg)
{
	return (shard_clock_ms(arg));
}

static int64_t
age_ms(void *arg, int64_t date_ms)
{
	int64_t now_ms = shard_clock_ms(arg);

	return (now_ms - shard_convert_date(arg, date_ms));
}

static void
free_workers(struct shard *s)
{
	sampling_fini(s);
	due_stop(s);
	deliver_free(s->deliver);
	s->deliver = NULL;
	reclaim_free(s->cleanup.reclaim);
	s->cleanup = (struct cleanup){.reclaim = NULL};
	index_free(s->index);
	s->index = NULL;
	log_free(s->log);
	s->log = NULL;
}

static void
on_given_up(void *arg, enum bk_status status)
{
	struct shard *s = arg;

	(void)status;
	if (s->released != NULL)
		s->released(s->released_arg, s->why);
	else if (s->opened)
		s->events.lost(s->arg, s->why);
	else
		s->events.opened(s->arg, s->why);
}

/* Give up ownership of the shard after a failure. Another hub can then acquire
 * it, and that hub may be able to reach the bookies. */
static void
give_up(struct shard *s)
{
	struct claim *claim = s->claim;

	replay_fini(s);
	free_workers(s);
	s->claim = NULL;
	claim_release(claim, on_given_up, s);
}

/* Return true if the error means that this hub cannot reach the bookies. */
static bool
is_out_of_reach(enum bk_status why)
{
	return (why == BK_EOUTCOME || why == BK_ETIMEOUT);
}

/* Report the shard's failure to its clients and through its callbacks. This
 * runs from a timer, because a callback may free the shard. */
static void
report_failure(void *arg)
{
	struct shard *s = arg;
	const struct dismissal how = {.hub = s->hub, .why = shard_end_text(s)};

	/* Resume the clients that were paused because the log was full. A
	 * failed log never drains, so they would otherwise wait forever. */
	shard_drained(s);
	deferred_fail(s);
	responses_fail(s);
	deliver_end_all(s->deliver, &how);
	watch_end_all(s, &how);
	s->observer->ended(s->observer_arg, shard_end_text(s));
	if (s->released != NULL)
		s->released(s->released_arg, s->why);
	else if (!s->opened || is_out_of_reach(s->why))
		give_up(s);
	else
		s->events.lost(s->arg, s->why);
}

static void
index_and_deliver(struct shard *s, const struct log_entry *entry,
    const struct record *m, size_t n)
{
	index_add_messages(s->index, m, n, entry->pos);
	deliver_messages(s->deliver, m, n);
}

/* Index and deliver the messages of a stored entry in batches, and apply any
 * index record that the entry contains. */
static enum bk_status
dispatch_entry(struct shard *s, const struct log_entry *entry)
{
	struct record r[DELIVER_MAX];
	struct stored_run run;
	struct entry_reader reader;
	enum bk_status status = entry_open_stored(&reader, entry->payload);
	size_t n = 0;

	while (status == BK_OK) {
		const uint8_t *start = reader.at.p;

		if ((status = entry_next(&reader, &r[n])) != BK_OK)
			break;
		if (r[n].type == REC_MSG) {
			__builtin_prefetch(topics_at(s->topics, r[n].topic));
			if (++n > 1 && r[n - 1].topic == r[n - 2].topic &&
			    r[n - 1].time_ms == r[n - 2].time_ms)
				n += entry_next_similar(&reader, start, r + n,
				    DELIVER_MAX - n);
			if (!entry_take_run(&reader, &r[n - 1], &run) &&
			    n < DELIVER_MAX)
				continue;
			index_and_deliver(s, entry, r, n);
			record_drop_run(&r[n - 1]);
			n = 0;
		} else if (r[n].type == REC_DELAY) {
			delays_place(&s->delays, r[n].id, entry->pos);
		} else if (r[n].type == REC_INDEX) {
			index_and_deliver(s, entry, r, n);
			status = index_apply(s->index, &r[n], entry->pos);
			n = 0;
		}
	}
	if (status != BK_ENOENTRY)
		return (status);
	index_and_deliver(s, entry, r, n);
	return (BK_OK);
}

static void
on_stored(void *arg, uint64_t ticket, const struct log_entry *entry)
{
	struct shard *s = arg;
	struct bk_shard_position previous = s->marks.head;
	size_t nplaced = s->delays.nplaced;
	enum bk_status status;

	if (s->state == SHARD_OVER)
		return;
	assert(s->state != SHARD_OPENING && ticket <= log_tickets(s->log));
	bk_hist_add(&s->hub->latency.store,
	    (uint64_t)(bk_now(s->hub->runtime->env) - entry->since));
	if ((status = dispatch_entry(s, entry)) != BK_OK) {
		shard_fail(s, status);
		return;
	}
	s->marks.head = entry->pos;
	due_stored(s, ticket, entry, s->delays.nplaced - nplaced);
	s->observer->stored(s->observer_arg, ticket, previous, entry);
	responses_stored(s, ticket);
	positions_stored(s, ticket);
	s->cleanup.stored_bytes += entry->payload.len;
	cleanup_stored(s, ticket);
	checkpoint_stored(s, ticket, entry);
}

static void
log_failed(void *arg, enum bk_status status)
{
	shard_fail(arg, status);
}

const char *
shard_error(const struct shard *s)
{
	return (s->error);
}

static void
report_opened(struct shard *s)
{
	s->opened = true;
	s->events.opened(s->arg, BK_OK);
}

static bk_done_cb on_searched;

static void
on_replayed(void *arg, enum bk_status status)
{
	struct shard *s = arg;

	if (s->state == SHARD_OVER)
		return; /* the shard failed or was released during the replay */
	assert(s->state == SHARD_OPENING);
	if (status == BK_OK)
		status = replay_end(s);
	if (status == LOG_LOST && !s->search.started) {
		s->search.started = true;
		s->start = (struct replay_start){{0, 0}, {0, 0}};
		log_replay_from(s->log, s->start.from, salvage_search,
		    on_searched, s);
		return;
	}
	if (status != BK_OK) {
		(void)strlcpy(s->error, log_error(s->log), sizeof(s->error));
		shard_fail(s, status);
		return;
	}
	claim_set_term_start(s->claim, s->marks.head);
	s->unused.end = s->unused.checked = s->marks.head;
	s->cleanup.due = true;
	s->state = SHARD_SERVING;
	s->served_since = bk_now(s->hub->runtime->env);
	transients_start(s);
	health_update(s);
	s->observer->opened(s->observer_arg);
	pause_tick(s);
	/* The first client of a hub that starts on demand must find the messages that
	 * became due while no hub ran. */
	due_start(s, report_opened);
}

/* The search for an older, complete snapshot has ended. Discard the topics that
 * were loaded from the damaged snapshot, and replay from the older one. */
static void
on_searched(void *arg, enum bk_status status)
{
	struct shard *s = arg;

	for (uint32_t i = topics_next(s->topics, 0); i != TOPIC_NONE;
	     i = topics_next(s->topics, i + 1))
		shard_forget_topic(s, i);
	/* The subscriptions of an incomplete snapshot were never counted. */
	s->subscriptions = 0;
	if (status == BK_OK)
		replay_begin(s);
	if (status == BK_OK)
		log_replay_from(s->log, s->start.from, replay_entry,
		    on_replayed, s);
	else
		on_replayed(s, status);
}

static void
create_parts(struct shard *s)
{
	static const struct log_events events = {on_stored, shard_drained,
	    log_failed};
	static const struct deliver_events deliver_events = {clock_ms,
	    position_moved, deferred_wake, watermark_next_needed, age_ms};
	struct bk_env *env = s->hub->runtime->env;

	s->ending = xnonnull(env->ops->timer_new(env, report_failure, s));
	s->retry_timer = xnonnull(env->ops->timer_new(env, deferred_retry, s));
	s->due.timer = xnonnull(env->ops->timer_new(env, due_advance, s));
	s->topics = topics_new(s->hub->names, s->hub->key);
	s->producers = producers_new();
	s->retention = retention_new(s->topics);
	s->log = log_new(&s->hub->runtime->client, s->claim, s->hub->cache,
	    &events, s);
	if (s->hub->ledger_size != 0)
		log_roll_at(s->log, s->hub->ledger_size);
	s->index = index_new(s->topics, s->log);
	s->deliver = deliver_new(s->hub, s->topics, s->log, s->index,
	    &deliver_events, s);
	s->cleanup.reclaim = reclaim_new(&s->hub->runtime->client, s->claim,
	    s->log, s->index, watermark_needed, s);
	reclaim_keep_delays(s->cleanup.reclaim, &s->delays);
	s->observer_arg = s->observer->create(s,
	    (struct shard_parts){s->hub, s->claim, s->log, s->topics,
		&s->marks});
	replay_begin(s);
}

struct shard *
shard_open(struct hub *hub, struct claim *claim,
    const struct shard_events *events, void *arg)
{
	struct shard *s = xcalloc(1, sizeof(*s));

	s->hub = hub;
	s->claim = claim;
	s->start.from = s->start.snapshot = claim_at(claim)->snapshot;
	s->loss_ms = claim_at(claim)->loss_ms;
	s->events = *events;
	s->arg = arg;
	s->observer = hub->observer;
	LIST_INIT(&s->deferred);
	shard_start_clock(s);
	create_parts(s);
	log_replay(s->log, replay_entry, on_replayed, s);
	return (s);
}

/* Free the shard's components in dependency order. The log must outlive the
 * components that read it. The record of this hub's ownership (s->claim) must
 * outlive the log. */
void
shard_free(struct shard *s)
{
	const struct bk_env_ops *ops;

	if (s == NULL)
		return;
	ops = s->hub->runtime->env->ops;
	if (s->topics != NULL)
		topics_jobs(s->topics)->changed = NULL;
	watch_end_all(s, NULL);
	match_fini(s);
	if (s->observer_arg != NULL)
		s->observer->destroy(s->observer_arg);
	deferred_fini(s);
	responses_fini(s);
	positions_fini(s);
	delete_fini(s);
	replay_fini(s);
	free_workers(s);
	free(s->watermarks.first);
	free(s->watermarks.jobs);
	free(s->watermarks.removed);
	delays_fini(&s->delays);
	retention_free(s->retention);
	producers_free(s->producers);
	topics_free(s->topics);
	claim_free(s->claim);
	ops->timer_free(s->retry_timer);
	ops->timer_free(s->due.timer);
	ops->timer_free(s->ending);
	bk_buf_fini(&s->scratch);
	bk_buf_fini(&s->scratch2);
	free(s->timeline);
	free(s);
}

bool
shard_full(const struct shard *s)
{
	return (s->state == SHARD_SERVING &&
	    (log_full(s->log) || responses_full(s)));
}

bool
shard_shares_conn(const struct shard *s)
{
	return (s->deliver != NULL && deliver_shares_conn(s->deliver));
}

void
shard_end_subscribers(struct shard *s, const char *why)
{
	if (s->deliver != NULL)
		deliver_end_all(s->deliver,
		    &(struct dismissal){.hub = s->hub, .why = why});
}

void
shard_tick(struct shard *s)
{
	if (s->state != SHARD_SERVING || !health_tick(s))
		return;
	if (++s->ticks >= RECONNECT_TICKS && !shard_is_waking(s))
		producers_expire(s->producers, shard_retention_clock(s));
	deliver_tick(s->deliver);
	pause_tick(s);
	watch_tick(s);
	transients_tick(s,
	    deliver_has_transients(s->deliver) || watch_has_live(s));
	responses_trim(s);
	if (!s->is_read_only) {
		positions_tick(s);
		checkpoint_advance(s);
	}
	s->observer->tick(s->observer_arg);
	sampling_tick(s);
	unused_tick(s);
	cleanup_advance(s);
}

static void
on_claim_released(void *arg, enum bk_status status)
{
	struct shard *s = arg;

	s->released(s->released_arg, status);
}

static void
log_closed(void *arg, enum bk_status status)
{
	struct shard *s = arg;
	struct claim *claim = s->claim;

	if (s->state == SHARD_OVER)
		return;
	assert(s->state == SHARD_RELEASING);
	if (status != BK_OK) {
		shard_fail(s, status);
		return;
	}
	free_workers(s);
	s->claim = NULL;
	claim_release(claim, on_claim_released, s);
}

static void
close_log(struct shard *s)
{
	log_close(s->log, log_closed, s);
}

void
shard_release(struct shard *s, bk_done_cb *done, void *arg)
{
	struct dismissal how = {.hub = s->hub,
	    .why = "the topic is moving to another hub"};

	s->released = done;
	s->released_arg = arg;
	if (s->state == SHARD_SERVING)
		health_update(s);
	if (s->state != SHARD_SERVING ||
	    (s->is_read_only && has_unstored_records(s))) {
		shard_fail(s, BK_ECANCELED);
		return;
	}
	job_table_hand_over(topics_jobs(s->topics));
	positions_flush(s);
	how.shard = claim_shard(s->claim) + 1;
	how.stores = !s->is_read_only;
	s->hub->moves++;
	deliver_end_all(s->deliver, &how);
	watch_end_all(s, &how);
	s->observer->ended(s->observer_arg, how.why);
	deferred_fail(s);
	s->state = SHARD_RELEASING;
	if (s->is_read_only)
		close_log(s);
	else
		checkpoint_last(s, close_log);
}

const struct claim *
shard_claim(const struct shard *s)
{
	return (s->state == SHARD_SERVING ? s->claim : NULL);
}

void
shard_stats(const struct shard *s, struct shard_stats *f)
{
	*f = (struct shard_stats){.topics = 0};
	if (s->claim == NULL)
		return; /* the shard has been released */
	*f = (struct shard_stats){
	    .topics = topics_count(s->topics),
	    .subscriptions = s->subscriptions,
	    .delayed = s->delays.nwaiting,
	    .overdue_ms = due_lateness(s),
	    .attached = deliver_count(s->deliver),
	    .behind = deliver_behind(s->deliver),
	    .bytes = sizeof(*s) + topics_bytes(s->topics) +
		deliver_bytes(s->deliver),
	};
	outcomes_stats(s, f);
	pause_stats(s, f);
}
