/*
 * throttle.h - keeps a client's TCP connections from crowding out each other, and its
 * ZooKeeper session, on a narrow link.
 *
 * The budget admits whole requests, and TCP sends them as fast as it can. If the router's
 * queue is deep, one large entry can fill it for longer than a session lasts, so the throttle
 * limits the bytes in the network. If the queue is shallow, one connection can lose its
 * packets for many seconds, so the throttle gives each an equal share of the link's rate.
 * A connection that does not pass through that queue is not limited, because the narrow link
 * may be that of one bookie.
 *
 * Several clients can overload a link although each connection has only a few packets in
 * the network. TCP then slows down by silencing some connections. The throttle prevents that
 * by lowering a common ceiling on their rates until the losses stop.
 */
#ifndef BK_THROTTLE_H
#define BK_THROTTLE_H

#include "loop/rpc/meter.h"

struct bk_throttle;

/* What a client's connections have in common. A zeroed struct sets no limits. */
struct bk_uplink {
	/* The current period of measurement: its start, the delivered bytes, and the
	 * connections that had output. */
	int64_t began_at;
	double bytes;
	unsigned senders;
	int64_t overflowed_at; /* When a router's queue last dropped packets. */
	int64_t overflow_delay_us; /* The delay in that queue. */
	double rate;               /* The link's estimated bytes per second. */
	/* The bytes per second that each connection may send, or 0 for no limit. */
	double share;
	/* The average bytes per second of a sender in the previous period. */
	double average;
	/* A limit like `share` for an overloaded link, or 0. It may be far lower. */
	double ceiling;
	/* The values of `began_at` when a crowded socket last lost a packet in a queue,
	 * and when a queue last delayed any socket. */
	int64_t overloaded_at, delayed_at;
	/* The two sockets that were last congested, newest first. The pointers are
	 * only compared, and may outlive their sockets. */
	struct {
		const struct bk_throttle *socket;
		int64_t at;
	} congested[2];
	/* The socket that last lost a packet. This pointer is only compared too. */
	const struct bk_throttle *lossy;
	/* Until this time, slow connections reduce their receive windows, so that the
	 * response to a stalled read can pass. */
	int64_t yields_until;
};

/* The state of one socket. A zeroed struct sets no limits. */
struct bk_throttle {
	/* The kernel's packet counters at the previous update. */
	uint32_t delivered, retransmitted, reordered, lost;
	/* The packets that were in the network at `timed_since` have arrived when the
	 * kernel's count of delivered packets reaches `timed_until`. */
	int64_t timed_since;
	uint32_t timed_until;
	/* The value of bk_uplink.began_at when the socket last had output. */
	int64_t period;
	/* The value of bk_uplink.began_at when its packets last met that queue, or 0. */
	int64_t queued_at;
	/* The payload of a full packet, or 0 if the socket does not use TCP. */
	size_t packet;
	bool is_paced, is_timeout_extended, is_recovery_adapted;
	/* The socket's TCP_CONGESTION before the latest overload. */
	char algorithm[16];
	/* The socket's original TCP_WINDOW_CLAMP, or 0 if it is unchanged. */
	int former_window;
	/* Whether packets have arrived at the peer, or from it, since the previous update.
	 * After a lost packet, they do not show in the byte counts of the connection. */
	bool has_sent, has_received;
	/* See bk_flow.is_crowded. */
	bool is_crowded;
};

/* Call this when the socket has connected. */
void bk_throttle_start(struct bk_throttle *t, int fd);
/* Return the value for bk_conn_limit_bursts(), given the meter of the socket's adds. */
size_t bk_throttle_burst(const struct bk_throttle *t,
    const struct bk_meter *adds);
/* Adapt the socket to the meters of both directions. Call this several times a second
 * during a transfer. `is_slow` says that a response has recently arrived slowly. The
 * function does nothing for a Unix socket. */
void bk_throttle_update(struct bk_throttle *t, int fd, struct bk_uplink *uplink,
    const struct bk_meter *meters, bool is_slow, int64_t now);
/* Call this after each round of updates. */
void bk_uplink_update(struct bk_uplink *uplink, int64_t now);

#endif
