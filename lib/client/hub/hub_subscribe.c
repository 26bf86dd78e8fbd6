/*
 * hub_subscribe.c - sends the SUBSCRIBE and CLOSE requests of subscriptions,
 * and handles their responses and the events that hubs send.
 */
#include "client/hub/hub_impl.h"

#include "base/log/log.h"
#include "client/hub/hub_consumer.h"

#include <assert.h>

/* A hub reports a subscription as in use until it notices that the previous
 * subscriber's connection has closed. A new subscription therefore retries
 * BUSY_TRIES times before it fails. An established subscription that is
 * reconnecting retries until the client's timeout expires. */
#define BUSY_TRIES 5
#define BUSY_PAUSE (200 * BK_MS)

/* Set the mode and start position of a SUBSCRIBE. After a reconnect, a durable
 * subscription normally just attaches, because the hub has its position. A
 * temporary (BK_SUB_LIVE) subscription seeks to the message after the last one
 * it received. */
static void
set_start(const struct bk_hub_sub *s, struct bk_hub_request *r)
{
	r->mode = (enum bk_hub_mode)s->mode;
	r->force = s->force;
	r->seek = (enum bk_hub_seek)s->seek;
	r->seek_to = s->seek_to;
	if (!s->ready && s->seek == BK_SEEK_SKIP) {
		/* The caller wants to skip N messages. A request to skip is not
		 * safe to resend, because the hub would skip twice. Use this
		 * SUBSCRIBE only to get the current position; resolve_skip()
		 * then seeks to an absolute id. */
		r->seek = BK_SEEK_NONE;
		r->sub_flags |= BK_SUB_QUIET;
	} else if (!s->ready && s->requested && s->mode == BK_HUB_CREATE &&
	    s->hub->region == BK_REGION_JAVA) {
		/* An earlier attempt may have created the subscription, so
		 * allow attaching. Unlike hub-relay, a Java hub cannot
		 * recognize a resent request. */
		r->mode = BK_HUB_CREATE_OR_ATTACH;
	}
	if (!s->ready)
		return;
	r->sub_flags |= BK_SUB_RESUME;
	r->force = false;
	r->seek = BK_SEEK_NONE;
	r->mode = BK_HUB_ATTACH;
	if ((s->flags & BK_SUB_LIVE) != 0) {
		r->mode = BK_HUB_CREATE_OR_ATTACH;
		r->seek = BK_SEEK_ID;
		r->seek_to = s->seen + 1;
	} else if (s->lost && s->mode != BK_HUB_ATTACH) {
		r->mode = BK_HUB_CREATE_OR_ATTACH;
		r->seek = BK_SEEK_ID;
		r->seek_to = s->consumed + 1;
	}
}

int
bk_hub_sub_send(struct bk_hub_sub *s, struct bk_hub_link *link)
{
	struct bk_hub *h = s->hub;
	struct bk_hub_request r = {
	    .type = BK_HUB_REQ_SUBSCRIBE,
	    .topic = bk_hub_sub_topic(s),
	    .subscriber = bk_hub_sub_name(s),
	    .sub_flags = s->flags,
	    .producer = h->id,
	};
	const struct bk_bytes prefs = {s->content + s->topic_len +
		s->subscriber_len,
	    s->prefs_len};
	struct bk_hub_call *c = bk_hub_call_alloc(h, BK_CALL_SUBSCRIBE);
	struct bk_buf outcomes = {0};
	bool failed = false;

	assert(s->state == BK_SUB_QUEUED && link == s->route->link);
	if (c == NULL)
		return (-1);
	set_start(s, &r);
	bk_hub_set_role(link, &r);
	bk_hub_redirect_annotate(s->route, &r);
	r.txn_id = c->txn;
	if (link->features >= BK_HUB_LEVEL_2)
		failed = bk_hub_outcomes_of_subscribe(s, &outcomes) == -1;
	if (bk_buf_len(&outcomes) > 0)
		r.outcomes = bk_buf_content(&outcomes);
	failed = failed || bk_hub_prefs_decode(prefs, &r.prefs) != BK_OK ||
	    bk_hub_request_encode(&r, bk_hub_link_out(link)) == -1;
	bk_buf_fini(&outcomes);
	if (failed) {
		bk_hub_call_free(h, c);
		return (-1);
	}
	c->sub = s;
	c->link = link;
	s->requested = true;
	s->call = c;
	h->requested++;
	bk_hub_sub_set_state(s, BK_SUB_REQUESTED);
	return (0);
}

