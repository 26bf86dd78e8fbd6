/*
 * client.c - sends responses on a client connection and manages its lifetime.
 *
 * client_end() sends the queued output and then a FIN. The end of the
 * connection is reported to server.c from the event loop. The struct is
 * reference-counted and outlives the connection until the last pending response
 * has been discarded.
 */
#include "hub-relay/conn/client_impl.h"

#include "base/xalloc.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

/* With more queued output than this, write to the socket immediately, while the
 * data is still in the CPU cache. */
#define PUSH_THRESHOLD ((size_t)128 * 1024)

struct client *
client_new_group(struct client_group *g)
{
	struct client *c = xcalloc(1, sizeof(*c));

	c->group = g;
	c->refs = 1;
	client_streams_init(&c->attached);
	return (c);
}

void
client_ref(struct client *c)
{
	c->refs++;
}

/* End a half-closed connection once all of its pending responses have been
 * sent. */
static void
end_if_done(struct client *c)
{
	if (c->input_closed && c->refs == 1)
		client_end(c, NULL);
}

void
client_unref(struct client *c)
{
	if (--c->refs == 0)
		free(c);
	else
		end_if_done(c);
}

void
client_close_group(struct client *c)
{
	bk_buf_fini(&c->group->out);
	c->group = NULL;
	client_unref(c);
}

struct client_group *
client_group(const struct client *c)
{
	return (c->group);
}

bool
client_is_awaited(const struct client *c)
{
	return (c->refs > 1);
}

bool
client_is_gone(struct client *c)
{
	return (c->input_closed || client_out(c) == NULL);
}

void
client_mark_hub(struct client *c)
{
	if (!c->is_hub && c->server_conn.conn != NULL)
		c->server->nhubs++;
	c->is_hub = true;
}

struct bk_buf *
client_out(struct client *c)
{
	if (c->group != NULL)
		return (&c->group->out);
	if (c->server_conn.conn == NULL || c->is_ended)
		return (NULL);
	return (bk_conn_out(c->server_conn.conn));
}

/* Copy a group's output to each of its members. */
static void
broadcast(struct client_group *g)
{
	struct bk_buf *out;

	for (size_t i = 0; i < g->n; i++) {
		if ((out = client_out(g->members[i])) == NULL)
			continue;
		xbuf_put(out, bk_buf_head(&g->out), bk_buf_len(&g->out));
		bk_conn_flush(g->members[i]->server_conn.conn);
	}
	bk_buf_fini(&g->out);
}

void
client_flush(struct client *c)
{
	struct bk_conn *conn = c->server_conn.conn;

	if (c->group != NULL)
		broadcast(c->group);
	if (conn == NULL)
		return;
	bk_conn_flush(conn);
	if (bk_conn_queued(conn) > PUSH_THRESHOLD)
		bk_conn_push(conn);
	if (bk_conn_queued(conn) > 2 * c->server->conns.config.out_high)
		bk_server_conn_pause(&c->server_conn, PAUSED_OUTPUT, true);
}

bool
client_full(const struct client *c)
{
	if (c->group != NULL)
		return (false);
	return (c->server_conn.conn == NULL ||
	    bk_conn_queued(c->server_conn.conn) >
		c->server->conns.config.out_high);
}

struct client_streams *
client_streams(struct client *c)
{
	return (&c->attached);
}

static void
end_connection(struct client *c, const char *why)
{
	if (c->server_conn.conn == NULL || c->is_ended)
		return;
	if (why != NULL)
		bk_log(BK_LOG_DEBUG, "closing the connection from %s: %s",
		    c->server_conn.name, why);
	c->is_ended = true;
	bk_conn_finish(c->server_conn.conn);
}

void
client_end(struct client *c, const char *why)
{
	for (size_t i = 0; c->group != NULL && i < c->group->n; i++)
		end_connection(c->group->members[i], why);
	end_connection(c, why);
}

bool
client_may_subscribe(struct client *c, struct bk_bytes topic)
{
	return (
	    bk_server_conn_has_right(&c->server_conn, BK_MAY_SUBSCRIBE, topic));
}

const char *
client_subscribe_grant(struct client *c, size_t index)
{
	return (bk_server_conn_right_pattern(&c->server_conn, BK_MAY_SUBSCRIBE,
	    index));
}

void
client_probe(struct client *c)
{
	c->consumer.contested = true;
	if (c->server_conn.conn != NULL &&
	    !bk_peer_probe(bk_conn_fd(c->server_conn.conn)))
		client_end(c, "the client is no longer reachable");
}

void
client_respond(struct client *c, const struct bk_hub_response *r)
{
	struct bk_buf *out = client_out(c);

	if (out == NULL)
		return;
	if (bk_hub_response_encode(r, out) == -1)
		client_end(c, strerror(errno));
	else
		client_flush(c);
}

void
client_respond_code(struct client *c, uint64_t txn_id, enum bk_hub_code code,
    const char *text)
{
	struct bk_hub_response r = {.code = code, .txn_id = txn_id};

	if (text != NULL)
		r.text = bk_text_bytes(text);
	client_respond(c, &r);
}

void
client_explain_delay(struct client *c, const char *why)
{
	int64_t now = bk_clock_now();

	if (!c->is_native || now - c->explained_at < BK_SECOND / 2)
		return;
	c->explained_at = now;
	client_respond_code(c, 0, BK_HUB_UNEXPECTED, why);
}
