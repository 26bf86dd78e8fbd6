/*
 * link.c - a connection to one bookie. It connects on demand, sends requests,
 * matches responses to calls, and fails all calls if the connection is lost.
 */
#include "loop/rpc/rpc_impl.h"

#include "base/file/access_error.h"
#include "base/log/log.h"
#include "crypto/digest.h"
#include "loop/conn/key_advice.h"

#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define BACKOFF_MIN (20 * BK_MS)
#define BACKOFF_MAX (5 * BK_SECOND)
/* If more than this many bytes are queued, write them immediately, while they
 * are still in the CPU cache. Smaller amounts are written at the end of the
 * loop iteration. */
#define EARLY_WRITE_BYTES ((size_t)128 * 1024)

static void drop_broken(void *arg);
static bool is_usable(struct bk_link *link);

static struct bk_rpc *
rpc_of(const struct bk_link *link)
{
	return (link->peer->rpc);
}

static void
flush(struct bk_link *link)
{
	bk_conn_limit_bursts(link->dialer.conn,
	    bk_throttle_burst(&link->progress.throttle,
		&link->peer->meters[BK_UPLOAD]));
	bk_conn_flush(link->dialer.conn);
}

/* The functions below handle connection failures. */

static void
close_link(struct bk_link *link)
{
	if (link->broken)
		bk_loop_later_cancel(rpc_of(link)->loop, drop_broken, link);
	link->broken = false;
	link->largest_sent = 0;
	link->progress = (struct bk_link_progress){0};
	bk_dialer_close(&link->dialer);
	free((char *)link->dialer.security.host);
	link->dialer.security.host = NULL;
	bk_buf_fini(&link->waiting);
}

/* Return the oldest request that was sent or is held, or NULL. */
static struct bk_rpc_call *
first_call(const struct bk_link *link)
{
	return (TAILQ_FIRST(
	    TAILQ_EMPTY(&link->calls) ? &link->held : &link->calls));
}

static void
fail_calls(struct bk_link *link, enum bk_status status)
{
	struct bk_rpc_call *call;

	while ((call = first_call(link)) != NULL)
		bk_rpc_fail(rpc_of(link), call, status);
}

static void
set_refusal(struct bk_link *link, const char *what)
{
	(void)strlcpy(link->peer->refusal, what, sizeof(link->peer->refusal));
}

/* Close a failed or lost connection and fail its outstanding requests. If the
 * connection had delivered a response and was then lost, the next request
 * reconnects immediately. Otherwise a backoff delay applies. */
static void
link_failed(struct bk_link *link, enum bk_status status, const char *what)
{
	if (link->got_response && status == BK_EUNREACHABLE)
		bk_dialer_reset(&link->dialer);
	else
		bk_dialer_back_off(&link->dialer);
	if (!TAILQ_EMPTY(&link->calls) || status != BK_EUNREACHABLE)
		bk_log(link->dialer.failures > 1 ? BK_LOG_DEBUG :
			status == BK_EACCESS || status == BK_EPROTO ?
						   BK_LOG_WARNING :
						   BK_LOG_INFO,
		    "bookie %s: %s", link->peer->id, what);
	link->why = status;
	link->got_response = false;
	close_link(link);
	fail_calls(link, status);
}

bool
bk_link_is_unwanted(const struct bk_link *link, int64_t now)
{
	const struct bk_rpc_call *call;
	bool has_canceled = false;

	if (bk_link_receiving(link, now) < BK_SAMPLE_TIME)
		return (false);
	TAILQ_FOREACH(call, &link->calls, in_queue) {
		if (!call->is_canceled && !call->is_poll)
			return (false);
		has_canceled |= call->is_canceled;
	}
	return (has_canceled);
}

/* Closing is the only way to stop a response. Long polls fail, and are sent again.
 * Held requests move to a new connection. */
void
bk_link_stop_unwanted(struct bk_link *link, int64_t now)
{
	struct bk_rpc_call *call;

	if (!bk_link_is_unwanted(link, now))
		return;
	/* The response was progress for the held requests, which closing would forget. */
	TAILQ_FOREACH(call, &link->held, in_queue)
		call->progress_at =
		    MAX(call->progress_at, link->progress.input_at);
	close_link(link);
	link->got_response = false;
	bk_dialer_reset(&link->dialer);
	while ((call = TAILQ_FIRST(&link->calls)) != NULL)
		bk_rpc_fail(rpc_of(link), call, BK_EUNREACHABLE);
	if (!TAILQ_EMPTY(&link->held) && !is_usable(link))
		fail_calls(link, BK_EUNREACHABLE);
}

/* The functions below match responses to requests and check them. */

/*
 * Return whether the response's operation matches the request's. An ADD_BATCH
 * request travels inside a BOOKIE_INFO request, so a bookie without batch
 * support sends a BOOKIE_INFO response. That also counts as a match.
 */
