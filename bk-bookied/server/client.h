/*
 * client.h - the private state of the protocol server and of its client
 * connections. Only the files in this folder include it, and only the event
 * loop thread uses it.
 */
#ifndef BOOKIE_CLIENT_H
#define BOOKIE_CLIENT_H

#include "bk-bookied/server/ledger_name.h"
#include "bk-bookied/server/longpoll.h"
#include "bk-bookied/server/read_share.h"
#include "bk-bookied/server/response.h"
#include "bk-bookied/server/serve.h"
#include "bk-bookied/store/store.h"
#include "daemon/conn/server_conn.h"

#include <bsd/sys/queue.h>

/* Flags for the reasons why a connection is not being read. */
enum {
	PAUSED_OUTPUT = 1 << 0,   /* Too many response bytes are queued. */
	PAUSED_DEFERRED = 1 << 1, /* A request is waiting to be retried. */
	PAUSED_READS = 1 << 2,    /* Too many disk reads are in progress. */
	PAUSED_END = 1 << 3,      /* The connection is closing. */
	/* The client reads a backlog and is paused so that adds are not
	 * delayed; see read_share.h. */
	PAUSED_SHARE = 1 << 4,
};

TAILQ_HEAD(client_list, client);

struct client {
	/* During a request that changes a ledger, the rules for a peer that may only
	 * append. Otherwise NULL. */
	const struct append_rules *rules;
	struct server *server;
	struct bk_server_conn peer;
	struct pending_responses pending; /* Responses that wait for a sync. */
	/* Number of disk reads in progress. The client is not freed before they
	 * finish. */
	unsigned reading;
	/* Copy of a request that could not be served yet and will be
	 * retried. */
	struct bk_buf deferred;
	int64_t since;          /* Arrival time of the deferred request. */
	struct poll_list polls; /* The client's waiting long polls. */
	/* This client's part of server.queued_bytes: its unsent bytes, and the
	 * sent bytes that are still in memory. */
	size_t counted;
	/* Bytes of the BATCH_READ responses that are still being assembled. */
	size_t assembling;
	/* `unsent` is the number of response bytes that are not sent yet.
	 * `progress_at` is the time at which that number last changed. */
	size_t unsent;
	int64_t progress_at;
	/* The number of bytes that the peer has acknowledged, and the time of
	 * the sweep that last saw that number change. */
	uint64_t delivered;
	int64_t delivered_at;
	TAILQ_ENTRY(client) all; /* Link in server.all or server.closed. */
	TAILQ_ENTRY(client) with_pending; /* Link in server.with_pending. */
	/* Link in server.waiting or server.awaiting_name, while a request of
	 * this client waits to be retried. */
	TAILQ_ENTRY(client) waiting;
	/* The list on which the client waits to retry its deferred request:
	 * server.waiting (for storage capacity) or server.awaiting_name (for a
	 * ledger's name). NULL if no request is deferred. */
	struct client_list *waits;
	bool has_pending;
	bool has_added; /* The client has sent at least one add. */
	bool is_broken; /* No more responses can be sent. */
	/* The connection closes once its queued output has been sent. */
	bool is_finishing;
	bool is_closed;
};

struct server {
	struct store *store;
	size_t max_frame;                   /* The setting max-frame-size. */
	const char *(*describe)(void *arg); /* See struct server_config. */
	void *describe_arg;
	struct bk_conn_set connections;
	struct client_list all;
	struct client_list with_pending;
	struct client_list waiting;
	struct client_list awaiting_name;
	/* Closed clients, which are freed at the end of the loop iteration. */
	struct client_list closed;
	size_t queued_bytes; /* Memory used by the responses of all clients. */
	/* The limit on queued_bytes; see overload.c. */
	size_t max_queued_bytes;
	struct bk_timer *sweep;
	bool sweep_scheduled;
	/* Number of add requests. An entry batch counts as one request here,
	 * whereas counts.adds counts its entries. */
	uint64_t add_requests;
	struct read_share read_share;
	struct bk_timer *resume; /* Calls client_resume_readers(). */
	bool resume_scheduled;
	uint64_t synced; /* The last durable journal position. */
	struct longpolls *polls;
	struct ledger_names *names;
	struct server_counts counts;
	struct latency latency;
	/* A call of free_closed(), which frees the clients in `closed`, is
	 * scheduled for the end of the loop iteration. */
	bool free_scheduled;
};

/* A connection is not read while it has more unsent response bytes than
 * this. */
#define CLIENT_QUEUED_MAX (1024 * 1024)

/* The callbacks of a client connection, and the function that starts to serve a
 * newly accepted socket. */
extern const struct bk_conn_events client_events;
int client_serve(void *server, int fd);
/* Close and free a client immediately. It must have no disk read in
 * progress. */
void client_free(struct client *c);
/* Retry the client's deferred request. Return false if the request is deferred
 * again for the same reason. */
bool client_retry_deferred(struct client *c);
/* Free a closed client at the end of the loop iteration. The client must have
 * no disk read or pending response left. */
void server_schedule_free(struct client *c);

/* Resume reading from the connections that were paused to give adds priority
 * (PAUSED_SHARE). */
void client_resume_readers(void *server);

/* Update the queued byte counts and the backpressure after responses were
 * queued, sent or dropped. */
void client_account(struct client *c);

/* Functions in overload.c. */

/* Return whether the server is too overloaded to queue `len` more bytes of
 * entries for the client. */
bool overload_refuses(const struct client *c, size_t len);
/* Replace the result of a read with the error BK_ETOOMANY if the server is too
 * overloaded to queue it. */
void overload_limit_read(const struct client *c, struct store_entry *entry);
/* Schedule overload_sweep() if the unsent responses approach their memory
 * limit. */
void overload_check(struct server *s);
/* Close the connections whose peers have stopped reading their responses. This
 * is the callback of the timer server.sweep. */
void overload_sweep(void *server);

/* Return whether a response can still be sent to the client. */
static inline bool
client_can_respond(const struct client *c)
{
	return (c->peer.conn != NULL && !c->is_broken);
}

/* Return when the request that is being served arrived. */
static inline int64_t
client_arrival(const struct client *c)
{
	return (c->waits != NULL ? c->since : c->server->latency.arrival);
}

/* Stop reading requests, and close the connection once all outstanding
 * responses have been sent. `why` describes the peer's protocol error, or is
 * NULL. The client stays valid until the end of the loop iteration. */
void client_end(struct client *c, const char *why);
/* Log a local error, drop the pending responses and close the connection. */
void client_break(struct client *c, const char *why);
/* Record that a disk read for the client has started or finished. After
 * client_read_finished(), call client_check_close(). The client is not freed
 * before that call. */
void client_read_started(struct client *c);
void client_read_finished(struct client *c);
/* If client_end() has been called, take the next step in closing the
 * connection. Do nothing while the client waits for a disk read or a journal
 * sync. */
void client_check_close(struct client *c);

#endif