/* The functions below handle the response to a SUBSCRIBE request. */

void
bk_hub_sub_end(struct bk_hub_sub *s, enum bk_status status,
    const struct bk_hub_response *response)
{
	bool was_ready = s->ready;

	bk_hub_sub_drop_call(s);
	bk_hub_sub_set_state(s, BK_SUB_ENDED);
	bk_hub_sub_cancel_deferred(s);
	s->ready = true;
	if (was_ready)
		s->events->ended(s->arg, status);
	else
		s->events->ready(s->arg, status, response);
}

/* Convert a request to skip N messages into an absolute message id, and
 * subscribe again with that id. The response `r` gives the position to count
 * from. */
static void
resolve_skip(struct bk_hub_sub *s, const struct bk_hub_response *r)
{
	s->seek = BK_SEEK_ID;
	s->seek_to += r->consumed + 1;
	s->mode = BK_HUB_ATTACH;
	/* Other consumers may finish more messages before the seek arrives. */
	s->flags |= BK_SUB_FORWARD;
	bk_hub_sub_retry(s);
}

/* Handle message ids that have gone backwards, as they do after the hubs' data
 * is restored or wiped. `last` is the topic's newest message id. Lower the ids
 * that the subscription remembers to at most `last`. Otherwise new messages,
 * which reuse old ids, would be dropped as duplicates. */
static void
handle_id_rollback(struct bk_hub_sub *s, uint64_t last)
{
	if (last < s->reported)
		s->reported = 0;
	if (s->hub->region != BK_REGION_NATIVE || last >= s->seen)
		return;
	s->seen = last;
	if (s->consumed > last)
		s->consumed = last;
}

static void
handle_attached(struct bk_hub_sub *s, const struct bk_hub_response *r)
{
	bool was_ready = s->ready;

	handle_id_rollback(s, r->last);
	bk_hub_sub_set_state(s,
	    (s->flags & BK_SUB_QUIET) != 0 ? BK_SUB_ENDED : BK_SUB_ATTACHED);
	s->ready = true;
	s->flags &= (uint8_t)~BK_SUB_FORWARD;
	s->busy_tries = 0;
	s->lost = false;
	s->attachment++;
	s->position = r->consumed;
	s->rate = (struct bk_hub_rate){.since = bk_clock_now()};
	s->keeps_jobs = (s->flags & BK_SUB_LIVE) == 0 &&
	    s->route->link->features >= BK_HUB_LEVEL_2;
	if (!was_ready) {
		/* The hubs do not store a temporary subscription's position.
		 * Remember it here, in order to resume after a reconnect. */
		if ((s->flags & BK_SUB_LIVE) != 0)
			s->seen = r->consumed;
		s->events->ready(s->arg, BK_OK, r);
		return;
	}
	if (s->events->kept != NULL)
		s->events->kept(s->arg, r->jobs);
	if (s->consumed > r->consumed)
		bk_hub_sub_schedule_consume(s);
}

static void
handle_busy(struct bk_hub_sub *s, const struct bk_hub_response *r)
{
	struct bk_hub *h = s->hub;
	int64_t limit = s->ready ? h->timeout / BUSY_PAUSE : BUSY_TRIES;

	if (s->busy_tries++ >= limit) {
		bk_hub_sub_end(s, BK_EHELD, r);
		return;
	}
	bk_hub_sub_set_state(s, BK_SUB_BUSY);
	if (h->busy_due == BK_FOREVER)
		h->busy_due = bk_clock_now() + BUSY_PAUSE;
	bk_hub_wake(h, h->busy_due);
}

