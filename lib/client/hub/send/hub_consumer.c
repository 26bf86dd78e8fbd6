/*
 * hub_consumer.c - sends a consumer's heartbeats. It also supports standbys,
 * which wait for a subscription that is in use, and workers, which share a
 * subscription.
 */
#include "client/hub/hub_consumer.h"

#include "base/os/blocking.h"
#include "client/hub/hub_impl.h"
#include "loop/conn/conn.h"

/* If the client has sent no heartbeat for this long, the hub may have closed
 * the connection. The value is 2 seconds below the hub's limit, because the hub
 * measures in whole seconds. */
#define LAPSE ((BK_HUB_SILENCE_MAX - 2) * BK_SECOND)

/* The functions below send heartbeats. */

bool
bk_hub_heartbeat_lapsed(const struct bk_hub_link *link)
{
	return (
	    link->beat_at != 0 && bk_clock_coarse() - link->beat_at > LAPSE);
}

/* Send a heartbeat if one is due. A heartbeat also tells the hub how many
 * unacknowledged messages it may assign to this client, so send one early if
 * that limit or the choice has changed. */
static void
heartbeat(struct bk_hub_link *link)
{
	uint32_t credit = link->suspended != 0 ? 0 : link->hub->consumer.credit;
	struct bk_hub_request r = {.type = BK_HUB_REQ_HEARTBEAT,
	    .credit_messages = credit,
	    .choice = link->hub->consumer.choice};
	int64_t now = bk_clock_coarse();

	if (link->state != BK_LINK_IS_UP || !bk_hub_link_has_features(link))
		return;
	if (bk_hub_priority_withholds_credit(link, now))
		r.credit_messages = credit = 0;
	if (link->beat_at == 0)
		r.order = link->hub->priority.order;
	if (link->beat_at == 0 && link->hub->name[0] != '\0')
		r.relay = bk_text_bytes(link->hub->name);
	if (bk_hub_heartbeat_lapsed(link)) {
		bk_conn_finish(link->dialer.conn);
	} else if ((link->beat_at == 0 || credit != link->beat_credit ||
		       !bk_hub_choice_equal(r.choice, link->beat_choice) ||
		       now - link->beat_at >=
			   BK_HUB_HEARTBEAT_INTERVAL * BK_SECOND) &&
	    bk_hub_request_encode(&r, bk_hub_link_out(link)) == 0) {
		if (credit > (link->beat_at != 0 ? link->beat_credit : 0))
			bk_hub_priority_await(link);
		link->beat_at = now;
		link->beat_credit = credit;
		link->beat_choice = r.choice;
	}
}

/* Send heartbeats while the event loop is blocked. This runs on the helper
 * thread of base/os/blocking.h. */
static void
beat_while_blocked(void *arg)
{
	struct bk_hub *h = arg;
	struct bk_hub_link *link;

	TAILQ_FOREACH(link, &h->links, next) {
		heartbeat(link);
		if (link->beat_at != 0)
			bk_conn_push(link->dialer.conn);
	}
}

int
bk_hub_set_consumer(struct bk_hub *h, unsigned role, void (*retry)(void *arg),
    void *arg)
{
	h->consumer = (struct bk_hub_consumer){.role = role,
	    .retry = retry,
	    .arg = arg,
	    .task = bk_blocking_task_new(beat_while_blocked, h)};
	bk_hub_tick_start(h, bk_clock_now());
	return (h->consumer.task != NULL ? 0 : -1);
}

void
bk_hub_consumer_update(struct bk_hub *h)
{
	struct bk_hub_link *link;

	if (h->consumer.task == NULL)
		return;
	TAILQ_FOREACH(link, &h->links, next)
		heartbeat(link);
	/* If the shard owners have changed, let a standby request the
	 * subscriptions that it is waiting for again. A shard's new owner does
	 * not know that this client is waiting for them. */
	if (h->consumer.version != h->version)
		bk_hub_standby_retry(h);
	h->consumer.version = h->version;
}

struct bk_hub_attachment
bk_hub_attachment(const struct bk_hub_sub *s)
{
	bool attached =
	    s->state == BK_SUB_ATTACHED || s->state == BK_SUB_SUSPENDED;

	return ((struct bk_hub_attachment){.active = attached &&
		!bk_hub_heartbeat_lapsed(s->route->link),
	    .number = s->attachment,
	    .position = s->position});
}

/* The functions below support standbys, which wait for a subscription that is
 * in use, and workers, which share a subscription. */

void
bk_hub_standby_retry(struct bk_hub *h)
{
	if ((h->consumer.role & BK_ROLE_STANDBY) != 0)
		h->consumer.retry(h->consumer.arg);
}

bool
bk_hub_will_notify(const struct bk_hub_sub *s,
    const struct bk_hub_response *refusal)
{
	return (refusal != NULL &&
	    (s->hub->consumer.role & BK_ROLE_STANDBY) != 0 &&
	    (refusal->standby == BK_STANDBY_WAIT ||
		(refusal->code == BK_HUB_NOT_SUBSCRIBED &&
		    bk_hub_link_has_features(s->route->link))));
}

void
bk_hub_set_role(const struct bk_hub_link *link, struct bk_hub_request *r)
{
	if (bk_hub_link_has_features(link)) {
		r->role = link->hub->consumer.role;
		if ((r->sub_flags & BK_SUB_RESUME) != 0)
			r->role &= ~(unsigned)BK_ROLE_STANDBY;
		if ((r->sub_flags & BK_SUB_QUIET) != 0)
			r->role &=
			    ~(unsigned)(BK_ROLE_WORKER | BK_ROLE_INDIVIDUAL);
	}
}

void
bk_hub_set_demand(struct bk_hub *h, uint32_t credit,
    struct bk_hub_choice choice)
{
	struct bk_hub_link *link;

	h->consumer.choice = choice;
	h->consumer.credit = credit;
	TAILQ_FOREACH(link, &h->links, next)
		heartbeat(link);
}

uintptr_t
bk_hub_link_id(const struct bk_hub_sub *s)
{
	return ((uintptr_t)s->route->link);
}

void
bk_hub_suspend(struct bk_hub_sub *s)
{
	if (s->state != BK_SUB_ATTACHED || s->route->link->suspended != 0)
		return;
	s->route->link->suspended = ++s->hub->consumer.suspensions;
	heartbeat(s->route->link);
}

/* Return the hub that bk_hub_suspend() suspended longest ago, or NULL if no hub
 * is suspended. */
static struct bk_hub_link *
first_suspended(const struct bk_hub *h)
{
	struct bk_hub_link *link, *first = NULL;

	TAILQ_FOREACH(link, &h->links, next)
		if (link->suspended != 0 &&
		    (first == NULL || link->suspended < first->suspended))
			first = link;
	return (first);
}

bool
bk_hub_has_suspended(const struct bk_hub *h)
{
	return (first_suspended(h) != NULL);
}

void
bk_hub_unsuspend_next(struct bk_hub *h)
{
	struct bk_hub_link *link = first_suspended(h);

	if (link == NULL)
		return;
	link->suspended = 0;
	heartbeat(link);
}
