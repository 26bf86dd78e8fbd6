/* position.h - interprets the position in a response to SUBSCRIBE. */
#ifndef BK_SUB_POSITION_H
#define BK_SUB_POSITION_H

#include "wire/hedwig/hedwig.h"

/* Return the number of unacknowledged messages. */
static inline uint64_t
bk_hub_lag(const struct bk_hub_response *position)
{
	uint64_t done = position->consumed + position->finished;

	return (position->last > done ? position->last - done : 0);
}

#endif
