/*
 * longpoll.c - tracks the long polls of each ledger and responds to them.
 *
 * When a ledger changes, it is only marked as changed. Its polls are checked
 * once, at the end of the loop iteration. A batch of adds thus costs one check,
 * and the ledger storage is never re-entered during a change.
 */
#include "bk-bookied/server/longpoll.h"
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/permission.h"
#include "bk-bookied/server/request.h"

#include "base/os/clock.h"
#include "base/xalloc.h"

#include <stdlib.h>

#include <uthash.h>

/* The upper limit on the timeout that a request may ask for. */
#define WAIT_MAX_MS (INT64_C(24) * 3600 * 1000)

struct polled_ledger {
	int64_t id;
	struct poll_list polls;
	UT_hash_handle hh;
	TAILQ_ENTRY(polled_ledger) changed;
	bool is_changed;
	/* The ledger was fenced or deleted, so all its polls must end. */
	bool is_fenced;
};

struct longpoll {
	struct client *client;
	struct bk_request req;
	struct bk_timer *timer;
	struct polled_ledger *ledger; /* NULL once the poll has been woken. */
	TAILQ_ENTRY(longpoll) of_ledger;
	TAILQ_ENTRY(longpoll) of_client;
};

struct longpolls {
	struct bk_loop *loop;
	struct polled_ledger *ledgers; /* Hashed by id. */
	TAILQ_HEAD(, polled_ledger) changed;
	/* Polls that are ready for a response, linked through `of_ledger`. */
	struct poll_list due;
	size_t count;
	bool is_scheduled;
};

struct longpolls *
longpolls_new(struct bk_loop *loop)
{
	struct longpolls *l = xcalloc(1, sizeof(*l));

	l->loop = loop;
	TAILQ_INIT(&l->changed);
	TAILQ_INIT(&l->due);
	return (l);
}

size_t
longpolls_count(const struct longpolls *l)
{
	return (l->count);
}

static struct polled_ledger *
find_ledger(struct longpolls *l, int64_t id)
{
	struct polled_ledger *ledger;

	HASH_FIND(hh, l->ledgers, &id, sizeof(id), ledger);
	return (ledger);
}

bool
longpolls_wait_on(struct longpolls *l, int64_t ledger_id)
{
	return (find_ledger(l, ledger_id) != NULL);
}

static struct polled_ledger *
find_or_add_ledger(struct longpolls *l, int64_t id)
{
	struct polled_ledger *ledger = find_ledger(l, id);

	if (ledger != NULL)
		return (ledger);
	ledger = xcalloc(1, sizeof(*ledger));
	ledger->id = id;
	TAILQ_INIT(&ledger->polls);
	HASH_ADD(hh, l->ledgers, id, sizeof(ledger->id), ledger);
	return (ledger);
}

/* Free `ledger` if no long poll waits on it. */
static void
drop_if_idle(struct longpolls *l, struct polled_ledger *ledger)
{
	if (!TAILQ_EMPTY(&ledger->polls))
		return;
	if (ledger->is_changed)
		TAILQ_REMOVE(&l->changed, ledger, changed);
	HASH_DELETE(hh, l->ledgers, ledger);
	free(ledger);
}

/* Remove a poll from its lists and free it. */
static void
poll_free(struct longpolls *l, struct longpoll *p)
{
	if (p->ledger == NULL)
		TAILQ_REMOVE(&l->due, p, of_ledger);
	else {
		TAILQ_REMOVE(&p->ledger->polls, p, of_ledger);
		drop_if_idle(l, p->ledger);
	}
	TAILQ_REMOVE(&p->client->polls, p, of_client);
	bk_timer_free(p->timer);
	free(p);
	l->count--;
}

void
longpolls_drop(struct client *c)
{
	struct longpoll *p;

	while ((p = TAILQ_FIRST(&c->polls)) != NULL)
		poll_free(c->server->polls, p);
}

/* Return BK_OK if the ledger has an entry or an explicit LAC, and otherwise an
 * error status. A ledger in limbo may have lost its entries, so its error
 * status is BK_EUNKNOWNSTATE instead of "not found". */
