/*
 * guests.h - all connections a daemon has accepted: where they come in, how many
 * there may be, what is said about bad ones, and the end of them all. One of them
 * is a struct bk_guest (guest.h), inside what its daemon keeps for it.
 */
#ifndef BK_GUESTS_H
#define BK_GUESTS_H

#include "daemon/sockets.h"
#include "loop/conn/conn.h"
#include "tool/report/complain.h"

struct bk_envelope;
struct bk_trust;

struct bk_guests {
	/* Set by their owner. */
	struct bk_loop *loop;
	struct bk_trust *trust; /* whom we know; NULL: all is plain */
	const struct bk_envelope *envelope;
	struct bk_conn_config config;
	const struct bk_conn_events *events;
	/* Serve a connected socket, by bk_guest_init(). 0, or -1 with errno, and
	 * fd is still the caller's. */
	int (*serve)(void *arg, int fd);
	void *arg;
	size_t max; /* connections at a time; the next ones wait outside */

	/* For all to read. */
	size_t n;          /* connections now */
	uint64_t accepted; /* ever */
	uint64_t broken;   /* ended for what came by them */
	int64_t active;    /* monotonic ns of the last one accepted, or later */

	/* Inside. */
	struct bk_listener *listeners[BK_LISTEN_MAX];
	size_t nlisteners;
	bool is_full;                  /* listeners are paused */
	struct bk_complaint nonsense;  /* about what is not our protocol */
	struct bk_complaint strangers; /* about those we do not know */
	struct bk_complaint crowd;     /* about too many connections */
	struct bk_timer *limit;        /* of stopping */
	void (*stopped)(void *arg);    /* not NULL: stopping */
	void *stopped_arg;
};

/* What the owner sets is set. 0, or -1 when out of memory. */
int bk_guests_init(struct bk_guests *all);
/* All connections are freed. Also after bk_guests_init() failed. */
void bk_guests_fini(struct bk_guests *all);

/* Accept on these sockets, which stay the caller's. 0, or -1 with errno. */
int bk_guests_listen(struct bk_guests *all, const struct bk_sockets *s);
/* Accept what waits, now. */
void bk_guests_drain(struct bk_guests *all);
/* Serve a connection that someone else accepted; takes fd over, also when it
 * fails (-1 with errno). */
int bk_guests_adopt(struct bk_guests *all, int fd);
/* Another limit from now on; who is connected stays. */
void bk_guests_limit(struct bk_guests *all, size_t max);
/* One connection is over, and nothing refers to it any more. */
void bk_guests_left(struct bk_guests *all);

/* Accept no more; stopped(arg) is called from the loop once all have left, which
 * their owner sees to, or after limit ns. */
void bk_guests_stop(struct bk_guests *all, int64_t limit,
    void (*stopped)(void *arg), void *arg);

#endif
