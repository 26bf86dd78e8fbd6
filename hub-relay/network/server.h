/*
 * server.h - the hub's server: listening, connections, and the bounds on what
 * they may cost. Nothing that one connection does is noticed by another.
 */
#ifndef HUB_SERVER_H
#define HUB_SERVER_H

#include "daemon/guests.h"
#include "hub-relay/conn/client.h"

struct server;

/* NULL with errno ENOMEM. max_connections: the next ones wait outside. */
struct server *server_new(struct hub *hub, size_t max_connections);
/* End everything at once and free. NULL is fine. */
void server_free(struct server *s);

/* Its connections: where they come in, how many there are; when one of a client
 * came last, or a request. */
struct bk_guests *server_conns(struct server *s);

/* A shard has changed hands, or been looked at again: serve what was held for
 * it. */
void server_settled(struct server *s, uint32_t shard);
/* A shard's log takes more: go on reading from publishers. */
void server_resume(struct server *s);
/* Tell the other hubs whether we take shards. */
void server_notify_hubs(struct server *s);
/* The file of known peers was read again. If it has changed, the connections of
 * those who may not do everything are ended: they come back, or do not. */
void server_reload_peers(struct server *s);
/* End every connection that has subscribers. */
void server_end_subscribers(struct server *s, const char *why);

/* Stop accepting and reading; stopped(arg) is called from the loop once what is
 * queued has been taken, or after limit ns. */
void server_stop(struct server *s, int64_t limit, void (*stopped)(void *arg),
    void *arg);

/* Connections of clients; those of other hubs do not count. */
size_t server_clients(const struct server *s);
void server_counters(const struct server *s, struct server_counters *counters);

#endif
