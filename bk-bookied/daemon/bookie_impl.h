/*
 * bookie_impl.h - the state of a whole bookie, shared by the files of this
 * folder.
 */
#ifndef BOOKIE_IMPL_H
#define BOOKIE_IMPL_H

#include "bk-bookied/cluster/history/generation.h"
#include "bk-bookied/cluster/identity/cookie.h"
#include "bk-bookied/conf/identity.h"
#include "bk-bookied/conf/options.h"
#include "bk-bookied/conf/paths.h"
#include "bk-bookied/store/store.h"
#include "daemon/http/web.h"

enum { NSIGNALS = 5, NSTOP_SIGNALS = 2 };

struct bookie {
	struct options *options;
	const struct bk_inherited *inherited;
	struct paths paths;
	struct bk_loop *loop;
	struct bk_signal *signals[NSIGNALS];
	struct bk_sockets sockets;
	struct bk_sockets web_sockets;
	struct bk_web *web;
	struct membership *membership;
	struct identity identity;
	struct store *store;
	/* The record in the metadata store against which the files were
	 * checked at startup. */
	struct generation generation;
	struct id_lock *id_lock;
	struct server *server;
	struct bk_admission *admission;
	struct bk_old_keys *old_keys;
	struct admin_socket *admin;
	struct gc *gc;
	struct expiry *expiry;
	struct limbo_search *limbo_search;
	struct limbo_repair *limbo_repair;
	struct idle *idle;
	struct admin_commands *commands;
	struct bk_fiber *id_check; /* Runs after a reconnection. */
	struct bk_watchdog *watchdog;
	bool must_be_new;
	/* The metadata store allows this start although data may be lost. */
	bool is_damage_accepted;
	struct cookie_findings cookies;
	bool is_serving;
	bool is_stopping;
	bool operator_readonly;
	/* The operator has flagged the bookie for retirement (removal from the
	 * cluster), so it stays read-only. */
	bool is_retired;
	int exit_status;
};

/* Bind the sockets, drop privileges, connect to the cluster, check the cookies,
 * replay the journal, start serving, register and report readiness. Return 0,
 * or an exit status after logging the error. If a signal interrupts the
 * startup, the result is 0 and is_stopping is set. */
int bookie_start(struct bookie *b);
/* Run only the startup steps that create a new bookie's cookies. */
int bookie_create(struct bookie *b);
/* Return the time between garbage collection passes, in nanoseconds. */
int64_t bookie_gc_interval(const struct options *o);

/* The HTTP health checks that mimic Apache's bookie, defined in probes.c. */
extern const struct bk_web_probe bookie_probes[BK_WEB_PROBES];

/* The callbacks in bookie.c that the startup passes to the components. */
extern const struct store_events bookie_store_events;
extern const struct admin_socket_events bookie_admin_events;
extern const struct bk_web_pages bookie_pages;
void bookie_session_failed(void *arg, enum bk_status status);
void bookie_signal(void *arg, int signo);
/* Pass the free space of the data disks on to the registration. */
void bookie_advertise_space(void *arg);
/* Shut down because the idle timeout has expired. */
void bookie_idle_exit(void *arg);
/* Apply the admin flags (read-only, retire) after they have changed in the
 * metadata store. */
void bookie_set_admin_flags(void *arg, unsigned which);
/* Shut down a retired bookie once no ledger needs its entries. */
void bookie_retire(void *arg);

#endif
