/*
 * tries.c - keeps try counts. A try count says how many times a consumer has
 * tried to process a message that it has not yet acknowledged.
 *
 * A changed count is logged together with its subscription's consume position.
 * Most messages are acknowledged before that happens, so their counts never
 * reach the log. In the log, a count is stored in the upper bits of the field
 * `tries` of a REC_OPEN record. Earlier releases ignore those bits; see
 * bk-disk(5).
 *
 * Each subscription's counts are in one list, which is valid only while the
 * subscription has the flag SUB_TRIED. The list of a removed subscription is
 * freed when the next snapshot is written.
 */
#include "hub-relay/shard/shard_impl.h"

#include "base/array.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Maximum number of messages per subscription whose attempts are counted. */
#define LIST_MAX 131072
/* Layout of the field `tries` in a REC_OPEN log record. Bits 8 to 15 hold a
 * message's try count. Bits 16 to 31 hold the distance of the message's id from
 * the consume position. */
#define COUNT_SHIFT 8
#define DISTANCE_SHIFT 16

struct try_count {
	uint64_t id;
	uint32_t count;
	uint8_t logged; /* the count that was last appended to the log */
};

struct try_list {
	LIST_ENTRY(try_list) next;
	struct sub_key key;
	struct try_count *items; /* sorted by id */
	size_t n, size;
};

/* Return the hash table key of a subscription. As the table requires, the
 * result is unique for each subscription and is never 0. */
static uint64_t
hash_of(struct sub_key key)
{
	uint64_t hash = ((uint64_t)key.topic << 32 | key.subscriber) *
	    UINT64_C(0x9e3779b97f4a7c15);

	return (hash ^ hash >> 32);
}

static struct try_list *
list_of(const struct shard *s, uint32_t topic, const struct sub *sub)
{
	const struct bk_hub_slot *slot = NULL;

	if (sub != NULL && (sub->flags & SUB_TRIED) != 0)
		slot = bk_hub_table_find(&s->tries.table,
		    hash_of((struct sub_key){topic, sub->name}), NULL);
	return (slot != NULL ? slot->item : NULL);
}

static void
list_free(struct shard *s, struct try_list *l)
{
	bk_hub_table_remove(&s->tries.table,
	    bk_hub_table_find(&s->tries.table, hash_of(l->key), NULL));
	LIST_REMOVE(l, next);
	free(l->items);
	free(l);
}

/* Give a subscription an empty list of try counts. Return NULL when out of
 * memory. */
static struct try_list *
list_new(struct shard *s, uint32_t topic, struct sub *sub)
{
	struct sub_key key = {topic, sub->name};
	struct bk_hub_slot *slot =
	    bk_hub_table_find(&s->tries.table, hash_of(key), NULL);
	struct try_list *l;

	if (slot != NULL)
		list_free(s, slot->item);
	if ((l = calloc(1, sizeof(*l))) == NULL ||
	    (slot = bk_hub_table_add(&s->tries.table, hash_of(key))) == NULL) {
		free(l);
		return (NULL);
	}
	slot->item = l;
	l->key = key;
	LIST_INSERT_HEAD(&s->tries.lists, l, next);
	sub->flags |= SUB_TRIED;
	return (l);
}

/* Return the index of the first try count in `l` whose message id is at least
 * `id`, or l->n if there is none. */
static size_t
search(const struct try_list *l, uint64_t id)
{
	size_t low = 0, high = l->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (l->items[middle].id < id)
			low = middle + 1;
		else
			high = middle;
	}
	return (low);
}

/* Set a message's try count and return its element in the subscription's list.
 * Return NULL if the message is not in the list and `count` is 0, if the list
 * is full, or when out of memory. */
static struct try_count *
set_count(struct shard *s, uint32_t topic, struct sub *sub, uint64_t id,
    uint32_t count)
{
	struct try_list *l = list_of(s, topic, sub);
	struct try_count *c;
	size_t at;

	if (l == NULL && (count == 0 || (l = list_new(s, topic, sub)) == NULL))
		return (NULL);
	at = search(l, id);
	if (at == l->n || l->items[at].id != id) {
		if (count == 0 || l->n == LIST_MAX ||
		    BK_ARRAY_RESERVE(l->items, l->size, l->n + 1) == -1)
			return (NULL);
		c = &l->items[at];
		memmove(c + 1, c, (l->n++ - at) * sizeof(*c));
		*c = (struct try_count){.id = id};
	}
	l->items[at].count = count;
	return (&l->items[at]);
}

