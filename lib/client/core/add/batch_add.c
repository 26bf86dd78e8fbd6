/*
 * batch_add.c - sends a batch to a bookie, and falls back to one ordinary add
 * request per entry if the bookie does not support batches.
 *
 * Once a bookie has refused a batch, the client sends it no more batches on
 * that connection. It tries again on a new connection, because the bookie may
 * have been upgraded.
 */
#include "client/core/add/batch_add.h"

#include "client/core/aimd.h"
#include "wire/bookie/batch.h"

#include <errno.h>
#include <stdlib.h>

/* Limit on the single-entry adds in flight to one bookie. It is below the
 * 10,000 adds that Apache's bookie queues by default. */
#define ADDS_MAX 8192

/* The single-entry add request for one entry of a batch. It is used if the
 * bookie does not support batches. */
struct add {
	struct bk_batch_call *call;
	int64_t entry_id;
	uint64_t ticket; /* The pending request, or 0. */
	uint32_t size;
	bool stored;
};

struct bk_batch_call {
	struct bk_client *c;
	struct bk_peer *peer;
	struct bk_request req;
	int64_t timeout;
	bk_reply_cb *cb;
	void *arg;
	uint64_t ticket; /* The pending request for the whole batch, or 0. */

	/* The remaining fields are used only if the bookie does not support
	 * batches, so that the entries are sent one by one. */
	struct bk_fallback *fallback;
	TAILQ_ENTRY(bk_batch_call) link;
	bool queued;
	struct bk_batch_reader reader;
	/* One single-entry add for each entry of the batch. NULL until the
	 * batch has been decoded. */
	struct add *adds;
	/* Index in `adds` at which to look for the next entry to send. Earlier
	 * entries are stored or in flight. */
	uint32_t cursor;
	uint32_t stored;
	/* The responses to the single-entry adds may arrive on several
	 * connections. This is when the newest of them was established; see
	 * bk_response.connected_at. */
	int64_t connected_at;
	unsigned present; /* for the bk_response of the callback */
};

/* The queue of single-entry adds for one bookie that does not support batches.
 * It is freed when no bk_batch_call uses it. */
struct bk_fallback {
	LIST_ENTRY(bk_fallback) link;
	struct bk_client *c;
	struct bk_peer *peer;
	size_t calls;
	/* The batches that still have entries to send to this bookie. */
	TAILQ_HEAD(, bk_batch_call) queue;
	size_t queued_bytes;
	struct bk_aimd limit;
	size_t inflight, inflight_bytes;
	/* The number of pauses for overload since an add last succeeded. */
	int backoffs;
	struct bk_timer *timer; /* Sends the queued entries. */
	bool scheduled, paused;
	struct bk_zstd zstd;
	struct bk_buf entry;
};

static void send_queued(void *arg);

/* Return the bookie's index in c->batchless, the list of bookies that do not
 * support batches, or -1. */
static int
find_batchless(const struct bk_client *c, const struct bk_peer *peer)
{
	for (int i = 0; i < BK_BATCHLESS_MAX; i++)
		if (c->batchless[i].peer == peer)
			return (i);
	return (-1);
}

bool
bk_batch_unsupported(const struct bk_client *c, const struct bk_peer *peer)
{
	return (c->wire_version == 2 || peer == NULL ||
	    find_batchless(c, peer) != -1);
}

static void
remember_batchless(struct bk_client *c, const struct bk_peer *peer,
    int64_t connected_at)
{
	int i = find_batchless(c, peer);

	if (i == -1)
		i = (int)(c->nbatchless++ % BK_BATCHLESS_MAX);
	c->batchless[i] = (struct bk_batchless){peer, connected_at};
}

static void
forget_if_reconnected(struct bk_client *c, const struct bk_peer *peer,
    const struct bk_response *resp)
{
	int i = find_batchless(c, peer);

	if (i != -1 &&
	    (resp->status == BK_EUNREACHABLE ||
		resp->connected_at > c->batchless[i].connected_at))
		c->batchless[i].peer = NULL;
}

/* Return the bookie's queue of single-entry adds, creating it if necessary.
 * Return NULL if out of memory. */
static struct bk_fallback *
fallback_of(struct bk_client *c, struct bk_peer *peer)
{
	struct bk_fallback *f;

	LIST_FOREACH(f, &c->fallbacks, link)
		if (f->peer == peer)
			return (f);
	if ((f = calloc(1, sizeof(*f))) == NULL)
		return (NULL);
	f->timer = c->env->ops->timer_new(c->env, send_queued, f);
	if (f->timer == NULL) {
		free(f);
		return (NULL);
	}
	f->c = c;
	f->peer = peer;
	f->limit = (struct bk_aimd){ADDS_MAX, ADDS_MAX};
	TAILQ_INIT(&f->queue);
	LIST_INSERT_HEAD(&c->fallbacks, f, link);
	return (f);
}

