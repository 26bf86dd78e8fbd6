/* lookup.h - resolves a host name without blocking the event loop. */
#ifndef BK_LOOKUP_H
#define BK_LOOKUP_H

#include "loop/core/loop.h"

#include <stdint.h>

struct addrinfo;
struct bk_lookup;

/* The file that lists the name servers. Tests change it to use their own. */
extern const char *bk_resolv_conf;

/* Receives the addresses in `found` and must free them with
 * evutil_freeaddrinfo(). On failure, `found` is NULL and `error` is one of
 * those that addr.h lists for bk_dial(). The struct bk_lookup is freed before
 * this call. */
typedef void bk_lookup_cb(void *arg, struct addrinfo *found, int error);

/* Start a lookup, using the current resolver configuration and hosts file. The
 * loop calls cb with the result. Returns NULL when out of memory. */
struct bk_lookup *bk_lookup_new(struct bk_loop *loop, const char *host,
    uint16_t port, bk_lookup_cb *cb, void *arg);
/* Return the error that the lookup would report if it timed out now. */
int bk_lookup_error(const struct bk_lookup *l);
/* Cancel a lookup whose callback has not run yet. l may be NULL. */
void bk_lookup_cancel(struct bk_lookup *l);

#endif
