/*
 * idle.c - keeps idle subscriptions connected without an attachment.
 *
 * An attachment is idle when its subscriber has consumed every message and that
 * position is stored. The attachment then has no state of its own, so the
 * subscription is "parked": the attachment is freed, and sub.idle refers to a
 * group that describes the connection. One group serves all topics of a shard
 * that a subscriber reads with the same settings on that connection. A new
 * message or deliver_find() recreates the attachment.
 *
 * When a connection closes, its groups are only marked as closed, which takes
 * constant time. Each subscription leaves such a group when it is next used.
 */
#include "hub-relay/delivery/deliver_impl.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

/* Return the hash table key (for idle.open) of the group that holds a
 * subscriber's idle subscriptions on connection `c`. The key is never 0. */
static uint64_t
group_hash(const struct client *c, uint32_t subscriber)
{
	uint64_t key = (uintptr_t)c ^ (uint64_t)subscriber << 24;

	return (key * UINT64_C(0x9e3779b97f4a7c15) | 1);
}

static struct bk_bytes
group_options(const struct idle_group *g)
{
	if (g->options == 0)
		return (bk_text_bytes(""));
	return (intern_text(g->deliver->hub->names, g->options));
}

static bool
group_matches(const struct idle_group *g, const struct attachment_params *p)
{
	return (g->client == p->client && g->subscriber == p->subscriber &&
	    g->client_id == p->client_id && g->window == p->window &&
	    g->individual == p->individual && g->filtered == p->filtered &&
	    (!p->filtered || bk_bytes_equal(group_options(g), p->options)));
}

/* Return the first unused struct idle_group from the free list. */
static struct idle_group *
first_unused(struct idle *idle)
{
	struct idle_group *g;

	if (idle->unused != 0)
		return (idle->groups[idle->unused - 1]);
	XARRAY_GROW(idle->groups, idle->ngroups);
	g = xcalloc(1, sizeof(*g));
	idle->groups[idle->ngroups++] = g;
	idle->unused = g->number = idle->ngroups;
	return (g);
}

static struct idle_group *
group_new(struct deliver *d, const struct attachment_params *p, uint64_t hash)
{
	struct idle_group *g = first_unused(&d->idle);
	struct bk_hash_slot *slot;
	uint32_t options = 0;

	if (p->filtered && p->options.len > 0)
		options = intern_string(d->hub->names, p->options);
	slot = xnonnull(bk_hash_table_add(&d->idle.open, hash));
	slot->item = g;
	d->idle.unused = g->next_unused;
	*g = (struct idle_group){.deliver = d,
	    .client = p->client,
	    .number = g->number,
	    .subscriber = p->subscriber,
	    .client_id = p->client_id,
	    .window = p->window,
	    .options = options,
	    .individual = p->individual,
	    .filtered = p->filtered,
	    .is_remote = p->is_remote};
	LIST_INSERT_HEAD(&client_streams(p->client)->idle, g, on_client);
	return (g);
}

/* Disconnect all idle subscriptions of a group at once, by unlinking the group
 * from its connection and setting g->client to NULL. */
static void
group_close(struct idle_group *g)
{
	struct deliver *d = g->deliver;
	uint64_t hash = group_hash(g->client, g->subscriber);
	struct bk_hash_slot *slot = NULL;

	assert(g->client != NULL && d->idle.count >= g->count);
	do
		slot = bk_hash_table_find(&d->idle.open, hash, slot);
	while (slot->item != g);
	bk_hash_table_remove(&d->idle.open, slot);
	LIST_REMOVE(g, on_client);
	if (g->options != 0)
		intern_unref(d->hub->names, g->options);
	g->client = NULL;
	d->idle.count -= g->count;
}

static void
group_leave(struct idle_group *g, struct sub *sub)
{
	struct idle *idle = &g->deliver->idle;

	assert(sub->idle == g->number && g->count > 0);
	sub->idle = 0;
	idle->count -= g->client != NULL;
	if (--g->count > 0)
		return;
	if (g->client != NULL)
		group_close(g);
	g->next_unused = idle->unused;
	idle->unused = g->number;
}

