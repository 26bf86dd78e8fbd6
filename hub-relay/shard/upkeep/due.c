/*
 * due.c - publishes the delayed messages that are due.
 *
 * A round takes some due messages from the queue, reads them, and appends them in order.
 * If one cannot be read, its topic is suspended for a moment. The topic's delayed
 * messages thus keep their order, and those of other topics wait only until the read fails.
 */
#include "hub-relay/shard/topics/shard_topics.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "hub-relay/delays/fetch.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

/* A message waits this much longer, because the clocks of two owners of a shard, and
 * that of the publisher, never agree exactly. */
#define MARGIN_MS 100
/* The timer runs at least this often, to notice that the shard's clock has moved. */
#define CHECK_MS 500
#define RETRY_DELAY (2 * BK_SECOND)
#define REPORT_EVERY (60 * BK_SECOND)
#define CATCH_UP_LIMIT BK_SECOND
/* An entry that is not needed within this time does not stay in the cache. */
#define CACHE_MS 60000

static void
wake_in(const struct shard *s, int64_t delay_ms)
{
	s->hub->runtime->env->ops->timer_set(s->due.timer, delay_ms * BK_MS);
}

static void
suspend(struct shard *s, uint32_t topic)
{
	delays_suspend(&s->delays, topic);
	if (s->due.resume_at == 0)
		s->due.resume_at = bk_now(s->hub->runtime->env) + RETRY_DELAY;
}

static void
report_unreadable(struct shard *s, enum bk_status status)
{
	int64_t now = bk_now(s->hub->runtime->env);

	if (now < s->due.quiet_until)
		return;
	s->due.quiet_until = now + REPORT_EVERY;
	bk_log(BK_LOG_WARNING,
	    "shard %" PRIu32 ": cannot read a delayed message that is due: %s",
	    claim_shard(s->claim),
	    log_has_failed_read(s->log) ? log_error(s->log) :
					  bk_status_text(status));
}

/* Publish message `i` of the round, if it still waits. Return true if it is lost. */
static bool
publish_or_suspend(struct shard *s, size_t i)
{
	struct delayed *d = delays_find(&s->delays, fetch_id(s->due.fetch, i));
	struct bk_hub_message m;
	enum bk_status status;

	if (d == NULL || d->has_ended ||
	    delays_is_suspended(&s->delays, d->topic))
		return (false);
	if (s->is_read_only || delete_blocks(s, d->topic)) {
		suspend(s, d->topic);
		return (false);
	}
	status = fetch_message(s->due.fetch, i, &m);
	if (status == BK_OK) {
		publish_due(s, d, &m);
	} else if (status == LOG_LOST) {
		(void)shard_put(s,
		    &(struct record){.type = REC_DUE, .id = d->id});
	} else {
		report_unreadable(s, status);
		suspend(s, d->topic);
		return (false);
	}
	delays_end(&s->delays, d);
	return (status == LOG_LOST);
}

static void
finish_round(void *arg)
{
	struct shard *s = arg;
	size_t lost = 0;

	for (size_t i = 0; i < fetch_count(s->due.fetch) && shard_is_serving(s);
	     i++)
		lost += publish_or_suspend(s, i);
	if (lost > 0 && shard_is_serving(s)) {
		s->due.nlost += lost;
		s->due.lost_ticket = log_tickets(s->log);
	}
	due_stop(s);
	wake_in(s, 0);
}

/* Return the time until the first queued message is to be published. */
static int64_t
time_left(struct shard *s, int64_t now_ms)
{
	const struct delayed *d = delays_first(&s->delays);

	return (d == NULL ? INT64_MAX :
			    delays_due(&s->delays, d) + MARGIN_MS - now_ms);
}
static void
start_round(struct shard *s, int64_t now_ms)
{
	assert(s->due.fetch == NULL);
	s->due.fetch = fetch_new(s->log, finish_round, s);
	while (time_left(s, now_ms) <= 0 &&
	    fetch_add(s->due.fetch, delays_first(&s->delays)))
		delays_pop(&s->delays);
	if (fetch_count(s->due.fetch) == 0)
		due_stop(s);
}

