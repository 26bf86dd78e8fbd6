/*
 * calls.c - allocates the state of outstanding requests (calls) and tracks
 * their timeouts.
 *
 * A ticket identifies a call. Its low bits are a slot number in the call table,
 * and its high bits count the uses of that slot. A late response to an earlier
 * use of the slot therefore matches no call. Tickets are kept small because
 * they are sent as varint transaction ids.
 */
#include "loop/rpc/calls.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"

#define CHUNK ((size_t)256)
#define SLOT_BITS 24
#define SLOTS ((size_t)1 << SLOT_BITS)
/* Timeouts are rounded up to this many significant bits, so that similar
 * timeouts can share one queue. */
#define TIMEOUT_BITS 5

struct bk_timeouts {
	int64_t timeout;
	/* Requests with this timeout, in order of deadline. */
	struct bk_rpc_call_queue waiting;
	SLIST_ENTRY(bk_timeouts) next;
};

void
bk_calls_init(struct bk_calls *calls)
{
	memset(calls, 0, sizeof(*calls));
	TAILQ_INIT(&calls->unused);
	SLIST_INIT(&calls->timeouts);
}

void
bk_calls_fini(struct bk_calls *calls)
{
	struct bk_timeouts *t;

	while ((t = SLIST_FIRST(&calls->timeouts)) != NULL) {
		SLIST_REMOVE_HEAD(&calls->timeouts, next);
		free(t);
	}
	for (size_t i = 0; i < calls->nchunks; i++)
		free(calls->chunks[i]);
	free(calls->chunks);
	bk_calls_init(calls);
}

static int
add_chunk(struct bk_calls *calls)
{
	struct bk_rpc_call *chunk;
	size_t first = calls->nchunks * CHUNK;

	if (first >= SLOTS) {
		errno = ENOMEM;
		return (-1);
	}
	if (BK_ARRAY_GROW(calls->chunks, calls->nchunks) == -1)
		return (-1);
	chunk = calloc(CHUNK, sizeof(*chunk));
	if (chunk == NULL)
		return (-1);
	calls->chunks[calls->nchunks++] = chunk;
	for (size_t i = 0; i < CHUNK; i++) {
		chunk[i].ticket = first + i;
		bk_rpc_call_enqueue(&chunk[i], &calls->unused);
	}
	return (0);
}

struct bk_rpc_call *
bk_calls_alloc(struct bk_calls *calls)
{
	struct bk_rpc_call *call;

	if (TAILQ_EMPTY(&calls->unused) && add_chunk(calls) == -1)
		return (NULL);
	call = TAILQ_FIRST(&calls->unused);
	bk_rpc_call_dequeue(call);
	*call = (struct bk_rpc_call){.ticket = call->ticket + SLOTS};
	return (call);
}

void
bk_calls_release(struct bk_calls *calls, struct bk_rpc_call *call)
{
	bk_rpc_call_dequeue(call);
	if (call->timeouts != NULL)
		TAILQ_REMOVE(&call->timeouts->waiting, call, by_time);
	call->timeouts = NULL;
	call->cb = NULL;
	/* Put the struct at the front of the free list, so that it is reused
	 * while it is still in the CPU cache. */
	TAILQ_INSERT_HEAD(&calls->unused, call, in_queue);
	call->queue = &calls->unused;
}

struct bk_rpc_call *
bk_calls_find(const struct bk_calls *calls, uint64_t ticket)
{
	size_t slot = ticket & (SLOTS - 1);
	struct bk_rpc_call *call;

	if (slot / CHUNK >= calls->nchunks)
		return (NULL);
	call = &calls->chunks[slot / CHUNK][slot % CHUNK];
	return (call->ticket == ticket && call->cb != NULL ? call : NULL);
}

void
bk_rpc_call_enqueue(struct bk_rpc_call *call, struct bk_rpc_call_queue *queue)
{
	TAILQ_INSERT_TAIL(queue, call, in_queue);
	call->queue = queue;
}

void
bk_rpc_call_dequeue(struct bk_rpc_call *call)
{
	if (call->queue != NULL)
		TAILQ_REMOVE(call->queue, call, in_queue);
	call->queue = NULL;
}

/* Round up to TIMEOUT_BITS significant bits. */
static int64_t
rounded(int64_t timeout)
{
	int bits = timeout > 0 ? 64 - __builtin_clzll((uint64_t)timeout) : 0;
	int64_t below;

	if (bits <= TIMEOUT_BITS)
		return (timeout);
	below = (INT64_C(1) << (bits - TIMEOUT_BITS)) - 1;
	return ((timeout + below) & ~below);
}

static struct bk_timeouts *
timeouts_of(struct bk_calls *calls, int64_t timeout)
{
	struct bk_timeouts *t;

	SLIST_FOREACH(t, &calls->timeouts, next) {
		if (t->timeout == timeout)
			return (t);
	}
	t = calloc(1, sizeof(*t));
	if (t == NULL)
		return (NULL);
	t->timeout = timeout;
	TAILQ_INIT(&t->waiting);
	SLIST_INSERT_HEAD(&calls->timeouts, t, next);
	return (t);
}

int
bk_calls_set_timeout(struct bk_calls *calls, struct bk_rpc_call *call,
    int64_t timeout, int64_t now)
{
	/* Cap the timeout at ten years, so that the deadline cannot
	 * overflow. */
	const int64_t most = 10 * 365 * 86400 * BK_SECOND;

	if (timeout > most)
		timeout = most;
	timeout = rounded(timeout > 0 ? timeout : 1);
	call->timeouts = timeouts_of(calls, timeout);
	if (call->timeouts == NULL)
		return (-1);
	call->deadline = now + timeout;
	TAILQ_INSERT_TAIL(&call->timeouts->waiting, call, by_time);
	return (0);
}

void
bk_calls_restart_timeout(struct bk_rpc_call *call, int64_t now)
{
	TAILQ_REMOVE(&call->timeouts->waiting, call, by_time);
	call->deadline = now + call->timeouts->timeout;
	TAILQ_INSERT_TAIL(&call->timeouts->waiting, call, by_time);
}

struct bk_rpc_call *
bk_calls_expired(const struct bk_calls *calls, int64_t now)
{
	struct bk_timeouts *t;
	struct bk_rpc_call *first;

	SLIST_FOREACH(t, &calls->timeouts, next) {
		first = TAILQ_FIRST(&t->waiting);
		if (first != NULL && first->deadline <= now)
			return (first);
	}
	return (NULL);
}

int64_t
bk_calls_next_deadline(const struct bk_calls *calls)
{
	struct bk_timeouts *t;
	struct bk_rpc_call *first;
	int64_t next = BK_FOREVER;

	SLIST_FOREACH(t, &calls->timeouts, next) {
		first = TAILQ_FIRST(&t->waiting);
		if (first != NULL && first->deadline < next)
			next = first->deadline;
	}
	return (next);
}
