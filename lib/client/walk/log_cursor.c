/*
 * log_cursor.c - walks through a log in a fiber, and queues what it finds.
 *
 * The fiber appends to one buffer while the caller takes items from the other,
 * so the data of a returned item does not move.
 */
#include "client/walk/log_cursor.h"

#include "base/backoff.h"
#include "client/walk/ensemble_probe.h"
#include "client/walk/log_ranges.h"
#include "env/ahead.h"

#include <bsd/string.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define QUEUE_BYTES ((size_t)256 * 1024)
#define PAUSE_FIRST (100 * BK_MS)
#define PAUSE_MAX BK_SECOND
#define PROBE_INTERVAL (4 * BK_SECOND)
#define OUTAGE_REPORT_DELAY (2 * BK_SECOND)

/* The head of a queued item. `len` bytes of data follow. */
struct queued {
	enum bk_log_event event;
	struct bk_entry_position position;
	int64_t time_ms;
	size_t len;
};

struct bk_log_cursor {
	struct bk_walk walk;
	/* The ledgers that existed at the start. They are listed only for a cursor that
	 * selects its entries by time or count. */
	struct bk_log_ranges ranges;
	bool unconfirmed_end; /* see bk_ranges_find_end() */
	/* The position in the log up to which the walk expects its ledgers. */
	uint64_t expected_end;
	char name[BK_NAME_MAX + 1];
	uint64_t index; /* of the next ledger to open */
	int64_t first;  /* the first entry to read in that ledger */
	struct bk_fiber *fiber;
	struct bk_event done; /* the fiber's request has completed */
	struct bk_buf filling, draining;
	struct bk_event
	    arrived; /* an item was queued, or the fiber has ended */
	bool paused; /* the read waits for space in `filling` */
	bool out_of_memory;
	/* the final event and its status, or BK_CURSOR_AGAIN before the end */
	enum bk_log_event outcome;
	enum bk_status status;
	int64_t outage_limit;
	int64_t outage_since, pause; /* `pause` is 0 if there is no outage */
	bool outage_reported;
	void (*outage)(void *arg, enum bk_status status);
	void *arg;
};

static void
enqueue(struct bk_log_cursor *c, enum bk_log_event event,
    const struct bk_read_entry *e)
{
	struct queued q = {event, {c->walk.ledger_id, c->walk.next},
	    e != NULL ? e->time_ms : BK_TIME_UNKNOWN,
	    e != NULL ? e->payload.len : 0};
	uint8_t *p = c->out_of_memory ?
	    NULL :
	    bk_buf_reserve(&c->filling, sizeof(q) + q.len);

	if (p == NULL) {
		c->out_of_memory = true;
		return;
	}
	if (bk_buf_len(&c->filling) == 0)
		bk_event_signal(&c->arrived);
	memcpy(p, &q, sizeof(q));
	if (q.len > 0)
		memcpy(p + sizeof(q), e->payload.data, q.len);
	bk_buf_commit(&c->filling, sizeof(q) + q.len);
}

static void
report_outage(void *arg, enum bk_status status)
{
	struct bk_log_cursor *c = arg;

	if (c->outage == NULL || c->outage_reported == (status != BK_OK))
		return;
	c->outage_reported = status != BK_OK;
	c->outage(c->arg, status);
}

static void
end_outage(struct bk_log_cursor *c)
{
	c->pause = 0;
	report_outage(c, BK_OK);
}

/* The functions below are the callbacks of the walk. */

static bool
retry(void *arg, enum bk_status status)
{
	struct bk_log_cursor *c = arg;
	struct bk_client *client = c->walk.client;
	bool first = c->pause == 0;

	if (!bk_is_outage(status)) {
		if (status != BK_ECANCELED)
			end_outage(c);
		return (false);
	}
	if (first)
		c->outage_since = bk_now(client->env);
	/* The first timeout may only mean that this process was suspended. */
	if (bk_now(client->env) - c->outage_since >= c->outage_limit &&
	    !(first && status == BK_ETIMEOUT))
		return (false);
	if (bk_now(client->env) - c->outage_since >= OUTAGE_REPORT_DELAY)
		report_outage(c, status);
	if (client->candidates.need != NULL)
		client->candidates.need(client->candidates.arg);
	return (bk_sleep(client->env,
		    bk_backoff(&c->pause, PAUSE_FIRST, PAUSE_MAX)) == BK_OK);
}

static void
on_done(void *arg, enum bk_status status)
{
	struct bk_log_cursor *c = arg;

	bk_event_signal(&c->done);
	c->done.status = status;
}

