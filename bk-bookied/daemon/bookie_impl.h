/*
 * bookie_impl.h - what start.c and bookie.c share: the bookie as a whole.
 */
#ifndef BOOKIE_IMPL_H
#define BOOKIE_IMPL_H

#include "bk-bookied/conf/identity.h"
#include "bk-bookied/conf/options.h"
#include "bk-bookied/conf/place.h"
#include "bk-bookied/store/store.h"
#include "daemon/web.h"

enum { NSIGNALS = 5 };

struct bookie {
	struct options *options;
	const struct bk_inherited *inherited;
	struct place place;
	struct bk_loop *loop;
	struct bk_signal *signals[NSIGNALS];
	struct bk_sockets sockets;
	struct bk_sockets web_sockets;
	struct bk_web *web;
	struct session *session;
	struct identity identity;
	struct store *store;
	/* The manifest's latest generation; see witness.h. */
	uint64_t generation;
	struct server *server;
	struct admin *admin;
	struct gc *gc;
	struct settle *settle;
	struct idle *idle;
	struct orders *orders;
	struct bk_timer *leave_limit;
	struct bk_watchdog *watchdog;
	bool must_be_new;
	bool is_serving;
	bool is_stopping;
	bool operator_readonly;
	bool is_retired; /* read-only for good */
	int exit_status;
};

/* Start, in order: bind, become the user, cluster, identity and cookies,
 * replay, serve, register, say so. 0, or the exit status after saying why; 0
 * with is_stopping set when it was told to end meanwhile. */
int bookie_start(struct bookie *b);
/* The first of these steps only: a new bookie's cookies. */
int bookie_make(struct bookie *b);
/* Time between two passes of collection. */
int64_t bookie_gc_interval(const struct options *o);

/* What the parts call: bookie.c. */
extern const struct store_events bookie_store_events;
extern const struct admin_events bookie_admin_events;
extern const struct bk_web_pages bookie_pages;
void bookie_session_failed(void *arg, enum bk_status status);
void bookie_signal(void *arg, int signo);
void bookie_leave(void *arg); /* unused */
void bookie_left(void *arg);  /* off the list, or time is up */
/* The standing orders have changed. */
void bookie_standing(void *arg, unsigned which);
/* Nothing is left to do for this bookie. */
void bookie_retire(void *arg);

#endif
