/* subscribe_check.c - the steps of a SUBSCRIBE that leave the subscription unchanged. */
#include "hub-relay/core/remote.h"
#include "hub-relay/delivery/filter.h"
#include "hub-relay/shard/subscribers/subscribe_impl.h"
#include "hub-relay/sharing/sharing.h"

/* Return true if adding the request's options to the subscription's stored
 * options would exceed the size limit. */
static bool
has_too_many_options(const struct request *q)
{
	struct bk_bytes old = topics_prefs(q->s->topics, q->sub);
	struct bk_hub_prefs merged;

	if (old.len + q->r->prefs.options.len > BK_HUB_PREFS_MAX) {
		prefs_merge(q->s, old, &q->r->prefs, false, &merged);
		if (!bk_hub_prefs_fit(&merged))
			return (true);
	}
	return (false);
}

/* Return true if the subscriber is a hub of a configured remote region that
 * runs hub-relay. Such a hub subscribes only if it mistakes this region for an
 * Apache Hedwig region. Refusing its request makes it switch to log
 * replication. */
static bool
should_use_replication(const struct request *q)
{
	struct bk_bytes name = q->r->subscriber;

	if (!q->is_native || q->quiet || !is_remote_subscriber(name) ||
	    q->s->hub->remotes == NULL)
		return (false);
	name.data += 2;
	name.len -= 2;
	return (remotes_find(q->s->hub->remotes, name) != NULL);
}

bool
subscribe_validate(const struct request *q)
{
	struct attachment *a;

	if (q->r->prefs.has_filter && !filter_known(q->r->prefs.filter)) {
		refuse(q, BK_HUB_BAD_FILTER,
		    "unknown filter: the only supported filter is \"" BK_HUB_FILTER
		    "\"");
		return (false);
	}
	if (should_use_replication(q)) {
		refuse(q, BK_HUB_MALFORMED,
		    "subscription refused: the requesting hub tried Apache "
		    "Hedwig's replication protocol on a hub-relay; it will "
		    "switch to hub-relay's protocol automatically");
		return (false);
	}
	if (q->topic == TOPIC_NONE &&
	    (q->r->sub_flags & (BK_SUB_EXISTING | BK_SUB_RESUME)) ==
		BK_SUB_EXISTING) {
		refuse(q, BK_HUB_NO_TOPIC, "no such topic");
		return (false);
	}
	if (q->is_transient)
		return (true);
	if (q->sub == NULL && q->r->mode == BK_HUB_ATTACH) {
		refuse(q, BK_HUB_NOT_SUBSCRIBED, "no such subscription");
		return (false);
	}
	if (q->sub != NULL && q->r->mode == BK_HUB_CREATE &&
	    (q->quiet || (q->sub->flags & SUB_OPEN) == 0 ||
		((a = current_attachment(q)) != NULL &&
		    (attachment_client(a) == q->c ||
			(q->is_worker &&
			    client_group(attachment_client(a)) != NULL))))) {
		refuse(q, BK_HUB_SUBSCRIBED, "the subscription already exists");
		return (false);
	}
	if (q->sub != NULL && has_too_many_options(q)) {
		refuse(q, BK_HUB_MALFORMED,
		    "cannot subscribe: the subscription's options exceed the "
		    "size limit; use fewer options");
		return (false);
	}
	return (limit_admits(q->s, q->c, q->r, q->topic, q->sub));
}

/* Return true if a seek to the position `consumed` needs the search for the topic's
 * first message, which also finds out whether the topic is intact. */
static bool
may_have_holes(const struct request *q, uint64_t consumed)
{
	return (!q->is_transient && consumed <= q->consumed &&
	    (q->deferral == NULL || !q->deferral->has_first) &&
	    has_holes(q, consumed));
}