/* Wait for a new ledger, or for a new entry; that request never times out. */
static enum bk_status
await_change(void *arg)
{
	struct bk_log_cursor *c = arg;
	struct bk_ensemble_probe probe = {.client = c->walk.client,
	    .done = report_outage,
	    .arg = c};
	struct bk_env *env = c->walk.client->env;
	struct bk_reader *r = c->walk.reader;
	enum bk_status status;

	if (c->outage == NULL || r == NULL)
		return (bk_event_wait(env, &c->done, BK_FOREVER));
	while ((status = bk_event_wait(env, &c->done, PROBE_INTERVAL)) ==
		BK_ETIMEOUT &&
	    bk_fiber_check(env) == BK_OK)
		bk_ensemble_probe_send(&probe, bk_reader_meta(r));
	bk_ensemble_probe_cancel(&probe);
	if (status == BK_OK)
		report_outage(c, BK_OK);
	return (status);
}

static bool
on_entry(void *arg, const struct bk_read_entry *e)
{
	struct bk_log_cursor *c = arg;

	if (bk_period_admits(c->ranges.since, c->ranges.until, e->time_ms))
		enqueue(c, BK_CURSOR_ENTRY, e);
	if (c->out_of_memory) {
		bk_event_signal(&c->done);
		return (false);
	}
	c->walk.next++;
	end_outage(c);
	c->paused = bk_buf_len(&c->filling) >= QUEUE_BYTES;
	return (!c->paused);
}

static enum bk_status
read_entries(void *arg, int64_t last, struct bk_read_options *options)
{
	struct bk_log_cursor *c = arg;

	bk_reader_read(c->walk.reader, c->walk.next, last, options, on_entry,
	    on_done, c);
	return (bk_event_wait(c->walk.client->env, &c->done, BK_FOREVER));
}

static void
on_lost(void *arg, int64_t last)
{
	(void)last;
	enqueue(arg, BK_CURSOR_LOST, NULL);
}

static void
on_truncated(void *arg)
{
	enqueue(arg, BK_CURSOR_TRUNCATED, NULL);
}

static const struct bk_walk_ops ops = {
    .retry = retry,
    .read = read_entries,
    .done = on_done,
    .wait = await_change,
    .lost = on_lost,
    .truncated = on_truncated,
};

/* The functions below run in the cursor's fiber. */

static enum bk_status
skip_older_entries(struct bk_log_cursor *c, size_t listed)
{
	struct bk_entry_span span;
	enum bk_status status =
	    bk_ranges_search(&c->ranges, listed, c->walk.next, &span);

	if (status == BK_OK)
		c->walk.next = MAX(c->walk.next, span.first);
	return (status);
}

/* Return whether reading ends in this ledger, after c->ranges.last_size entries. */
static bool
has_fixed_end(const struct bk_log_cursor *c, size_t listed)
{
	return (listed + 1 == c->ranges.n && c->ranges.last_size >= 0);
}

/* `listed` is the ledger's index in c->ranges. */
static enum bk_status
read_ledger(struct bk_log_cursor *c, int64_t ledger_id, size_t listed,
    bool *unconfirmed)
{
	struct bk_walk *w = &c->walk;
	enum bk_status status = bk_walk_open_ledger(w, ledger_id);

	w->next = c->first;
	*unconfirmed = has_fixed_end(c, listed) && c->unconfirmed_end;
	if (status == BK_OK && w->follow == BK_FOLLOW_NONE && !*unconfirmed)
		status = bk_walk_confirm_end(w, unconfirmed);
	if (status == BK_OK && c->ranges.since != INT64_MIN)
		status = skip_older_entries(c, listed);
	if (status == BK_OK && has_fixed_end(c, listed))
		status = bk_walk_read_to(w, c->ranges.last_size - 1);
	else if (status == BK_OK &&
	    (status = bk_walk_read(w, INT64_MAX)) == BK_OK)
		status = bk_walk_follow(w, INT64_MAX);
	if (status == BK_OK && bk_walk_end_is_lost(w))
		enqueue(c, BK_CURSOR_LOST, NULL);
	bk_walk_close_ledger(w);
	if (status != BK_ENOLEDGER || w->chain == NULL)
		return (status);
	on_truncated(c);
	return (BK_OK);
}

/* Announce the ledgers from the current one to the end of its page of the log's
 * list. That page is in memory, so this makes no request. */
