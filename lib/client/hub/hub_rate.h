/*
 * hub_rate.h - measures how many messages or bytes are consumed per interval.
 *
 * With the round-trip time as the interval, the result is the amount that must
 * be in flight to keep the consumer busy. The window of a subscription and the
 * credit of a connection are multiples of it. They therefore grow while they
 * limit the consumer, and stop growing when the consumer or the link's bandwidth
 * does.
 */
#ifndef BK_HUB_RATE_H
#define BK_HUB_RATE_H

#include <stddef.h>
#include <stdint.h>

struct bk_hub_rate {
	int64_t since;     /* start of the current interval, in ns */
	uint32_t current;  /* the amount in the current interval */
	uint32_t previous; /* the amount in the previous interval */
};

/* Record that `n` more units were consumed by the time `now`. `interval` must be
 * positive. */
void bk_hub_rate_add(struct bk_hub_rate *r, size_t n, int64_t now,
    int64_t interval);
/* Return the amount per interval. A rise shows at once, and a fall at the end of
 * the interval. */
uint64_t bk_hub_rate_get(const struct bk_hub_rate *r);

#endif
