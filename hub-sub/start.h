/*
 * start.h - decides when each topic's first request is sent. A function that takes
 * `arg` is a callback, and `arg` is the struct run.
 */
#ifndef SUB_START_H
#define SUB_START_H

#include "hub-sub/run.h"

/* Start the topics from the operands and --topics, or those that --match has
 * found. Stop while PENDING_MAX topics await a response. */
void start_topics(void *arg);
void start_matched(void *arg);
/* Record that a topic's first request has got its response or has failed, so that
 * further topics can start. */
void start_responded(struct topic *t);
/* Return true if every known topic has been subscribed to. */
bool start_is_complete(const struct run *r);

/* Schedule a retry for a subscription that is in use or does not exist.
 * `refusal` is the hub's response, or NULL. Return false if --wait was not given
 * or has expired. */
bool start_again_later(struct topic *t, enum bk_status status,
    const struct bk_hub_response *refusal);
/* Make the scheduled retries due at once. The hub client calls this when a
 * subscription may have become available. */
void start_again_now(void *arg);
/* Retry the subscriptions that --wait is waiting for. This is the callback of the
 * timer run.retry_timer. */
void start_again(void *arg);

#endif
