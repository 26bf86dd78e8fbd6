/*
 * repl_source.h - a shard's log as another region reads it: what was first published
 * here, of the topics that are wanted there, in the order of the log (relay.h).
 */
#ifndef HUB_FEED_H
#define HUB_FEED_H

#include "hub-relay/conn/client.h"

struct feed;
struct log_entry;
struct shard;

/* FOLLOW, INTEREST, CONFIRM. */
void feed_request(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
/* An entry is stored; before is the one before it. */
void feeds_stored(struct shard *s, struct bk_shard_place before,
    const struct log_entry *entry);
/* Once a second: say how far all has been said; end what regions read that are not
 * named any more. */
void feeds_tick(struct shard *s);
/* The shard goes elsewhere, or is gone: who reads is told, and may come back. */
void feeds_end(struct shard *s, const char *why);

/* The connection takes more; it is gone. */
void feed_client_drained(struct client *c);
void feed_client_gone(struct client *c);

#endif