enum search_need
subscribe_choose_position(struct request *q)
{
	const struct bk_hub_request *r = q->r;
	uint64_t last = 0, id;

	if (q->topic == TOPIC_NONE) {
		q->consumed = topics_floor(q->s->topics);
		q->incomplete = r->seek == BK_SEEK_TIME && q->consumed > 0;
		return (NEED_NOTHING);
	}
	last = topics_at(q->s->topics, q->topic)->last;
	q->consumed = last;
	if (q->sub != NULL)
		q->consumed = topics_consumed(q->s->topics, q->topic, q->sub);
	switch (r->seek) {
	case BK_SEEK_NONE:
		return (NEED_NOTHING);
	case BK_SEEK_TIME:
		if (q->deferral == NULL || q->deferral->search != SINCE_FOUND)
			return (NEED_SINCE);
		if (may_have_holes(q, q->deferral->start - 1))
			return (NEED_FIRST_ID);
		q->consumed = q->deferral->start - 1;
		q->incomplete = q->deferral->incomplete;
		return (NEED_NOTHING);
	case BK_SEEK_END:
		id = last;
		break;
	case BK_SEEK_SKIP:
		id = last - q->consumed < r->seek_to ? last :
						       q->consumed + r->seek_to;
		break;
	case BK_SEEK_ID:
		id = r->seek_to == 0 ? 0 : r->seek_to - 1;
		if ((r->sub_flags & BK_SUB_FORWARD) != 0 && q->sub != NULL &&
		    id < q->consumed)
			id = q->consumed;
		break;
	default:
		id = 0;
		break;
	}
	if (may_have_holes(q, id))
		return (NEED_FIRST_ID);
	if (id < q->consumed && id < last) {
		if (q->deferral == NULL || !q->deferral->has_first)
			return (NEED_FIRST_ID);
		if (id < q->deferral->first - 1)
			id = q->deferral->first - 1;
	}
	q->consumed = id < last ? id : last;
	return (NEED_NOTHING);
}

/* Return true if the request comes from a subscriber that is reconnecting.
 * Clients that send a client id set BK_SUB_RESUME in that case. Other clients
 * never set the flag, so any request of theirs in ATTACH mode counts as a
 * reconnect. */
static bool
is_resuming(const struct bk_hub_request *r)
{
	if (r->producer == 0)
		return (r->mode == BK_HUB_ATTACH);
	return ((r->sub_flags & BK_SUB_RESUME) != 0);
}

/* Return true if the request must wait because the subscription is reserved for
 * its previous subscriber, which may be reconnecting. */
static bool
must_yield(const struct request *q)
{
	return (q->is_native && !q->quiet && !q->r->force &&
	    !is_resuming(q->r) && q->sub != NULL &&
	    (q->sub->flags & SUB_OPEN) != 0 &&
	    is_reserved(q->s, q->topic, q->subscriber));
}

bool
subscribe_ensure_exclusive(const struct request *q)
{
	struct attachment *a = current_attachment(q);
	struct client *other;

	if (q->quiet && q->r->seek == BK_SEEK_NONE)
		return (true);
	if (a != NULL && client_out(attachment_client(a)) == NULL) {
		deliver_detach(a);
		a = NULL;
	}
	if (a == NULL) {
		if (!must_yield(q))
			return (true);
		defer_reserved(q->s, q->c, q->r, q->deferral);
		return (false);
	}
	other = attachment_client(a);
	if (other == q->c) {
		deliver_detach(a);
	} else if (q->r->force &&
	    (q->is_transient || q->r->mode != BK_HUB_CREATE)) {
		if (attachment_jobs(a) != NULL)
			jobs_revoke(attachment_jobs(a), 0);
		deliver_evict(a);
		send_event(q, other, BK_HUB_OK, BK_HUB_FORCED_CLOSED);
	} else if ((q->r->sub_flags & BK_SUB_RESUME) != 0 &&
	    attachment_client_id(a) != (uint32_t)q->r->producer) {
		/* The client is reconnecting, but another client has taken its
		 * subscription in the meantime. Tell the reconnecting client
		 * that it was evicted. */
		send_event(q, q->c, BK_HUB_OK, BK_HUB_FORCED_CLOSED);
		refuse(q, BK_HUB_BUSY,
		    "the subscription is in use by another connection");
		return (false);
	} else {
		reserve_subscription(q->s, q->topic, q->subscriber);
		client_probe(other);
		defer_busy(q->s, q->c, q->r, q->deferral);
		return (false);
	}
	return (true);
}
