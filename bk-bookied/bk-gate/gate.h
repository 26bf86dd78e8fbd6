/*
 * gate.h - the state of bk-gate, which serves a metadata store to other machines.
 *
 * Once a session has moved to a new connection, none of its earlier writes may follow its
 * reads. With the embedded store, all clients share one handle, which runs calls in the
 * order of their submission, and a closed client submits nothing more. With ZooKeeper, each
 * connection has its own link, and the session's fence stops earlier links; see zk_link.h.
 *
 * Each of these files calls only later ones:
 *
 *   main.c        runs the daemon
 *   store.c       opens the store
 *   client.c      accepts connections, and handles their frames
 *   revocation.c  ends the sessions of revoked keys
 *   queue.c       checks the calls of limited clients
 *   calls.c       passes calls to the store
 *   sessions.c    keeps the sessions, and each key's use of resources
 *   link.c        connects sessions to ZooKeeper
 *   connection.c  sends frames, and closes connections
 *   request.c     holds the calls of limited clients
 */
#ifndef GATE_H
#define GATE_H

#include "bk-bookied/bk-gate/options.h"
#include "bk-bookied/bk-gate/report.h"
#include "bk-bookied/bk-gate/rules/growth.h"
#include "bk-bookied/bk-gate/rules/rules.h"
#include "env/fiber.h"
#include "meta/gate/gate_wire.h"
#include "meta/store/watch_table.h"
#include "meta/zk/zk_link.h"

#define GATE_TICK (250 * BK_MS)
#define GATE_TICKET_MAX 56
#define GATE_LIMITED_REQUEST_MAX (256 << 10)
/* Reading pauses while a client has this much unsent output. */
#define GATE_OUTPUT_HIGH ((size_t)256 << 10)
#define GATE_ROOT "/ledgers" /* The root of every bk:// URI. */

enum { GATE_PAUSE_BUSY = 1, GATE_PAUSE_OUTPUT = 2 };

/* The sessions of one key, and the resources that they use. */
struct gate_account {
	LIST_ENTRY(gate_account) next;
	uint8_t key[BK_PUBLIC_KEY]; /* Zero for the peers without a key. */
	LIST_HEAD(, gate_session) sessions;
	size_t nsessions, nwatches;
	size_t
	    nrequests; /* The calls in queues. They keep this struct allocated. */
	size_t watches_in_store; /* Calls in the store that may set a watch. */
	/* The creations of logs that have ever entered the store, and left it. */
	uint64_t logs_begun, logs_ended;
	size_t buffered; /* Bytes of requests, responses and cached names. */
	struct growth
	    growth; /* The account outlives its sessions until this refills. */
};

struct gate_session {
	LIST_ENTRY(gate_session) next;
	struct gate *gate;
	struct gate_account *account;
	struct gate_client *client; /* NULL between two connections. */
	uint64_t id;
	uint8_t ticket[GATE_TICKET_MAX];
	size_t ticket_len;
	/* With ZooKeeper, the client's link, or NULL. */
	struct bk_meta *link;
	struct bk_zk_link zk;
	/* The bytes of ephemeral paths that the fence records for earlier links and this one. */
	size_t inherited, reserved;
	int64_t timeout;
	/* The time without a sign of life. It is counted in ticks, so that a pause of
	 * the gate itself ends no session. */
	int64_t silence;
	bool may_own_nodes;
	/* An ended session stays until the store has deleted its nodes. */
	enum { SESSION_LIVE, SESSION_ENDED, SESSION_DELETING } state;
};

/* A call of a limited client, from its arrival until its reply is sent. */
struct gate_request {
	TAILQ_ENTRY(gate_request) next;
	struct gate_client *client;
	struct gate_account *account;
	enum {
		REQUEST_WAITING,
		REQUEST_CHECKING,
		REQUEST_CHECKED,
		REQUEST_IN_STORE,
		REQUEST_DONE,
	} state;
	struct bk_buf frame;
	struct bk_buf
	    output; /* The reply, and the events that must follow it. */
	struct rules_scope scope;
	size_t lock_bytes; /* See gate_call_ephemeral_bytes(). */
	bool sets_watch;

	/* The latest check and its results. */
	struct bk_fiber *fiber;
	struct bk_meta_call *call;
	struct rules_verdict verdict;
	struct growth_claim claim;
	int64_t checked_at;
	bool
	    is_provisional; /* Earlier calls were in the queue when it began. */
	/* The values of bk_trust_epoch() and of the account's counter at that time. */
	uint64_t rights_epoch, logs_ended;
};