static bool
has_op(const struct bk_rpc_call *call, const struct bk_response *resp)
{
	return (call->op == resp->op ||
	    (call->op == BK_OP_ADD_BATCH && resp->op == BK_OP_BOOKIE_INFO));
}

static struct bk_rpc_call *
match_response(const struct bk_link *link, const struct bk_response *resp)
{
	struct bk_rpc_call *call;

	if (resp->version != 3 && resp->op != BK_OP_BATCH_READ)
		return (bk_call_index_find(link, resp->ledger_id,
		    resp->entry_id, resp->op));
	call = bk_calls_find(&rpc_of(link)->calls, resp->txn_id);
	if (call == NULL || call->queue != &link->calls ||
	    !has_op(call, resp) || (resp->version == 3) == call->is_v2)
		return (NULL);
	return (call);
}

/* Return whether a response means that the bookie denies this client access.
 * The bookie sends BK_EUA (unauthorized) both for that and for a wrong ledger
 * password. The password cannot be the cause if the request carried none, or if
 * a v3 response does not repeat the request's ledger id. */
static bool
is_auth_failure(const struct bk_rpc_call *call, const struct bk_response *resp)
{
	if (resp->status != BK_EUA)
		return (false);
	return (!call->has_key ||
	    (resp->version == 3 && resp->ledger_id != call->ledger_id));
}

/* Save the reason for a denial. `missing` is the bookie's phrase for the rights, or empty. */
static void
explain_denial(struct bk_link *link, bool is_known, struct bk_bytes missing)
{
	const char *text = "the bookie serves only authenticated peers; set "
			   "--tls-ca or --key-file, or extend the rights of "
			   "this host's 'plain' line";

	if (is_known && bk_group_advice() != NULL)
		text = bk_group_advice();
	else if (is_known && bk_advises_admission())
		text =
		    "this program's key lacks the right to make this "
		    "request; 'bk-server admit' on the server sets the rights";
	else if (is_known)
		text = "the bookie's peers file does not grant this "
		       "program's key the right to make this request";
	(void)snprintf(link->peer->refusal, sizeof(link->peer->refusal),
	    "request denied: %s%s%.*s", text,
	    missing.len > 0 ? "; the request needs " : "", (int)missing.len,
	    missing.len > 0 ? (const char *)missing.data : "");
}

/* Return the status for a request that the bookie denied. On an authenticated
 * connection it is BK_EACCESS, because this program's key lacks the permission.
 * Otherwise it is BK_ESASL, because the bookie requires authentication. Only
 * the first denial is logged. */
static enum bk_status
denial_status(struct bk_link *link, const struct bk_rpc_call *call,
    struct bk_bytes missing)
{
	bool is_known = bk_conn_peer_key(link->dialer.conn) != NULL ||
	    bk_conn_peer_name(link->dialer.conn) != NULL;

	explain_denial(link, is_known, missing);
	if (call->expects_denial && is_known)
		return (BK_EACCESS);
	if (!link->denial_logged)
		bk_log(bk_refusal_severity(BK_LOG_WARNING), "bookie %s: %s",
		    link->peer->id, link->peer->refusal);
	link->denial_logged = true;
	bk_access_explain_denial();
	return (is_known ? BK_EACCESS : BK_ESASL);
}

static bool
reject_response(struct bk_link *link)
{
	if (bk_loop_later(rpc_of(link)->loop, drop_broken, link) == 0)
		link->broken = true;
	/* The frame callback passes this result on, which closes the connection
	 * gracefully even if drop_broken() could not be scheduled. */
	return (false);
}

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct bk_link *link = arg;
	struct bk_response resp;
	struct bk_rpc_call *call;
	bool is_first = !link->got_response;
	int64_t now = bk_clock_coarse();

	if (bk_response_decode(payload, len, &resp) != BK_OK)
		return (reject_response(link));
	link->got_response = true;
	link->why = BK_EUNREACHABLE;
	call = match_response(link, &resp);
	bk_budget_count_frame(link, call, len, now);
	if (call == NULL)
		/* The request has timed out, or was a canceled add or poll. */
		return (true);
	bk_timeout_answered(call, now);
	if (!call->is_canceled && is_auth_failure(call, &resp)) {
		if (bk_conn_end_if_outdated(link->dialer.conn))
			return (true);
		resp.status = denial_status(link, call, resp.body);
		/*
		 * A bookie that refuses this client denies the first request
		 * and then closes the connection. Save the status, so that the
		 * other outstanding requests fail with it too, instead of being
		 * retried as if the bookie were unreachable.
		 */
		if (is_first)
			link->why = resp.status;
	}
	if (resp.status == BK_OK && resp.op != call->op)
		resp.status = BK_EBADVERSION;
	resp.op = call->op;
	if (resp.status == BK_OK &&
	    (resp.op == BK_OP_ADD || resp.op == BK_OP_ADD_BATCH) &&
	    (resp.ledger_id != call->ledger_id ||
		resp.entry_id != call->entry_id))
		return (reject_response(link));
	if (resp.status != BK_OK) {
		resp.ledger_id = call->ledger_id;
		resp.entry_id = call->entry_id;
	}
	resp.connected_at = link->connected_at;
	bk_rpc_complete(rpc_of(link), call, &resp);
	return (true);
}

