/*
 * hedwig_priority.h - a worker's order of topics; see bk-wire(7).
 *
 * An order lists topics from the most to the least urgent. A topic's rank is its index.
 */
#ifndef BK_HEDWIG_PRIORITY_H
#define BK_HEDWIG_PRIORITY_H

#include "wire/hedwig/hedwig.h"

#define BK_HUB_ORDER_MAX 100 /* The most topics in an order. */
/* The rank of the topics that an order omits. */
#define BK_HUB_RANK_LAST BK_HUB_ORDER_MAX

/* Append a valid topic name to an order. Return NULL, or the reason for a refusal. */
const char *bk_hub_order_add(struct bk_buf *order, struct bk_bytes topic);
/* Get the next topic of an order. Return false at its end, or at a malformed item. */
bool bk_hub_order_next(struct bk_cursor *order, struct bk_bytes *topic);
bool bk_hub_order_is_valid(struct bk_bytes order);
uint32_t bk_hub_order_rank(struct bk_bytes order, struct bk_bytes topic);

#endif
