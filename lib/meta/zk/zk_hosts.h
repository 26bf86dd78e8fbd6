/*
 * zk_hosts.h - resolve the servers of a ZooKeeper ensemble for its C client.
 *
 * The client has two flaws. It resolves host names repeatedly, which blocks the
 * event loop. It also skips every second address if the number of addresses is
 * even. This module therefore resolves names asynchronously, and always
 * produces an odd number of numeric addresses.
 */
#ifndef BK_ZK_HOSTS_H
#define BK_ZK_HOSTS_H

#include "loop/core/loop.h"

#include <stddef.h>

struct bk_zk_hosts;

/* Parse a list of servers such as "h1:2181,[::1]:2182". `done` is called each
 * time bk_zk_hosts_resolve() finishes. Return NULL when out of memory. */
struct bk_zk_hosts *bk_zk_hosts_new(struct bk_loop *loop, const char *text,
    bk_timer_cb *done, void *arg);
void bk_zk_hosts_free(struct bk_zk_hosts *h);

/* Start resolving all names. If all hosts are numeric, the `done` callback runs
 * before this function returns. */
void bk_zk_hosts_resolve(struct bk_zk_hosts *h);
/* Return whether any host is a name rather than a numeric address. */
bool bk_zk_hosts_named(const struct bk_zk_hosts *h);

/* Return the address list for the client, or NULL if no host has an address. It
 * is valid until the next resolution. */
const char *bk_zk_hosts_list(const struct bk_zk_hosts *h);
/* Return the name of the first host that has no address, and store the reason
 * in *why. Return NULL if every host has an address. */
const char *bk_zk_hosts_unknown(const struct bk_zk_hosts *h, const char **why);

/* Return the number of hosts, and the name and port of host i as configured. */
size_t bk_zk_hosts_count(const struct bk_zk_hosts *h);
const char *bk_zk_hosts_name(const struct bk_zk_hosts *h, size_t i,
    uint16_t *port);
/* Return whether host i has an address. */
bool bk_zk_hosts_known(const struct bk_zk_hosts *h, size_t i);

#endif