void
bk_hub_sub_handle_response(struct bk_hub_sub *s,
    const struct bk_hub_response *r)
{
	struct bk_hub_route *route = s->route;
	struct bk_hub_link *link = s->call->link;
	struct bk_hub *h = s->hub;
	enum bk_status status;

	bk_hub_sub_drop_call(s);
	if (!bk_hub_is_final(r, &status)) {
		bk_hub_sub_requeue(s);
		if (r->code == BK_HUB_REDIRECT)
			bk_hub_redirected(route, link, r);
		else
			bk_hub_set_response_error(link, r);
		bk_hub_route_refused(route, NULL);
	} else {
		if (r->forbidden)
			bk_hub_forbidden(link, r);
		bk_hub_route_progressed(route);
		if (bk_hub_cannot_share(link) ||
		    (!s->ready && s->seek == BK_SEEK_TIME &&
			!bk_hub_link_has_features(link)))
			bk_hub_sub_end(s, BK_EBADVERSION, r);
		else if (status == BK_OK && !s->ready &&
		    s->seek == BK_SEEK_SKIP)
			resolve_skip(s, r);
		else if (status == BK_OK)
			handle_attached(s, r);
		else if (status == BK_EHELD && r->standby == 0)
			handle_busy(s, r);
		else
			bk_hub_sub_end(s, status, r);
	}
	bk_hub_route_unthrottle(h);
}

static void
requeue_busy(struct bk_hub_route *r, void *arg)
{
	struct bk_hub_sub *s;
	struct bk_hub_sub *next;

	(void)arg;
	for (s = TAILQ_FIRST(&r->active); s != NULL; s = next) {
		next = TAILQ_NEXT(s, next);
		if (s->state == BK_SUB_BUSY)
			bk_hub_sub_requeue(s);
	}
	bk_hub_route_send(r);
}

void
bk_hub_subs_retry_busy(struct bk_hub *h, int64_t now)
{
	if (h->busy_due <= now) {
		h->busy_due = BK_FOREVER;
		if (h->nbusy > 0)
			bk_hub_each_route(h, requeue_busy, NULL);
	}
	bk_hub_wake(h, h->busy_due);
}

/* The functions below handle the events that a hub sends unrequested. */

/* Log a hub's notice that it has lost messages or the subscription. The hub may
 * repeat a notice, but each loss is logged only once. The notice is logged even
 * while the subscription is closing, because the subscriber may never get it
 * again. */
static void
on_notice(struct bk_hub_sub *s, const struct bk_hub_response *r)
{
	bool repeated = r->last != 0 && r->last <= s->reported;

	if (r->code == BK_HUB_NO_TOPIC) {
		if (s->lost || s->state != BK_SUB_REQUESTED)
			return;
		s->lost = true;
		if (s->ready) {
			/* The hub has lost the subscription, so the pending
			 * SUBSCRIBE cannot attach to it. Send a new SUBSCRIBE
			 * that creates the subscription. */
			bk_hub_sub_retry(s);
		}
	}
	if (r->last != 0 && s->state != BK_SUB_ATTACHED &&
	    s->state != BK_SUB_ENDED)
		/* The subscription is not attached, so ignore this report of
		 * lost messages. The hub repeats the report after the next
		 * SUBSCRIBE. */
		return;
	if (r->last > s->reported)
		s->reported = r->last;
	if (!repeated && r->text.len > 0)
		bk_log(BK_LOG_ERROR, "%.*s: %.*s", (int)r->topic.len,
		    (const char *)r->topic.data, (int)r->text.len,
		    (const char *)r->text.data);
	if (r->last != 0 && s->state == BK_SUB_ATTACHED &&
	    s->events->skipped != NULL)
		s->events->skipped(s->arg, s->seen, r->last);
}

