/*
 * writer_lac.c - sends the explicit last add confirmed (LAC) of an idle writer.
 *
 * Readers learn that an entry is confirmed from the LAC in later entries, so
 * they would not see the last entries before a pause. An idle writer therefore
 * sends its LAC to the write set of its last entry. A bookie may be read-only
 * or restarting, so the writer repeats the request until an ack quorum has
 * stored the LAC. Protocol v2 has no such request. Sending continues during a
 * close, which may fail and leave the ledger open.
 */
#include "client/ledger/writer_impl.h"

#include <stdlib.h>

#define IDLE (20 * BK_MS)
#define RETRY_DELAY (2 * BK_SECOND)

struct bk_lac_push {
	struct bk_writer *writer;
	uint64_t ticket; /* pending request, or 0 */
	/* true if the bookie has stored the LAC that is being sent
	 * (bk_writer.lac_sent), or will never accept it */
	bool done;
};

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct bk_lac_push *push = arg;
	struct bk_writer *w = push->writer;

	push->ticket = 0;
	push->done = resp->status == BK_OK || resp->status == BK_EBADREQ ||
	    resp->status == BK_EUA;
	if (resp->status == BK_OK &&
	    ++w->lac_stored == w->pipeline.quorum.ack_quorum)
		w->shared = w->lac_sent;
}

static void
send_lac(struct bk_writer *w, struct bk_lac_push *push,
    const struct bk_pipeline_member *m, struct bk_bytes packet)
{
	struct bk_env *env = w->c->env;
	struct bk_request req = {
	    .op = BK_OP_WRITE_LAC,
	    .version = (uint8_t)w->c->wire_version,
	    .flags = BK_REQ_KEY,
	    .ledger_id = w->ledger_id,
	    .lac = w->lac_sent,
	    .master_key = {w->pipeline.key, sizeof(w->pipeline.key)},
	    .body = packet,
	};

	if (!push->done && push->ticket == 0 && m->state == BK_MEMBER_UP &&
	    m->peer != NULL)
		push->ticket = env->ops->send(env, m->peer, &req,
		    w->c->request_timeout, on_response, push);
}

/* Send the LAC to the bookies that lack it, now that the writer is idle. If the
 * LAC has advanced since the timer was set, wait again instead. */
static void
on_idle(void *arg)
{
	struct bk_writer *w = arg;
	uint8_t packet[BK_LAC_PACKET_MAX];
	size_t len;
	int i;

	if (w->status != BK_OK || w->closed)
		return;
	if (bk_writer_lac(w) != w->lac_sent) {
		bk_writer_schedule_lac(w);
		return;
	}
	if (w->lac_stored >= w->pipeline.quorum.ack_quorum)
		return;
	w->c->env->ops->timer_set(w->idle, RETRY_DELAY);
	len = bk_lac_encode(&w->digester, w->ledger_id, w->lac_sent, packet);
	for (i = 0; i < w->pipeline.quorum.write_quorum; i++)
		send_lac(w, &w->pushes[i],
		    &w->pipeline.members[bk_quorum_position(&w->pipeline.quorum,
			w->lac_sent, i)],
		    (struct bk_bytes){packet, len});
}

void
bk_writer_schedule_lac(struct bk_writer *w)
{
	if (bk_writer_lac(w) <= w->shared ||
	    bk_pipeline_pending(&w->pipeline) > 0 || w->c->wire_version == 2 ||
	    w->closed)
		return;
	/* Cancel the requests that carry an earlier LAC, so that their
	 * responses do not count as storing the new LAC. */
	for (int i = 0; i < w->pipeline.quorum.write_quorum; i++) {
		bk_env_cancel(w->c->env, &w->pushes[i].ticket);
		w->pushes[i].done = false;
	}
	w->lac_stored = 0;
	w->lac_sent = bk_writer_lac(w);
	w->c->env->ops->timer_set(w->idle, IDLE);
}

int
bk_writer_lac_init(struct bk_writer *w)
{
	size_t i, qw = (size_t)w->meta.write_quorum;

	w->shared = -1;
	w->idle = w->c->env->ops->timer_new(w->c->env, on_idle, w);
	w->pushes = calloc(qw, sizeof(*w->pushes));
	if (w->idle == NULL || w->pushes == NULL)
		return (-1);
	for (i = 0; i < qw; i++)
		w->pushes[i].writer = w;
	return (0);
}

void
bk_writer_lac_fini(struct bk_writer *w)
{
	struct bk_env *env = w->c->env;
	int i;

	for (i = 0; w->pushes != NULL && i < w->meta.write_quorum; i++)
		bk_env_cancel(env, &w->pushes[i].ticket);
	free(w->pushes);
	bk_env_timer_free(env, w->idle);
}
