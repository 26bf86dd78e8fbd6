/*
 * server_conn.c - sets up an accepted connection and checks its peer's rights.
 */
#include "daemon/server_conn.h"

#include "loop/core/addr.h"

int
bk_server_conn_init(struct bk_server_conn *g, struct bk_conn_set *all, int fd,
    void *arg)
{
	*g = (struct bk_server_conn){
	    .all = all,
	    .security =
		{
		    .trust = all->trust,
		    .envelope = all->envelope,
		    .name = g->name,
		    .accepts = true,
		},
	    .is_local = bk_addr_is_unix(fd),
	};
	bk_peer_name(fd, g->name);
	g->conn =
	    bk_conn_new(all->loop, fd, false, &all->config, all->events, arg);
	if (g->conn == NULL)
		return (-1);
	bk_conn_secure(g->conn, &g->security);
	return (0);
}

void
bk_server_conn_pause(struct bk_server_conn *g, unsigned reason, bool pause)
{
	unsigned before = g->paused;

	if (pause)
		g->paused |= reason;
	else
		g->paused &= ~reason;
	if (g->conn != NULL && (before == 0) != (g->paused == 0))
		bk_conn_pause(g->conn, g->paused != 0);
}

void
bk_server_conn_protocol_error(struct bk_server_conn *g, const char *why)
{
	g->all->broken++;
	bk_log_ratelimited(&g->all->protocol_log, bk_clock_now(),
	    BK_LOG_WARNING, "connection from %s: %s; closing the connection",
	    g->name, why);
}

/*
 * Rejected peers have their own rate limit, so that protocol errors cannot
 * suppress the message that explains how to admit them.
 */
void
bk_server_conn_log_end(struct bk_server_conn *g, enum bk_conn_end why,
    const char *what)
{
	if (why == BK_CONN_STALLED)
		bk_server_conn_protocol_error(g, what);
	else if (why == BK_CONN_REFUSED) {
		g->all->broken++;
		bk_log_ratelimited(&g->all->reject_log, bk_clock_now(),
		    BK_LOG_WARNING, "connection from %s: %s", g->name, what);
	}
}

/* Return whether the peers file does not apply to this connection. */
static bool
is_exempt(const struct bk_server_conn *g)
{
	return (g->is_local || g->security.trust == NULL ||
	    bk_trust_file(g->security.trust) == NULL);
}

static const struct bk_peer_line *
peer_line(struct bk_server_conn *g)
{
	const struct bk_trust *trust = g->security.trust;

	if (g->generation != bk_trust_generation(trust)) {
		g->line = bk_trust_find(trust, g->security.name,
		    bk_conn_peer_key(g->conn));
		g->generation = bk_trust_generation(trust);
	}
	return (g->line);
}

bool
bk_server_conn_has_right(struct bk_server_conn *g, enum bk_right right,
    struct bk_bytes name)
{
	const struct bk_peer_line *line;

	if (is_exempt(g))
		return (true);
	line = peer_line(g);
	return (line != NULL && bk_rights_allow(&line->rights, right, name));
}

bool
bk_server_conn_has_named_right(struct bk_server_conn *g, enum bk_right right)
{
	const struct bk_peer_line *line = peer_line(g);

	return (line != NULL && bk_rights_by_name(&line->rights, right));
}

bool
bk_server_conn_has_all_rights(struct bk_server_conn *g)
{
	const struct bk_peer_line *line;

	if (is_exempt(g))
		return (true);
	line = peer_line(g);
	return (line != NULL && line->rights.n == 0);
}
