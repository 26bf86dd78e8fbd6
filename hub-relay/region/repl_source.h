/*
 * repl_source.h - a shard's log as another region reads it: what was first published
 * here, of the topics that are wanted there, in the order of the log (relay.h).
 */
#ifndef HUB_REPL_SOURCE_H
#define HUB_REPL_SOURCE_H

#include "hub-relay/conn/client.h"

/* The connection takes more; it is gone. */
void repl_source_client_drained(struct client *c);
void repl_source_client_gone(struct client *c);

#endif
