/*
 * report_limit.c - a direct-mapped table of the corrupt locations that were
 * logged recently.
 *
 * A collision evicts the older location. An error may then be logged again too
 * soon, but no error is wrongly suppressed.
 */
#include "bk-bookied/io/report_limit.h"

#include "loop/core/loop.h"

#include <pthread.h>
#include <stdlib.h>

#define SLOTS 256
#define REPORT_INTERVAL (60 * BK_SECOND)

struct slot {
	uint64_t a, b;
	int64_t reported_at; /* Time of the last report, or 0. */
};

struct report_limit {
	pthread_mutex_t lock;
	struct slot slots[SLOTS];
};

struct report_limit *
report_limit_new(void)
{
	struct report_limit *n = calloc(1, sizeof(*n));

	if (n != NULL)
		(void)pthread_mutex_init(&n->lock, NULL);
	return (n);
}

void
report_limit_free(struct report_limit *n)
{
	if (n == NULL)
		return;
	(void)pthread_mutex_destroy(&n->lock);
	free(n);
}

bool
report_limit_allow(struct report_limit *n, uint64_t a, uint64_t b)
{
	struct slot *slot = &n->slots[(a * 31 + b / 64) % SLOTS];
	int64_t now = bk_clock_now();
	bool allowed;

	(void)pthread_mutex_lock(&n->lock);
	allowed = slot->reported_at == 0 || slot->a != a || slot->b != b ||
	    now - slot->reported_at >= REPORT_INTERVAL;
	if (allowed)
		*slot = (struct slot){a, b, now};
	(void)pthread_mutex_unlock(&n->lock);
	return (allowed);
}
