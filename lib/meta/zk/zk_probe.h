/*
 * zk_probe.h - find out why no ZooKeeper server responds.
 *
 * The C client retries without giving a reason. A probe opens its own
 * connection to each host and sends a TLS ClientHello. A TLS server replies
 * with a TLS record, while a plain server sees an invalid length and
 * disconnects. The probe also detects refused connections and silent servers.
 */
#ifndef BK_ZK_PROBE_H
#define BK_ZK_PROBE_H

#include "base/status.h"
#include "meta/zk/zk_hosts.h"

struct bk_zk_probe;

/*
 * Connect to each host in turn to find out why ZooKeeper does not respond.
 * `done` gets BK_ETLS if a server requires TLS, and BK_ESTORE otherwise. It
 * also gets a reason, such as "zk1:2181: Connection refused". The probe is
 * freed before `done` is called. bk_zk_probe_new() returns NULL when out of
 * memory.
 */
typedef void bk_zk_probe_cb(void *arg, enum bk_status status,
    const char *reason);
struct bk_zk_probe *bk_zk_probe_new(struct bk_loop *loop,
    const struct bk_zk_hosts *hosts, bk_zk_probe_cb *done, void *arg);
/* Cancel and free a probe that has not finished. Accepts NULL. */
void bk_zk_probe_cancel(struct bk_zk_probe *p);

#endif