/* A date must be reached by this machine's clock too. The shard's clock may have started
 * while the store's was ahead, and then stays ahead even after that is corrected. */
static void
compare_clocks(struct shard *s, int64_t now_ms)
{
	int64_t lead_ms = now_ms - bk_wall_ms();

	lead_ms = MAX(lead_ms, 0);
	if (llabs(lead_ms - s->delays.date_lag_ms) > MARGIN_MS / 2)
		delays_set_date_lag(&s->delays, lead_ms);
}

void
due_advance(void *arg)
{
	struct shard *s = arg;
	struct due *d = &s->due;
	void (*caught_up)(struct shard *) = d->caught_up;
	int64_t now = bk_now(s->hub->runtime->env), now_ms = shard_clock_ms(s);
	int64_t left_ms = 0;

	if (!shard_is_serving(s))
		return;
	if (d->fetch == NULL) {
		compare_clocks(s, now_ms);
		if (d->resume_at != 0 && now >= d->resume_at) {
			d->resume_at = 0;
			delays_resume(&s->delays);
		}
		left_ms = s->is_read_only ? INT64_MAX : time_left(s, now_ms);
		if (left_ms <= 0 && !log_full(s->log))
			start_round(s, now_ms);
	}
	if (s->delays.nwaiting > 0)
		wake_in(s, left_ms > 0 ? MIN(left_ms, CHECK_MS) : CHECK_MS);
	if (caught_up != NULL &&
	    (left_ms > 0 || now - s->served_since >= CATCH_UP_LIMIT)) {
		d->caught_up = NULL;
		caught_up(s);
	}
}

void
due_start(struct shard *s, void (*caught_up)(struct shard *s))
{
	if (s->gap_ms > 0 && s->delays.downtime.ms > 0 &&
	    s->delays.nwaiting > 0)
		bk_log(BK_LOG_INFO,
		    "shard %" PRIu32 ": %" PRId64 " s of downtime do not count "
		    "towards delays until a second machine confirms the time",
		    claim_shard(s->claim), s->delays.downtime.ms / 1000);
	s->due.caught_up = caught_up;
	due_advance(s);
}

/* Return true if an entry holds only delayed messages that are not due soon. */
static bool
is_cold(const struct shard *s, const struct log_entry *entry, size_t ndelayed)
{
	int64_t soon_ms = shard_clock_ms(s) + CACHE_MS;
	struct entry_reader reader;

	if (entry_open_stored(&reader, entry->payload) != BK_OK ||
	    reader.left != ndelayed)
		return (false);
	for (size_t i = s->delays.nplaced - ndelayed; i < s->delays.nplaced;
	     i++)
		if (s->delays.items[i].due_ms < soon_ms)
			return (false);
	return (true);
}

/* A former owner also misses the ledgers that the new owner has deleted, so the report
 * waits until a write shows that this hub still owns the shard. */
static void
report_lost(struct shard *s, uint64_t ticket)
{
	if (s->due.nlost == 0 || ticket < s->due.lost_ticket)
		return;
	bk_log(BK_LOG_ERROR,
	    "shard %" PRIu32 ": delayed messages in lost ledger "
	    "entries will not be published: %zu",
	    claim_shard(s->claim), s->due.nlost);
	s->due.nlost = 0;
}

void
due_stored(struct shard *s, uint64_t ticket, const struct log_entry *entry,
    size_t ndelayed)
{
	report_lost(s, ticket);
	if (ndelayed > 0 && is_cold(s, entry, ndelayed))
		log_evict(s->log, entry->pos);
	/* A round may be waiting for capacity in the log. */
	if (ndelayed > 0 ||
	    (s->delays.nwaiting > 0 && time_left(s, shard_clock_ms(s)) <= 0))
		wake_in(s, 0);
}

int64_t
due_lateness(const struct shard *s)
{
	int64_t first_ms = delays_earliest(&s->delays),
		now_ms = shard_clock_ms(s);

	return (first_ms < now_ms ? now_ms - first_ms : 0);
}

void
due_stop(struct shard *s)
{
	fetch_free(s->due.fetch);
	s->due.fetch = NULL;
}
