/*
 * hub_call.c - allocates pending requests (calls).
 *
 * Calls live in a slab. A transaction id consists of a slab index and a generation
 * count, so a late response never matches a reused call.
 */
#include "client/hub/hub_impl.h"

#include "base/array.h"

#include <assert.h>
#include <stdlib.h>

#define CHUNK 256
/* low bits of a transaction id that hold the index of its struct bk_hub_call */
#define INDEX_BITS 20
#define INDEX_MASK ((UINT64_C(1) << INDEX_BITS) - 1)
/* Largest buffer that an unused struct bk_hub_call keeps for its next
 * request. */
#define REUSED_BUFFER_MAX 1024

static int
grow(struct bk_hub *h)
{
	struct bk_hub_call *chunk;

	if (h->nchunks * CHUNK > INDEX_MASK ||
	    BK_ARRAY_GROW(h->chunks, h->nchunks) != 0)
		return (-1);
	chunk = calloc(CHUNK, sizeof(*chunk));
	if (chunk == NULL)
		return (-1);
	for (size_t i = 0; i < CHUNK; i++) {
		chunk[i].txn = h->nchunks * CHUNK + i;
		TAILQ_INSERT_TAIL(&h->unused, &chunk[i], next);
	}
	h->chunks[h->nchunks++] = chunk;
	return (0);
}

/* Allocate the state of a request. Reuse the most recently freed struct, which
 * is probably still in the CPU cache. */
struct bk_hub_call *
bk_hub_call_alloc(struct bk_hub *h, enum bk_hub_kind kind)
{
	struct bk_hub_call *c;

	if (TAILQ_EMPTY(&h->unused) && grow(h) == -1)
		return (NULL);
	c = TAILQ_FIRST(&h->unused);
	TAILQ_REMOVE(&h->unused, c, next);
	*c = (struct bk_hub_call){.txn = c->txn + INDEX_MASK + 1,
	    .kind = kind,
	    .content = c->content};
	return (c);
}

/* Free the fields that are specific to the request's kind. */
static void
free_details(struct bk_hub_call *c)
{
	if (c->kind == BK_CALL_OTHER)
		free(c->other.request);
	else if (c->kind == BK_CALL_PUBLISH)
		bk_hub_publish_free(c);
}

void
bk_hub_call_free(struct bk_hub *h, struct bk_hub_call *c)
{
	assert(c->kind != BK_CALL_NONE);
	free_details(c);
	c->kind = BK_CALL_NONE;
	if (c->content.cap > REUSED_BUFFER_MAX)
		bk_buf_fini(&c->content);
	else
		bk_buf_consume(&c->content, bk_buf_len(&c->content));
	TAILQ_INSERT_HEAD(&h->unused, c, next);
}

struct bk_hub_call *
bk_hub_call_find(const struct bk_hub *h, uint64_t txn)
{
	uint64_t i = txn & INDEX_MASK;
	struct bk_hub_call *c;

	if (i >= h->nchunks * CHUNK)
		return (NULL);
	c = &h->chunks[i / CHUNK][i % CHUNK];
	return (c->txn == txn && c->kind != BK_CALL_NONE ? c : NULL);
}

struct bk_bytes
bk_hub_call_topic(const struct bk_hub_call *c)
{
	if (c->kind == BK_CALL_SUBSCRIBE)
		return (bk_hub_sub_topic(c->sub));
	return ((struct bk_bytes){bk_buf_head(&c->content), c->topic_len});
}

void
bk_hub_calls_fini(struct bk_hub *h)
{
	for (size_t i = 0; i < h->nchunks; i++) {
		for (size_t j = 0; j < CHUNK; j++) {
			struct bk_hub_call *c = &h->chunks[i][j];

			free_details(c);
			bk_buf_fini(&c->content);
		}
		free(h->chunks[i]);
	}
	free(h->chunks);
}
