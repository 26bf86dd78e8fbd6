/*
 * response.c - encodes responses and queues those that wait for a journal sync.
 *
 * A pending response is encoded immediately into a per-connection buffer. It
 * thus needs no allocation of its own, and one copy releases all responses
 * after a sync.
 */
#include "bk-bookied/server/response.h"
#include "bk-bookied/server/client.h"
#include "wire/bookie/batch.h"

#include "base/xalloc.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

/* Bodies of at least this size are sent without copying. */
#define LEND_MIN 16384

void
pending_init(struct pending_responses *h)
{
	*h = (struct pending_responses){.first = 0};
	bk_buf_init(&h->bytes);
}

void
pending_fini(struct pending_responses *h)
{
	bk_buf_fini(&h->bytes);
}

static bool
pending_is_empty(const struct pending_responses *h)
{
	return (h->n == 0);
}

/* Hold back the response that was just appended until the journal is durable up
 * to `position` and all earlier responses are sent. */
static void
pending_mark(struct pending_responses *h, uint64_t position)
{
	uint64_t end = h->released + bk_buf_len(&h->bytes);
	unsigned last;

	if (h->n > 0) {
		last = (h->first + h->n - 1) % PENDING_MARKS;
		if (position <= h->marks[last].position ||
		    h->n == PENDING_MARKS) {
			if (position > h->marks[last].position)
				h->marks[last].position = position;
			h->marks[last].end = end;
			return;
		}
	}
	last = (h->first + h->n) % PENDING_MARKS;
	h->marks[last].position = position;
	h->marks[last].end = end;
	h->marks[last].adds = (struct add_latency){.n = 0};
	h->n++;
}

/* Return how many bytes of pending responses may be sent now that the journal
 * is durable up to `synced`, and remove those responses' elements from
 * h->marks. */
static size_t
pending_take_durable(struct pending_responses *h, uint64_t synced,
    struct latency *latency, int64_t now)
{
	uint64_t end = h->released;

	while (h->n > 0 && h->marks[h->first].position <= synced) {
		end = h->marks[h->first].end;
		latency_adds(latency, &h->marks[h->first].adds, now);
		h->first = (h->first + 1) % PENDING_MARKS;
		h->n--;
	}
	return ((size_t)(end - h->released));
}

static void
send_durable(struct client *c, int64_t now)
{
	struct server *s = c->server;
	struct pending_responses *h = &c->pending;
	size_t nready = pending_take_durable(h, s->synced, &s->latency, now);

	assert(nready <= bk_buf_len(&h->bytes));
	if (nready == 0)
		return;
	if (client_can_respond(c)) {
		xbuf_put(bk_conn_out(c->peer.conn), bk_buf_head(&h->bytes),
		    nready);
		/* Write the responses to the socket now instead of scheduling
		 * the write. If the event loop thread did the journal sync
		 * itself, this code runs at the end of an iteration, and a
		 * scheduled write would be delayed until the next iteration. */
		bk_conn_push(c->peer.conn);
	}
	bk_buf_consume(&h->bytes, nready);
	h->released += nready;
	if (pending_is_empty(h)) {
		TAILQ_REMOVE(&s->with_pending, c, with_pending);
		c->has_pending = false;
	}
	client_account(c);
	client_check_close(c);
}

void
server_synced(struct server *s, uint64_t position)
{
	struct client *c, *next;
	int64_t now = bk_clock_now();

	s->synced = position;
	for (c = TAILQ_FIRST(&s->with_pending); c != NULL; c = next) {
		next = TAILQ_NEXT(c, with_pending);
		send_durable(c, now);
	}
}

uint64_t
response_position(const struct client *c, const struct bk_request *req)
{
	struct store_ledger ledger;

	if ((req->flags & BK_REQ_FENCE) == 0 && pending_is_empty(&c->pending))
		return (0);
	store_ledger(c->server->store, req->ledger_id, &ledger);
	return (ledger.unsynced);
}

/* Return the buffer for a response: the connection's output if journal position
 * `position` is durable, and otherwise the pending responses. */
static struct bk_buf *
buffer_for(struct client *c, uint64_t position)
{
	if (position <= c->server->synced)
		return (bk_conn_out(c->peer.conn));
	return (&c->pending.bytes);
}

/* Finish a response that was just appended to the buffer from buffer_for().
 * Send it if the journal is durable up to `position`, and otherwise hold it
 * back until then. */
static void
submit(struct client *c, uint64_t position)
{
	if (position <= c->server->synced) {
		bk_conn_flush(c->peer.conn);
		return;
	}
	pending_mark(&c->pending, position);
	if (!c->has_pending) {
		c->has_pending = true;
		TAILQ_INSERT_TAIL(&c->server->with_pending, c, with_pending);
	}
}

