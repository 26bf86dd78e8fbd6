/*
 * repl_source.h - a shard's log as another region reads it: what was first published
 * here, of the topics that are wanted there, in the order of the log (relay.h).
 */
#ifndef HUB_FEED_H
#define HUB_FEED_H

#include "hub-relay/conn/client.h"

/* The connection takes more; it is gone. */
void feed_client_drained(struct client *c);
void feed_client_gone(struct client *c);

#endif