static enum bk_status
status_of(const struct store_ledger *ledger)
{
	enum bk_status absent = ledger->known ? BK_ENOENTRY : BK_ENOLEDGER;

	if (ledger->last_entry != -1 || ledger->has_explicit_lac)
		return (BK_OK);
	return (ledger->in_limbo ? BK_EUNKNOWNSTATE : absent);
}

static void
respond_empty(struct client *c, const struct bk_request *req,
    int64_t lac_time_ms)
{
	struct store_ledger ledger;
	struct bk_response resp;

	store_ledger(c->server->store, req->ledger_id, &ledger);
	if (status_of(&ledger) != BK_OK) {
		respond_status(c, req, status_of(&ledger), 0);
		return;
	}
	bk_response_to(req, BK_OK, &resp);
	resp.entry_id = -1;
	resp.present = BK_RESP_MAX_LAC;
	resp.max_lac = ledger.lac;
	if (lac_time_ms != 0) {
		resp.present |= BK_RESP_LAC_TIME;
		resp.lac_time_ms = lac_time_ms;
	}
	respond(c, &resp, 0);
}

/* Respond to a long poll once the read of entry previous_lac + 1 has
 * completed. */
static void
on_next_entry(const struct fetch *f, struct store_entry *entry)
{
	struct client *c = f->client;
	struct store_ledger ledger;
	struct bk_response resp;

	if (entry->status != BK_OK) {
		if (entry->status == BK_EIO || entry->status == BK_ETOOMANY)
			respond_status(c, &f->req, entry->status, 0);
		else
			respond_empty(c, &f->req, f->lac_time_ms);
		store_entry_release(entry);
		return;
	}
	store_ledger(c->server->store, f->req.ledger_id, &ledger);
	bk_response_to(&f->req, BK_OK, &resp);
	resp.entry_id = f->entry_id;
	resp.present = BK_RESP_MAX_LAC;
	resp.max_lac = ledger.lac;
	if (f->lac_time_ms != 0) {
		resp.present |= BK_RESP_LAC_TIME;
		resp.lac_time_ms = f->lac_time_ms;
	}
	respond_entry(c, &f->req, &resp, entry, response_position(c, &f->req));
}

/* Respond to a long poll. Check the peer's permission again first, because it
 * may have changed during the wait. `lac_time_ms` is the time of the ledger
 * change that ended the wait, or 0 if the wait ended for another reason. */
static void
respond_poll(struct client *c, const struct bk_request *req,
    int64_t lac_time_ms)
{
	struct fetch f = {
	    .client = c,
	    .req = *req,
	    .lac_time_ms = lac_time_ms,
	    .done = on_next_entry,
	};
	struct refusal why;
	enum bk_status may = permission_for_ledger(c, BK_RIGHT_BIT(BK_MAY_READ),
	    req->ledger_id, &why);
	struct store_ledger ledger;

	if (may == BK_EUA) {
		permission_refuse(c, req, why);
		return;
	}
	if (may != BK_OK) {
		respond_status(c, req, may == BK_ECANCELED ? BK_ETOOMANY : may,
		    0);
		return;
	}
	store_ledger(c->server->store, req->ledger_id, &ledger);
	if ((req->flags & BK_REQ_PIGGYBACK) == 0)
		read_and_respond(c, req, 0);
	else if (!ledger.known || ledger.lac <= req->previous_lac)
		respond_empty(c, req, 0);
	else {
		f.entry_id = req->previous_lac < 0 ? 0 : req->previous_lac + 1;
		fetch(&f);
	}
}

/* Free a poll and send its response. */
static void
poll_finish(struct longpolls *l, struct longpoll *p, int64_t lac_time_ms)
{
	struct client *c = p->client;
	struct bk_request req = p->req;

	poll_free(l, p);
	respond_poll(c, &req, lac_time_ms);
}

static void
poll_timed_out(void *arg)
{
	struct longpoll *p = arg;

	poll_finish(p->client->server->polls, p, 0);
}