static void
count_response(struct client *c, const struct bk_response *resp)
{
	struct server_counts *counts = &c->server->counts;

	if (resp->status == BK_OK)
		counts->responses_ok++;
	else
		counts->responses_failed++;
}

void
respond(struct client *c, const struct bk_response *resp, uint64_t position)
{
	struct bk_response eio;
	int r;

	if (!client_can_respond(c))
		return;
	r = bk_response_encode(resp, buffer_for(c, position));
	if (r == -1 && errno == EMSGSIZE) {
		eio = *resp;
		eio.status = BK_EIO;
		eio.present = 0;
		r = bk_response_encode(&eio, buffer_for(c, position));
	}
	if (r == -1) {
		client_break(c, "out of memory");
		return;
	}
	submit(c, position);
	count_response(c, resp);
}

void
respond_status(struct client *c, const struct bk_request *req,
    enum bk_status status, uint64_t position)
{
	struct bk_response resp;

	bk_response_to(req, status, &resp);
	respond(c, &resp, position);
}

void
respond_add(struct client *c, const struct bk_request *req,
    enum bk_status status, uint64_t position, int64_t arrival)
{
	struct pending_responses *h = &c->pending;
	struct add_latency *adds;
	struct bk_response resp;

	bk_response_to(req, status, &resp);
	/* Only a client that uses the protocol's extensions gets this one. */
	if ((req->op == BK_OP_ADD_BATCH || req->time_ms != 0) &&
	    longpolls_wait_on(c->server->polls, req->ledger_id))
		resp.present |= BK_RESP_FOLLOWED;
	respond(c, &resp, position);
	if (position <= c->server->synced || pending_is_empty(h))
		return;
	adds = &h->marks[(h->first + h->n - 1) % PENDING_MARKS].adds;
	adds->n++;
	adds->arrival += (uint64_t)arrival;
}

/* Append a read response's header and body to the client's output. Set *lent to
 * true if the body was queued without copying, and so must stay valid. */
static int
put_with_body(struct client *c, const struct bk_response *resp,
    uint64_t position, bool *lent, void (*release)(void *arg), void *arg)
{
	struct bk_buf *out = buffer_for(c, position);

	*lent = false;
	if (bk_read_response_head(resp, out) == -1)
		return (-1);
	if (out == &c->pending.bytes || resp->body.len < LEND_MIN ||
	    release == NULL) {
		xbuf_put(out, resp->body.data, resp->body.len);
		return (0);
	}
	xcheck(bk_conn_out_ref(c->peer.conn, resp->body, release, arg));
	*lent = true;
	return (0);
}

void
respond_body(struct client *c, const struct bk_response *resp,
    uint64_t position, void (*release)(void *arg), void *arg)
{
	bool lent = false;

	if (!client_can_respond(c))
		;
	else if (put_with_body(c, resp, position, &lent, release, arg) == -1)
		client_break(c, "out of memory");
	else {
		submit(c, position);
		count_response(c, resp);
	}
	if (!lent && release != NULL)
		release(arg);
}

static void
release_entry(void *arg)
{
	struct store_entry *lent = arg;

	store_entry_release(lent);
	free(lent);
}

/* Return the number of entries in the batches of a read response, but no more
 * than the request asked for. */
static uint64_t
count_entries(const struct bk_request *req, struct bk_bytes batches)
{
	struct bk_batch_header h;
	int64_t count = 0;

	for (; bk_batch_peek(batches, &h); batches.len -= h.size) {
		count += h.count;
		batches.data += h.size;
	}
	if (req->max_count > 0 && count > req->max_count)
		count = req->max_count;
	return ((uint64_t)count);
}

void
respond_entry(struct client *c, const struct bk_request *req,
    struct bk_response *resp, struct store_entry *entry, uint64_t position)
{
	struct store_entry *lent = NULL;

	resp->present |= BK_RESP_BODY;
	if ((req->flags & BK_REQ_BATCHES) != 0) {
		resp->present |= BK_RESP_BATCHES;
		/* Add the returned entries to the read statistics. Subtract 1,
		 * because the request was already counted as one read when it
		 * arrived. */
		c->server->counts.reads += count_entries(req, entry->bytes) - 1;
	}
	resp->body = entry->bytes;
	if (entry->bytes.len >= LEND_MIN) {
		lent = xmalloc(sizeof(*lent));
		*lent = *entry;
		respond_body(c, resp, position, release_entry, lent);
		return;
	}
	respond_body(c, resp, position, NULL, NULL);
	store_entry_release(entry);
}
