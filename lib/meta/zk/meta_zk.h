/*
 * meta_zk.h - the state of the ZooKeeper backend of the metadata store.
 *
 * meta_zk.c queues calls, zk_request.c passes them to ZooKeeper's
 * single-threaded C client, and zk_response.c handles its completions.
 * zk_drive.c runs the client from the event loop, and zk_session.c manages the
 * session. zk_verify.c checks each new connection before calls are sent on it.
 * The client's handle must never be closed from inside one of its callbacks.
 */
#ifndef BK_META_ZK_H
#define BK_META_ZK_H

#include "meta/store/meta_queue.h"
#include "meta/store/watch_table.h"
#include "meta/zk/zk_acl.h"
#include "meta/zk/zk_client.h"
#include "meta/zk/zk_hosts.h"
#include "meta/zk/zk_limits.h"
#include "meta/zk/zk_link.h"

#include <sys/types.h>

/* The maximum number of requests that may await a response from ZooKeeper at
 * once. A higher limit would add latency without raising throughput. */
#define BK_ZK_OUTSTANDING 1000
/* The maximum number of attempts to send a read, if the connection keeps
 * failing before the response arrives. */
#define BK_ZK_TRIES 5

struct meta_zk {
	struct bk_meta_queue q;
	/* The ZooKeeper client's handle. NULL until a server's name has been
	 * resolved. */
	zhandle_t *zh;
	struct bk_zk_hosts *hosts; /* NULL for a link. */
	struct bk_zk_link *link;   /* NULL for an ordinary store. */
	bool ends_session;         /* Closing the link ends its session. */
	int ending_fd; /* The socket that carries that request, or -1. */
	bool is_gate;  /* The program is a gate. */
	char root[BK_PATH_MAX + 1]; /* the ledgers root path */
	/* The ZooKeeper logins, each as "user:password", separated by newlines.
	 * NULL if no credentials are configured. */
	char *auth;
	int64_t session_timeout;
	/* The time by which the first connection to ZooKeeper must succeed. It
	 * is BK_FOREVER after the first connection. */
	int64_t connect_deadline;
	/* Time (ns) that is added to the connection and call timeouts while
	 * ZooKeeper may be electing a leader. */
	int64_t election_grace;
	/* True if a probe during the current outage found ZooKeeper running on
	 * most servers. They are then probably electing a leader, so timeouts
	 * are extended by `election_grace`. A later failed probe does not clear
	 * the flag, because servers drop their connections when an election
	 * starts. */
	bool majority_seen;

	/* Nesting depth of the calls into the ZooKeeper client that are in
	 * progress. */
	unsigned in_client;
	bool scheduled;

	/* The following members describe the session and its connection. */
	bool connected; /* True if the last reported state is "connected". */
	/* True once calls may be sent on this connection, because a test
	 * request (see zk_verify.c) has shown that it leads to the right
	 * cluster. */
	bool serving;
	bool expired;
	/* True while the request that tests a new connection (see zk_verify.c)
	 * awaits its response. */
	bool verifying;
	/* Why the open connection must not be used yet, or NULL. One reason is
	 * that "bk-ledger load" is still restoring the metadata. */
	const char *rejected;
	/* The earliest time at which bk_zk_verify() may test the connection
	 * again, after a test found it unusable. */
	int64_t verify_due;
	/* When the latest test request was sent, and when the latest call was queued. */
	int64_t verify_sent, queued_at;
	int64_t round_trip; /* the shortest response time on this connection */
	char instance[64];  /* the cluster's instance id, or "" if unknown */
	uint64_t session;   /* id of the last working session, or 0 */
	/* The error that made the store fail permanently, or BK_OK. */
	enum bk_status failed;
	bool failure_reported;
	char reason[1000];     /* why the store failed or is not connected */
	int64_t last_received; /* when data last arrived from the server */
	int64_t lease;         /* negotiated session timeout, in ns */
	bool lease_over;
	/* The earliest time at which the cause of a ZooKeeper outage may be
	 * logged again. */
	int64_t log_due;
	/* The error of the refused request that was logged last, how often it
	 * has recurred since, and when it may be logged again. */
	int refusal;
	unsigned refusals;
	int64_t refusal_due;

