/*
 * share.c - manages the workers of shared subscriptions.
 *
 * A share (struct share) exists while a subscription has workers. Its "cursor"
 * is an internal client, which consumes the subscription like any other client.
 * The shard therefore applies its usual rules for filters, flow control,
 * positions and exclusive use. The first worker's SUBSCRIBE attaches the
 * cursor. The SUBSCRIBE requests of later workers are forwarded one at a time,
 * with BK_SUB_QUIET so that they start no second delivery.
 *
 * The shard writes to the cursor in the middle of its own operations, so the
 * cursor's frames are handled later, from a timer.
 */
#include "hub-relay/network/share_impl.h"

#include "hub-relay/delivery/deliver.h"
#include "hub-relay/network/standby.h"
#include "hub-relay/ownership/ownership.h"
#include "hub-relay/shard/shard.h"

#include <stdlib.h>
#include <string.h>

#define IN_USE "the subscription is in use by another connection"
#define PREFIX sizeof(uint32_t) /* the length prefix of a frame */
/* The transaction id of each SUBSCRIBE that is forwarded to the shard. */
#define JOIN_TXN 1

/*
 * The functions below find, create and free shared subscriptions and workers.
 */

void
share_schedule(void *arg)
{
	struct share *g = arg;

	if (g->scheduled)
		return;
	if (TAILQ_EMPTY(&g->all->due))
		bk_timer_set(g->all->timer, 0);
	g->scheduled = true;
	TAILQ_INSERT_TAIL(&g->all->due, g, due);
}

static bool
all_workers(void *arg, client_test_fn *test, void *test_arg)
{
	const struct share *g = arg;
	const struct worker *w;

	TAILQ_FOREACH(w, &g->workers, in_share)
		if (!test(test_arg, w->client))
			return (false);
	return (true);
}

static uint64_t
hash_of(const struct shares *all, struct bk_bytes topic, struct bk_bytes name)
{
	const uint8_t *key = all->server->hub->key;
	uint64_t hash = bk_hub_hash(key, topic) ^ bk_hub_hash(key, name) >> 1;

	return (hash != 0 ? hash : 1);
}

static struct bk_hub_slot *
slot_of(const struct shares *all, struct bk_bytes topic, struct bk_bytes name)
{
	uint64_t hash = hash_of(all, topic, name);
	struct bk_hub_slot *slot = NULL;

	while ((slot = bk_hub_table_find(&all->table, hash, slot)) != NULL) {
		const struct share *g = slot->item;

		if (bk_bytes_equal(g->topic, topic) &&
		    bk_bytes_equal(g->subscriber, name))
			break;
	}
	return (slot);
}

static struct share *
share_new(struct shares *all, struct bk_bytes topic, struct bk_bytes name)
{
	struct share *g = calloc(1, sizeof(*g) + topic.len + name.len);
	struct bk_hub_slot *slot = NULL;

	if (g == NULL)
		return (NULL);
	g->cursor = client_new_internal(all->server, &g->internal);
	if (g->cursor != NULL)
		slot = bk_hub_table_add(&all->table, hash_of(all, topic, name));
	if (slot == NULL) {
		free(g->cursor);
		free(g);
		return (NULL);
	}
	slot->item = g;
	g->all = all;
	g->internal = (struct internal_client){.changed = share_schedule,
	    .is_full = dispatch_is_full,
	    .all_peers = all_workers,
	    .arg = g};
	g->cursor->consumer.name = bk_hub_hash(all->server->hub->key, name);
	memcpy(g->names, topic.data, topic.len);
	memcpy(g->names + topic.len, name.data, name.len);
	g->topic = (struct bk_bytes){g->names, topic.len};
	g->subscriber = (struct bk_bytes){g->names + topic.len, name.len};
	TAILQ_INIT(&g->workers);
	TAILQ_INIT(&g->turns);
	TAILQ_INIT(&g->ready);
	return (g);
}

static bool
has_joined(const struct worker *w)
{
	return (w->queue != NULL);
}

static void
worker_free(struct worker *w)
{
	struct share *g = w->share;

	dispatch_revoke(w);
	if (g->joining == w)
		g->joining = NULL;
	TAILQ_REMOVE(&g->workers, w, in_share);
	LIST_REMOVE(w, on_client);
	share_client_resume(w->client);
	bk_buf_fini(&w->request);
	free(w);
	share_schedule(g);
}

/*
 * Return the shard of a shared subscription. Return NULL if the subscription's
 * internal client has ended, or if this hub no longer owns the shard.
 */
