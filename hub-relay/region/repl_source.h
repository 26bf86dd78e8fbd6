/*
 * repl_source.h - the sending end of cross-region replication.
 *
 * A source streams a shard's log to a remote region, in log order. It sends
 * only messages that were published in this region, on topics that the remote
 * region wants. A FOLLOW request creates a source (see region_wire.h), which
 * lasts until its connection or its shard ends.
 */
#ifndef HUB_REPL_SOURCE_H
#define HUB_REPL_SOURCE_H

#include "hub-relay/conn/client.h"

/* Resume the replication streams on a connection whose output has drained, or
 * free the streams of a connection that has closed. */
void repl_source_client_drained(struct client *c);
void repl_source_client_closed(struct client *c);

#endif