static void
fallback_free(struct bk_fallback *f)
{
	LIST_REMOVE(f, link);
	f->c->env->ops->timer_free(f->timer);
	bk_zstd_fini(&f->zstd);
	bk_buf_fini(&f->entry);
	free(f);
}

static void
schedule(struct bk_fallback *f)
{
	if (f->scheduled || f->paused || TAILQ_EMPTY(&f->queue))
		return;
	f->scheduled = true;
	f->c->env->ops->timer_set(f->timer, 0);
}

static void
dequeue(struct bk_batch_call *call)
{
	if (!call->queued)
		return;
	TAILQ_REMOVE(&call->fallback->queue, call, link);
	call->fallback->queued_bytes -= call->req.body.len;
	call->queued = false;
}

static void
end_add(struct bk_fallback *f, struct add *add)
{
	add->ticket = 0;
	f->inflight--;
	f->inflight_bytes -= add->size;
}

static void
leave_fallback(struct bk_batch_call *call)
{
	struct bk_fallback *f = call->fallback;
	uint32_t count = call->adds != NULL ? call->reader.header.count : 0;

	for (uint32_t i = 0; i < count; i++) {
		if (call->adds[i].ticket == 0)
			continue;
		f->c->env->ops->cancel(f->c->env, call->adds[i].ticket);
		end_add(f, &call->adds[i]);
	}
	free(call->adds);
	bk_batch_reader_fini(&call->reader);
	dequeue(call);
	if (--f->calls == 0)
		fallback_free(f);
	else
		schedule(f);
}

void
bk_batch_cancel(struct bk_batch_call *call)
{
	if (call == NULL)
		return;
	bk_env_cancel(call->c->env, &call->ticket);
	if (call->fallback != NULL)
		leave_fallback(call);
	free(call);
}

int64_t
bk_batch_stalled(const struct bk_batch_call *call)
{
	struct bk_env *env = call->c->env;
	uint32_t count = call->adds != NULL ? call->reader.header.count : 0;
	uint64_t ticket = call->ticket;

	for (uint32_t i = 0; ticket == 0 && i < count; i++)
		ticket = call->adds[i].ticket;
	/* Without a ticket, the call waits behind other adds to the bookie. */
	return (ticket != 0 ? env->ops->stalled(env, ticket) :
			      bk_flow_of(env, call->peer, BK_UPLOAD).stalled);
}

bool
bk_may_upload(const struct bk_client *c, struct bk_peer *peer)
{
	struct bk_flow flow = bk_flow_of(c->env, peer, BK_UPLOAD);
	const struct bk_fallback *f;

	LIST_FOREACH(f, &c->fallbacks, link)
		if (f->peer == peer)
			flow.in_flight += f->queued_bytes;
	return (flow.in_flight < flow.budget);
}

/* Free the call and run its callback. This also frees call->fallback if no
 * other call uses it. */
static void
finish(struct bk_batch_call *call, enum bk_status status)
{
	const struct bk_response resp = {
	    .op = call->req.op,
	    .present = call->present,
	    .status = status,
	    .ledger_id = call->req.ledger_id,
	    .entry_id = call->req.entry_id,
	    .connected_at = call->connected_at,
	};
	bk_reply_cb *cb = call->cb;
	void *arg = call->arg;

	bk_batch_cancel(call);
	cb(arg, &resp);
}

/* Pause sending to an overloaded bookie, and halve the limit on adds in flight.
 * Return false if the bookie has accepted nothing for too long. */
static bool
back_off(struct bk_fallback *f)
{
	if (f->paused)
		return (true);
	if (f->backoffs >= BK_AIMD_RETRIES)
		return (false);
	f->paused = true;
	bk_aimd_decrease(&f->limit);
	f->c->env->ops->timer_set(f->timer, bk_aimd_backoff(++f->backoffs));
	return (true);
}

/* Queue an add that the bookie refused, so that it is sent again. Keep the
 * queue sorted by entry id. */
static void
requeue(struct add *add)
{
	struct bk_batch_call *call = add->call, *next;
	uint32_t index = (uint32_t)(add - call->adds);

	if (index < call->cursor)
		call->cursor = index;
	if (call->queued)
		return;
	call->queued = true;
	call->fallback->queued_bytes += call->req.body.len;
	TAILQ_FOREACH(next, &call->fallback->queue, link) {
		if (next->req.entry_id > call->req.entry_id) {
			TAILQ_INSERT_BEFORE(next, call, link);
			return;
		}
	}
	TAILQ_INSERT_TAIL(&call->fallback->queue, call, link);
}

static void
on_add_response(void *arg, const struct bk_response *resp)
{
	struct add *add = arg;
	struct bk_batch_call *call = add->call;
	struct bk_fallback *f = call->fallback;

	end_add(f, add);
	forget_if_reconnected(f->c, f->peer, resp);
	if (resp->connected_at > call->connected_at)
		call->connected_at = resp->connected_at;
	if (resp->status == BK_ETOOMANY && back_off(f)) {
		requeue(add);
		return;
	}
	if (resp->status != BK_OK) {
		finish(call, resp->status);
		return;
	}
	add->stored = true;
	f->backoffs = 0;
	bk_aimd_increase(&f->limit);
	schedule(f);
	if (++call->stored == call->reader.header.count)
		finish(call, BK_OK);
}

