/*
 * relay_impl.h - the state of the hub daemon, shared by the files in daemon/.
 */
#ifndef HUB_RELAY_IMPL_H
#define HUB_RELAY_IMPL_H

#include "daemon/http/web.h"
#include "hub-relay/core/hub.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/daemon/peer_sync.h"
#include "hub-relay/daemon/relay.h"
#include "hub-relay/network/server.h"
#include "hub-relay/ownership/ownership.h"

enum { NSIGNALS = 5 };

struct relay {
	struct options *options;
	const struct bk_inherited *inherited;
	struct bk_sockets sockets;
	struct bk_sockets web_sockets;
	struct bk_web *web;
	struct hub hub;
	/* The two ledger clients that may write to read-only bookies.
	 * hub.reserve and hub.degraded point to them. */
	struct bk_client reserve, degraded;
	struct bk_hub_info self;
	struct server *server;
	struct bk_admission *admission;
	struct bk_old_keys *old_keys;
	struct remotes remotes;
	struct peer_sync peers;
	struct bk_signal *signals[NSIGNALS];
	struct bk_timer *idle; /* timer for the --idle-exit check */
	/* Timer that limits how long a shutdown waits for the shards to be
	 * released. */
	struct bk_timer *limit;
	struct bk_watchdog *watchdog;
	/* When the hub began to free log space before exiting because of
	 * --idle-exit, or 0. */
	int64_t reclaim_since;
	/* The startup waits only for the bookies, and has done so for `wait_ticks` seconds. */
	bool awaits_bookies;
	unsigned wait_ticks;
	bool is_ready;
	bool is_drained;
	bool is_leaving; /* The shards are being released within LEAVE_LIMIT. */
	bool is_stopping;
	int exit_status;
};

/* Start the hub (start.c). Return 0, or the exit status after logging the
 * error. */
int relay_start(struct relay *r);
/* Set the ensemble and quorum sizes of the runtime's ledger client from the
 * options. A size that no option sets gets the runtime's default. Return 0, or
 * the exit status after logging the error. */
int relay_quorum(const struct options *o, struct bk_runtime *s);
/* Return the connection limit that --max-connections and the descriptor limit
 * allow. */
size_t relay_connections(const struct options *o);

/* clients.c */
/* Create hub.reserve and hub.degraded, the ledger clients that may write to
 * read-only bookies. They are copies of the runtime's ledger client, so its
 * quorum sizes must be set first. */
void relay_derive_clients(struct relay *r);
/* Notify the ledger writers that use the clients hub.reserve and hub.degraded
 * that the list of registered bookies has changed. */
void relay_bookies_changed(void *arg);

/* relay.c */
void relay_signal(void *arg, int signo);
void relay_check_idle(void *arg);
void relay_stop_server(void *arg);
extern const struct ownership_events relay_own_events;
extern const struct bk_web_pages relay_pages;

/* Check the settings that need neither files nor the cluster. Return 0, or an
 * exit status after logging an error. */
int relay_check(const struct options *o);
/* Likewise check only --peer, for the region named `self`. */
int relay_check_peers(const struct options *o, const char *self);

#endif