/* A bookie closes the connection without a response if a request exceeds its
 * frame limit. Log a warning if that may be why this connection closed. */
static void
suspect_frame_limit(const struct bk_link *link)
{
	if (link->largest_sent > BK_PORTABLE_ENTRY_MAX &&
	    link->dialer.failures == 0 && !TAILQ_EMPTY(&link->calls))
		bk_log(BK_LOG_WARNING,
		    "bookie %s: closed the connection after an entry of %zu "
		    "bytes; check the bookie's max-frame-size "
		    "(nettyMaxFrameSizeBytes on Apache's bookie)",
		    link->peer->id, link->largest_sent);
}

static void
on_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct bk_link *link = arg;

	switch (why) {
	case BK_CONN_TLS:
		set_refusal(link, what);
		link_failed(link, BK_ETLS, what);
		break;
	case BK_CONN_REFUSED:
		set_refusal(link, what);
		link_failed(link, BK_EACCESS, what);
		break;
	case BK_CONN_OUTDATED:
		/* link_failed() logs only if requests are outstanding. */
		if (TAILQ_EMPTY(&link->calls))
			bk_log(BK_LOG_INFO, "bookie %s: %s", link->peer->id,
			    what);
		link_failed(link, BK_EUNREACHABLE, what);
		break;
	case BK_CONN_OVERSIZE:
		link_failed(link, BK_EPROTO, what);
		break;
	case BK_CONN_CLOSED: /* on_frame() rejected a response. */
		link_failed(link, BK_EPROTO, "received an invalid response");
		break;
	case BK_CONN_EOF:
	case BK_CONN_ERROR:
	case BK_CONN_STALLED:
		if (why != BK_CONN_STALLED)
			suspect_frame_limit(link);
		link_failed(link, link->why, what);
		break;
	}
}

static void
drop_broken(void *arg)
{
	struct bk_link *link = arg;

	link->broken = false;
	on_end(link, BK_CONN_CLOSED, NULL);
}

static const struct bk_conn_events conn_events = {
    .frame = on_frame,
    .end = on_end,
};

/* Functions that establish the connection. */

static void
on_dialed(void *arg, int error)
{
	struct bk_link *link = arg;

	/* Log a failure to resolve the host name here. Callers report only that
	 * the bookie is unreachable, which would hide a problem with the name
	 * servers. */
	if (bk_dial_is_lookup_error(error) && link->dialer.failures == 0)
		bk_log(BK_LOG_WARNING,
		    "bookie %s: cannot resolve its host name: %s",
		    link->peer->id, bk_dial_strerror(error));
	if (error != 0) {
		link_failed(link, BK_EUNREACHABLE, bk_dial_strerror(error));
		return;
	}
	link->connected_at = bk_clock_now();
	link->progress.input_at = bk_clock_coarse();
	bk_throttle_start(&link->progress.throttle,
	    bk_conn_fd(link->dialer.conn));
	*bk_conn_out(link->dialer.conn) = link->waiting;
	bk_buf_init(&link->waiting);
	flush(link);
}

/*
 * Start connecting. Returns 0, or -1 if the bookie is not registered or memory
 * runs out.
 */
static int
dial(struct bk_link *link)
{
	struct bk_rpc *rpc = rpc_of(link);
	struct bk_target target = {.kind = BK_TARGET_NONE};

	if (rpc->resolve(rpc->resolve_arg, link->peer->id, &target) == -1 ||
	    target.kind == BK_TARGET_NONE ||
	    bk_dialer_connect(&link->dialer, &target) == -1)
		return (-1);
	link->dialer.security.host = strdup(target.host);
	if (link->dialer.security.host == NULL) {
		close_link(link);
		return (-1);
	}
	link->port = target.port;
	return (0);
}

/* A bookie that is cut off from the metadata store cannot notice that a clone
 * has taken its id, and would go on acknowledging entries. */
void
bk_link_check_address(struct bk_link *link)
{
	struct bk_rpc *rpc = rpc_of(link);
	struct bk_target now = {.kind = BK_TARGET_NONE};

	if (bk_dialer_is_idle(&link->dialer) ||
	    rpc->resolve(rpc->resolve_arg, link->peer->id, &now) == -1 ||
	    now.kind == BK_TARGET_NONE)
		return;
	if (now.port != link->port ||
	    strcmp(now.host, link->dialer.security.host) != 0)
		link_failed(link, BK_EUNREACHABLE, "its address has changed");
}

