/* connection.c - sends frames to a client, bounds its buffers, and closes its
 * connection. */
#include "bk-bookied/bk-gate/gate.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

/* Reading pauses while a client has this many calls in the store. */
#define CALLS_MAX 1024
/* A closed connection still sends this much, which suffices for an explanation. */
#define CLOSING_OUTPUT 4096
/* The most bytes that the connections of one limited key may have in buffers. */
#define KEY_BUFFERS ((size_t)32 << 20)
/* While a limited key has this many calls in queues, each connection may queue only
 * one. */
#define KEY_REQUESTS 128

void
gate_client_log_refusal(struct gate_client *c, const char *why)
{
	c->gate->refusals++;
	bk_log_ratelimited(&c->gate->refusal_log, bk_clock_now(),
	    BK_LOG_WARNING, "refused a request from %s: %s", c->peer.name, why);
}

uint32_t
gate_client_limit(struct gate_client *c, enum bk_key_limit limit)
{
	const struct bk_peer_line *line = bk_server_conn_peer(&c->peer);

	return (
	    line != NULL ? bk_rights_limit(&line->rights, limit) : UINT32_MAX);
}

bool
gate_client_has_unknown_rights(struct gate_client *c)
{
	return (!bk_server_conn_has_all_rights(&c->peer) &&
	    bk_server_conn_peer(&c->peer) == NULL);
}

bool
gate_client_must_reconnect(struct gate_client *c)
{
	return (gate_client_has_unknown_rights(c) ||
	    c->is_limited == bk_server_conn_has_all_rights(&c->peer));
}

/* The functions below send frames. */

void
gate_client_send(struct gate_client *c, const struct bk_gate_frame *f)
{
	if (c->is_closed)
		return;
	c->spoke = bk_clock_coarse();
	xcheck(bk_gate_encode(f, bk_conn_out(c->peer.conn)));
	bk_conn_flush(c->peer.conn);
}

void
gate_client_send_encoded(struct gate_client *c, struct bk_bytes frames)
{
	c->spoke = bk_clock_coarse();
	xbuf_put(bk_conn_out(c->peer.conn), frames.data, frames.len);
	bk_conn_flush(c->peer.conn);
}

void
gate_request_append(struct gate_request *r, const struct bk_gate_frame *f)
{
	assert(r->state == REQUEST_DONE);
	xcheck(bk_gate_encode(f, &r->output));
}

/* Update the totals after c->watches, which had `before` entries, has changed. */
static void
count_watches(struct gate_client *c, size_t before)
{
	c->session->account->nwatches += c->watches.n - before;
	c->gate->nwatches += c->watches.n - before;
}

/* An event must follow the reply that has set its watch, even if that reply is held
 * back. */
static void
send_event(struct gate_client *c, const struct bk_gate_frame *f)
{
	struct gate_request *r;

	TAILQ_FOREACH_REVERSE(r, &c->queue, gate_requests, next)
		if (r->state == REQUEST_DONE)
			break;
	if (r != nullptr)
		gate_request_append(r, f);
	else
		gate_client_send(c, f);
}

void
gate_client_on_event(void *arg, enum bk_watch_event event, const char *path)
{
	struct gate_client *c = arg;
	size_t before = c->watches.n;

	bk_watches_fire(&c->watches, path, event);
	count_watches(c, before);
	while (bk_watches_deliver(&c->watches))
		continue;
	if (c->watches.n == before)
		return;
	if (c->is_limited && !rules_allow_event(c->rules, path))
		gate_client_close(c);
	send_event(c,
	    &(struct bk_gate_frame){.type = BK_GATE_EVENT,
		.event = event,
		.path = path});
}

void
gate_client_note_watch(struct gate_client *c, const struct bk_meta_call *call,
    enum bk_status status)
{
	struct bk_watch watch = {bk_gate_wants_watch, NULL};
	size_t before = c->watches.n;
	enum bk_watch_kind kind;

	if (!bk_gate_sets_watch(call, status, &kind))
		return;
	xcheck(bk_watches_add(&c->watches, call->path, kind, watch,
	    &(struct bk_watch_seen){0}));
	count_watches(c, before);
}

/* The functions below close a connection. */

void
gate_link_close(struct gate_session *s)
{
	struct bk_meta *link = s->link;

	s->link = NULL;
	bk_meta_close(link);
}

static void
detach_session(struct gate_session *s)
{
	s->client = NULL;
	if (s->state == SESSION_LIVE)
		gate_link_close(s);
	/* The next tick removes the record of a session that ZooKeeper never saw. */
	if (s->id == 0 && s->zk.session == 0)
		s->silence = s->timeout;
}

