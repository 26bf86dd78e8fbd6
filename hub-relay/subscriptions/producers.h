/*
 * producers.h - which message of a producer was stored under which id, so that
 * one that is sent again is answered and not stored again. Kept by topic and
 * producer: the last DEDUP_WINDOW numbers, in runs, for 10 minutes after
 * the last one, of at most 16 producers a topic and those of the last seconds.
 */
#ifndef HUB_PRODUCERS_H
#define HUB_PRODUCERS_H

#include "base/buf.h"
#include "base/status.h"

#include <stdbool.h>
#include <stdint.h>

#define DEDUP_WINDOW 16384 /* hub.h of the clients: their largest window */

struct producers;

struct producers *producers_new(void);
void producers_free(struct producers *p);
/* Whether this number was seen; *id is then what it got, or 0 if that is too
 * long ago to know. */
bool producers_seen(const struct producers *p, uint32_t topic,
    uint64_t producer, uint64_t number, uint64_t *id);
/* Note a message; 0, or -1 when out of memory. */
int producers_record(struct producers *p, uint32_t topic, uint64_t producer,
    uint64_t number, uint64_t id, int64_t now_ms);
void producers_forget_topic(struct producers *p, uint32_t topic);
/* Drop what is too old: a part of it each time, all within 60 calls. */
void producers_expire(struct producers *p, int64_t now_ms);
/* For snapshots: each producer's state as bytes. */
typedef int producers_each_fn(void *arg, uint32_t topic, uint64_t producer,
    struct bk_bytes body);
int producers_each(const struct producers *p, producers_each_fn *fn, void *arg);
enum bk_status producers_load(struct producers *p, uint32_t topic,
    uint64_t producer, struct bk_bytes body);

#endif
