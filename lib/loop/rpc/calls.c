/*
 * calls.c - allocates the state of outstanding requests (calls).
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
#include "base/no_memory.h"

#define CHUNK ((size_t)256)
#define SLOT_BITS 24
#define SLOTS ((size_t)1 << SLOT_BITS)

void
bk_calls_init(struct bk_calls *calls)
{
	memset(calls, 0, sizeof(*calls));
	TAILQ_INIT(&calls->unused);
}

void
bk_calls_fini(struct bk_calls *calls)
{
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
	if (BK_ARRAY_GROW(calls->chunks, calls->nchunks) == -1 ||
	    (chunk = calloc(CHUNK, sizeof(*chunk))) == NULL) {
		bk_no_memory_check();
		return (-1);
	}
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