static struct shard *
shard_of(const struct share *g)
{
	struct hub *hub = g->all->server->hub;
	struct shard *ours;
	const char *address;

	if (g->cursor->is_ended ||
	    ownership_find(hub->ownership,
		bk_region_shard(&hub->region, g->topic), &ours,
		&address) != OWNER_SELF)
		return (NULL);
	return (ours);
}

/*
 * Free a shared subscription that has no workers. If `orderly` is true, standby
 * clients are told to take over promptly. Otherwise the workers first get time
 * to reconnect.
 */
static void
share_free(struct share *g, bool orderly)
{
	struct shares *all = g->all;
	struct shard *shard = shard_of(g);
	bool consuming = !client_streams_empty(&g->cursor->attached);

	g->cursor->internal = NULL;
	deliver_client_closed(g->cursor);
	/*
	 * The shard has counted how often it delivered the oldest
	 * unacknowledged message to the internal client. Replace that count
	 * with the number of times that a worker received the message.
	 */
	if (shard != NULL && consuming && g->n > 0)
		shard_set_tries(shard, g->topic, g->subscriber,
		    dispatch_oldest_deliveries(g));
	standby_client_closed(g->cursor, orderly);
	client_unref(g->cursor);
	if (g->scheduled)
		TAILQ_REMOVE(&all->due, g, due);
	bk_hub_table_remove(&all->table, slot_of(all, g->topic, g->subscriber));
	dispatch_fini(g);
	bk_buf_fini(&g->internal.out);
	bk_buf_fini(&g->filter);
	free(g);
}

/* Remove a worker from its shared subscription. If it was the last worker, also
 * free the subscription's struct share. */
static void
leave(struct worker *w, bool orderly)
{
	struct share *g = w->share;

	worker_free(w);
	if (TAILQ_EMPTY(&g->workers))
		share_free(g, orderly);
}

/*
 * Refuse and remove a new worker that requests a seek, or a different filter
 * from that of the existing workers. If `is_standby` is true, the worker's
 * client waits for the subscription to become free, and is notified when all
 * existing workers have left.
 */
static void
refuse(struct worker *w, bool is_standby)
{
	client_probe(w->share->cursor);
	client_respond(w->client,
	    &(struct bk_hub_response){.code = BK_HUB_BUSY,
		.txn_id = w->txn_id,
		.text = bk_text_bytes(IN_USE),
		.standby = is_standby ? BK_STANDBY_WAIT : 0});
	worker_free(w);
}

/*
 * Remove all workers, because the internal client that reads for them has lost
 * the subscription. Send `event` to the workers that have joined, and
 * BK_HUB_BUSY to any that are still subscribing. If `event` is NULL, close the
 * workers' connections instead, which makes them subscribe again.
 */
static void
dismiss(struct share *g, const struct bk_hub_response *event)
{
	struct worker *w, *next;

	TAILQ_FOREACH_SAFE(w, &g->workers, in_share, next) {
		if (event == NULL)
			client_end(w->client, NULL);
		else if (has_joined(w))
			client_respond(w->client, event);
		else
			client_respond_code(w->client, w->txn_id, BK_HUB_BUSY,
			    IN_USE);
		worker_free(w);
	}
}

/* The functions below pass requests to the shard and handle its responses. */

/*
 * Send a request to the shard on behalf of g->cursor, the internal client that
 * reads for the workers. If this hub no longer owns the shard, close that
 * client instead.
 */
static void
forward(struct share *g, struct bk_hub_request *r)
{
	struct shard *shard = shard_of(g);

	r->topic = g->topic;
	r->subscriber = g->subscriber;
	if (shard != NULL)
		shard_request(shard, g->cursor, r);
	else
		client_end(g->cursor, NULL);
}

/* Return true if every entry of the encoded Map `part` is also in `map`. */
static bool
map_includes(struct bk_bytes map, struct bk_bytes part)
{
	struct bk_bytes key, value, other_key, other_value;
	struct bk_cursor wanted, c;
	bool found = true;

	bk_cursor_init(&wanted, part.data, part.len);
	while (found && bk_hub_map_next(&wanted, &key, &value)) {
		found = false;
		bk_cursor_init(&c, map.data, map.len);
		while (!found && bk_hub_map_next(&c, &other_key, &other_value))
			found = bk_bytes_equal(key, other_key) &&
			    bk_bytes_equal(value, other_value);
	}
	return (found);
}

/*
 * Return true if a new worker requests a seek, or a filter that differs from
 * the one that the existing workers use.
 */
static bool
conflicts(const struct share *g, const struct bk_hub_request *r)
{
	struct bk_bytes filter = bk_buf_content(&g->filter);

	if (!g->attached || (r->sub_flags & BK_SUB_RESUME) != 0)
		return (false);
	return (r->seek != BK_SEEK_NONE ||
	    (r->prefs.has_filter &&
		!(map_includes(filter, r->prefs.options) &&
		    map_includes(r->prefs.options, filter))));
}