/* Return whether requests can be queued. If there is no connection and the
 * reconnect backoff has expired, start connecting. */
static bool
is_usable(struct bk_link *link)
{
	if (!bk_dialer_is_idle(&link->dialer))
		return (!link->broken);
	if (bk_clock_now() < link->dialer.due)
		return (false);
	link->why = BK_EUNREACHABLE;
	return (dial(link) == 0);
}

void
bk_link_connect(struct bk_link *link)
{
	(void)is_usable(link);
}

/* Functions that send requests. */

static struct bk_buf *
output_of(struct bk_link *link)
{
	return (link->dialer.conn != NULL ? bk_conn_out(link->dialer.conn) :
					    &link->waiting);
}

/* Append a request to the output. If `req` is NULL, it is encoded in call->held. */
static int
transmit(struct bk_link *link, struct bk_rpc_call *call,
    const struct bk_request *req)
{
	struct bk_buf *out = output_of(link);
	size_t before = bk_buf_len(out);

	if (call->is_v2 && bk_call_index_add(link, call) == -1)
		return (-1);
	if ((req != NULL ? bk_request_encode(req, out) :
			   bk_buf_put(out, bk_buf_head(&call->held),
			       bk_buf_len(&call->held))) == -1)
		return (-1);
	call->end = link->progress.queued += bk_buf_len(out) - before;
	call->sent_at = bk_clock_coarse();
	bk_rpc_call_dequeue(call);
	bk_rpc_call_enqueue(call, &link->calls);
	bk_budget_charge(call);
	if (link->dialer.conn == NULL)
		return (0);
	flush(link);
	if (bk_conn_queued(link->dialer.conn) > EARLY_WRITE_BYTES)
		bk_conn_push(link->dialer.conn);
	return (0);
}

int
bk_link_send(struct bk_link *link, struct bk_rpc_call *call,
    const struct bk_request *req)
{
	if (!is_usable(link)) {
		bk_rpc_fail(rpc_of(link), call, link->why);
		return (0);
	}
	if (call->expected_size > 0 &&
	    (!TAILQ_EMPTY(&link->held) || !bk_budget_admits(call))) {
		bk_rpc_call_enqueue(call, &link->held);
		return (bk_request_encode(req, &call->held));
	}
	if (transmit(link, call, req) == -1)
		return (-1);
	link->largest_sent = MAX(link->largest_sent, req->body.len);
	return (0);
}

void
bk_link_send_held(struct bk_link *link)
{
	struct bk_rpc_call *call;

	while (
	    (call = TAILQ_FIRST(&link->held)) != NULL && bk_budget_admits(call))
		if (transmit(link, call, NULL) == -1)
			bk_rpc_fail(rpc_of(link), call, BK_EUNREACHABLE);
}

void
bk_link_forget(struct bk_rpc_call *call)
{
	if (call->queue == &call->link->calls) {
		struct bk_rpc_call *next = TAILQ_NEXT(call, in_queue);

		if (next != NULL)
			next->turn_at = MAX(next->turn_at, call->turn_at);
		bk_budget_refund(call);
	}
	bk_call_index_remove(call);
	bk_rpc_call_dequeue(call);
	bk_buf_fini(&call->held);
}

void
bk_link_configure(struct bk_rpc *rpc)
{
	rpc->dialer_config = (struct bk_dialer_config){
	    .conn = &rpc->conn_config,
	    .events = &conn_events,
	    .dialed = on_dialed,
	    .timeout = rpc->config.connect_timeout,
	    .pause_min = BACKOFF_MIN,
	    .pause_max = BACKOFF_MAX,
	};
}

void
bk_link_init(struct bk_link *link, struct bk_peer *peer)
{
	memset(link, 0, sizeof(*link));
	link->peer = peer;
	link->why = BK_EUNREACHABLE;
	link->dialer.loop = peer->rpc->loop;
	link->dialer.config = &peer->rpc->dialer_config;
	link->dialer.arg = link;
	link->dialer.security = (struct bk_security){
	    .trust = peer->rpc->config.trust,
	    .envelope = &bk_bookie_envelope,
	    .name = peer->id,
	};
	TAILQ_INIT(&link->calls);
	TAILQ_INIT(&link->held);
}

void
bk_link_fini(struct bk_link *link)
{
	struct bk_rpc_call *call;

	while ((call = first_call(link)) != NULL)
		bk_rpc_discard(rpc_of(link), call);
	close_link(link);
	bk_hash_table_fini(&link->index);
}