/* After a ledger has changed, move each of its polls that can now be answered
 * to the list l->due. */
static void
wake_ledger(struct longpolls *l, struct polled_ledger *ledger)
{
	struct longpoll *p, *next;
	struct store_ledger now;
	struct store *store;

	p = TAILQ_FIRST(&ledger->polls);
	store = p->client->server->store;
	store_ledger(store, ledger->id, &now);
	for (; p != NULL; p = next) {
		next = TAILQ_NEXT(p, of_ledger);
		if (!ledger->is_fenced && now.lac <= p->req.previous_lac)
			continue;
		TAILQ_REMOVE(&ledger->polls, p, of_ledger);
		TAILQ_INSERT_TAIL(&l->due, p, of_ledger);
		p->ledger = NULL;
	}
	ledger->is_fenced = false;
	drop_if_idle(l, ledger);
}

static void
wake_changed(void *arg)
{
	struct longpolls *l = arg;
	struct polled_ledger *ledger;
	struct longpoll *p;
	int64_t now_ms = bk_wall_ms();

	l->is_scheduled = false;
	while ((ledger = TAILQ_FIRST(&l->changed)) != NULL) {
		TAILQ_REMOVE(&l->changed, ledger, changed);
		ledger->is_changed = false;
		wake_ledger(l, ledger);
	}
	while ((p = TAILQ_FIRST(&l->due)) != NULL)
		poll_finish(l, p, now_ms);
}

void
longpolls_free(struct longpolls *l)
{
	if (l != NULL)
		bk_loop_later_cancel(l->loop, wake_changed, l);
	free(l);
}

void
longpolls_ledger_changed(struct longpolls *l, int64_t ledger_id, bool fenced,
    bool deleted)
{
	struct polled_ledger *ledger;

	if (l->count == 0 || (ledger = find_ledger(l, ledger_id)) == NULL)
		return;
	if (fenced || deleted)
		ledger->is_fenced = true;
	if (!ledger->is_changed) {
		ledger->is_changed = true;
		TAILQ_INSERT_TAIL(&l->changed, ledger, changed);
	}
	/* If scheduling fails, the polls still end at their timeouts. */
	if (!l->is_scheduled) {
		xcheck(bk_loop_later(l->loop, wake_changed, l));
		l->is_scheduled = true;
	}
}

/* Make a long poll wait for its ledger to change. */
static void
poll_wait(struct longpolls *l, struct client *c, const struct bk_request *req)
{
	struct longpoll *p = xcalloc(1, sizeof(*p));
	int64_t ms =
	    req->timeout_ms < WAIT_MAX_MS ? req->timeout_ms : WAIT_MAX_MS;

	p->client = c;
	p->req = *req;
	p->timer = xnonnull(bk_timer_new(l->loop, poll_timed_out, p));
	p->ledger = find_or_add_ledger(l, req->ledger_id);
	bk_timer_set(p->timer, ms * BK_MS);
	TAILQ_INSERT_TAIL(&p->ledger->polls, p, of_ledger);
	TAILQ_INSERT_TAIL(&c->polls, p, of_client);
	l->count++;
}

void
longpoll_read(struct client *c, const struct bk_request *req)
{
	struct longpolls *l = c->server->polls;
	bool waits = (req->flags & BK_REQ_TIMEOUT) != 0 && req->timeout_ms > 0;
	struct store_ledger ledger;

	store_ledger(c->server->store, req->ledger_id, &ledger);
	if (!ledger.known && (req->flags & BK_REQ_AWAIT_LEDGER) == 0)
		respond_status(c, req, status_of(&ledger), 0);
	else if ((req->flags & BK_REQ_PIGGYBACK) != 0 && req->entry_id != -1)
		respond_status(c, req, BK_EBADREQ, 0);
	else if (!waits || ledger.lac > req->previous_lac)
		respond_poll(c, req, 0);
	else if (l->count >= LONGPOLL_MAX)
		respond_status(c, req, BK_ETOOMANY, 0);
	else
		poll_wait(l, c, req);
}