static void
forward_subscribe(struct worker *w)
{
	struct share *g = w->share;
	struct bk_hub_request given, r;

	/* Decoding cannot fail, because this hub encoded the request. */
	(void)bk_hub_request_decode(bk_buf_head(&w->request) + PREFIX,
	    bk_buf_len(&w->request) - PREFIX, &given);
	if (conflicts(g, &given)) {
		refuse(w, (given.role & BK_ROLE_STANDBY) != 0);
		return;
	}
	r = (struct bk_hub_request){.op = BK_HUB_SUBSCRIBE,
	    .txn_id = JOIN_TXN,
	    .producer = given.producer,
	    .mode = given.mode,
	    .force = given.force,
	    .prefs = given.prefs,
	    .seek = given.seek,
	    .seek_to = given.seek_to,
	    .role = given.role & BK_ROLE_STANDBY,
	    .sub_flags = BK_SUB_EXTENDED | (given.sub_flags & BK_SUB_RESUME)};
	r.prefs.has_window = true;
	r.prefs.window = SHARE_GAP_MAX;
	if (g->attached) {
		r.sub_flags |= BK_SUB_QUIET;
		r.seek = BK_SEEK_NONE;
		r.prefs.has_filter = r.prefs.has_options = false;
	}
	g->joining = w;
	g->requested = true;
	forward(g, &r);
}

static void
on_subscribed(struct share *g, struct bk_hub_response *r)
{
	struct worker *w = g->joining;

	g->requested = false;
	g->joining = NULL;
	if (r->code == BK_HUB_OK && !g->attached) {
		g->attached = true;
		if (r->prefs.filter.len > 0 &&
		    bk_buf_put(&g->filter, r->prefs.options.data,
			r->prefs.options.len) == -1)
			client_end(g->cursor, NULL);
	}
	if (w == NULL)
		return;
	r->txn_id = w->txn_id;
	client_respond(w->client, r);
	if (r->code != BK_HUB_OK) {
		worker_free(w);
		return;
	}
	TAILQ_REMOVE(&g->workers, w, in_share);
	TAILQ_INSERT_TAIL(&g->workers, w, in_share);
	w->client->consumer.contested = true;
	bk_buf_fini(&w->request);
	dispatch_start(w);
}

static void
on_frame(struct share *g, struct bk_hub_response *r)
{
	struct worker *w;

	if (r->has_message) {
		if (dispatch_add(g, r) == -1)
			client_end(g->cursor, NULL);
	} else if (r->txn_id == JOIN_TXN) {
		on_subscribed(g, r);
	} else if (g->attached &&
	    (r->event != BK_HUB_NO_EVENT || r->code == BK_HUB_NOT_SUBSCRIBED)) {
		dismiss(g, r);
	} else {
		TAILQ_FOREACH(w, &g->workers, in_share)
			if (has_joined(w) || w == g->joining)
				client_respond(w->client, r);
	}
}

static void
read_frames(struct share *g)
{
	struct bk_buf in = g->internal.out;
	struct bk_hub_response r;

	g->internal.out = (struct bk_buf){0};
	while (bk_buf_len(&in) > 0 && !g->cursor->is_ended) {
		size_t len = bk_be32_get(bk_buf_head(&in));

		if (bk_hub_response_decode(bk_buf_head(&in) + PREFIX, len,
			&r) == BK_OK)
			on_frame(g, &r);
		else
			client_end(g->cursor, NULL);
		bk_buf_consume(&in, PREFIX + len);
	}
	bk_buf_fini(&in);
}

/*
 * Do the pending work of a shared subscription: handle the shard's frames,
 * subscribe new workers and assign messages. This may free `g`.
 */
static void
run(struct share *g)
{
	struct worker *w, *next;

	read_frames(g);
	if (g->cursor->is_ended)
		dismiss(g, NULL);
	/*
	 * Forward the SUBSCRIBE requests of new workers, which are at the front
	 * of the list.
	 */
	for (w = TAILQ_FIRST(&g->workers);
	     w != NULL && !has_joined(w) && !g->requested; w = next) {
		next = TAILQ_NEXT(w, in_share);
		forward_subscribe(w);
	}
	if (TAILQ_EMPTY(&g->workers))
		share_free(g, false);
	else
		dispatch_run(g);
}

/*
 * Run the pending work of each scheduled shared subscription. Any that is
 * scheduled during this call waits for the next iteration of the event loop.
 */
