/*
 * server.h - the hub's network server.
 *
 * The server accepts connections and bounds the memory that each may use, so
 * that a slow or misbehaving client does not affect the others.
 */
#ifndef HUB_SERVER_H
#define HUB_SERVER_H

#include "daemon/conn/conn_set.h"
#include "hub-relay/conn/client.h"

struct client;
struct server;

/* Create a server. Connections beyond max_connections wait in the listen backlog. */
struct server *server_new(struct hub *hub, size_t max_connections);
/* Close all connections at once and free the server, which may be NULL. */
void server_free(struct server *s);

/* Return the set of connections, which holds the listening sockets, the
 * connection counts and the time of the last client activity. */
struct bk_conn_set *server_conns(struct server *s);

/* Retry the requests that wait for a shard. Call this when the shard's owner
 * has changed, or has been read from the metadata store again. */
void server_settled(struct server *s, uint32_t shard);
/* Resume reading from the clients that were paused by a shard's
 * backpressure. */
void server_resume(struct server *s);
/* Send the owner map to the clients whose queries the hub is not reading. */
void server_report_to_paused(struct server *s);
/* Tell all connected hubs whether this hub accepts shards. */
void server_notify_hubs(struct server *s);
/* Apply a reloaded peers file, which holds the access rules. If it has changed,
 * close the connections of all clients with restricted permissions. The new
 * rules then apply when those clients reconnect. */
void server_reload_peers(struct server *s);
/* Close every connection that has a subscription, or has asked to be told of
 * new topics that match a pattern. */
void server_end_subscribers(struct server *s, const char *why);

/* Stop accepting connections and reading requests. stopped(arg) is called from
 * the event loop once all queued output has been sent, or after `limit`
 * nanoseconds. */
void server_stop(struct server *s, int64_t limit, void (*stopped)(void *arg),
    void *arg);

/* Return the number of client connections, not counting those from other
 * hubs. */
size_t server_clients(const struct server *s);
const struct server_counters *server_counters(const struct server *s);

#endif