static void
expect_page(struct bk_log_cursor *c, struct bk_named_log_ledger ledger)
{
	uint64_t end = MIN(bk_named_log_reader_chain(c->walk.chain)->count,
	    (ledger.position / BK_CHAIN_PAGE + 1) * BK_CHAIN_PAGE);
	int64_t *ids = calloc((size_t)(end - ledger.position), sizeof(*ids));
	size_t n = 0;

	c->expected_end = end;
	if (ids != NULL && c->first == 0)
		ids[n++] = ledger.ledger_id;
	while (ids != NULL && ledger.position + 1 < end &&
	    bk_named_log_reader_at(c->walk.chain, ledger.position + 1,
		&ledger) == BK_OK &&
	    ledger.position < end)
		if (!bk_ranges_excludes(&c->ranges,
			bk_ranges_index(&c->ranges, ledger.position)))
			ids[n++] = ledger.ledger_id;
	bk_walk_expect(&c->walk, ids, n, true, BK_AHEAD_WIDTH);
}

static void
read_log(void *arg)
{
	struct bk_log_cursor *c = arg;
	struct bk_named_log_ledger ledger;
	enum bk_status status = BK_OK;
	bool unconfirmed = false;
	size_t listed = c->ranges.n;

	while (status == BK_OK && !c->out_of_memory && !unconfirmed &&
	    !has_fixed_end(c, listed)) {
		status = bk_walk_next_ledger(&c->walk, c->index, &ledger);
		if (status == BK_ENOENTRY) {
			status = BK_OK;
			break;
		}
		if (status != BK_OK)
			break;
		if (ledger.position != c->index)
			c->first = 0;
		c->index = ledger.position + 1;
		listed = bk_ranges_index(&c->ranges, ledger.position);
		if (!bk_ranges_excludes(&c->ranges, listed)) {
			if (c->walk.chain != NULL &&
			    ledger.position >= c->expected_end)
				expect_page(c, ledger);
			status = read_ledger(c, ledger.ledger_id, listed,
			    &unconfirmed);
		}
		c->first = 0;
	}
	bk_walk_close(&c->walk);
	c->status = c->out_of_memory ? BK_ENOMEM : status;
	if (c->status != BK_OK)
		c->outcome = BK_CURSOR_FAILED;
	else
		c->outcome =
		    unconfirmed ? BK_CURSOR_UNCONFIRMED : BK_CURSOR_END;
	bk_event_signal(&c->arrived);
}

/* The functions below are the interface. */

static enum bk_status
find_start(struct bk_log_cursor *c, const struct bk_log_cursor_params *p)
{
	struct bk_walk *w = &c->walk;
	struct bk_named_log_ledger ledger = {0};
	enum bk_status status;
	uint64_t count = 1;
	bool unconfirmed;

	if (p->start == BK_START_POSITION) {
		status = bk_walk_locate(w, p->from, &ledger);
		c->index = ledger.position;
		c->first = p->from.entry_id;
		return (status);
	}
	if (w->chain != NULL) {
		c->index = bk_named_log_reader_chain(w->chain)->first;
		count = bk_named_log_reader_chain(w->chain)->count;
	}
	if (p->start != BK_START_END || c->index >= count)
		return (BK_OK);
	c->index = count - 1;
	if ((status = bk_walk_ledger_at(w, c->index, &ledger)) == BK_OK &&
	    (status = bk_walk_open_ledger(w, ledger.ledger_id)) == BK_OK &&
	    (status = bk_walk_confirm_end(w, &unconfirmed)) == BK_OK)
		c->first = bk_reader_lac(w->reader) + 1;
	bk_walk_close_ledger(w);
	return (status == BK_ENOLEDGER && w->chain != NULL ? BK_OK : status);
}

/* Apply the parameters that select entries by time or count. */
static enum bk_status
select_entries(struct bk_log_cursor *c, const struct bk_log_cursor_params *p)
{
	struct bk_log_ranges *r = &c->ranges;
	bool follows = p->follow != BK_FOLLOW_NONE;
	struct bk_range_start at = {0};
	enum bk_status status;

	if (!p->has_since && p->start != BK_START_LAST)
		return (BK_OK);
	if ((status = bk_ranges_list(r)) != BK_OK || r->n == 0)
		return (status);
	bk_ranges_find_end(r, &c->unconfirmed_end);
	status = bk_ranges_narrow(r, follows);
	if (status == BK_OK &&
	    (p->start == BK_START_LAST || p->start == BK_START_OLDEST)) {
		status = p->start == BK_START_LAST ?
		    bk_ranges_last(r, p->last, &at) :
		    bk_ranges_first(r, &(int64_t){0}, &at);
		c->index = r->items[at.ledger].position;
		c->first = at.entry;
	}
	if (follows)
		r->last_size = -1;
	/* The search tolerates failed reads, so it may have ignored a cancellation. */
	return (status == BK_OK ? bk_fiber_check(c->walk.client->env) : status);
}

