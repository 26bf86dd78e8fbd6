/*
 * overload.c - limits the memory used by unsent responses, and keeps clients
 * that do not read their responses from blocking other clients.
 *
 * Near the limit, a periodic check (the sweep) closes the connections whose
 * peers have stopped reading. Above the limit, it also closes those of slow
 * readers, and read requests are refused, except that every connection may
 * still queue a few small entries.
 */
#include "bk-bookied/server/client.h"

/* Each connection may queue this many response bytes even while
 * server.queued_bytes exceeds its limit. */
#define ALLOWANCE ((size_t)32 * 1024)
#define SWEEP_INTERVAL (50 * BK_MS)
/* When memory is short, a connection may be closed if its peer has read no
 * response data for this long. */
#define STALLED_AFTER (2 * BK_SECOND)

bool
overload_refuses(const struct client *c, size_t len)
{
	return (c->server->queued_bytes > c->server->max_queued_bytes &&
	    c->counted + c->assembling + len > ALLOWANCE);
}

void
overload_limit_read(const struct client *c, struct store_entry *entry)
{
	if (entry->status != BK_OK || !overload_refuses(c, entry->bytes.len))
		return;
	store_entry_release(entry);
	*entry = (struct store_entry){.status = BK_ETOOMANY};
}

static bool
is_near_limit(const struct server *s)
{
	return (s->queued_bytes > s->max_queued_bytes / 4 * 3);
}

void
overload_check(struct server *s)
{
	if (s->sweep_scheduled || !is_near_limit(s))
		return;
	s->sweep_scheduled = true;
	bk_timer_set(s->sweep, SWEEP_INTERVAL);
}

/* A slow reader can take seconds to empty enough of a large socket buffer for
 * another write. If `spares_slow` is set, bytes that leave that buffer count as
 * progress too. */
static bool
is_stalled(struct client *c, bool spares_slow, int64_t now)
{
	uint64_t delivered;

	if (c->counted <= ALLOWANCE || bk_conn_queued(c->peer.conn) == 0)
		return (false);
	delivered = bk_conn_progress(c->peer.conn).delivered;
	if (delivered != c->delivered)
		c->delivered_at = now;
	c->delivered = delivered;
	if (spares_slow && now - c->delivered_at < STALLED_AFTER)
		return (false);
	return (now - c->progress_at >= STALLED_AFTER);
}

void
overload_sweep(void *arg)
{
	struct server *s = arg;
	int64_t now = bk_clock_coarse();
	struct client *c, *next;
	bool is_within_limit;

	/* Recount each connection's responses first. The stored counts can be
	 * too high, because they are not updated after every write. */
	TAILQ_FOREACH(c, &s->all, all)
		client_account(c);
	is_within_limit = s->queued_bytes <= s->max_queued_bytes;
	for (c = TAILQ_FIRST(&s->all); c != NULL && is_near_limit(s);
	     c = next) {
		next = TAILQ_NEXT(c, all);
		if (is_stalled(c, is_within_limit, now))
			client_events.end(c, BK_CONN_STALLED,
			    "the peer does not read its responses, and other "
			    "clients need the memory that buffers "
			    "those responses");
	}
	s->sweep_scheduled = false;
	overload_check(s);
}
