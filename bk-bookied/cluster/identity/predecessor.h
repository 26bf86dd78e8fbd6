/*
 * predecessor.h - waits at startup until clients can no longer take this
 * process for another one: an earlier process with the same id, or another
 * bookie that had the same address.
 *
 * Both functions block. They return BK_OK, BK_ECANCELED if the
 * loop was stopped, BK_ECONFIG if the bookie must not start, or another error.
 * Failures are logged.
 */
#ifndef BOOKIE_PREDECESSOR_H
#define BOOKIE_PREDECESSOR_H

#include "bk-bookied/cluster/identity/id_lock.h"

struct bk_sockets;
struct identity;

/* Wait until no other process runs with the id in `c`, and fail if one shows
 * that it is alive. The caller must hold the lock on the file `lock`, and must
 * have checked its files, which have this `generation`, against c->found.
 * Update c->found and set c->owner. */
enum bk_status predecessor_await(struct id_lock_config *c, const char *lock,
    uint64_t generation);
/* Wait until no other bookie is registered with an address of this bookie, and
 * fail if that registration is persistent. Close the connections that arrived
 * on `sockets` in the meantime. Also fail beside a bookie of an unsafe release. */
enum bk_status predecessor_await_address(const struct bk_tree *tree,
    const struct identity *self, const struct bk_sockets *sockets);

#endif
