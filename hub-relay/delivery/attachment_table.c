/*
 * attachment_table.c - allocates a shard's attachments and finds them.
 *
 * Attachments are allocated in chunks, so they never move and can be identified
 * by a number. Each attachment is in a hash table by topic and subscriber, and
 * in a list for its topic.
 *
 * The table chains those numbers. That costs about a third of the memory of
 * hash_table.h, for the rows "connected" of "make bench".
 */
#include "hub-relay/delivery/deliver_impl.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

#define BUCKETS_FIRST 64
#define TRIM_MIN 64 /* a pool with fewer attachments is not worth shrinking */
/* The size of an attachment in bytes. It equals two cache lines, which CPUs
 * fetch as a pair. */
#define ATTACHMENT_SIZE 128

static_assert(sizeof(void *) < 8 ||
	sizeof(struct attachment) == ATTACHMENT_SIZE,
    "must fill two cache lines on a 64-bit system");

static void
grow_pool(struct deliver *d)
{
	struct attachment *chunk;

	XARRAY_GROW(d->chunks, d->nchunks);
	chunk = xnonnull(
	    aligned_alloc(ATTACHMENT_SIZE, POOL_CHUNK * sizeof(*chunk)));
	d->chunks[d->nchunks++] = chunk;
}

struct attachment *
attachment_table_alloc(struct deliver *d)
{
	struct attachment *a;
	uint32_t number = d->unused;

	if (number != 0) {
		assert(attachment_at(d, number)->state == ATTACHMENT_FREE);
		d->unused = attachment_at(d, number)->chain;
	} else {
		if (d->used == d->nchunks * POOL_CHUNK)
			grow_pool(d);
		number = ++d->used;
	}
	a = attachment_at(d, number);
	*a = (struct attachment){.deliver = d, .number = number};
	return (a);
}

void
attachment_table_release(struct attachment *a)
{
	assert(a->client == NULL);
	attachment_set_state(a, ATTACHMENT_FREE);
	a->chain = a->deliver->unused;
	a->deliver->unused = a->number;
	a->deliver->released = true;
}

static uint32_t *
bucket(const struct deliver *d, uint32_t topic, uint32_t subscriber)
{
	uint64_t hash =
	    ((uint64_t)topic << 32 | subscriber) * UINT64_C(0x9e3779b97f4a7c15);

	/* Use the high bits, because a multiplicative hash mixes them best. */
	return (&d->buckets[(hash >> 32) * d->nbuckets >> 32]);
}

static void
grow_buckets(struct deliver *d)
{
	uint32_t i, next, *link, *old = d->buckets, n = d->nbuckets;
	struct attachment *a;

	d->buckets =
	    xcalloc(n == 0 ? BUCKETS_FIRST : (size_t)n * 2, sizeof(*old));
	d->nbuckets = n == 0 ? BUCKETS_FIRST : n * 2;
	for (i = 0; i < n; i++)
		for (next = old[i]; next != 0;) {
			a = attachment_at(d, next);
			next = a->chain;
			link = bucket(d, a->topic, a->subscriber);
			a->chain = *link;
			*link = a->number;
		}
	free(old);
}

void
attachment_table_add(struct attachment *a)
{
	struct deliver *d = a->deliver;
	struct topic *topic = topics_at(d->topics, a->topic);
	uint32_t *link;

	if (d->count >= d->nbuckets)
		grow_buckets(d);
	link = bucket(d, a->topic, a->subscriber);
	a->chain = *link;
	*link = a->number;
	a->topic_next = topic->attached;
	if (topic->attached != 0)
		attachment_at(d, topic->attached)->topic_prev = a->number;
	topic->attached = a->number;
	d->count++;
	d->transients += a->is_transient;
	d->evicted += a->state == ATTACHMENT_EVICTED;
}

void
attachment_table_remove(struct attachment *a)
{
	struct deliver *d = a->deliver;
	uint32_t *link = bucket(d, a->topic, a->subscriber);

	assert(
	    d->count > 0 && (d->evicted > 0 || a->state != ATTACHMENT_EVICTED));
	while (*link != a->number)
		link = &attachment_at(d, *link)->chain;
	*link = a->chain;
	if (a->topic_next != 0)
		attachment_at(d, a->topic_next)->topic_prev = a->topic_prev;
	if (a->topic_prev != 0)
		attachment_at(d, a->topic_prev)->topic_next = a->topic_next;
	else
		topics_at(d->topics, a->topic)->attached = a->topic_next;
	d->count--;
	d->transients -= a->is_transient;
	d->evicted -= a->state == ATTACHMENT_EVICTED;
}

struct attachment *
attachment_table_find(const struct deliver *d, uint32_t topic,
    uint32_t subscriber, const struct client *evicted)
{
	struct attachment *a;
	uint32_t i;

	if (topics_at(d->topics, topic)->attached == 0)
		return (NULL);
	for (i = *bucket(d, topic, subscriber); i != 0; i = a->chain) {
		a = attachment_at(d, i);
		if (a->topic != topic || a->subscriber != subscriber)
			continue;
		if (evicted == NULL ?
			a->state != ATTACHMENT_EVICTED :
			a->state == ATTACHMENT_EVICTED && a->client == evicted)
			return (a);
	}
	return (NULL);
}

/*
 * Shrink the attachment pool. Attachments cannot move, so only the end of the
 * pool can be freed. Rebuild the free list in ascending order, so that new
 * attachments are allocated from the start of the pool.
 */
void
attachment_table_trim(struct deliver *d)
{
	uint32_t keep;

	if (!d->released || d->used < TRIM_MIN || d->count > d->used / 4)
		return;
	while (
	    d->used > 0 && attachment_at(d, d->used)->state == ATTACHMENT_FREE)
		d->used--;
	d->unused = 0;
	for (uint32_t i = d->used; i > 0; i--)
		if (attachment_at(d, i)->state == ATTACHMENT_FREE)
			attachment_table_release(attachment_at(d, i));
	d->released = false;
	keep = (d->used + POOL_CHUNK - 1) / POOL_CHUNK;
	d->hub->trim_due |= d->nchunks > keep;
	while (d->nchunks > keep)
		free(d->chunks[--d->nchunks]);
	if (d->count == 0) {
		free(d->buckets);
		d->buckets = NULL;
		d->nbuckets = 0;
	}
}

void
attachment_table_fini(struct deliver *d)
{
	uint32_t i;

	for (i = 0; i < d->nchunks; i++)
		free(d->chunks[i]);
	free(d->chunks);
	free(d->buckets);
}
