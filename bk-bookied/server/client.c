/*
 * client.c - dispatches a connection's frames, applies backpressure and closes
 * it.
 *
 * Closing takes three steps. client_end() stops reading requests. Once no
 * response waits for a sync or a disk read, the queued output and a FIN are
 * sent. The client then moves to the closed list. It is freed at the end of the
 * loop iteration, because callers up the stack may still refer to it.
 */
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/request.h"

#include "base/xalloc.h"

#include <stdlib.h>

/* The limit on disk reads in progress per connection. */
#define READING_MAX 32

void
client_account(struct client *c)
{
	size_t unsent = 0, in_memory = 0;

	if (c->peer.conn != NULL) {
		unsent = bk_conn_queued(c->peer.conn) +
		    bk_buf_len(&c->pending.bytes);
		in_memory = unsent + bk_conn_retained(c->peer.conn);
	}
	if (unsent != c->unsent)
		c->progress_at = bk_clock_coarse();
	c->unsent = unsent;
	c->server->queued_bytes += in_memory - c->counted;
	c->counted = in_memory;
	overload_check(c->server);
	bk_server_conn_pause(&c->peer, PAUSED_OUTPUT,
	    unsent > CLIENT_QUEUED_MAX);
}

void
client_read_started(struct client *c)
{
	c->reading++;
	if (c->reading >= READING_MAX)
		bk_server_conn_pause(&c->peer, PAUSED_READS, true);
}

void
client_read_finished(struct client *c)
{
	c->reading--;
	if (c->reading < READING_MAX)
		bk_server_conn_pause(&c->peer, PAUSED_READS, false);
}

static void
drop_deferred(struct client *c)
{
	if (c->waits == NULL)
		return;
	TAILQ_REMOVE(c->waits, c, waiting);
	c->waits = NULL;
	bk_buf_fini(&c->deferred);
}

static void
drop_pending(struct client *c)
{
	if (!c->has_pending)
		return;
	TAILQ_REMOVE(&c->server->with_pending, c, with_pending);
	c->has_pending = false;
	pending_fini(&c->pending);
	pending_init(&c->pending);
}

/* Drop the client's long polls, deferred request and pending responses. */
static void
drop_all(struct client *c)
{
	longpolls_drop(c);
	drop_deferred(c);
	drop_pending(c);
}

static void
finish(struct client *c)
{
	if (c->is_finishing || c->peer.conn == NULL)
		return;
	c->is_finishing = true;
	bk_conn_finish(c->peer.conn);
}

void
client_check_close(struct client *c)
{
	if (c->reading > 0 || c->has_pending)
		return;
	if (c->peer.conn == NULL)
		server_schedule_free(c);
	else if ((c->peer.paused & PAUSED_END) != 0)
		finish(c);
}

void
client_end(struct client *c, const char *why)
{
	if (c->peer.conn == NULL || (c->peer.paused & PAUSED_END) != 0)
		return;
	if (why != NULL)
		bk_server_conn_protocol_error(&c->peer, why);
	bk_server_conn_pause(&c->peer, PAUSED_END, true);
	longpolls_drop(c);
	drop_deferred(c);
	client_check_close(c);
}

void
client_break(struct client *c, const char *why)
{
	if (!client_can_respond(c))
		return;
	bk_log(BK_LOG_ERROR, "closing the connection from %s: %s", c->peer.name,
	    why);
	c->is_broken = true;
	bk_server_conn_pause(&c->peer, PAUSED_END, true);
	drop_all(c);
	finish(c);
}

static void
enqueue_deferred(struct client *c, struct client_list *list)
{
	c->waits = list;
	TAILQ_INSERT_TAIL(list, c, waiting);
}

/* Copy a request for a later retry, and stop reading the connection until
 * then. */
static void
defer_request(struct client *c, const uint8_t *payload, size_t len,
    struct client_list *list)
{
	bk_buf_init(&c->deferred);
	xbuf_put(&c->deferred, payload, len);
	c->since = c->server->latency.arrival;
	enqueue_deferred(c, list);
	bk_server_conn_pause(&c->peer, PAUSED_DEFERRED, true);
}

