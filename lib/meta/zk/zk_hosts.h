/*
 * zk_hosts.h - the servers of a ZooKeeper ensemble: their addresses, what is
 * known about their condition, and which one to try next.
 *
 * ZooKeeper's C client blocks while it resolves host names. Given a list, it
 * skips every second address, and returns to a dead server at random. It
 * therefore gets one numeric address at a time from this module.
 */
#ifndef BK_ZK_HOSTS_H
#define BK_ZK_HOSTS_H

#include "loop/core/loop.h"

#include <stddef.h>

struct bk_zk_hosts;

/* Parse a list of servers such as "h1:2181,[::1]:2182", and start resolving
 * their names. The loop calls `resolved` whenever a lookup has found addresses.
 * Return NULL when out of memory. */
struct bk_zk_hosts *bk_zk_hosts_new(struct bk_loop *loop, const char *text,
    bk_timer_cb *resolved, void *arg);
void bk_zk_hosts_free(struct bk_zk_hosts *h);

/* Start resolving all names again and probing all servers, in parallel. */
void bk_zk_hosts_probe(struct bk_zk_hosts *h);
/* Cancel the probes and discard their results, because a server is in use. */
void bk_zk_hosts_forget(struct bk_zk_hosts *h);

/* Choose the server for the next connection attempt, preferring those that are
 * known to be serving. Return its "ADDRESS:PORT", which is valid until the next
 * call, or NULL if no host has an address. */
const char *bk_zk_hosts_next(struct bk_zk_hosts *h);
/* Record that the attempt on the chosen server failed. `refused` is true if the
 * server ended it, and false if it timed out. */
void bk_zk_hosts_failed(struct bk_zk_hosts *h, bool refused);

/* What the lookups, probes and attempts have shown so far. */
struct bk_zk_survey {
	size_t nservers; /* the number of addresses */
	bool complete;   /* every address has a result */
	/* Another server is serving, and the chosen one is not known to be. */
	bool has_better;
	/* There are several servers, and most of them respond as ZooKeeper. */
	bool majority_runs;
	bool needs_tls; /* a server requires TLS, and none is serving */
	/* The longest time for which a serving server has refused all
	 * attempts, in ns, or 0. */
	int64_t refusing_for;
};
struct bk_zk_survey bk_zk_hosts_survey(const struct bk_zk_hosts *h);
/* Write what was observed of each host, as in "zk1:2181: Connection refused;
 * zk2: unknown host". */
void bk_zk_hosts_explain(const struct bk_zk_hosts *h, char *text, size_t size);

#endif
