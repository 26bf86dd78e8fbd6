/*
 * zk_probe.h - find out the condition of one ZooKeeper server.
 *
 * ZooKeeper's C client retries a failed connection without reporting why it
 * failed. A probe opens its own connection and sends "srvr", a status command
 * that ZooKeeper allows even with an empty 4lw.commands.whitelist. If the
 * server disconnects without a response, the probe connects again and sends a
 * TLS ClientHello, to which a TLS server responds with a TLS record.
 *
 * A second kind of probe sends "mntr", which a server may refuse. After a
 * refusal, the probe sends "srvr" to learn at least the server's role. If the
 * server has much data, the probe sends "envi" to learn the size of its heap.
 */
#ifndef BK_ZK_PROBE_H
#define BK_ZK_PROBE_H

#include "loop/core/loop.h"

/* The result of a probe. The values are ordered from worst to best. If a host
 * has several addresses, the best result counts for the host. */
enum bk_zk_health {
	BK_ZK_UNKNOWN,     /* no probe has finished */
	BK_ZK_UNREACHABLE, /* the connection could not be opened */
	/* The server accepted the connection but did not respond. */
	BK_ZK_SILENT,
	/* The server closed the connection without responding. */
	BK_ZK_CLOSING,
	BK_ZK_FOREIGN, /* the response is not ZooKeeper's */
	BK_ZK_TLS,     /* the server requires TLS */
	/* ZooKeeper is running but does not accept sessions. */
	BK_ZK_NOT_SERVING,
	BK_ZK_SERVING,
};

/* What a server's response to "mntr" says about its data. With each change, a
 * server compares the digest of its data with the digest that the leader had after
 * the same change, so a server that lags finds no mismatch.
 *
 * ZooKeeper before 3.9.3 can log changes twice when it joins a busy ensemble, and then
 * counts mismatches while it replays that log, although its data ends up right. After a
 * mismatch, the probe therefore opens a session, which is a change, and counts again. */
struct bk_zk_digests {
	bool are_known;  /* The response has a count of mismatches. */
	bool mismatched; /* The count is not 0, and may still be rising. */
	bool is_leader, is_follower, is_standalone;
	/* Whether the response has a leader's count of the servers connected to it. */
	bool are_learners_known;
	size_t learners;
	/* The number of configured voters, or 0 if it is unknown. */
	size_t quorum_size;
	/* The caller sets this to open a session even without a mismatch. */
	bool wants_session;
	/* The id of the session that the probe opened, or 0. */
	uint64_t session;
	/* The estimated memory for the data, and the largest heap. Each is 0 if unknown. */
	uint64_t data_bytes, heap_bytes;
};

struct bk_zk_probe;

/* Probe the server at a numeric address, and pass the result to `done` from the
 * event loop. If the result is BK_ZK_UNREACHABLE, `error` is the errno value.
 * The probe frees itself before it calls `done`. bk_zk_probe_new() returns NULL
 * when out of memory.
 *
 * Unless `digests` is NULL, the probe sends "mntr" and fills in `digests` while the
 * response arrives. The arguments of `done` then say nothing about the server. */
typedef void bk_zk_probe_cb(void *arg, enum bk_zk_health health, int error);
struct bk_zk_probe *bk_zk_probe_new(struct bk_loop *loop, const char *address,
    uint16_t port, struct bk_zk_digests *digests, bk_zk_probe_cb *done,
    void *arg);
/* Cancel and free a probe that has not finished. Accepts NULL. */
void bk_zk_probe_cancel(struct bk_zk_probe *p);

/* Return the number of established TCP connections from this machine to a
 * numeric address and port, or 0 if the kernel's tables cannot be read. */
unsigned bk_zk_count_connections(const char *address, uint16_t port);

#endif
