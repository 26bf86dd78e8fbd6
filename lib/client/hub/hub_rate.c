/* hub_rate.c - measures how many messages or bytes are consumed per interval. */
#include "client/hub/hub_rate.h"

#include <sys/param.h>

void
bk_hub_rate_add(struct bk_hub_rate *r, size_t n, int64_t now, int64_t interval)
{
	int64_t elapsed = now - r->since;

	r->current += (uint32_t)MIN(n, UINT32_MAX - r->current);
	if (elapsed < interval)
		return;
	/* A consumer that reports rarely has needed all of the elapsed time. */
	r->previous =
	    (uint32_t)(r->current * ((double)interval / (double)elapsed));
	r->current = 0;
	r->since = now;
}

uint64_t
bk_hub_rate_get(const struct bk_hub_rate *r)
{
	return (MAX(r->current, r->previous));
}
