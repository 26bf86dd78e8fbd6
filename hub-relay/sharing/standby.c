/*
 * standby.c - tells standbys when a subscription may have become available, and
 * closes the connections of frozen consumers.
 *
 * A standby is a client that waits for a subscription that is in use. The hub
 * does not record which subscriptions it waits for, only each connection's
 * subscriber name. Refusing a standby marks the current consumer as
 * "contested". When a contested consumer gives up a subscription, all standbys
 * with the same subscriber name are told to subscribe again.
 *
 * A contested consumer that sends heartbeats counts as frozen after
 * BK_HUB_SILENCE_MAX one-second ticks without input. The hub counts ticks
 * instead of elapsed time, so that a stall of the hub itself counts as only one
 * second.
 */
#include "hub-relay/sharing/standby.h"

#include "base/hash_table.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "hub-relay/conn/client_impl.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <stdlib.h>
#include <sys/ioctl.h>

/* The value of consumer.name for a connection that has used several subscriber
 * names. It matches every name. */
#define ANY_NAME UINT64_MAX
/*
 * The delay before standbys are told that a subscription is free. It lets one
 * notification cover many subscriptions that are released together.
 */
#define SOON (20 * BK_MS)
/*
 * The hub assumes that a socket with this many unread bytes may be too full to
 * receive another heartbeat. It does not disconnect such a client for missing
 * heartbeats.
 */
#define UNREAD_MAX 4096

enum { WAKE_SOON = 1, WAKE_LATER = 2, WAKE_IF_MISSING = 4 };

struct standbys {
	struct server *server;
	void (*drop)(struct client *c);
	LIST_HEAD(, client) waiting;
	struct bk_timer *tick, *wake;
	bool ticking;
	int64_t wake_due; /* when the timer `wake` fires, or BK_FOREVER */
};

/* Functions that tell standbys (clients that wait for a subscription in use) to
 * subscribe again. */

static void
arm(struct standbys *all, int64_t due)
{
	if (due == 0 || due >= all->wake_due)
		return;
	all->wake_due = due;
	bk_timer_set(all->wake, due - bk_clock_now());
}

/* If the deadline *due has passed, set it to 0 and return true. Otherwise arm
 * the timer for that deadline, if it is set, and return false. */
static bool
expire(struct standbys *all, int64_t *due, int64_t now)
{
	if (*due == 0 || *due > now) {
		arm(all, *due);
		return (false);
	}
	*due = 0;
	return (true);
}

static void
on_wake(void *arg)
{
	struct standbys *all = arg;
	int64_t now = bk_clock_now();
	struct client *c;

	all->wake_due = BK_FOREVER;
	LIST_FOREACH(c, &all->waiting, consumer.waiting) {
		bool soon = expire(all, &c->consumer.soon, now);

		if (expire(all, &c->consumer.later, now) || soon)
			client_respond(c,
			    &(struct bk_hub_response){
				.standby = BK_STANDBY_RETRY});
	}
}

/* Schedule a notification that tells standbys to subscribe again. It goes to
 * the standbys whose subscriber name has the hash `name`. The flags WAKE_SOON
 * and WAKE_LATER in `how` select the delay. With WAKE_IF_MISSING, only standbys
 * that cannot create the subscription themselves are notified. */
static void
wake(struct standbys *all, uint64_t name, unsigned how)
{
	struct client *c;

	LIST_FOREACH(c, &all->waiting, consumer.waiting) {
		struct consumer *k = &c->consumer;

		if ((k->name != name && k->name != ANY_NAME &&
			name != ANY_NAME) ||
		    ((how & WAKE_IF_MISSING) != 0 && !k->attaches))
			continue;
		if ((how & WAKE_SOON) != 0 && k->soon == 0)
			arm(all, k->soon = bk_clock_now() + SOON);
		if ((how & WAKE_LATER) != 0)
			arm(all, k->later = bk_clock_now() + RECONNECT_TIME);
	}
}

static void
observe_subscribe(struct client *c, const struct bk_hub_request *r,
    uint64_t name)
{
	struct standbys *all = c->server->standbys;
	struct consumer *k = &c->consumer;

	k->name = k->name == 0 || k->name == name ? name : ANY_NAME;
	k->contested |= (r->role & BK_ROLE_WORKER) != 0;
	/*
	 * A forced SUBSCRIBE replaces the subscription's consumer. The hub
	 * notifies standbys only when a consumer that is marked as contested
	 * leaves, and the new consumer has no such mark. Make the standbys
	 * subscribe again, because refusing their requests sets the mark.
	 */
	if (r->force)
		wake(all, name, WAKE_LATER);
	/*
	 * This request may create a subscription that standbys are waiting for.
	 * Creating it can take a while, so notify them twice: soon, and again
	 * later.
	 */
	if (r->mode != BK_HUB_ATTACH)
		wake(all, name, WAKE_IF_MISSING | WAKE_SOON | WAKE_LATER);
	if ((r->role & BK_ROLE_STANDBY) == 0)
		return;
	if (!k->is_standby)
		LIST_INSERT_HEAD(&all->waiting, c, consumer.waiting);
	k->attaches =
	    r->mode == BK_HUB_ATTACH && (k->attaches || !k->is_standby);
	k->is_standby = true;
}

