/*
 * retention.h - decides which messages a topic's retention policy keeps.
 *
 * To apply limits on age and size exactly, the hub would need the time of each
 * message and the total size of the messages after it. Instead of tracking
 * every message, this module keeps a few samples, called marks, for each topic
 * that has a policy. A topic may therefore retain slightly more than its policy
 * asks for, but never less.
 */
#ifndef HUB_RETENTION_H
#define HUB_RETENTION_H

#include "hub-relay/subscriptions/topics.h"

#include "base/status.h"
#include "client/clock/timeline.h"

struct retention;

/* The function that gives the present age of a message's time. */
struct retention_clock {
	struct bk_age (*age)(const void *arg, int64_t time_ms);
	const void *arg;
};

struct retention *retention_new(const struct topics *topics);
void retention_free(struct retention *k);
/* Record the time and size of a new message of a topic that has a retention policy.
 * After a change of the policy, call this with the topic's last id and 0 bytes. */
void retention_record(struct retention *k, uint32_t topic, uint64_t id,
    int64_t time_ms, size_t bytes);
void retention_forget(struct retention *k, uint32_t topic);
/* Return the oldest message id in the history that this module has recorded for
 * the topic, or UINT64_MAX if there is no history. Every topic with a retention
 * policy has a history, even if the policy limits only the message count. */
uint64_t retention_oldest_id(const struct retention *k, uint32_t topic);
/* Return the oldest message id that the topic's policy retains. */
uint64_t retention_first_id(struct retention *k, uint32_t topic,
    struct retention_clock clock);
/* Return true if the recorded history shows that all of the topic's messages
 * with ids below `first` were stored before time_ms. */
bool retention_all_older(const struct retention *k, uint32_t topic,
    uint64_t first, int64_t time_ms);
/* Return the time until an age limit lets further messages expire, or INT64_MAX.
 * It is negative if some have expired within the last `recent_ms`. */
int64_t retention_next_expiry(const struct retention *k,
    struct retention_clock clock, int64_t recent_ms);

/* Append the recorded history of all topics to a snapshot, or load it from one.
 * The topics must be loaded first. */
void retention_save(const struct retention *k, struct bk_buf *out);
enum bk_status retention_load(struct retention *k, struct bk_cursor *saved);

#endif
