/*
 * hubs.h - finds the hubs that a program should use, and creates the hub
 * client. The first of these sources applies:
 *
 * - the addresses in --hub or the HUB variable;
 * - the hub list in the cluster's metadata store, which is read again
 *   whenever the known hubs fail (hubs_lookup.h);
 * - a local hub that is started on demand and exits when idle (local.h).
 */
#ifndef BK_HUBS_H
#define BK_HUBS_H

#include "client/hub/hub.h"

/* The option table entry for --hub. `text` is a const char * variable that is
 * initially NULL. */
/* clang-format off */
#define BK_HUBS_OPT(text) \
	{0, "hub", BK_OPT_TEXT, BK_OPT_CONFIG, .value = &(text), \
	    .arg = "ADDR,...", \
	    .help = "hubs to use: tcp://HOST:PORT or unix:PATH", \
	    .env = "HUB"}
/* The entry for --lossy, with a bool variable. */
#define BK_LOSSY_OPT(flag) \
	{0, "lossy", BK_OPT_FLAG, BK_OPT_CONFIG | BK_OPT_BRIEF, .value = &(flag), \
	    .help = "publish even if nobody will get the message", \
	    .env = "BK_LOSSY"}
/* clang-format on */

/* Warn about the common options on the command line that a client of the hubs does not
 * use. `hub` is the value of --hub, or NULL. */
void bk_hubs_warn_ignored(const char *hub);
/* Return what the setting "compression" means for connections to and from hubs. */
enum bk_hub_compression bk_hubs_compression(void);
struct bk_opt;
/* Append the shell command "hub-sub", with the variables and options that select the same
 * hubs and keys as the parsed table `opts`. Return 0, or -1 when out of memory. */
int bk_hubs_put_command(const struct bk_opt *opts, struct bk_buf *out);

struct bk_hubs_config {
	/* The event loop to use, or NULL for one that the client owns. */
	struct bk_loop *loop;
	const char *hub;       /* The value of --hub, or NULL. */
	const char *cluster;   /* Cluster URI, or NULL for the local cluster. */
	const char *auth_file; /* File with ZooKeeper credentials, or NULL. */
	/* The hub client's timeout, and its limits on unacknowledged messages
	 * and bytes; see struct bk_hub_config. */
	int64_t timeout;
	size_t window_messages;
	size_t window_bytes;
	/* If the metadata store lists no hub, bk_hubs_open() waits for a hub to
	 * register. It waits up to `timeout` ns if this flag is true, and
	 * otherwise up to `wait` ns. */
	bool await_hub;
	/* The value of --wait in ns, or 0: how long to wait for the metadata
	 * store to be reachable and to list a hub. If it is nonzero, recovery
	 * from a hub outage is logged as a warning, which shows without -v. */
	int64_t wait;
	/* If true, bk_hubs_open() only looks up the addresses of the hubs. It
	 * starts no local hub and creates no hub client. */
	bool look;
	/* If true and no cluster is configured, bk_hubs_open() returns
	 * BK_ENONODE, without logging, instead of starting the first hub. */
	bool existing;
};

struct bk_hubs {
	struct bk_loop *loop; /* The event loop for the program to use. */
	struct bk_hub *hub;   /* NULL if only the addresses were requested. */
	/* The initial hub addresses, valid until the loop runs again. */
	const char *const *addresses;
	size_t naddresses;
	/* Called once the client has logged that its embedded store is marked as moved.
	 * Requests then fail by themselves; see bk_hub_cluster_moved(). May be NULL. */
	void (*moved)(void *arg);
	void *moved_arg;
};

/*
 * Find the hubs, running the loop until the initial addresses are known.
 * *events is copied, and its callbacks may be NULL. If events->outage is NULL,
 * connection problems are logged. events->need is never called, because this
 * module itself looks for other hubs and restarts a local hub.
 *
 * Returns BK_OK on success. Otherwise logs an error, sets *hubs to NULL and
 * returns:
 *
 * - BK_ECONFIG if config->hub is not a list of addresses;
 * - BK_EUNREACHABLE if the cluster has no hub, or none could be started;
 * - an error of the metadata store, as for bk_runtime_open().
 */
enum bk_status bk_hubs_open(const struct bk_hubs_config *config,
    const struct bk_hub_events *events, void *arg, struct bk_hubs **hubs);

/* Like bk_status_text() for the result of a request, but adds the cause if the
 * request failed for lack of a response. The text is valid until the next call. */
const char *bk_hubs_status_text(const struct bk_hubs *h, enum bk_status status);
/* Free the hub client and its own loop. All objects that use them must have been
 * freed. h may be NULL. */
void bk_hubs_close(struct bk_hubs *h);

#endif
