/*
 * zk_probe.h - find out the condition of one ZooKeeper server.
 *
 * The C client retries without giving a reason. A probe opens its own
 * connection and sends "srvr", a status command that ZooKeeper allows even with
 * an empty 4lw.commands.whitelist. If the server disconnects without a
 * response, the probe connects again and sends a TLS ClientHello, to which a
 * TLS server responds with a TLS record.
 */
#ifndef BK_ZK_PROBE_H
#define BK_ZK_PROBE_H

#include "loop/core/loop.h"

/* The result of a probe. If a host has several addresses, the highest value
 * among them describes the host. */
enum bk_zk_health {
	BK_ZK_UNKNOWN,     /* no probe has finished */
	BK_ZK_UNREACHABLE, /* the connection could not be opened */
	BK_ZK_SILENT,      /* connected, but no response */
	BK_ZK_CLOSING,     /* disconnected without a response */
	BK_ZK_FOREIGN,     /* the response is not ZooKeeper's */
	BK_ZK_TLS,         /* the server requires TLS */
	BK_ZK_NOT_SERVING, /* ZooKeeper runs, but opens no sessions */
	BK_ZK_SERVING,
};

struct bk_zk_probe;

/* Probe the server at a numeric address. For BK_ZK_UNREACHABLE, `error` is the
 * errno value. The probe is freed before `done` is called from the loop.
 * bk_zk_probe_new() returns NULL when out of memory. */
typedef void bk_zk_probe_cb(void *arg, enum bk_zk_health health, int error);
struct bk_zk_probe *bk_zk_probe_new(struct bk_loop *loop, const char *address,
    uint16_t port, bk_zk_probe_cb *done, void *arg);
/* Cancel and free a probe that has not finished. Accepts NULL. */
void bk_zk_probe_cancel(struct bk_zk_probe *p);

/* Return the number of established TCP connections from this machine to a
 * numeric address and port, or 0 if the kernel's tables cannot be read. */
unsigned bk_zk_count_connections(const char *address, uint16_t port);

#endif
