/*
 * retention.h - which messages the keep rules of topics hold. Rules by age and size
 * need to know when a message came and how much came after it: for the few topics
 * that have one, some marks along their ids are remembered. So a little more may
 * be kept than asked for, never less.
 */
#ifndef HUB_RETENTION_H
#define HUB_RETENTION_H

#include "hub-relay/subscriptions/topics.h"

#include "base/status.h"

struct retention;

struct retention *retention_new(const struct topics *topics);
void retention_free(struct retention *k);
/* A topic that has a rule got a message, or its rule has just changed: then id is
 * its last and bytes 0. 0, or -1 when out of memory. */
int retention_record(struct retention *k, uint32_t topic, uint64_t id,
    int64_t time_ms, size_t bytes);
void retention_forget(struct retention *k, uint32_t topic);
/* Return the oldest message id that the topic's marks cover, or UINT64_MAX. A rule by
 * count has a mark only for this purpose. */
uint64_t retention_oldest_id(const struct retention *k, uint32_t topic);
/* The first message that the rule holds. */
uint64_t retention_first_id(struct retention *k, uint32_t topic,
    int64_t now_ms);

/* For snapshots: append it all; and take it from the front of what was saved,
 * after the topics were loaded. */
int retention_save(const struct retention *k, struct bk_buf *out);
enum bk_status retention_load(struct retention *k, struct bk_cursor *saved);

#endif