void
standby_observe(struct client *c, const struct bk_hub_request *r)
{
	bool subscribes =
	    r->type == BK_HUB_REQ_SUBSCRIBE || r->type == BK_HUB_REQ_RESUME;
	uint64_t name;

	if ((!subscribes && r->type != BK_HUB_REQ_UNSUBSCRIBE &&
		r->type != BK_HUB_REQ_CLOSE) ||
	    (r->sub_flags & (BK_SUB_LIVE | BK_SUB_PAUSE | BK_SUB_CHECK)) != 0)
		return;
	name = bk_hash_keyed(c->server->hub->key, r->subscriber);
	if (subscribes)
		observe_subscribe(c, r, name);
	else if (r->type == BK_HUB_REQ_UNSUBSCRIBE || c->consumer.contested)
		wake(c->server->standbys, name, WAKE_SOON);
}

void
standby_client_closed(struct client *c, bool orderly)
{
	struct consumer *k = &c->consumer;

	if (k->is_standby)
		LIST_REMOVE(c, consumer.waiting);
	if (k->contested)
		wake(c->server->standbys, k->name,
		    orderly || k->silence >= BK_HUB_SILENCE_MAX ? WAKE_SOON :
								  WAKE_LATER);
}

/* The functions below detect frozen consumers, whose connections are open but
 * whose heartbeats have stopped. */

/*
 * Return true if the client may have sent heartbeats that the hub has not read,
 * because the hub has paused reading from the connection.
 *
 * One reason for a pause is that the client does not read its responses, as
 * happens when it is frozen. If that is the only reason, return true only if
 * the socket has received more input since the last check, or may be too full
 * to receive any.
 */
static bool
has_unread_heartbeats(struct client *c)
{
	int before = c->consumer.unread;

	if (c->server_conn.paused == 0)
		return (false);
	return (c->server_conn.paused != PAUSED_OUTPUT ||
	    ioctl(bk_conn_fd(c->server_conn.conn), FIONREAD,
		&c->consumer.unread) == -1 ||
	    c->consumer.unread != before || before >= UNREAD_MAX);
}

/* Return whether input has arrived since the last check, although no frame was
 * completed. On a slow link, heartbeats wait behind a large message. */
static bool
is_sending(struct client *c)
{
	uint64_t before = c->consumer.received;

	c->consumer.received = bk_conn_progress(c->server_conn.conn).received;
	return (c->consumer.silence > 0 && c->consumer.received != before);
}

static void
check_consumer(struct client *c)
{
	struct consumer *k = &c->consumer;

	if (!k->beats) {
		if (k->contested)
			client_probe(c);
	} else if (is_sending(c) || has_unread_heartbeats(c)) {
		k->silence = 0;
	} else if (k->silence < BK_HUB_SILENCE_MAX) {
		k->silence++;
	} else if (k->contested) {
		bk_log(BK_LOG_WARNING,
		    "closing the connection from %s: no heartbeat for %d "
		    "seconds; other consumers get its messages",
		    c->server_conn.name, BK_HUB_SILENCE_MAX);
		c->attached.is_frozen = true;
		c->server->standbys->drop(c);
	}
}

static void
on_tick(void *arg)
{
	struct standbys *all = arg;
	struct client *c, *next;

	all->ticking = false;
	TAILQ_FOREACH_SAFE(c, &all->server->all, all, next) {
		all->ticking |= c->consumer.beats;
		check_consumer(c);
	}
	if (all->ticking)
		bk_timer_set(all->tick, BK_SECOND);
}

void
standby_heartbeat(struct client *c)
{
	struct standbys *all = c->server->standbys;

	c->consumer.beats = true;
	if (!all->ticking)
		bk_timer_set(all->tick, BK_SECOND);
	all->ticking = true;
}

struct standbys *
standbys_new(struct server *s, void (*drop)(struct client *c))
{
	struct standbys *all = xcalloc(1, sizeof(*all));

	all->server = s;
	all->drop = drop;
	all->wake_due = BK_FOREVER;
	LIST_INIT(&all->waiting);
	all->tick = xnonnull(bk_timer_new(s->hub->runtime->loop, on_tick, all));
	all->wake = xnonnull(bk_timer_new(s->hub->runtime->loop, on_wake, all));
	return (all);
}

void
standbys_free(struct standbys *all)
{
	if (all == NULL)
		return;
	bk_timer_free(all->tick);
	bk_timer_free(all->wake);
	free(all);
}
