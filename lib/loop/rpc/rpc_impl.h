/* rpc_impl.h - the state that the files of this folder share. */
#ifndef BK_RPC_IMPL_H
#define BK_RPC_IMPL_H

#include "base/hash_table.h"
#include "loop/conn/dialer.h"
#include "loop/rpc/calls.h"
#include "loop/rpc/meter.h"
#include "loop/rpc/rpc.h"
#include "loop/rpc/throttle.h"

#include "base/buf.h"

#include <stddef.h>
#include <stdint.h>
/* Without this, uthash exits when it lacks memory. */
#define HASH_NONFATAL_OOM 1
#include <uthash.h>

/* The progress of one connection. Its times are those of bk_clock_coarse(). */
struct bk_link_progress {
	/* The output bytes that were queued, and those that have reached the bookie's
	 * host. */
	uint64_t queued, delivered;
	/* The value of `delivered` at the previous check for timeouts. */
	uint64_t delivered_at_check;
	/* The input bytes in complete frames, and all input bytes. */
	uint64_t framed, received;
	/* The bytes of the incomplete frame at the last measurement. `received` cannot
	 * tell that, because it may have counted the overhead of encryption. */
	uint64_t partial;
	int64_t input_at, frame_at; /* See struct bk_conn_progress. */
	size_t record_max;          /* See struct bk_conn_progress. */
	/* The latest sent_at of the requests that the bookie has answered. */
	int64_t answered_sent_at;
	/* When the bookie's host name was last being resolved, or 0. */
	int64_t resolving_at;
	unsigned latency_samples;
	struct bk_throttle throttle;
};

/*
 * A connection to one bookie for one protocol version. The first request opens
 * the connection, and requests are buffered until it is up.
 *
 * When the connection fails, all its requests fail. Reconnecting is then
 * delayed, for longer after each consecutive failure. A request made during
 * that delay fails at once with the connection's last error (`why`). There is
 * no delay if a working connection was merely lost.
 */
struct bk_link {
	struct bk_peer *peer;
	struct bk_dialer dialer;
	uint16_t port; /* The port that was dialed on dialer.security.host. */
	struct bk_buf waiting; /* Output buffered while connecting. */
	/* Outstanding requests, in sending order. */
	struct bk_rpc_call_queue calls;
	/* Requests that wait for room in the budget. */
	struct bk_rpc_call_queue held;
	size_t expected; /* The sum of expected_size over `calls`. */
	struct bk_link_progress progress;
	/* The outstanding v2 requests. A v2 response has no transaction id, so it is
	 * matched by ledger, entry and operation. */
	struct bk_hash_table index;
	enum bk_status why; /* Status of the last failure. */
	int64_t connected_at;
	/* True once the bookie has sent a response on this connection. If such
	 * a connection is lost, the next request reconnects without a
	 * backoff. */
	bool got_response;
	/* True if an invalid response arrived and the connection is about to be
	 * closed. */
	bool broken;
	/* Size in bytes of the largest entry sent on this connection. If the
	 * bookie disconnects, this size is used to warn that the entry may have
	 * exceeded the bookie's frame size limit. */
	size_t largest_sent;
	/* True once a request that the bookie denied has been logged. Later
	 * denials are not logged. */
	bool denial_logged;
};

enum { BK_LINK_V3, BK_LINK_V2, BK_NLINKS };

struct bk_peer {
	struct bk_rpc *rpc;
	struct bk_link links[BK_NLINKS];
	struct bk_meter meters[BK_DIRECTIONS];
	size_t expected;    /* The sum over both links. */
	int64_t charged_at; /* When `expected` last grew. */
	int64_t sampled_at; /* See struct bk_flow. */
	bool has_answered_add;
	/* The cause and remedy of the latest authentication or permission error
	 * from this bookie; see bk_rpc_refusal(). */
	char refusal[768];
	UT_hash_handle hh;
	char id[];
};

struct bk_rpc {
	struct bk_env env; /* Must be first, for the cast in rpc_of(). */
	struct bk_loop *loop;
	struct bk_rpc_config config;
	struct bk_conn_config conn_config;
	struct bk_dialer_config dialer_config;
	bk_resolve_fn *resolve;
	void *resolve_arg;
	struct bk_peer *peers;
	struct bk_meter meters[BK_DIRECTIONS]; /* The sums over all peers. */
	/* When a request or response that takes over BK_SAMPLE_TIME last made progress. */
	int64_t slow_progress_at;
	size_t expected; /* The sum over all peers. */
	/* The new connection that last began to read entries, and when it did. */
	const struct bk_link *starting;
	int64_t started_at;
	struct bk_uplink uplink;
	/* The bookie that last received a backlog of output, when it did, and when
	 * another one last did. */
	const struct bk_peer *backlogged;
	int64_t backlog_at, shared_backlog_at;
	int64_t crowded_until; /* See timeout.c. */
	struct bk_calls calls;
	/* Failed requests whose callbacks run at the end of the loop
	 * iteration. */
	struct bk_rpc_call_queue failed;
	unsigned round;
	bool report_scheduled;
	struct bk_timer *timer;
	int64_t timer_deadline; /* BK_FOREVER if the timer is stopped. */
};

