/*
 * hubs_lookup.h - looks up the running hubs in a cluster's metadata store.
 *
 * By default, ZooKeeper accepts 60 connections from one host, and a host may
 * run far more hub clients. A lookup therefore disconnects as soon as it has
 * the list, and the processes of a host take turns with their lookups. The
 * embedded store has no such limit, so it stays open and its list is watched.
 */
#ifndef BK_HUBS_LOOKUP_H
#define BK_HUBS_LOOKUP_H

#include "meta/hub/hub_tree.h"

struct bk_hubs_lookup;

/* Receives the list of hubs, which may be empty, or else an error and its
 * reason. `list` is NULL after an error. The list and the reason are valid only
 * during the call, which must not free the lookup. */
typedef void bk_hubs_lookup_cb(void *arg, enum bk_status status,
    const struct bk_hub_list *list, const char *reason);

/* Create an idle lookup. `auth_file` may be NULL. `uri` and `auth_file` must
 * outlive the lookup. An attempt to connect takes at most `timeout` ns or 10
 * seconds, whichever is shorter. Returns NULL when out of memory. */
struct bk_hubs_lookup *bk_hubs_lookup_new(struct bk_loop *loop,
    const struct bk_cluster_uri *uri, const char *auth_file, int64_t timeout,
    bk_hubs_lookup_cb *cb, void *arg);
/* Start reading the list of hubs. Does nothing if a read is in progress or a
 * watch already keeps the list current. If lookups follow each other closely,
 * each is delayed longer than the previous one. */
void bk_hubs_lookup_start(struct bk_hubs_lookup *l);
/* After a lookup that found no running hub, return hub number `i` of those that
 * inetd or systemd starts on demand, or NULL. */
const struct bk_hub_info *bk_hubs_lookup_on_demand(const struct bk_hubs_lookup
						       *l,
    size_t i);
/* Free the lookup, which may be NULL. */
void bk_hubs_lookup_free(struct bk_hubs_lookup *l);

#endif
