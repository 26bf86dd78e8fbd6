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

/* A subscription's message bound limits its backlog to the newest N messages.
 * Return the id of the oldest of the topic's newest N messages, where N is the
 * largest bound of its subscriptions. Return 0 if any subscription has no
 * bound, or if the topic has at most N messages. */
uint64_t bound_first(const struct topics *t, uint32_t topic);

/* Return a subscription's consume position after skipping the messages that the
 * message bound excludes. `first` is the result of bound_first() for the
 * topic. */
uint64_t bound_consumed(uint64_t first, uint64_t consumed);

#endif