bool
client_retry_deferred(struct client *c)
{
	struct client_list *list = NULL;
	enum served served = request_serve(c, bk_buf_head(&c->deferred),
	    bk_buf_len(&c->deferred));

	if (served == SERVED_DEFERRED)
		list = &c->server->waiting;
	else if (served == SERVED_AWAITING_NAME)
		list = &c->server->awaiting_name;
	if (list != NULL && list == c->waits)
		return (false);
	if (list != NULL) {
		TAILQ_REMOVE(c->waits, c, waiting);
		enqueue_deferred(c, list);
		return (true);
	}
	drop_deferred(c);
	client_account(c);
	bk_server_conn_pause(&c->peer, PAUSED_DEFERRED, false);
	return (true);
}

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct client *c = arg;

	latency_request(&c->server->latency);
	switch (request_serve(c, payload, len)) {
	case SERVED:
		break;
	case SERVED_DEFERRED:
		defer_request(c, payload, len, &c->server->waiting);
		break;
	case SERVED_AWAITING_NAME:
		defer_request(c, payload, len, &c->server->awaiting_name);
		break;
	case SERVED_BROKEN:
		client_end(c,
		    "malformed or unsupported bookie protocol request");
		break;
	}
	client_account(c);
	return (true);
}

/* Called when the peer half-closes the connection or sends a bad frame.
 * Outstanding responses are still sent. */
static bool
on_input_over(void *arg, enum bk_conn_end why, const char *what)
{
	client_end(arg, why == BK_CONN_EOF ? NULL : what);
	return (true);
}

void
client_resume_readers(void *arg)
{
	struct server *s = arg;
	struct client *c;

	s->resume_scheduled = false;
	TAILQ_FOREACH(c, &s->all, all)
		bk_server_conn_pause(&c->peer, PAUSED_SHARE, false);
}

/* Pause a client that is reading a backlog if such clients have used up their
 * share of the event loop's time; see read_share.h. */
static void
limit_reads(struct client *c)
{
	struct server *s = c->server;
	int64_t pause = read_share_charge(&s->read_share, s->latency.reads,
	    s->add_requests, s->latency.arrival, bk_clock_now());

	if (pause == 0)
		return;
	bk_server_conn_pause(&c->peer, PAUSED_SHARE, true);
	if (!s->resume_scheduled)
		bk_timer_set(s->resume, pause);
	s->resume_scheduled = true;
}

static void
on_batch_end(void *arg)
{
	struct client *c = arg;

	/* Do not throttle the reads of a client that also adds entries, because
	 * pausing its connection would delay its next add. */
	if (!c->has_added)
		limit_reads(c);
	latency_batch_end(&c->server->latency);
}

static void
on_drained(void *arg)
{
	client_account(arg);
}

static void
on_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct client *c = arg;

	bk_server_conn_log_end(&c->peer, why, what);
	drop_all(c);
	bk_conn_free(c->peer.conn);
	c->peer.conn = NULL;
	client_account(c);
	client_check_close(c);
}

const struct bk_conn_events client_events = {
    .frame = on_frame,
    .input_over = on_input_over,
    .batch_end = on_batch_end,
    .drained = on_drained,
    .end = on_end,
};

void
client_free(struct client *c)
{
	drop_all(c);
	bk_conn_free(c->peer.conn);
	pending_fini(&c->pending);
	free(c);
}

int
client_serve(void *arg, int fd)
{
	struct server *s = arg;
	struct client *c = xcalloc(1, sizeof(*c));

	if (bk_server_conn_init(&c->peer, &s->connections, fd, c) == -1) {
		free(c);
		return (-1);
	}
	c->server = s;
	pending_init(&c->pending);
	TAILQ_INIT(&c->polls);
	TAILQ_INSERT_TAIL(&s->all, c, all);
	return (0);
}
