/*
 * server_conn.c - sets up an accepted connection and checks its peer's rights.
 */
#include "daemon/conn/server_conn.h"

#include "loop/core/addr.h"

int
bk_server_conn_init(struct bk_server_conn *c, struct bk_conn_set *all, int fd,
    void *arg)
{
	*c = (struct bk_server_conn){
	    .all = all,
	    .security =
		{
		    .trust = all->trust,
		    .envelope = all->envelope,
		    .name = c->name,
		    .accepts = true,
		},
	    .is_local = bk_addr_is_unix(fd),
	};
	bk_peer_name(fd, c->name);
	c->conn = bk_conn_new(all->loop, fd, &all->config, all->events, arg);
	if (c->conn == NULL)
		return (-1);
	bk_conn_secure(c->conn, &c->security);
	return (0);
}

void
bk_server_conn_pause(struct bk_server_conn *c, unsigned reason, bool pause)
{
	unsigned before = c->paused;

	if (pause)
		c->paused |= reason;
	else
		c->paused &= ~reason;
	if (c->conn != NULL && (before == 0) != (c->paused == 0))
		bk_conn_pause(c->conn, c->paused != 0);
}

void
bk_server_conn_protocol_error(struct bk_server_conn *c, const char *why)
{
	c->all->broken++;
	bk_log_ratelimited(&c->all->protocol_log, bk_clock_now(),
	    BK_LOG_WARNING, "closing the connection from %s: %s", c->name, why);
}

/* Return the rate limit for rejections with the message `what`. Each message
 * has its own limit, so that one misconfigured client cannot hide the error of
 * another. If all slots are taken by recently logged messages, further messages
 * share the limit in the last slot. */
static struct bk_log_ratelimit *
reject_log(struct bk_conn_set *set, const char *what)
{
	struct bk_reject_log *log = set->reject_logs;
	struct bk_reject_log *last = log + BK_REJECT_LOGS - 1, *unused = last;
	uint32_t hash = 0;

	for (; *what != '\0'; what++)
		hash = hash * 31 + (uint8_t)*what;
	for (; log < last; log++) {
		if (log->hash == hash)
			return (&log->limit);
		if (log->limit.last == 0 ||
		    bk_clock_now() - log->limit.last >= BK_LOG_INTERVAL)
			unused = log;
	}
	if (unused != last)
		*unused = (struct bk_reject_log){.hash = hash};
	return (&unused->limit);
}

/* Log why a connection ended. Rejected peers and protocol errors have separate
 * rate limits. With one limit, frequent protocol errors could suppress the
 * message that explains how to authorize a rejected peer. */
void
bk_server_conn_log_end(struct bk_server_conn *c, enum bk_conn_end why,
    const char *what)
{
	if (why == BK_CONN_STALLED)
		bk_server_conn_protocol_error(c, what);
	else if (why == BK_CONN_REFUSED) {
		c->all->broken++;
		bk_log_ratelimited(reject_log(c->all, what), bk_clock_now(),
		    BK_LOG_WARNING, "connection from %s: %s", c->name, what);
	}
}

/* Return whether the peer is exempt from the check of its rights. That is the
 * case on a Unix socket, or if there is no peers file. */
static bool
is_exempt(const struct bk_server_conn *c)
{
	return (c->is_local || c->security.trust == NULL ||
	    bk_trust_file(c->security.trust) == NULL);
}

static const struct bk_peer_line *
peer_line(struct bk_server_conn *c)
{
	const struct bk_trust *trust = c->security.trust;

	if (c->generation != bk_trust_epoch(trust)) {
		c->line = bk_trust_find_tls(trust, bk_conn_peer_name(c->conn));
		if (c->line == NULL)
			c->line = bk_trust_find(trust, c->security.name,
			    bk_conn_peer_key(c->conn));
		c->generation = bk_trust_epoch(trust);
	}
	return (c->line);
}

const struct bk_peer_line *
bk_server_conn_peer(struct bk_server_conn *c)
{
	return (is_exempt(c) ? NULL : peer_line(c));
}

bool
bk_server_conn_is_append_only(struct bk_server_conn *c)
{
	const struct bk_peer_line *line = bk_server_conn_peer(c);

	return (line != NULL && bk_rights_append_only(&line->rights));
}

bool
bk_server_conn_has_right(struct bk_server_conn *c, enum bk_right right,
    struct bk_bytes name)
{
	const struct bk_peer_line *line;

	if (is_exempt(c))
		return (true);
	line = peer_line(c);
	return (line != NULL && bk_rights_allow(&line->rights, right, name));
}

bool
bk_server_conn_has_named_right(struct bk_server_conn *c, enum bk_right right)
{
	const struct bk_peer_line *line = peer_line(c);

	return (line != NULL && bk_rights_by_name(&line->rights, right));
}

const char *
bk_server_conn_right_pattern(struct bk_server_conn *c, enum bk_right right,
    size_t index)
{
	const struct bk_peer_line *line;

	if (bk_server_conn_has_right(c, right, (struct bk_bytes){NULL, 0}))
		return (index == 0 ? "" : NULL);
	line = peer_line(c);
	return (line != NULL ? bk_rights_pattern(&line->rights, right, index) :
			       NULL);
}

bool
bk_server_conn_has_all_rights(struct bk_server_conn *c)
{
	const struct bk_peer_line *line;

	if (is_exempt(c))
		return (true);
	line = peer_line(c);
	return (line != NULL && line->rights.n == 0);
}
