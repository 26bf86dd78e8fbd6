/*
 * bound.h - message bounds: a topic whose subscriptions all have one keeps no
 * more messages for them than the largest; slower subscribers jump ahead.
 */
#ifndef HUB_BOUND_H
#define HUB_BOUND_H

#include "hub-relay/subscriptions/topics.h"

/* The first message that the bounds of a topic's subscriptions leave; 0: there
 * is no bound. */
uint64_t bound_first(const struct topics *t, uint32_t topic);

/* How far a subscription is that has consumed so much: bounds take it along.
 * first is bound_first() of its topic. */
uint64_t bound_consumed(uint64_t first, uint64_t consumed);

#endif
