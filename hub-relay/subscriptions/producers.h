/*
 * producers.h - deduplication of published messages.
 *
 * A producer numbers its messages. For each topic and producer, this module
 * remembers the message id that each sequence number received, so that a resent
 * message is acknowledged without being stored again. It keeps the last
 * DEDUP_WINDOW numbers for 10 minutes after the producer's last message, or for a
 * week if the producer's id has the bit BK_HUB_PRODUCER_WAITS.
 *
 * A unique id acts as a producer with one message; see hedwig_unique.h. These ids have a
 * table and limits of their own, so that a flood of them evicts no other producer.
 */
#ifndef HUB_PRODUCERS_H
#define HUB_PRODUCERS_H

#include "base/buf.h"
#include "base/status.h"
#include "hub-relay/subscriptions/retention.h"

#include <stdint.h>

/* How many sequence numbers are remembered per producer. An older number counts
 * as stored, because a producer's messages are stored in order, but its message
 * id is unknown. A client that needs the ids therefore keeps at most this many
 * messages in flight. */
#define DEDUP_WINDOW 16384
/* These limits bound a shard's memory; the producers that have been idle longest are
 * evicted first. A shard has room for PRODUCERS_MAX producers, and PRODUCERS_PER_TOPIC
 * more for each topic. It keeps PRODUCERS_OVERDUE_MAX of them beyond the 10 minutes. */
#define PRODUCERS_MAX 262144
#define PRODUCERS_PER_TOPIC 16
#define PRODUCERS_OVERDUE_MAX 4096

struct producers;

struct producers *producers_new(void);
void producers_free(struct producers *p);
/* Return true if this sequence number was already stored. *id is then its
 * message id, or 0 if the number is too old for the id to be known. */
bool producers_seen(const struct producers *p, uint32_t topic,
    uint64_t producer, uint64_t number, uint64_t *id);
/* Delayed messages have ids of their own. This table tells them from message ids by a bit
 * that it adds to the sequence number of a delayed message with a unique id. */
#define UNIQUE_DELAYED (UINT64_C(1) << 63)
enum unique_use {
	UNIQUE_FREE,
	UNIQUE_RESENT, /* This very request has stored its message. */
	UNIQUE_TAKEN,  /* Another request used the id in the last 10 minutes. */
};
/* Look up the unique id of a request. Unless it is free, *id is the stored message's id,
 * or 0 if only one of the two messages is delayed. */
enum unique_use producers_find_unique(const struct producers *p, uint32_t topic,
    uint64_t producer, uint64_t number, struct retention_clock clock,
    uint64_t *id);
/* Return true if some unique id of the topic is taken. */
bool producers_any_unique(const struct producers *p, uint32_t topic,
    struct retention_clock clock);
/* Return how many unique ids have been evicted before their 10 minutes ended. */
uint64_t producers_forgotten(const struct producers *p);
/* Record the id of a stored message. */
void producers_record(struct producers *p, uint32_t topic, uint64_t producer,
    uint64_t number, uint64_t id, int64_t now_ms);
/* Return true if `number` is higher than every sequence number that was stored
 * for this producer and topic. */
bool producers_all_new(const struct producers *p, uint32_t topic,
    uint64_t producer, uint64_t number);
/* Record the ids of `count` stored messages that have consecutive sequence numbers and ids.
 * If `count` is above 1, producers_all_new() must be true for `number`. */
void producers_record_run(struct producers *p, uint32_t topic,
    uint64_t producer, uint64_t number, uint64_t id, uint32_t count,
    int64_t now_ms);
/* Return true if any producer has published to the topic recently enough that
 * its deduplication state has not expired. Without `with_waiting`, only the last 10
 * minutes count. */
bool producers_any(const struct producers *p, uint32_t topic, bool with_waiting,
    struct retention_clock clock);
void producers_forget_topic(struct producers *p, uint32_t topic);
/* Remove some of the producers that have been idle for too long. It takes 60
 * calls to check all producers. */
void producers_expire(struct producers *p, struct retention_clock clock);
/* Save and load snapshots: producers_each() passes each producer's encoded
 * state to fn, and producers_load() restores it. */
typedef int producers_each_fn(void *arg, uint32_t topic, uint64_t producer,
    struct bk_bytes body);
int producers_each(const struct producers *p, producers_each_fn *fn, void *arg);
enum bk_status producers_load(struct producers *p, uint32_t topic,
    uint64_t producer, struct bk_bytes body);

#endif
