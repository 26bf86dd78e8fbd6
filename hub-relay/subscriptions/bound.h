/*
 * bound.h - Hedwig's message bounds.
 *
 * A subscription with a bound of N asks for only the newest N messages. If
 * every subscription of a topic has a bound, the topic retains as many messages
 * as the largest bound, and slower subscribers skip ahead.
 */
#ifndef HUB_BOUND_H
#define HUB_BOUND_H

#include "hub-relay/subscriptions/topics.h"

/* Return the oldest message id that the message bounds of the topic's
 * subscriptions keep, or 0 if the bounds exclude no message. */
uint64_t bound_first(const struct topics *t, uint32_t topic);

/* Return a subscription's consume position after skipping the messages that the
 * message bound excludes. `first` is the result of bound_first() for the
 * topic. */
uint64_t bound_consumed(uint64_t first, uint64_t consumed);

#endif