void
tries_prune(struct shard *s, uint32_t topic, struct sub *sub)
{
	struct try_list *l = list_of(s, topic, sub);
	uint64_t consumed;
	size_t kept = 0;

	if (l == NULL)
		return;
	consumed = topics_consumed(s->topics, topic, sub);
	for (size_t i = search(l, consumed + 1); i < l->n; i++)
		if (l->items[i].count != 0 || l->items[i].logged != 0)
			l->items[kept++] = l->items[i];
	l->n = kept;
	if (kept == 0) {
		list_free(s, l);
		sub->flags &= (uint8_t)~SUB_TRIED;
	}
}

/* Functions that serve the requests with which a consumer queries or reports
 * how often it has tried to process a message. */

static struct sub *
sub_of(const struct shard *s, const struct bk_hub_request *r, uint32_t *topic)
{
	*topic = topics_find(s->topics, r->topic);
	if (*topic == TOPIC_NONE)
		return (NULL);
	return (topics_sub_find(s->topics, *topic,
	    intern_find(s->hub->names, r->subscriber)));
}

void
tries_query(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	struct bk_hub_response response = {.txn_id = r->txn_id, .tries_end = 1};
	uint32_t topic;
	const struct sub *sub = sub_of(s, r, &topic);
	const struct try_list *l = list_of(s, topic, sub);

	if (l != NULL && l->n > 0) {
		size_t at = search(l, r->try_id);

		if (at < l->n && l->items[at].id == r->try_id)
			response.tries = l->items[at].count;
		response.tries_end = l->items[l->n - 1].id + 1;
	}
	client_respond(c, &response);
}

void
tries_report(struct shard *s, const struct bk_hub_request *r)
{
	uint32_t topic;
	struct sub *sub = sub_of(s, r, &topic);

	if (sub == NULL ||
	    r->try_id <= topics_consumed(s->topics, topic, sub) ||
	    r->try_id > topics_at(s->topics, topic)->last ||
	    set_count(s, topic, sub, r->try_id, r->tries) == NULL)
		return;
	position_moved(s, topic, sub->name);
	if (r->tries > 1)
		position_flush(s, topic, sub->name);
}

/* Functions that append try counts to the shard's log, and restore them during
 * a replay. */

void
tries_log(struct shard *s, uint32_t topic, struct sub *sub)
{
	struct try_list *l = list_of(s, topic, sub);
	uint64_t consumed;

	if (l == NULL)
		return;
	consumed = topics_consumed(s->topics, topic, sub);
	for (size_t i = search(l, consumed + 1);
	     i < l->n && l->items[i].id - consumed <= UINT16_MAX; i++) {
		struct try_count *c = &l->items[i];
		uint32_t count = MIN(c->count, UINT8_MAX);
		uint32_t distance = (uint32_t)(c->id - consumed);

		if (count == c->logged)
			continue;
		c->logged = (uint8_t)count;
		(void)shard_put(s,
		    &(struct record){.type = REC_OPEN,
			.topic = topic,
			.name = intern_text(s->hub->names, sub->name),
			.open = (sub->flags & SUB_OPEN) != 0,
			.tries = distance << DISTANCE_SHIFT |
			    count << COUNT_SHIFT | sub->tries});
	}
	tries_prune(s, topic, sub);
}

void
tries_save(struct shard *s)
{
	struct try_list *l, *next;

	LIST_FOREACH_SAFE(l, &s->tries.lists, next, next) {
		struct sub_key key = l->key;
		struct sub *sub = topics_has(s->topics, key.topic) ?
		    topics_sub_find(s->topics, key.topic, key.subscriber) :
		    NULL;

		if (list_of(s, key.topic, sub) == NULL) {
			list_free(s, l);
			continue;
		}
		for (size_t i = 0; i < l->n; i++)
			l->items[i].logged = 0;
		tries_log(s, key.topic, sub);
	}
}

void
tries_replay(struct shard *s, const struct record *r, struct sub *sub)
{
	uint32_t distance = r->tries >> DISTANCE_SHIFT;
	uint8_t count = (uint8_t)(r->tries >> COUNT_SHIFT);
	struct try_count *c;

	if (distance == 0)
		return;
	c = set_count(s, r->topic, sub,
	    topics_consumed(s->topics, r->topic, sub) + distance, count);
	if (c != NULL)
		c->logged = count;
}

void
tries_fini(struct shard *s)
{
	while (!LIST_EMPTY(&s->tries.lists))
		list_free(s, LIST_FIRST(&s->tries.lists));
	bk_hub_table_fini(&s->tries.table);
}