void
bk_hub_handle_event(struct bk_hub_link *link, const struct bk_hub_response *r)
{
	struct bk_hub_sub *s;

	if (r->shard != 0) {
		bk_hub_shard_moved(link, r);
		return;
	}
	if (bk_hub_match_handle_event(link->hub, r))
		return;
	s = bk_hub_sub_find(link->hub, r->topic, r->subscriber);
	if (s != NULL &&
	    (r->code == BK_HUB_UNEXPECTED || r->code == BK_HUB_NO_TOPIC)) {
		on_notice(s, r);
		return;
	}
	if (s == NULL || !s->ready || s->state == BK_SUB_ENDED ||
	    s->route->link != link)
		return;
	if (r->event == BK_HUB_TOPIC_MOVED) {
		if (s->state != BK_SUB_ATTACHED && s->state != BK_SUB_SUSPENDED)
			return;
		bk_hub_sub_lost(s);
		bk_hub_owners_schedule(link->hub);
		bk_hub_route_refused(s->route, NULL);
	} else if (r->event == BK_HUB_FORCED_CLOSED) {
		bk_hub_sub_end(s, BK_EFENCED, r);
	} else if (r->jobs.len > 0) {
		if (s->events->steered != NULL &&
		    r->jobs.data[0] <= BK_STEER_SKIP)
			s->events->steered(s->arg,
			    r->jobs.data[0] == BK_STEER_SKIP,
			    (struct bk_bytes){r->jobs.data + 1,
				r->jobs.len - 1});
	} else if (r->code == BK_HUB_NOT_SUBSCRIBED) {
		/* The hub has removed the topic, so end the subscription. The
		 * exception is a temporary subscription with buffered messages,
		 * which subscribes again. Ending it would discard those
		 * messages, and the hub cannot resend them. */
		if ((s->flags & BK_SUB_LIVE) != 0 && s->buffered != NULL)
			bk_hub_sub_retry(s);
		else
			bk_hub_sub_end(s, BK_ENOENTRY, r);
	}
	bk_hub_route_unthrottle(link->hub);
}

/* The functions below close a subscription. */

void
bk_hub_sub_stop(struct bk_hub_sub *s, unsigned flags)
{
	struct bk_hub_link *link = s->route->link;
	const struct bk_hub_request r = {
	    .type = BK_HUB_REQ_CLOSE,
	    .topic = bk_hub_sub_topic(s),
	    .subscriber = bk_hub_sub_name(s),
	    .sub_flags = flags,
	};

	if (link->state == BK_LINK_IS_UP)
		/* An encoding error can be ignored. Without this CLOSE request,
		 * the hub still closes the subscription when the connection
		 * ends. */
		(void)bk_hub_request_encode(&r, bk_hub_link_out(link));
}

static void
on_closed(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct bk_hub_sub *s = arg;

	s->call = NULL;
	if (s->closed != NULL)
		s->closed(s->arg, status == BK_OK ? BK_OK : BK_EUNREACHABLE,
		    response);
}

int
bk_hub_sub_close(struct bk_hub_sub *s, bk_hub_done_cb *done, void *arg)
{
	return (bk_hub_sub_close_at(s, UINT64_MAX, done, arg));
}

int
bk_hub_sub_close_at(struct bk_hub_sub *s, uint64_t seen, bk_hub_done_cb *done,
    void *arg)
{
	bool unseen = seen <= s->consumed || seen <= s->position;
	const struct bk_hub_request r = {
	    .type = BK_HUB_REQ_CLOSE,
	    .topic = bk_hub_sub_topic(s),
	    .subscriber = bk_hub_sub_name(s),
	    .sub_flags = BK_SUB_EXTENDED | (unseen ? BK_SUB_UNSEEN : 0U),
	    .consumed = s->consumed,
	};

	bk_hub_outcomes_send(s->hub);
	bk_hub_sub_drop_call(s);
	bk_hub_sub_set_state(s, BK_SUB_ENDED);
	bk_hub_sub_drop_buffered(s);
	bk_hub_sub_cancel_deferred(s);
	s->closed = done;
	s->arg = arg;
	s->call = bk_hub_request_topic(s->hub, &r, on_closed, s);
	return (s->call != NULL ? 0 : -1);
}
