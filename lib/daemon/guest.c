/* guest.c - sets up an accepted connection and checks its peer's rights. */
#include "daemon/guest.h"

#include "loop/core/addr.h"

int
bk_guest_init(struct bk_guest *g, struct bk_guests *all, int fd, void *arg)
{
	*g = (struct bk_guest){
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
bk_guest_pause(struct bk_guest *g, unsigned reason, bool pause)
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
bk_guest_blame(struct bk_guest *g, const char *why)
{
	g->all->broken++;
	bk_complain(&g->all->protocol_log, bk_clock_now(), BK_LOG_WARNING,
	    "connection from %s: %s; closing the connection", g->name, why);
}

/*
 * Rejected peers have their own rate limit, so that protocol errors cannot
 * suppress the message that explains how to admit them.
 */
void
bk_guest_over(struct bk_guest *g, enum bk_conn_end why, const char *what)
{
	if (why == BK_CONN_STALLED)
		bk_guest_blame(g, what);
	else if (why == BK_CONN_REFUSED) {
		g->all->broken++;
		bk_complain(&g->all->reject_log, bk_clock_now(), BK_LOG_WARNING,
		    "connection from %s: %s", g->name, what);
	}
}

/* Return whether the peers file does not apply to this connection. */
static bool
is_exempt(const struct bk_guest *g)
{
	return (g->is_local || g->security.trust == NULL ||
	    bk_trust_file(g->security.trust) == NULL);
}

static const struct bk_peer_line *
peer_line(struct bk_guest *g)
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
bk_guest_may(struct bk_guest *g, enum bk_right right, struct bk_bytes name)
{
	const struct bk_peer_line *line;

	if (is_exempt(g))
		return (true);
	line = peer_line(g);
	return (line != NULL && bk_rights_allow(&line->rights, right, name));
}

bool
bk_guest_may_by_name(struct bk_guest *g, enum bk_right right)
{
	const struct bk_peer_line *line = peer_line(g);

	return (line != NULL && bk_rights_by_name(&line->rights, right));
}

bool
bk_guest_is_free(struct bk_guest *g)
{
	const struct bk_peer_line *line;

	if (is_exempt(g))
		return (true);
	line = peer_line(g);
	return (line != NULL && line->rights.n == 0);
}