struct gate_client {
	LIST_ENTRY(gate_client) next;
	struct gate *gate;
	struct bk_server_conn peer;
	/* NULL before the HELLO and once closed. */
	struct gate_session *session;
	struct bk_tree tree;        /* The store of the session. */
	struct gate_report *report; /* The pending response to a PROBE. */
	bool is_linking;            /* `fiber` waits for the link to connect. */
	bool is_touching;           /* A request keeps the session alive. */
	int64_t touched;            /* When that request was sent. */
	bool is_closed;
	bool is_limited; /* The rules apply. */
	struct rules_peer *rules;
	struct bk_fiber *fiber; /* Prepares the WELCOME. */
	bool is_busy;           /* That fiber has not finished. */
	struct bk_event step;   /* What that fiber waits for. */
	TAILQ_HEAD(gate_requests, gate_request) queue;
	struct bk_timer *waker; /* Advances the queue. */
	size_t locks_in_store;  /* The lock_bytes of its calls in the store. */
	bool is_leaving;        /* The session ends once the queue is empty. */
	bool is_writer;         /* The client is among the gate's writers. */
	TAILQ_ENTRY(gate_client) next_writer;
	/* Calls in the store. They keep this struct allocated. */
	size_t ncalls;
	struct bk_watches watches;
	size_t buffered; /* This client's share of the account's. */
	/* The bytes that the peer had received at the last check. */
	uint64_t delivered;
	/* The times of the connection's start and of the last frame sent. */
	int64_t accepted, spoke;
};

struct gate {
	struct gate_options *options;
	struct bk_loop *loop;
	struct bk_cluster_uri uri;
	bool is_embedded;
	struct bk_meta *store; /* The gate's own handle. */
	/* With ZooKeeper, this is NULL until `attacher` has found the cluster. */
	struct bk_runtime *runtime;
	struct bk_fiber *attacher;
	int lock; /* See gate_presence.h. */
	int exit_status;
	struct bk_conn_set conns;
	LIST_HEAD(, gate_client) clients;
	LIST_HEAD(, gate_account) accounts;
	uint64_t host;   /* The gate's own session in the store, or 0. */
	uint32_t serial; /* The low half of the latest session's id. */
	/* The writes of limited clients that are in the store, and the clients that wait
	 * for those to commit. */
	size_t nwrites;
	TAILQ_HEAD(, gate_client) writers;
	/* The fiber of revocation.c, and what wakes it. */
	struct bk_fiber *revoker;
	struct bk_trust_watch keys_watch;
	struct bk_event keys_changed;

	/* Metrics. */
	size_t nsessions, nwatches;
	uint64_t calls, refusals, expiries;
	struct bk_log_ratelimit refusal_log;
	/* The failures of links while the gate's own connection works, and while it does not. */
	struct bk_log_ratelimit link_log, outage_log;
};

/* Functions in store.c. */

/* Create the loop, and open the store. Return an exit status. */
int gate_store_open(struct gate *gate, const char *address);
/* Close both, and free the sessions. */
void gate_store_close(struct gate *gate);

/* Functions in link.c. */

/* Note the session that `ticket` names, if any. Return false if the ticket is forged or
 * belongs to another key. */
bool gate_link_read_ticket(struct gate_session *s, struct bk_bytes ticket);
/* Block while that session is resumed. Start a new one if it has expired. */
enum bk_status gate_link_open(struct gate_client *c);
/* Return whether the session's fence already allows for `bytes` more of ephemeral
 * paths. */
bool gate_link_has_room(const struct gate_session *s, size_t bytes);
/* Block while the session's fence records `bytes` more of ephemeral paths. Return
 * BK_ETOOBIG if the link has too many. */
enum bk_status gate_link_reserve(struct gate_session *s, size_t bytes);

/* Functions in revocation.c. */

/* Call this after gate_clients_init(). Return 0, or -1 if its fiber cannot be started. */
int gate_revocations_start(struct gate *gate);
void gate_revocations_stop(struct gate *gate);

/* Functions in client.c. */

/* Set up gate->conns. */
void gate_clients_init(struct gate *gate, struct bk_trust *trust);
/* Send heartbeats, and note the clients' signs of life. Call this every GATE_TICK. */
void gate_clients_tick(struct gate *gate);
/* Free all clients at once, without ending their sessions. */
void gate_clients_close(struct gate *gate);

/* Functions in connection.c. */

