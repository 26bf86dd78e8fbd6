/*
 * remote.h - the remote regions configured with --peer, and their counters.
 *
 * A region that is removed from the configuration stays in the list with
 * is_configured cleared, because shards may still point to it.
 */
#ifndef HUB_REMOTE_H
#define HUB_REMOTE_H

#include "env/log_ratelimit.h"
#include "meta/hub/hub_tree.h"

#include <bsd/sys/queue.h>

struct bk_opt_list;

#define REMOTES_MAX 32

/* Limit on the bytes of memory that a hub uses for the list of topics that one
 * remote region has requested for replication. Each topic counts as the length
 * of its name plus 48 bytes. */
#define REMOTE_INTEREST_MAX ((size_t)1 << 30)

struct remote {
	LIST_ENTRY(remote) next;
	char name[BK_REGION_NAME_MAX + 1];
	char *addresses; /* hub addresses, each ending in a newline */
	bool is_apache;  /* runs Apache Hedwig; see hedwig_bridge.h */
	/* Whether any hub of the local region names it with --peer, and whether this
	 * hub does. */
	bool is_configured, is_named;
	/* When this hub last stopped naming it, in monotonic ns, or 0. */
	int64_t named_until;
	/* The hub has warned that it uses another hub's option. */
	bool is_adoption_logged;
	bool is_unlink_logged; /* it has warned that no hub has the option */
	uint64_t received;     /* messages stored from the region */
	uint64_t repeated;     /* duplicate messages received from the region */
	uint64_t sent;         /* messages sent to the region */
	/* Upper bound on the messages that were never sent to the region
	 * because it lagged by more than --peer-keep or --peer-keep-size. */
	uint64_t lost;
	/* Bytes of memory used for the list of topics that the region has
	 * requested for replication. */
	size_t interest_bytes;
	struct bk_log_ratelimit refused, no_patterns;
};

struct remotes {
	LIST_HEAD(, remote) all;
	int64_t keep_ms; /* how long messages are kept for a lagging region */
	bool is_keep_default; /* The user has not set --peer-keep. */
	/* A shard sets the first flag every second while only free space keeps a backlog.
	 * The hub then maintains the second; see bookie_probe_lacks_space(). */
	bool needs_space_check, is_short_of_space;
	/* Bytes per shard to keep for a lagging region; 0 means no limit. */
	uint64_t keep_bytes;
};

/* Replace the configured regions. Each value is "NAME=ADDR[,ADDR...]", where
 * ADDR is "tcp://HOST:PORT" or "unix:PATH". Return 0, or -1 with the reason in
 * *why. */
int remotes_set(struct remotes *rs, const struct bk_opt_list *peers,
    const char *self, const char **why);
/* Mark all regions as not configured. */
void remotes_clear(struct remotes *rs);
/* Add one such value. `is_own` is false if it comes from another hub; it is then
 * ignored if this hub has named the region. Return the region, or NULL with the
 * reason in *why. */
struct remote *remotes_add(struct remotes *rs, const char *peer,
    const char *self, bool is_own, const char **why);
void remotes_fini(struct remotes *rs);
/* Return true if any remote region is configured. `rs` may be NULL. */
bool remotes_any(const struct remotes *rs);
/* Return the currently configured region with this name, or NULL. */
struct remote *remotes_find(const struct remotes *rs, struct bk_bytes name);

#endif