static void
on_timer(void *arg)
{
	struct shares *all = arg;
	struct share *g;
	size_t n = 0;

	TAILQ_FOREACH(g, &all->due, due)
		n++;
	for (; n > 0 && (g = TAILQ_FIRST(&all->due)) != NULL; n--) {
		TAILQ_REMOVE(&all->due, g, due);
		g->scheduled = false;
		run(g);
	}
	if (!TAILQ_EMPTY(&all->due))
		bk_timer_set(all->timer, 0);
}

/* The functions below serve the requests of workers. */

/*
 * Add a worker to the shared subscription `g`. If `g` is NULL, create it first.
 * Return false when out of memory.
 */
static bool
join(struct share *g, struct client *c, const struct bk_hub_request *r)
{
	struct worker *w;

	if (g != NULL && r->force && conflicts(g, r)) {
		dismiss(g,
		    &(struct bk_hub_response){.event = BK_HUB_FORCED_CLOSED,
			.topic = r->topic,
			.subscriber = r->subscriber});
		share_free(g, false);
		g = NULL;
	}
	if (g == NULL &&
	    (g = share_new(c->server->shares, r->topic, r->subscriber)) == NULL)
		return (false);
	share_schedule(g);
	if ((w = calloc(1, sizeof(*w))) == NULL ||
	    bk_hub_request_encode(r, &w->request) == -1) {
		free(w);
		return (false);
	}
	w->share = g;
	w->client = c;
	w->txn_id = r->txn_id;
	TAILQ_INIT(&w->held);
	TAILQ_INSERT_HEAD(&g->workers, w, in_share);
	LIST_INSERT_HEAD(&c->consumer.workers, w, on_client);
	return (true);
}

static void
report(struct worker *w, const struct bk_hub_request *r)
{
	struct bk_hub_request consume = {.op = BK_HUB_CONSUME,
	    .consumed = dispatch_outcomes(w, r->outcomes)};

	if (consume.consumed != 0)
		forward(w->share, &consume);
	share_client_resume(w->client);
	share_schedule(w->share);
}

bool
share_serve(struct client *c, const struct bk_hub_request *r)
{
	bool is_worker = (r->role & BK_ROLE_WORKER) != 0;
	const struct bk_hub_slot *slot;
	struct worker *w = NULL;
	struct share *g = NULL;

	if (r->op == BK_HUB_PUBLISH ||
	    (!is_worker && LIST_EMPTY(&c->consumer.workers)))
		return (false);
	slot = slot_of(c->server->shares, r->topic, r->subscriber);
	if (slot != NULL) {
		g = slot->item;
		TAILQ_FOREACH(w, &g->workers, in_share)
			if (w->client == c)
				break;
	}
	if (r->op == BK_HUB_CLOSE && w != NULL)
		leave(w, true);
	if (is_worker && r->op == BK_HUB_CONSUME) {
		if (w != NULL && has_joined(w))
			report(w, r);
		return (true);
	}
	/*
	 * Only an ordinary SUBSCRIBE from a worker joins a shared subscription.
	 * Return false for every other request, so that the shard serves it. In
	 * particular, a SUBSCRIBE with BK_SUB_CHECK must not join. It only asks
	 * whether the topic retains messages, and is also accepted from clients
	 * that may publish but not read.
	 */
	if (!is_worker || r->op != BK_HUB_SUBSCRIBE ||
	    (r->sub_flags & (BK_SUB_LIVE | BK_SUB_QUIET | BK_SUB_CHECK)) != 0)
		return (false);
	if (w != NULL)
		worker_free(w);
	if (!join(g, c, r))
		client_respond_code(c, r->txn_id, BK_HUB_DOWN,
		    "the hub is out of memory");
	return (true);
}

void
share_set_credit(struct client *c, uint64_t credit)
{
	c->consumer.credit =
	    credit < UINT32_MAX ? (uint32_t)credit : UINT32_MAX;
	share_client_resume(c);
}

void
share_client_closed(struct client *c)
{
	struct worker *w, *next;

	c->consumer.credit = 0;
	LIST_FOREACH_SAFE(w, &c->consumer.workers, on_client, next)
		leave(w, false);
}

struct shares *
shares_new(struct server *s)
{
	struct shares *all = calloc(1, sizeof(*all));

	if (all == NULL)
		return (NULL);
	all->server = s;
	TAILQ_INIT(&all->due);
	all->timer = bk_timer_new(s->hub->session->loop, on_timer, all);
	if (all->timer != NULL)
		return (all);
	free(all);
	return (NULL);
}

void
shares_free(struct shares *all)
{
	struct share *g, *next;

	if (all == NULL)
		return;
	TAILQ_FOREACH_SAFE(g, &all->due, due, next)
		share_free(g, true);
	bk_hub_table_fini(&all->table);
	bk_timer_free(all->timer);
	bk_buf_fini(&all->scratch);
	free(all);
}