/* Return the group of a parked subscription (one that is connected but has no
 * attachment). Return NULL if the subscription is not parked or its connection
 * has closed. If the connection has closed, also decrement the count of
 * delivery attempts: attaching incremented it, but no message was sent. */
static struct idle_group *
group_of(const struct deliver *d, struct sub *sub)
{
	struct idle_group *g;

	if (sub == NULL || sub->idle == 0)
		return (NULL);
	g = d->idle.groups[sub->idle - 1];
	if (g->client != NULL)
		return (g);
	if (sub->tries > 0)
		sub->tries--;
	group_leave(g, sub);
	return (NULL);
}

int
deliver_attach_idle(struct deliver *d, const struct attachment_params *p,
    struct sub *sub)
{
	uint64_t hash = group_hash(p->client, p->subscriber);
	struct bk_hash_slot *slot = NULL;
	struct idle_group *g;

	do
		slot = bk_hash_table_find(&d->idle.open, hash, slot);
	while (slot != NULL && !group_matches(slot->item, p));
	if ((g = slot != NULL ? slot->item : group_new(d, p, hash)) == NULL)
		return (-1);
	sub->idle = g->number;
	g->count++;
	d->idle.count++;
	topics_at(d->topics, p->topic)->has_idle = true;
	return (0);
}

/*
 * Return true if an attachment can be freed, because its settings and its
 * subscription's consume position are enough to recreate it.
 */
static bool
can_park(const struct attachment *a)
{
	return (a->state == ATTACHMENT_LIVE && a->is_native &&
	    !a->is_transient && a->outstanding == 0 && a->unstored == 0 &&
	    a->logged == 0 && a->delivery <= 1 && !a->moved && !a->paused &&
	    !a->is_halted);
}

void
idle_park(struct attachment *a)
{
	struct deliver *d = a->deliver;
	struct attachment_params p;
	struct sub *sub;

	if (!can_park(a))
		return;
	sub = topics_sub_find(d->topics, a->topic, a->subscriber);
	if (sub == NULL ||
	    topics_consumed(d->topics, a->topic, sub) != a->next - 1)
		return;
	p = (struct attachment_params){.client = a->client,
	    .client_id = a->client_id,
	    .topic = a->topic,
	    .subscriber = a->subscriber,
	    .window = a->window_min != 0 ? a->window_min : a->window,
	    .individual = a->individual,
	    .filtered = a->filter != NULL,
	    .is_remote = a->is_remote};
	if (p.filtered)
		p.options = filter_wanted(a->filter);
	if (deliver_attach_idle(d, &p, sub) == 0)
		attachment_free(a);
}

/* Recreate the attachment that was freed when a subscription became idle. */
static struct attachment *
wake(struct idle_group *g, uint32_t topic, struct sub *sub)
{
	struct deliver *d = g->deliver;
	struct attachment *a = deliver_attach(d,
	    &(struct attachment_params){.client = g->client,
		.client_id = g->client_id,
		.topic = topic,
		.subscriber = g->subscriber,
		.consumed = topics_consumed(d->topics, topic, sub),
		.window = g->window,
		.is_native = true,
		.individual = g->individual,
		.filtered = g->filtered,
		.is_remote = g->is_remote,
		.options = group_options(g)});

	/* The attachment need not catch up from the log. The subscription was idle, so
	 * it has consumed every message that was delivered so far. Newer messages will
	 * reach it through deliver_messages(). */
	a->behind = false;
	a->catchup = NULL;
	attachment_set_state(a, ATTACHMENT_LIVE);
	d->idle.sweep_due = true;
	group_leave(g, sub);
	return (a);
}

