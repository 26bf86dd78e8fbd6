/*
 * zk_hosts.h - the servers of a ZooKeeper ensemble: their addresses, what is
 * known about their condition, and which one to try next.
 *
 * ZooKeeper's C client chooses servers poorly. It blocks while it resolves host
 * names. When given a list of addresses, it skips every second address, and
 * randomly retries servers that are down. This module therefore chooses the
 * server, and the client is given one numeric address at a time.
 */
#ifndef BK_ZK_HOSTS_H
#define BK_ZK_HOSTS_H

#include "loop/core/loop.h"
#include "meta/zk/zk_probe.h"

#include <stddef.h>

struct bk_zk_hosts;

/* Parse a list of servers such as "h1:2181,[::1]:2182", and start resolving
 * their names. The loop calls `resolved` whenever a lookup has found addresses.
 * Return NULL when out of memory. */
struct bk_zk_hosts *bk_zk_hosts_new(struct bk_loop *loop, const char *text,
    bk_timer_cb *resolved, void *arg);
void bk_zk_hosts_free(struct bk_zk_hosts *h);

/* Start resolving all names again. */
void bk_zk_hosts_resolve(struct bk_zk_hosts *h);
/* Start resolving all names again and probing all servers, in parallel. */
void bk_zk_hosts_probe(struct bk_zk_hosts *h);
/* Start probing each address that has not been probed yet, and request its digests
 * too. Call this again when a lookup may have found more addresses. If
 * `wants_session` is true, also open a session on each server. */
void bk_zk_hosts_inspect(struct bk_zk_hosts *h, bool wants_session);
/* Cancel the running probes of the servers, and discard all probe results. Call
 * this once a connection is established. */
void bk_zk_hosts_forget(struct bk_zk_hosts *h);

/* Choose the server for the next connection attempt, preferring servers that a
 * probe found to be serving requests. Return its "ADDRESS:PORT", which is valid
 * until the next call, or NULL if no host has an address that the client accepts. */
const char *bk_zk_hosts_next(struct bk_zk_hosts *h);
/* Return the server that was chosen last, in the form that the client accepts with
 * the machine's present addresses. bk_zk_hosts_next() must have succeeded. */
const char *bk_zk_hosts_current(struct bk_zk_hosts *h);
/* Record that the connection attempt to the server from bk_zk_hosts_next()
 * failed. `refused` is true if the server ended the attempt, and false if the
 * attempt timed out. */
void bk_zk_hosts_failed(struct bk_zk_hosts *h, bool refused);

/* A summary of what the name lookups, probes and connection attempts have shown
 * about the ZooKeeper servers. */
struct bk_zk_survey {
	size_t nservers; /* Number of server addresses. */
	bool complete;   /* True if a probe has finished for every address. */
	bool resolving;  /* True if the first lookup of a name has not ended. */
	bool probing;    /* True while a probe is running. */
	/* True if the client should switch servers. A probe found another
	 * server serving requests, and the server to which the client is
	 * connecting is not known to be serving. */
	bool has_better;
	/* True if the ZooKeeper ensemble has several servers, and probes found
	 * ZooKeeper running on more than half of them. */
	bool majority_runs;
	/* Like majority_runs, but a server counts as running until it has been probed. */
	bool majority_may_run;
	/* True if a server is serving, or keeps other connections of this machine. */
	bool serves_others;
	/* True if a server requires TLS and no server is serving without it. */
	bool needs_tls;
	/* How long (ns) a server has refused all our connection attempts
	 * although probes found it serving. This is the maximum over all
	 * servers, or 0 if no server has done so. */
	int64_t refusing_for;
};
struct bk_zk_survey bk_zk_hosts_survey(const struct bk_zk_hosts *h);
/* Describe the result of each ZooKeeper host's name lookup or probe in `text`,
 * as in "zk1:2181: Connection refused; zk2: unknown host". */
void bk_zk_hosts_explain(const struct bk_zk_hosts *h, char *text, size_t size);

/* One server of the ensemble, which may have several addresses. */
struct bk_zk_member {
	char name[340]; /* "HOST:PORT", or "HOST:PORT at ADDRESS" */
	/* Why the server is not known to work, as in bk_zk_hosts_explain(), or "". */
	char failure[600];
	/* The server says that it is not serving requests. */
	bool has_no_quorum;
	bool is_stopped; /* The server's port refuses connections. */
	struct bk_zk_digests digests;
};
/* Return an array of the servers, which the caller frees, and store its length in
 * `n`. Return NULL when out of memory. */
struct bk_zk_member *bk_zk_hosts_members(const struct bk_zk_hosts *h,
    size_t *n);

#endif
