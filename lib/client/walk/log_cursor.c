/*
 * log_cursor.c - walks through a log in a fiber, and queues what it finds.
 *
 * The fiber appends to one buffer while the caller takes items from the other,
 * so the data of a returned item does not move.
 */
#include "client/walk/log_cursor.h"

#include "client/walk/ensemble_probe.h"
#include "client/walk/log_loop.h"
#include "client/walk/read_retry.h"
#include "env/ahead.h"

#include <bsd/string.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define QUEUE_BYTES ((size_t)256 * 1024)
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
	enum bk_ledger_end last_end; /* see bk_ranges_find_end() */
	/* The ledgers before this position are queued to be opened in advance. */
	uint64_t expected_end;
	char name[BK_NAME_MAX + 1];
	struct bk_log_loop loop;
	bool at_end, unconfirmed; /* where and how the last read has ended */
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
	struct bk_read_retry retry;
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
	c->retry = (struct bk_read_retry){0};
	report_outage(c, BK_OK);
}

/* The functions below are the callbacks of the walk. */

static bool
retry(void *arg, enum bk_status status)
{
	struct bk_log_cursor *c = arg;
	struct bk_client *client = c->walk.client;
	int64_t now = bk_now(client->env), limit = c->outage_limit, pause;

	if (!bk_is_outage(status)) {
		if (status != BK_ECANCELED)
			end_outage(c);
		return (false);
	}
	if (!c->retry.paused && bk_read_retry_is_free(&c->retry, status))
		limit = BK_FOREVER;
	if ((pause = bk_read_retry_pause(&c->retry, now, limit)) < 0)
		return (false);
	if (now - c->retry.since >= OUTAGE_REPORT_DELAY)
		report_outage(c, status);
	if (client->candidates.need != NULL)
		client->candidates.need(client->candidates.arg);
	return (bk_sleep(client->env, pause) == BK_OK);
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
read_to_end(struct bk_log_cursor *c)
{
	struct bk_walk *w = &c->walk;
	struct bk_entry_span span;
	enum bk_status status = BK_OK;

	if (w->follow == BK_FOLLOW_NONE && !c->unconfirmed) {
		enum bk_ledger_end end;

		status = bk_walk_confirm_end(w, &end);
		c->unconfirmed = end != BK_END_CONFIRMED;
	}
	if (status == BK_OK && c->ranges.since != INT64_MIN &&
	    (status = bk_ranges_search(&c->ranges, c->loop.at.ledger, w->next,
		 &span)) == BK_OK)
		w->next = MAX(w->next, span.first);
	if (status == BK_OK && c->at_end)
		status = bk_walk_read_to(w, c->ranges.last_size - 1);
	else if (status == BK_OK &&
	    (status = bk_walk_read(w, INT64_MAX)) == BK_OK)
		status = bk_walk_follow(w, INT64_MAX);
	return (status);
}

static enum bk_status
read_ledger(void *arg, struct bk_named_log_ledger ledger)
{
	struct bk_log_cursor *c = arg;
	struct bk_walk *w = &c->walk;
	bool was_partial = bk_reader_is_partial(w->reader);
	enum bk_status status = read_to_end(c);

	(void)ledger;
	/* The bookies that have returned may have unconfirmed entries. */
	if (status == BK_OK && was_partial && w->follow == BK_FOLLOW_NONE)
		status = read_to_end(c);
	if (status == BK_OK && bk_walk_end_is_lost(w))
		enqueue(c, BK_CURSOR_LOST, NULL);
	return (status);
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
	if (ids != NULL && c->loop.at.entry == 0)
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
on_opening(void *arg, struct bk_named_log_ledger ledger)
{
	struct bk_log_cursor *c = arg;

	c->at_end = bk_log_loop_has_fixed_end(&c->loop);
	c->unconfirmed = c->at_end && c->last_end != BK_END_CONFIRMED;
	if (c->walk.chain != NULL && ledger.position >= c->expected_end)
		expect_page(c, ledger);
}

static bool
is_over(void *arg)
{
	const struct bk_log_cursor *c = arg;

	return (c->at_end || c->unconfirmed);
}

static const struct bk_loop_ops loop_ops = {
    .is_over = is_over,
    .opening = on_opening,
    .read = read_ledger,
    .deleted = on_truncated,
};

static void
read_log(void *arg)
{
	struct bk_log_cursor *c = arg;
	enum bk_status status;

	c->loop.at.ledger = bk_ranges_index(&c->ranges, c->loop.position);
	status = bk_log_loop_run(&c->loop);
	bk_walk_close(&c->walk);
	c->status = c->out_of_memory ? BK_ENOMEM : status;
	if (c->status != BK_OK)
		c->outcome = BK_CURSOR_FAILED;
	else
		c->outcome =
		    c->unconfirmed ? BK_CURSOR_UNCONFIRMED : BK_CURSOR_END;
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
	enum bk_ledger_end end;

	if (p->start == BK_START_POSITION) {
		status = bk_walk_locate(w, p->from, &ledger);
		c->loop.position = ledger.position;
		c->loop.at.entry = p->from.entry_id;
		return (status);
	}
	if (w->chain != NULL) {
		c->loop.position = bk_named_log_reader_chain(w->chain)->first;
		count = bk_named_log_reader_chain(w->chain)->count;
	}
	if (p->start != BK_START_END || c->loop.position >= count)
		return (BK_OK);
	c->loop.position = count - 1;
	if ((status = bk_walk_ledger_at(w, c->loop.position, &ledger)) ==
		BK_OK &&
	    (status = bk_walk_open_ledger(w, ledger.ledger_id)) == BK_OK &&
	    (status = bk_walk_complete(w)) == BK_OK &&
	    (status = bk_walk_confirm_end(w, &end)) == BK_OK)
		c->loop.at.entry = bk_reader_lac(w->reader) + 1;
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
	bk_ranges_find_end(r, &c->last_end);
	status = bk_ranges_narrow(r, follows);
	if (status == BK_OK &&
	    (p->start == BK_START_LAST || p->start == BK_START_OLDEST)) {
		status = p->start == BK_START_LAST ?
		    bk_ranges_last(r, p->last, &at) :
		    bk_ranges_first(r, &(int64_t){0}, &at);
		c->loop.position = r->items[at.ledger].position;
		c->loop.at.entry = at.entry;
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
	c->loop = (struct bk_log_loop){&c->ranges, &loop_ops, .arg = c};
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