enum bk_status
bk_log_cursor_open(struct bk_client *client,
    const struct bk_log_cursor_params *p, struct bk_log_cursor **cursor)
{
	struct bk_log_cursor *c;
	enum bk_status status;

	*cursor = NULL;
	if ((p->name != NULL ? !bk_named_log_valid(p->name) :
			       p->ledger_id < 0) ||
	    p->last < 0 ||
	    (p->start == BK_START_POSITION &&
		(p->from.ledger_id < 0 || p->from.entry_id < 0)))
		return (BK_EINVAL);
	if ((c = calloc(1, sizeof(*c))) == NULL)
		return (BK_ENOMEM);
	c->walk = (struct bk_walk){
	    .client = client,
	    .ops = &ops,
	    .arg = c,
	    .ledger_id = p->name != NULL ? -1 : p->ledger_id,
	    .password = p->password,
	    .keyring = p->keyring,
	    .follow = p->follow,
	    .stop = &c->out_of_memory,
	};
	c->ranges = (struct bk_log_ranges){
	    .walk = &c->walk,
	    .since = p->has_since ? p->since_ms : INT64_MIN,
	    .until = INT64_MAX,
	    .width = BK_AHEAD_WIDTH,
	    .last_size = -1,
	};
	if (p->name != NULL) {
		(void)strlcpy(c->name, p->name, sizeof(c->name));
		c->walk.name = c->name;
	}
	c->outcome = BK_CURSOR_AGAIN;
	c->outage_limit = p->outage_limit;
	c->outage = p->outage;
	c->arg = p->arg;
	bk_buf_init(&c->filling);
	bk_buf_init(&c->draining);
	if ((status = bk_walk_open(&c->walk)) == BK_OK &&
	    (status = find_start(c, p)) == BK_OK &&
	    (status = select_entries(c, p)) == BK_OK)
		status = bk_fiber_start(client->env, &c->fiber, read_log, c);
	if (status == BK_OK)
		*cursor = c;
	else
		bk_log_cursor_close(c);
	return (status);
}

void
bk_log_cursor_close(struct bk_log_cursor *c)
{
	if (c == NULL)
		return;
	bk_fiber_cancel(&c->fiber);
	bk_walk_close(&c->walk);
	bk_ranges_fini(&c->ranges);
	bk_buf_fini(&c->filling);
	bk_buf_fini(&c->draining);
	free(c);
}

/* Wait until the fiber has queued items or has ended, and take its buffer. */
static enum bk_status
refill(struct bk_log_cursor *c, int64_t timeout)
{
	struct bk_buf empty = c->draining;
	enum bk_status status;

	if (bk_buf_len(&c->filling) == 0 && c->outcome == BK_CURSOR_AGAIN) {
		c->arrived = (struct bk_event){0};
		status =
		    bk_event_wait(c->walk.client->env, &c->arrived, timeout);
		if (status != BK_OK)
			return (status);
	}
	c->draining = c->filling;
	bk_buf_consume(&empty, 0);
	c->filling = empty;
	if (c->paused && c->walk.reader != NULL)
		bk_reader_resume(c->walk.reader);
	c->paused = false;
	return (BK_OK);
}

enum bk_log_event
bk_log_cursor_next(struct bk_log_cursor *c, int64_t timeout,
    struct bk_log_item *item)
{
	const uint8_t *head;
	struct queued q;

	*item = (struct bk_log_item){.time_ms = BK_TIME_UNKNOWN};
	if (bk_buf_len(&c->draining) == 0)
		item->status = refill(c, timeout);
	if (bk_buf_len(&c->draining) == 0) {
		item->position =
		    (struct bk_entry_position){c->walk.ledger_id, c->walk.next};
		if (item->status != BK_OK)
			return (BK_CURSOR_AGAIN);
		item->status = c->status;
		return (c->outcome);
	}
	head = bk_buf_head(&c->draining);
	memcpy(&q, head, sizeof(q));
	/* bk_buf_consume() could free the data that is being returned. */
	c->draining.start += sizeof(q) + q.len;
	item->position = q.position;
	item->data = (struct bk_bytes){head + sizeof(q), q.len};
	item->time_ms = q.time_ms;
	return (q.event);
}