static enum bk_status
open_batch(struct bk_batch_call *call)
{
	struct bk_batch_reader *r = &call->reader;
	enum bk_status status =
	    bk_batch_open(r, &call->fallback->zstd, call->req.body);

	if (status != BK_OK)
		return (status == BK_ENOMEM ? status : BK_EBADREQ);
	if ((call->adds = calloc(r->header.count, sizeof(*call->adds))) == NULL)
		return (BK_ENOMEM);
	for (uint32_t i = 0; i < r->header.count; i++) {
		call->adds[i].call = call;
		call->adds[i].entry_id = bk_batch_next(r)->header.entry_id;
	}
	return (BK_OK);
}

static enum bk_status
send_add(struct bk_fallback *f, struct add *add)
{
	struct bk_batch_call *call = add->call;
	const struct bk_batch_entry *e =
	    bk_batch_seek(&call->reader, add->entry_id);
	struct bk_request req = call->req;

	bk_buf_consume(&f->entry, bk_buf_len(&f->entry));
	if (bk_batch_entry_rebuild(e, &f->entry) != 0)
		return (BK_ENOMEM);
	req.op = BK_OP_ADD;
	req.entry_id = add->entry_id;
	req.time_ms = e->time_ms;
	req.body = bk_buf_content(&f->entry);
	add->ticket = f->c->env->ops->send(f->c->env, f->peer, &req,
	    call->timeout, on_add_response, add);
	if (add->ticket == 0 && errno == EAGAIN)
		return (BK_ETOOMANY);
	if (add->ticket == 0)
		return (errno == ENOMEM ? BK_ENOMEM : BK_EBADREQ);
	add->size = (uint32_t)req.body.len;
	f->inflight++;
	f->inflight_bytes += add->size;
	return (BK_OK);
}

/* Send the next entry of the batch as a single-entry add, unless it is already
 * stored or in flight. */
static enum bk_status
send_next(struct bk_batch_call *call)
{
	enum bk_status status;
	struct add *add;

	if (call->adds == NULL && (status = open_batch(call)) != BK_OK)
		return (status);
	add = &call->adds[call->cursor];
	if (!add->stored && add->ticket == 0 &&
	    (status = send_add(call->fallback, add)) != BK_OK)
		return (status);
	if (++call->cursor == call->reader.header.count)
		dequeue(call);
	return (BK_OK);
}

static void
send_queued(void *arg)
{
	struct bk_fallback *f = arg;
	struct bk_batch_call *call;

	f->scheduled = f->paused = false;
	while ((call = TAILQ_FIRST(&f->queue)) != NULL &&
	    f->inflight < f->limit.now &&
	    f->inflight_bytes <= f->c->window_bytes) {
		enum bk_status status = send_next(call);

		if (status == BK_OK)
			continue;
		if (status != BK_ETOOMANY || !back_off(f))
			finish(call, status);
		return;
	}
}

/* Queue one add request for each entry of the batch. Return false if out of
 * memory. */
static bool
fall_back(struct bk_batch_call *call)
{
	struct bk_fallback *f = fallback_of(call->c, call->peer);

	if (f == NULL)
		return (false);
	f->calls++;
	call->fallback = f;
	call->queued = true;
	f->queued_bytes += call->req.body.len;
	TAILQ_INSERT_TAIL(&f->queue, call, link);
	schedule(f);
	return (true);
}

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct bk_batch_call *call = arg;

	call->ticket = 0;
	if (resp->status != BK_EBADVERSION || call->req.op != BK_OP_ADD_BATCH) {
		call->connected_at = resp->connected_at;
		call->present = resp->present & BK_RESP_FOLLOWED;
		finish(call, resp->status);
		return;
	}
	remember_batchless(call->c, call->peer, resp->connected_at);
	if (!fall_back(call))
		finish(call, BK_ENOMEM);
}

struct bk_batch_call *
bk_batch_send(struct bk_client *c, struct bk_peer *peer,
    const struct bk_request *req, int64_t timeout, bk_reply_cb *cb, void *arg)
{
	struct bk_batch_call *call = malloc(sizeof(*call));

	if (call == NULL)
		return (NULL);
	*call = (struct bk_batch_call){
	    .c = c,
	    .peer = peer,
	    .req = *req,
	    .timeout = timeout,
	    .cb = cb,
	    .arg = arg,
	};
	call->req.version = (uint8_t)c->wire_version;
	if (req->op == BK_OP_ADD_BATCH && bk_batch_unsupported(c, peer))
		(void)fall_back(call);
	else
		call->ticket = c->env->ops->send(c->env, peer, &call->req,
		    timeout, on_response, call);
	if (call->ticket != 0 || call->fallback != NULL)
		return (call);
	free(call);
	return (NULL);
}