/* Drop the client's watches, and stop its calls that are not in the store yet. */
static void
cancel_calls(struct gate_client *c)
{
	size_t before = c->watches.n;

	bk_fiber_cancel(&c->fiber);
	gate_queue_cancel(c);
	if (c->tree.meta != NULL)
		bk_meta_unwatch(c->tree.meta, gate_client_on_event, c);
	bk_watches_fini(&c->watches);
	count_watches(c, before);
	if (c->rules != NULL)
		rules_peer_free(c->rules);
	c->rules = NULL;
}

static void
set_buffered(struct gate_client *c, size_t bytes)
{
	c->session->account->buffered += bytes - c->buffered;
	c->buffered = bytes;
}

void
gate_client_detach(struct gate_client *c)
{
	if (c->is_closed)
		return;
	c->is_closed = true;
	gate_report_cancel(c->report);
	if (c->session == NULL)
		return;
	cancel_calls(c);
	set_buffered(c, 0);
	detach_session(c->session);
	c->session = NULL;
}

void
gate_client_close(struct gate_client *c)
{
	if (c->is_closed)
		return;
	gate_client_detach(c);
	if (bk_conn_queued(c->peer.conn) > CLOSING_OUTPUT)
		bk_conn_abort(c->peer.conn);
	else
		bk_conn_finish(c->peer.conn);
}

/* Close the connection with an explanation. */
static void
send_error(struct gate_client *c, enum bk_status status, const char *why)
{
	gate_client_send(c,
	    &(struct bk_gate_frame){.type = BK_GATE_ERROR,
		.status = status,
		.why = why});
	gate_client_close(c);
}

void
gate_client_refuse(struct gate_client *c, enum bk_status status,
    const char *why)
{
	gate_client_log_refusal(c, why);
	send_error(c, status, why);
}

void
gate_client_dismiss(struct gate_client *c, enum bk_status status)
{
	struct gate *gate = c->gate;
	bool is_outage =
	    gate->host == 0; /* The gate has lost its own session too. */
	const char *why;

	if (gate->is_embedded || c->session == NULL) {
		send_error(c, BK_ESTORE, bk_status_text(status));
		return;
	}
	/* A call may fail before its link has noticed why. */
	if (*(why = c->session->zk.failure) == '\0')
		why = bk_status_text(status);
	if (status != BK_ECANCELED)
		bk_log_ratelimited(is_outage ? &gate->outage_log :
					       &gate->link_log,
		    bk_clock_now(), is_outage ? BK_LOG_INFO : BK_LOG_WARNING,
		    "the gate cannot serve %s: %s", c->peer.name, why);
	send_error(c, bk_response_lost(status) ? BK_EUNREACHABLE : BK_ESTORE,
	    why);
}

/* The functions below bound what a connection holds. */

static void
free_client(struct gate_client *c)
{
	struct gate_request *r, *next;

	TAILQ_FOREACH_SAFE(r, &c->queue, next, next)
		gate_request_free(r);
	bk_conn_set_remove(&c->gate->conns);
	LIST_REMOVE(c, next);
	free(c);
}

bool
gate_client_is_congested(const struct gate_client *c)
{
	return (bk_conn_queued(c->peer.conn) > GATE_OUTPUT_HIGH);
}

void
gate_client_update(struct gate_client *c)
{
	struct bk_conn *conn = c->peer.conn;
	size_t queued = gate_queue_bytes(c);
	bool is_full;

	if (conn == NULL && c->ncalls == 0)
		free_client(c);
	if (conn == NULL || c->session == NULL)
		return;
	is_full = c->ncalls >= CALLS_MAX || queued > GATE_LIMITED_REQUEST_MAX ||
	    (queued > 0 && c->session->account->nrequests >= KEY_REQUESTS);
	set_buffered(c,
	    bk_conn_queued(conn) + bk_conn_unread(conn) + queued +
		rules_peer_size(c->rules));
	bk_server_conn_pause(&c->peer, GATE_PAUSE_BUSY,
	    c->is_busy || c->is_leaving || is_full);
	bk_server_conn_pause(&c->peer, GATE_PAUSE_OUTPUT,
	    gate_client_is_congested(c));
	/* Close only the connections that exceed an equal share of the key's limit. */
	if (c->is_limited && c->session->account->buffered > KEY_BUFFERS &&
	    c->buffered > KEY_BUFFERS / c->session->account->nsessions)
		gate_client_refuse(c, BK_ETOOMANY,
		    "the connections of this key hold too much data in the gate");
}
