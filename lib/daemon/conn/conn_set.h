/*
 * conn_set.h - the set of connections that a daemon has accepted. It manages
 * the listeners, the connection limit, rate-limited error logging and graceful
 * shutdown. The daemon embeds a struct bk_server_conn (server_conn.h) in its
 * state for each connection.
 */
#ifndef BK_CONN_SET_H
#define BK_CONN_SET_H

#include "daemon/conn/sockets.h"
#include "env/log_ratelimit.h"
#include "loop/conn/conn.h"

struct bk_envelope;
struct bk_trust;

#define BK_REJECT_LOGS 8

/* Limits how often rejected peers are logged. Each distinct reason for
 * rejection has its own instance of this struct. */
struct bk_reject_log {
	uint32_t hash; /* Identifies the reason: a hash of its message. */
	struct bk_log_ratelimit limit;
};

struct bk_conn_set {
	/* The daemon sets the following members before it calls
	 * bk_conn_set_init(). */
	struct bk_loop *loop;
	struct bk_trust *trust; /* Trusted peers; NULL disables encryption. */
	const struct bk_envelope *envelope;
	struct bk_conn_config config;
	const struct bk_conn_events *events;
	/* Called for each accepted socket, and must call bk_server_conn_init().
	 * Returns 0 on success. On failure, it returns -1 with errno and leaves
	 * fd open. */
	int (*serve)(void *arg, int fd);
	void *arg;
	/* Connection limit; further clients wait in the listen backlog. */
	size_t max;
	/* Admit other machines only as exposure.h allows. This may be set later. */
	bool lacks_address;

	/* Statistics, which the daemon may read. */
	size_t n;          /* Open connections. */
	uint64_t accepted; /* Connections accepted since the start. */
	/* Connections that were rejected or closed after an error. */
	uint64_t broken;
	/* Monotonic time (ns) at which a connection was last accepted. The
	 * daemon reads this time to detect that it is idle, and may also update
	 * the time on other activity. */
	int64_t active;

	/* Private state. */
	struct bk_listener *listeners[BK_LISTEN_MAX];
	size_t nlisteners;
	bool is_full; /* True while `max` is reached and accepting is paused. */
	/* Limits log lines about protocol errors. */
	struct bk_log_ratelimit protocol_log;
	struct bk_reject_log reject_logs[BK_REJECT_LOGS];
	/* Limits log lines about reaching the connection limit. */
	struct bk_log_ratelimit limit_log;
	struct bk_timer *limit; /* Timeout for the shutdown. */
	/* Called when the shutdown is complete; NULL until the shutdown
	 * begins. */
	void (*stopped)(void *arg);
	void *stopped_arg;
};

/* Initialize the members of the connection set that the daemon does not set
 * itself. Returns 0, or -1 when out of memory. */
int bk_conn_set_init(struct bk_conn_set *set);
/* Free the listeners and the timer. The caller must already have freed all
 * connections. This is also safe after bk_conn_set_init() has failed. */
void bk_conn_set_fini(struct bk_conn_set *set);

/* Accept connections on these sockets, which the caller still owns. Returns 0,
 * or -1 with errno. */
int bk_conn_set_listen(struct bk_conn_set *set, const struct bk_sockets *s);
/* Immediately accept all connections that wait in the backlog. */
void bk_conn_set_drain(struct bk_conn_set *set);
/* Serve a connection that was accepted elsewhere, for example by inetd. Takes
 * ownership of fd, even on failure. Returns 0, or -1 with errno. */
int bk_conn_set_adopt(struct bk_conn_set *set, int fd);
/* Change the connection limit. Existing connections stay open. */
void bk_conn_set_limit(struct bk_conn_set *set, size_t max);
/* Decrement the number of open connections. Call this once a connection has
 * ended and nothing refers to it. */
void bk_conn_set_remove(struct bk_conn_set *set);

/* Stop accepting connections. The event loop calls stopped(arg) once the daemon
 * has closed all connections, or after `limit` nanoseconds if some are still
 * open. */
void bk_conn_set_stop(struct bk_conn_set *set, int64_t limit,
    void (*stopped)(void *arg), void *arg);

#endif