/* Complete a request with a response. `call` is freed before its callback
 * runs. */
void bk_rpc_complete(struct bk_rpc *rpc, struct bk_rpc_call *call,
    const struct bk_response *resp);
/* Fail a request with `status`. Its callback runs at the end of the loop
 * iteration. */
void bk_rpc_fail(struct bk_rpc *rpc, struct bk_rpc_call *call,
    enum bk_status status);
/* Remove a request from all queues and free it, without calling its
 * callback. */
void bk_rpc_discard(struct bk_rpc *rpc, struct bk_rpc_call *call);

/* Run the callbacks of the failed requests. `arg` is the struct bk_rpc. */
void bk_rpc_report_failures(void *arg);

static inline enum bk_direction
bk_call_direction(const struct bk_rpc_call *call)
{
	return (call->op == BK_OP_ADD || call->op == BK_OP_ADD_BATCH ?
		BK_UPLOAD :
		BK_DOWNLOAD);
}

/* timeout.c */
/* Make sure that the timer examines a new request in time. */
void bk_timeout_start(struct bk_rpc *rpc, const struct bk_rpc_call *call);
/* Fail the requests that have timed out. `arg` is the struct bk_rpc. */
void bk_timeout_check(void *arg);
/* Record that the bookie has answered a request. */
void bk_timeout_answered(struct bk_rpc_call *call, int64_t now);

/* budget.c */
/* Return whether the budget has room to send a request now. */
bool bk_budget_admits(const struct bk_rpc_call *call);
/* Count a request from when it is sent until it is answered or forgotten. */
void bk_budget_charge(const struct bk_rpc_call *call);
void bk_budget_refund(const struct bk_rpc_call *call);
/* Count a response frame. `call` is its request, or NULL if that is unknown. */
void bk_budget_count_frame(struct bk_link *link, const struct bk_rpc_call *call,
    size_t len, int64_t now);
/* Count the parts of requests and responses that have been transferred. */
void bk_budget_measure(struct bk_link *link, int64_t now);
/* See bk_env_ops.flow. */
struct bk_flow bk_budget_flow(struct bk_rpc *rpc, struct bk_peer *peer,
    enum bk_direction direction);

/* Return how long the current response has been arriving, or 0. */
static inline int64_t
bk_link_receiving(const struct bk_link *link, int64_t now)
{
	const struct bk_link_progress *p = &link->progress;

	return (p->partial > 0 ? now - p->frame_at : 0);
}

/* link.c */
/* Set rpc->dialer_config. */
void bk_link_configure(struct bk_rpc *rpc);
void bk_link_init(struct bk_link *link, struct bk_peer *peer);
/* Start connecting, unless there is a connection or a backoff delay. */
void bk_link_connect(struct bk_link *link);
/* Close the connection and free its outstanding requests, without calling their
 * callbacks. */
void bk_link_fini(struct bk_link *link);
/* Close the connection if the bookie is now registered with another address. */
void bk_link_check_address(struct bk_link *link);
/* Queue `req` for sending, and register `call` to receive the response.
 * req->version and req->txn_id must be set. Returns 0, or -1 with errno, in which
 * case the caller must discard `call`. If the bookie is unreachable, this function still
 * returns 0, and the callback of `call` later reports the failure. */
int bk_link_send(struct bk_link *link, struct bk_rpc_call *call,
    const struct bk_request *req);
/* Send the held requests for which the budget now has room. */
void bk_link_send_held(struct bk_link *link);
/* Remove a request from its link's queues and from the budget. */
void bk_link_forget(struct bk_rpc_call *call);
/* Return whether a connection is slowly receiving only responses to canceled requests. */
bool bk_link_is_unwanted(const struct bk_link *link, int64_t now);
/* Close such a connection. */
void bk_link_stop_unwanted(struct bk_link *link, int64_t now);

/* The hash table that matches v2 responses to requests (call_index.c). */
int bk_call_index_add(struct bk_link *link, struct bk_rpc_call *call);
void bk_call_index_remove(struct bk_rpc_call *call);
struct bk_rpc_call *bk_call_index_find(const struct bk_link *link,
    int64_t ledger_id, int64_t entry_id, enum bk_op op);

#endif
