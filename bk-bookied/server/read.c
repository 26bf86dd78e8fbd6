/*
 * read.c - handles plain and fencing READ requests, and provides fetch().
 *
 * A fencing read checks the master key, appends the fence to the journal and
 * then reads the entry. No response, not even BK_ENOENTRY, is sent before the
 * fence is durable, because ledger recovery counts each response as proof of a
 * fence.
 */
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/request.h"

#include "base/xalloc.h"

#include <stdlib.h>

/* The most bytes of entry batches in one response, even if the client asks for
 * more. */
#define BATCHES_MAX (INT64_C(1024) * 1024)
/* A poll with these flags gets no entry that is larger than POLLED_ENTRY_MAX bytes. */
#define FOLLOWER_POLL (BK_REQ_PREVIOUS_LAC | BK_REQ_AWAIT_LEDGER)
#define POLLED_ENTRY_MAX 2048

static void
deliver(const struct fetch *f, struct store_entry *entry)
{
	overload_limit_read(f->client, entry);
	f->done(f, entry);
	client_account(f->client);
}

static void
fetch_arrived(void *arg, struct store_entry *entry)
{
	struct fetch *f = arg;
	struct client *c = f->client;

	client_read_finished(c);
	if (client_can_respond(c))
		deliver(f, entry);
	else
		store_entry_release(entry);
	free(f);
	client_check_close(c);
}

/* Start to read the entry that `f` asks for. Return true if *entry was filled
 * in immediately, or false if the result will arrive through a callback. */
static bool
start_fetch(struct fetch *f, struct store_entry *entry)
{
	const struct bk_request *req = &f->req;
	struct store *store = f->client->server->store;
	bool urgent = (req->flags & (BK_REQ_FENCE | BK_REQ_HIGH_PRIORITY)) != 0;
	struct store_range range = {.max_count = req->max_count};

	if ((req->flags & BK_REQ_BATCHES) == 0)
		return (store_read(store, req->ledger_id, f->entry_id, urgent,
		    entry, fetch_arrived, f));
	/* Limit the response to the requested size, but at most BATCHES_MAX. If
	 * the server is overloaded, leave range.max_size at 0, which returns
	 * just one entry batch instead of refusing the read. */
	if (req->max_size > 0 && !overload_refuses(f->client, BATCHES_MAX))
		range.max_size =
		    (size_t)(req->max_size < BATCHES_MAX ? req->max_size :
							   BATCHES_MAX);
	return (store_read_batches(store, req->ledger_id, f->entry_id, &range,
	    urgent, entry, fetch_arrived, f));
}

void
fetch(const struct fetch *what)
{
	struct client *c = what->client;
	struct fetch *f = xmalloc(sizeof(*f));
	struct store_entry entry;

	*f = *what;
	if (start_fetch(f, &entry)) {
		deliver(f, &entry);
		free(f);
		return;
	}
	client_read_started(c);
}

enum bk_status
fence_if_requested(struct client *c, const struct bk_request *req,
    uint64_t *position)
{
	*position = 0;
	if ((req->flags & BK_REQ_FENCE) == 0)
		return (BK_OK);
	if ((req->flags & BK_REQ_KEY) == 0)
		return (BK_EUA);
	c->server->counts.fences++;
	return (store_fence(c->server->store, req->ledger_id, req->master_key,
	    position));
}

static void
read_done(const struct fetch *f, struct store_entry *entry)
{
	struct client *c = f->client;
	uint64_t required = response_position(c, &f->req);
	uint64_t position = f->position > required ? f->position : required;
	struct store_ledger ledger;
	struct bk_response resp;

	latency_read(&c->server->latency, f->arrival);
	bk_response_to(&f->req, entry->status, &resp);
	if (entry->status != BK_OK) {
		store_entry_release(entry);
		respond(c, &resp, position);
		return;
	}
	if (f->req.version == 3 && (f->req.flags & BK_REQ_FENCE) == 0) {
		store_ledger(c->server->store, f->req.ledger_id, &ledger);
		resp.present |= BK_RESP_MAX_LAC;
		resp.max_lac = ledger.lac;
	}
	/* A follower polls every bookie, but needs a large entry from only one. */
	if ((f->req.flags & FOLLOWER_POLL) == FOLLOWER_POLL &&
	    entry->bytes.len > POLLED_ENTRY_MAX) {
		store_entry_release(entry);
		respond(c, &resp, position);
		return;
	}
	respond_entry(c, &f->req, &resp, entry, position);
}

void
read_and_respond(struct client *c, const struct bk_request *req,
    uint64_t position)
{
	struct fetch f = {
	    .client = c,
	    .req = *req,
	    .entry_id = req->entry_id,
	    .position = position,
	    .arrival = c->server->latency.arrival,
	    .done = read_done,
	};

	fetch(&f);
}

enum served
read_entry(struct client *c, const struct bk_request *req)
{
	uint64_t position;
	enum bk_status status;

	c->server->counts.reads++;
	if (req->entry_id < -1) {
		respond_status(c, req, BK_EBADREQ, 0);
		return (SERVED);
	}
	if ((req->flags & BK_REQ_PREVIOUS_LAC) != 0 &&
	    (req->flags & BK_REQ_FENCE) == 0) {
		longpoll_read(c, req);
		return (SERVED);
	}
	status = fence_if_requested(c, req, &position);
	if (status != BK_OK)
		respond_status(c, req, status, position);
	else
		read_and_respond(c, req, position);
	return (SERVED);
}