/* Count and log a refusal. */
void gate_client_log_refusal(struct gate_client *c, const char *why);
/* Return a limit of the client's key. */
uint32_t gate_client_limit(struct gate_client *c, enum bk_key_limit limit);
/* The gate does not know the rights of an admitted key while its list is out of date. */
bool gate_client_has_unknown_rights(struct gate_client *c);
/* Return whether the client's rights have become unknown, limited or unlimited. It then
 * resumes its session on a new connection. */
bool gate_client_must_reconnect(struct gate_client *c);
void gate_client_send(struct gate_client *c, const struct bk_gate_frame *f);
/* Send whole frames to a client that is not closed. */
void gate_client_send_encoded(struct gate_client *c, struct bk_bytes frames);
/* Add a frame to the output of a finished call. */
void gate_request_append(struct gate_request *r, const struct bk_gate_frame *f);
/* The callback of all watches, whose argument is the client. */
void gate_client_on_event(void *arg, enum bk_watch_event event,
    const char *path);
/* Mirror the watch that a call has set. */
void gate_client_note_watch(struct gate_client *c,
    const struct bk_meta_call *call, enum bk_status status);
/* Close the session's link, if it has one. */
void gate_link_close(struct gate_session *s);
/* Release everything but the connection. */
void gate_client_detach(struct gate_client *c);
/* Detach the client from its session, and close its connection. */
void gate_client_close(struct gate_client *c);
/* Log a refusal, and close the connection with that explanation. */
void gate_client_refuse(struct gate_client *c, enum bk_status status,
    const char *why);
/* Close the connection because the store has failed, so that the client tries another
 * gate. */
void gate_client_dismiss(struct gate_client *c, enum bk_status status);
/* Return whether a client that is not closed has too much unsent output. */
bool gate_client_is_congested(const struct gate_client *c);
/* Pause or resume reading, as the client's state requires. This may free a closed
 * client. */
void gate_client_update(struct gate_client *c);

/* Functions in calls.c. */

/* Run a call without a check, and send its reply. This takes ownership of `call`. */
void gate_call_directly(struct gate_client *c, struct bk_meta_call *call);
/* Give `call` to the store. The callback must decrement c->ncalls. */
void gate_call_submit(struct gate_client *c, struct bk_meta_call *call,
    bk_meta_cb *cb, void *arg);
/* Note the store's result, and describe it in *f. Return false if the client is closed. */
bool gate_call_reply(struct gate_client *c, const struct bk_meta_call *call,
    enum bk_status status, const struct bk_meta_reply *reply,
    struct bk_gate_frame *f);
/* Return the total path length of the ephemeral nodes that the call creates. */
size_t gate_call_ephemeral_bytes(const struct bk_meta_call *call);

/* Functions in queue.c. */

/* Queue a limited client's call, which was decoded from `bytes`. */
void gate_queue_add(struct gate_client *c, const struct bk_meta_call *call,
    struct bk_bytes bytes);

/* Functions in request.c. */

/* Discard the check of a call that is not in the store, and refund its growth. */
void gate_request_withdraw(struct gate_request *r);
void gate_request_free(struct gate_request *r);
/* Return the size of the queued calls and replies. */
size_t gate_queue_bytes(const struct gate_client *c);
/* Advance the queue from the event loop. */
void gate_queue_wake(struct gate_client *c);
/* Add the client to the gate's writers, or remove it. */
void gate_queue_set_writer(struct gate_client *c, bool is_writer);
/* Stop the queue of a closed client. The calls stay allocated as long as the client. */
void gate_queue_cancel(struct gate_client *c);

/* Functions in sessions.c. */

/* Delete the nodes that an earlier gate's sessions may have left. */
void gate_sessions_init(struct gate *gate);
/* Give the client the session of `ticket`, or a new one. Return BK_OK, BK_ENOMEM,
 * BK_ETOOMANY if its key has too many, or BK_ESESSION if the ticket is not valid. */
enum bk_status gate_session_attach(struct gate_client *c,
    struct bk_bytes ticket, int64_t timeout);
/* Close the session's client, and delete its ephemeral nodes. */
void gate_session_end(struct gate_session *s);
/* End the sessions that have timed out. Call this every GATE_TICK. */
void gate_sessions_tick(struct gate *gate);
/* End all sessions if the gate's own session has changed. */
void gate_sessions_check_host(struct gate *gate);
bool gate_is_revoked(const struct gate *gate, const uint8_t key[BK_PUBLIC_KEY]);
/* End the sessions of revoked keys that this gate has a record of. */
void gate_sessions_end_revoked(struct gate *gate);
/* Free all sessions, after the store is closed. */
void gate_sessions_free(struct gate *gate);

#endif
