/*
 * news.c - a direct-mapped table of recently reported locations. A collision
 * evicts the older location, which can repeat a report but never suppresses
 * one.
 */
#include "bk-bookied/io/news.h"

#include "loop/core/loop.h"

#include <pthread.h>
#include <stdlib.h>

#define SLOTS 256
#define AGAIN_AFTER (60 * BK_SECOND)

struct slot {
	uint64_t a, b;
	int64_t told; /* Time of the last report, or 0. */
};

struct news {
	pthread_mutex_t lock;
	struct slot slots[SLOTS];
};

struct news *
news_new(void)
{
	struct news *n = calloc(1, sizeof(*n));

	if (n != NULL)
		(void)pthread_mutex_init(&n->lock, NULL);
	return (n);
}

void
news_free(struct news *n)
{
	if (n == NULL)
		return;
	(void)pthread_mutex_destroy(&n->lock);
	free(n);
}

bool
news_is(struct news *n, uint64_t a, uint64_t b)
{
	struct slot *slot = &n->slots[(a * 31 + b / 64) % SLOTS];
	int64_t now = bk_clock_now();
	bool is;

	(void)pthread_mutex_lock(&n->lock);
	is = slot->told == 0 || slot->a != a || slot->b != b ||
	    now - slot->told >= AGAIN_AFTER;
	if (is)
		*slot = (struct slot){a, b, now};
	(void)pthread_mutex_unlock(&n->lock);
	return (is);
}
