/*
 * serve.h - the bookie's protocol server. It owns the client connections and
 * limits the resources that they use. It runs on the event loop thread.
 */
#ifndef BOOKIE_SERVE_H
#define BOOKIE_SERVE_H

#include "daemon/conn/conn_set.h"

#include <stddef.h>
#include <stdint.h>

struct bk_tree;
struct bk_trust;
struct server;
struct store;
struct latency;

struct server_config {
	struct bk_trust *trust; /* Trusted peers; NULL disables encryption. */
	/* Metadata tree, used to look up the named log to which a ledger
	 * belongs. */
	const struct bk_tree *tree;
	const char *bookie_id; /* It must outlive the server. */
	size_t max_connections;
	size_t max_frame; /* The frame limit; 0 selects BK_FRAME_DEFAULT. */
	/* The limit on the memory of queued responses. Near it, the server
	 * closes the connections that do not read. Above it, large reads fail
	 * with BK_ETOOMANY. */
	size_t max_queued_bytes;
	/* Time limit in ns for a pause within a frame. */
	int64_t frame_timeout;
	/* A connection is closed if its client reads no response data for this
	 * many nanoseconds. */
	int64_t write_timeout;
	/* Returns the text for BK_INFO_STATE, valid until the next call. May be NULL. */
	const char *(*describe)(void *arg);
	void *arg;
};

struct server_counts {
	uint64_t adds, reads, fences;
	uint64_t responses_ok, responses_failed;
};

/* Create the protocol server. */
struct server *server_new(struct bk_loop *loop, struct store *store,
    const struct server_config *config);
/* Close all connections immediately and free s, which may be NULL. */
void server_free(struct server *s);

/* Return the connection set, which accepts and counts connections. */
struct bk_conn_set *server_connections(struct server *s);

/* Call these functions when the ledger storage delivers its synced(),
 * capacity() and ledger_changed() events. */
void server_synced(struct server *s, uint64_t position);
void server_capacity(struct server *s);
void server_ledger_changed(struct server *s, int64_t ledger_id, bool fenced,
    bool deleted);

/* Stop accepting connections and reading requests. stopped(arg) is called from
 * the event loop once all outstanding responses are sent, or after `limit`
 * nanoseconds. */
void server_stop(struct server *s, int64_t limit, void (*stopped)(void *arg),
    void *arg);

size_t server_polls(const struct server *s);
/* Return the monotonic time in ns of the last connection or request. */
int64_t server_last_activity(const struct server *s);
const struct latency *server_latency(const struct server *s);
void server_counts(const struct server *s, struct server_counts *counts);

#endif