struct attachment *
idle_wake(struct deliver *d, uint32_t topic, uint32_t subscriber)
{
	struct idle_group *g;
	struct sub *sub;

	if (!topics_at(d->topics, topic)->has_idle)
		return (NULL);
	sub = topics_sub_find(d->topics, topic, subscriber);
	if ((g = group_of(d, sub)) == NULL)
		return (NULL);
	return (wake(g, topic, sub));
}

void
idle_wake_topic(struct deliver *d, uint32_t topic)
{
	struct topic *t = topics_at(d->topics, topic);
	struct idle_group *g;
	struct sub *subs;

	if (!t->has_idle)
		return;
	t->has_idle = false;
	subs = topics_subs(d->topics, topic);
	for (uint32_t i = 0; i < t->nsubs; i++)
		if ((g = group_of(d, &subs[i])) != NULL)
			(void)wake(g, topic, &subs[i]);
}

const struct client *
deliver_client_of(const struct deliver *d, uint32_t topic, struct sub *sub)
{
	const struct idle_group *g = group_of(d, sub);
	const struct attachment *a;

	if (g != NULL)
		return (g->client);
	a = attachment_table_find(d, topic, sub->name, NULL);
	return (a != NULL ? a->client : NULL);
}

bool
deliver_is_connected(const struct deliver *d, uint32_t topic, struct sub *sub)
{
	return (deliver_client_of(d, topic, sub) != NULL);
}

void
idle_tick(struct deliver *d)
{
	if (!d->idle.sweep_due)
		return;
	d->idle.sweep_due = false;
	for (uint32_t i = 1; i <= d->used; i++)
		idle_park(attachment_at(d, i));
}

void
idle_client_closed(struct client *c)
{
	struct idle_group *g;

	while ((g = LIST_FIRST(&client_streams(c)->idle)) != NULL) {
		group_close(g);
		g->deliver->events.disconnected(g->deliver->arg);
	}
}

/*
 * Visit every parked (idle) subscription. If its connection has closed, remove
 * it from its group. Otherwise send `text` to the subscriber as a warning,
 * unless `text` is NULL.
 */
static void
visit_all(struct deliver *d, const char *text)
{
	const struct idle_group *g;
	const struct topic *t;
	struct sub *subs;

	for (uint32_t n = topics_next(d->topics, 0); n != TOPIC_NONE;
	     n = topics_next(d->topics, n + 1)) {
		t = topics_at(d->topics, n);
		subs = topics_subs(d->topics, n);
		for (uint32_t i = 0; t->has_idle && i < t->nsubs; i++)
			if ((g = group_of(d, &subs[i])) != NULL && text != NULL)
				notice_send(d, g->client, n, g->subscriber,
				    text, 0);
	}
}

void
idle_notice_all(struct deliver *d, const char *text)
{
	visit_all(d, text);
}

void
idle_end_all(struct deliver *d, const struct dismissal *how)
{
	struct idle_group *g;

	for (uint32_t i = 0; i < d->idle.ngroups; i++) {
		g = d->idle.groups[i];
		if (g->client == NULL)
			continue;
		deliver_dismiss(g->client, how);
		group_close(g);
	}
	/*
	 * Attaching counted as a delivery attempt, but these idle subscribers
	 * were sent no message. Now that their groups are closed, visit_all()
	 * undoes those attempts, so that the shard's final snapshot does not
	 * store them.
	 */
	visit_all(d, NULL);
}

size_t
idle_bytes(const struct deliver *d)
{
	return (d->idle.ngroups * (sizeof(struct idle_group) + sizeof(void *)) +
	    d->idle.open.cap * sizeof(*d->idle.open.slots));
}

void
idle_fini(struct deliver *d)
{
	for (uint32_t i = 0; i < d->idle.ngroups; i++) {
		if (d->idle.groups[i]->client != NULL)
			group_close(d->idle.groups[i]);
		free(d->idle.groups[i]);
	}
	free(d->idle.groups);
	bk_hash_table_fini(&d->idle.open);
}
