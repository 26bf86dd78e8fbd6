/*
 * repl_source_request.c - a region begins to read, says which topics it wants, and how far it
 * has what was sent.
 */
#include "hub-relay/core/remote.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/region/interest.h"
#include "hub-relay/region/repl_source_impl.h"

#include <stdlib.h>
#include <string.h>

#define RESTORED \
	"it was restored, and lacks messages that were sent here: start a " \
	"hub there with --restored"
#define TOO_MANY "more topics are wanted than a hub lists for a region (1 GiB)"
#define NONSENSE "no region speaks like that"

static struct feed *
find(const struct replication *rp, const struct client *c, uint64_t txn_id)
{
	struct feed *f;

	LIST_FOREACH(f, &rp->feeds, of_shard)
		if (f->client == c && f->txn_id == txn_id)
			break;
	return (f);
}

/* Why a region must not read, or NULL. */
static const char *
objection(const struct replication *rp, const struct bk_relay *who)
{
	const struct bk_region *self = &rp->hub->region;

	if (rp->hub->remotes == NULL ||
	    remotes_find(rp->hub->remotes, who->region) == NULL)
		return ("no --peer of that name here");
	if (who->nshards != self->nshards ||
	    who->key.len != sizeof(self->key) ||
	    memcmp(who->key.data, self->key, sizeof(self->key)) != 0)
		return ("its topics are spread otherwise over its shards");
	return (NULL);
}

static void
refuse(struct feed *f, const char *why)
{
	feed_end(f, BK_HUB_UNEXPECTED, why);
}

/* Whether what a region has was read from this log. */
static bool
is_of_us(const struct replication *rp, const struct bk_relay *who)
{
	const char *instance = rp->hub->region.instance;

	return (who->source.len == strlen(instance) &&
	    memcmp(who->source.data, instance, who->source.len) == 0);
}

/* Whether the log still has the past that a region has read: when this one is
 * restored, its shards get other owners than they had after the backup. Of a term
 * that is too old, or of an older hub, only its end is known: it was before the next
 * one. */
static bool
is_our_past(const struct replication *rp, const struct bk_relay *who)
{
	const struct bk_shard *node = claim_at(rp->claim);
	const struct bk_shard_term *t = node->terms, *end = t + node->nterms;
	const struct bk_shard_place has = {who->ledger, who->entry};

	if (who->term == 0 || !is_of_us(rp, who))
		return (true);
	while (t < end && t->epoch < who->term)
		t++;
	if (t == end)
		return (false);
	if (t->epoch == who->term && t->owner != who->owner)
		return (false);
	for (t += t->epoch == who->term; t < end; t++)
		if (t->before.ledger != 0)
			return (place_compare(has, t->before) <= 0);
	return (true);
}

/* Where a region goes on. What it had confirmed, and has no more, since it was
 * restored, may be read again as long as the numbers of topics mean the same;
 * *gap: not all of it is there. */
static struct bk_shard_place
start(const struct replication *rp, const struct far_region *region,
    const struct bk_relay *who, bool *gap)
{
	struct bk_shard_place from = {who->ledger, who->entry};

	*gap = false;
	if (from.ledger == 0 || !is_of_us(rp, who))
		return (region->held);
	if (place_compare(from, region->held) >= 0 ||
	    place_compare(from, rp->marks->topics_valid) >= 0)
		return (from);
	*gap = true;
	return (place_compare(region->held, rp->marks->topics_valid) < 0 ?
		region->held :
		rp->marks->topics_valid);
}

/* Its shard has a new owner: the former one is told, if it still reads. */
static bool
supersede(struct replication *rp, const struct far_region *region,
    uint64_t epoch)
{
	struct feed *f, *next;

	LIST_FOREACH_SAFE(f, &rp->feeds, of_shard, next) {
		if (f->region != region)
			continue;
		if (f->epoch > epoch)
			return (false);
		feed_end(f, BK_HUB_DOWN,
		    "a newer owner of the shard has taken over "
		    "replication");
	}
	return (true);
}

static void
welcome(struct feed *f, bool gap)
{
	const struct bk_region *self = &f->rp->hub->region;
	const struct bk_shard *node = claim_at(f->rp->claim);

	feed_answer(f,
	    &(struct bk_relay){
		.region = {(const uint8_t *)self->name, strlen(self->name)},
		.instance = {(const uint8_t *)self->instance,
		    strlen(self->instance)},
		.ledger = f->at.ledger,
		.entry = f->at.entry,
		.term = node->epoch,
		.owner = node->terms[node->nterms - 1].owner,
		.more = gap,
	    });
}

