/*
 * calls.h - the table of calls, which are requests to bookies that await a
 * response. Each call has a ticket, which is an id that is never
 * reused. A call does not move in memory while it is in use.
 */
#ifndef BK_CALLS_H
#define BK_CALLS_H

#include "env/env.h"

#include <bsd/sys/queue.h>
#include <stddef.h>
#include <stdint.h>

struct bk_link;

TAILQ_HEAD(bk_rpc_call_queue, bk_rpc_call);

struct bk_rpc_call {
	uint64_t ticket;
	bk_reply_cb *cb; /* NULL while this struct is unused. */
	void *arg;
	enum bk_op op;
	/* The error to report, once the call has failed. */
	enum bk_status status;
	int64_t ledger_id;
	int64_t entry_id;
	int64_t timeout;
	int64_t stalled; /* See bk_env_ops.stalled. The timer updates it. */
	int64_t sent_at; /* When the request entered the connection's output. */
	/* When the request was made, or last came closer to its response. */
	int64_t progress_at;
	/* When the bookie last answered the request before this one. */
	int64_t turn_at;
	/* When the bookie first answered a later request, or 0. */
	int64_t overtaken_at;
	uint64_t end; /* The position after the request in the link's output. */
	/* The bookie can read the request once the output is delivered up to here. The
	 * timer updates it. */
	uint64_t record_end;
	size_t expected_size; /* See struct bk_request. */
	/* The encoded request, while it waits for room in the budget. */
	struct bk_buf held;
	/* The queue that in_queue links this struct into: a connection's
	 * outstanding or held requests, the failed requests or the free list. NULL if
	 * it is in none. */
	struct bk_rpc_call_queue *queue;
	struct bk_link *link; /* The connection that carries the request. */
	/* For a protocol v2 request: the connection in whose hash table it is
	 * stored, so that its response can be matched. NULL if it is in no such
	 * table. */
	struct bk_link *index;
	/*
	 * How many times bk_rpc_report_failures() had been called (bk_rpc.round)
	 * when this request failed. That function uses the value to recognize a
	 * request that failed while it was running callbacks, and postpones
	 * that request to its next call.
	 */
	unsigned round;
	bool is_v2;
	bool is_poll;     /* The bookie is expected to delay its response. */
	bool is_canceled; /* The response is only awaited for the budget. */
	/* The request carried a ledger's master key. */
	bool has_key;
	/* A lack of rights is an ordinary result, and is not logged. */
	bool expects_denial;
	TAILQ_ENTRY(bk_rpc_call) in_queue;
};

struct bk_calls {
	struct bk_rpc_call **chunks;
	size_t nchunks;
	struct bk_rpc_call_queue unused;
};

void bk_calls_init(struct bk_calls *calls);
void bk_calls_fini(struct bk_calls *calls);

/* Allocate the state of a request, with a new unique id in `ticket`. All other
 * fields are zero. Returns NULL when out
 * of memory. */
struct bk_rpc_call *bk_calls_alloc(struct bk_calls *calls);
/* Remove a request from its queue and make the struct
 * available for reuse. */
void bk_calls_release(struct bk_calls *calls, struct bk_rpc_call *call);
/* Return the outstanding request whose id is `ticket`, or NULL. */
struct bk_rpc_call *bk_calls_find(const struct bk_calls *calls,
    uint64_t ticket);

void bk_rpc_call_enqueue(struct bk_rpc_call *call,
    struct bk_rpc_call_queue *queue);
void bk_rpc_call_dequeue(struct bk_rpc_call *call);

#endif