	/* The following members track the ZooKeeper client's socket and
	 * timers. */
	struct bk_fd *fd; /* NULL if the socket is not being polled. */
	int dup;
	ino_t ino;
	int64_t dialed; /* when the client opened the socket */
	/* True if this program shut the socket down because the connection
	 * attempt took too long. This distinguishes a timeout from a server
	 * that refuses the session. */
	bool abandoned;
	/* How long (ns) a connection attempt may take before another server is
	 * tried. */
	int64_t attempt_timeout;
	int64_t attempt_due; /* when the next connection attempt may start */
	/* When the event loop last ran the ZooKeeper client. */
	int64_t last_run;
	/* Fires at the timeout that zookeeper_interest() requested. */
	struct bk_timer *timer;
	/* Fires periodically while there is no connection. */
	struct bk_timer *tick;
	/* When to probe the ZooKeeper servers next, if there is still no
	 * connection. */
	int64_t probe_due;

	/* Calls to send again. They are sent before any new calls. */
	struct bk_meta_calls resend;
	struct bk_meta_calls in_flight; /* calls awaiting a response */
	size_t outstanding;
	uint64_t serial; /* the serial number of the last queued call */
	struct bk_zk_parent parent;

	struct bk_watches watches;
	struct bk_zk_ephemerals ephemerals;
	/* True once a write's outcome was unknown, so `ephemerals` may be incomplete. */
	bool lost_write;
	bool limit_reported; /* True once a limit of zk_limits.h was met. */
};

/* Run the callbacks of the watches that have fired. */
void bk_zk_deliver_events(struct meta_zk *m);

/* Functions in zk_drive.c. */

/* Run the ZooKeeper client at the end of this loop iteration. */
void bk_zk_schedule(struct meta_zk *m);
/* Cancel a scheduled run of the ZooKeeper client, and stop polling its
 * socket. */
void bk_zk_unschedule(struct meta_zk *m);
/* The timer callback that runs the ZooKeeper client. arg is the struct
 * meta_zk. */
void bk_zk_drive_timer(void *arg);
/* Stop polling the client's socket. */
void bk_zk_forget_fd(struct meta_zk *m);
/* Shut down the socket of a connection attempt, so that the ZooKeeper client
 * gives up on this server and tries the next. */
void bk_zk_abandon(struct meta_zk *m);

/* Functions in zk_session.c. */

/* Start resolving the hosts and then connecting. Return BK_OK or BK_ENOMEM. */
enum bk_status bk_zk_start(struct meta_zk *m, const char *hosts);
/* Create the client for one server. `id` is the session to resume, or NULL. */
void bk_zk_open_client(struct meta_zk *m, const char *server,
    const clientid_t *id);
/* Poll the ZooKeeper client's connection state. Start verifying a new
 * connection, and report a connection that was gained or lost. Call this after
 * running the client. */
void bk_zk_update_state(struct meta_zk *m);
/* Replace an expired session with a new one. */
void bk_zk_renew(struct meta_zk *m);
/* Point the ZooKeeper client at the next server. Call this after the client has
 * closed its socket with the error `rc`. */
void bk_zk_next_server(struct meta_zk *m, int rc);
/* Put the store into a permanent failed state. Queued calls and all later calls
 * complete with `status`. */
void bk_zk_fail(struct meta_zk *m, enum bk_status status, const char *reason);
/* Close the client and its session. Never call this from a client callback. */
void bk_zk_close_client(struct meta_zk *m);
/* Cancel all timers, name lookups and probes. */
void bk_zk_stop(struct meta_zk *m);

/* Functions in zk_link.c. */

/* Begin to connect. Return BK_ESTORE if m->link->via is not connected. */
enum bk_status bk_zk_link_start(struct meta_zk *m);
void bk_zk_link_connected(struct meta_zk *m);
/* Fail the link, because the client has closed its socket with the error `rc`. */
void bk_zk_link_lost(struct meta_zk *m, int rc);
/* Call this before m->dup is closed. */
void bk_zk_link_drop_socket(struct meta_zk *m);
/* Call this after the client is closed. */
void bk_zk_link_fini(struct meta_zk *m);

/* Functions in zk_request.c. */

/* Return whether bk_zk_send_queued() would send a call. */
bool bk_zk_can_send(const struct meta_zk *m);
/* Send queued calls, up to the limit on requests in flight. */
void bk_zk_send_queued(struct meta_zk *m);
/* Complete each unsent call with BK_ESTORE if its deadline has passed. */
void bk_zk_expire_calls(struct meta_zk *m, int64_t now);
/* Fail all unsent writes with status. */
void bk_zk_fail_writes(struct meta_zk *m, enum bk_status status);

/* Functions in zk_verify.c. */

/* Check that a new connection works and leads to the same cluster as before. If
 * so, set m->serving, which allows calls to be sent. */
void bk_zk_verify(struct meta_zk *m);

#endif