static void
follow(struct replication *rp, struct client *c, uint64_t txn_id,
    const struct bk_relay *who)
{
	const char *no = objection(rp, who);
	struct far_region *region;
	struct feed *f;
	bool gap;

	if (no != NULL) {
		client_answer(c, txn_id, BK_HUB_UNEXPECTED, no);
		return;
	}
	hold_tick(rp); /* it may have been named just now */
	region = regions_find(&rp->regions, who->region);
	if (region == NULL || !supersede(rp, region, who->epoch) ||
	    (f = calloc(1, sizeof(*f))) == NULL) {
		client_answer(c, txn_id, BK_HUB_DOWN,
		    "the hub cannot start replication now; try again "
		    "later");
		return;
	}
	f->rp = rp;
	f->client = c;
	f->txn_id = txn_id;
	f->epoch = who->epoch;
	f->region = region;
	f->remote = remotes_find(rp->hub->remotes, who->region);
	f->at = f->told = start(rp, region, who, &gap);
	LIST_INSERT_HEAD(&rp->feeds, f, of_shard);
	LIST_INSERT_HEAD(&client_attached(c)->feeds, f, of_client);
	if (place_compare(f->at, rp->marks->head) > 0 || !is_our_past(rp, who))
		region->is_ahead = true;
	if (region->is_ahead)
		refuse(f, RESTORED);
	else if ((f->interest = interest_new(rp->hub->key,
		      &f->remote->wanted)) == NULL)
		feed_end(f, BK_HUB_DOWN, "the hub is out of memory");
	else
		welcome(f, gap);
}

/* Whether there are as many messages of a topic as the other side has. */
static bool
is_there(const struct replication *rp, const struct bk_relay_item *item)
{
	uint32_t topic = topics_find(rp->topics, item->topic);

	return (item->last <= (topic == TOPIC_NONE ?
				      topics_floor(rp->topics) :
				      topics_at(rp->topics, topic)->last));
}

/* Each hub lists those of its own shards: more hubs list more. */
static void
refuse_topics(struct feed *f)
{
	bk_complain(&f->remote->refused, bk_clock_now(), BK_LOG_ERROR,
	    "region %s: shard %u: " TOO_MANY, f->remote->name,
	    claim_shard(f->rp->claim));
	refuse(f, TOO_MANY);
}

static void
interest(struct feed *f, const struct bk_relay *relay)
{
	const struct bk_shard_place since = {relay->ledger, relay->entry};
	struct bk_relay_item item;
	struct bk_cursor items;

	bk_cursor_init(&items, relay->items.data, relay->items.len);
	while (bk_relay_item_next(&items, &item)) {
		if (item.gone) {
			interest_remove(f->interest, item.topic);
		} else if (!is_there(f->rp, &item)) {
			f->region->is_ahead = true;
			refuse(f, RESTORED);
			return;
		} else if (interest_add(f->interest, item.topic, item.last) ==
		    -1) {
			feed_end(f, BK_HUB_DOWN, "the hub is out of memory");
			return;
		} else if (f->remote->wanted > REMOTE_WANTED_MAX) {
			refuse_topics(f);
			return;
		}
	}
	if (items.failed) {
		client_end(f->client, NONSENSE);
		return;
	}
	/* Nothing is sent before it is known since when all of it is wanted. */
	f->is_partial = relay->more;
	if (relay->more)
		return;
	f->number = relay->number;
	if (f->is_begun && place_compare(since, f->at) < 0) {
		if (place_compare(f->old, f->at) < 0)
			f->old = f->at;
		f->at = since;
		log_read_cancel(f->read);
		f->read = NULL;
	}
	f->is_begun = true;
	feed_go_on(f);
}

void
feed_request(void *arg, struct client *c, const struct bk_hub_request *r)
{
	struct replication *rp = arg;
	struct feed *f = find(rp, c, r->txn_id);
	struct bk_relay relay;

	if (bk_relay_decode(r->relay, &relay) != BK_OK) {
		client_end(c, NONSENSE);
	} else if (r->ask == BK_ASK_FOLLOW && f == NULL) {
		follow(rp, c, r->txn_id, &relay);
	} else if (f != NULL && r->ask == BK_ASK_INTEREST) {
		interest(f, &relay);
	} else if (f != NULL && r->ask == BK_ASK_CONFIRM) {
		hold_confirm(rp, f->region,
		    (struct bk_shard_place){relay.ledger, relay.entry});
	}
}
