/*
 * hedwig_unique.h - PUBLISH requests with a unique id, an extension of hub-relay.
 *
 * Such a request has one message. Its producer is a hash of the id, which all publishers
 * of that id share. Its sequence number has the bit BK_HUB_UNIQUE, and is otherwise
 * random. The hub can thus tell a resent request from another publisher's repeat, and its
 * log needs no further field.
 */
#ifndef BK_HEDWIG_UNIQUE_H
#define BK_HEDWIG_UNIQUE_H

#include <stdbool.h>
#include <stdint.h>

#define BK_HUB_UNIQUE (UINT64_C(1) << 62)
/* This bit of the sequence number takes the place of BK_HUB_PRODUCER_WAITS. The hub then
 * recognizes the resent request for longer, but the id is still free after ten minutes. */
#define BK_HUB_UNIQUE_WAITS (UINT64_C(1) << 61)

static inline bool
bk_hub_is_unique(uint64_t number)
{
	return ((number & BK_HUB_UNIQUE) != 0);
}

#endif
