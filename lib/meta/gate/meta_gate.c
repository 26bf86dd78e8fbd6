/*
 * meta_gate.c - the backend of the metadata store that sends its calls to a gate.
 * The gate answers them in order, so they need no ids.
 */
#include "base/log/log.h"
#include "loop/conn/key_advice.h"
#include "meta/gate/meta_gate_impl.h"
#include "meta/store/meta_stores.h"

#include <bsd/string.h>
#include <stdlib.h>

/* The most connections on which one read is tried. */
#define READ_TRIES 5
#define REFUSAL_INTERVAL (60 * BK_SECOND)

static struct meta_gate *
to_gate(struct bk_meta *base)
{
	return ((struct meta_gate *)base);
}

static void
settle(struct bk_meta_call *call, enum bk_status status)
{
	if (!call->result_final)
		call->status = status;
	call->result_final = true;
}

/* Complete the settled calls at the head of a list. */
static void
finish_settled(struct bk_meta_calls *calls)
{
	struct bk_meta_call *call;

	while ((call = STAILQ_FIRST(calls)) != NULL && call->result_final) {
		STAILQ_REMOVE_HEAD(calls, next);
		bk_meta_call_finish(call);
	}
}

/* The first session accepts any cluster, so its reads need not await the WELCOME. */
static bool
may_send(const struct meta_gate *m, const struct bk_meta_call *call)
{
	return (m->is_welcome ||
	    (m->dialer.conn != NULL && m->session == 0 &&
		bk_meta_call_reads(call) && !call->result_final));
}

void
bk_gate_send_calls(struct meta_gate *m)
{
	struct bk_meta_call *call;

	while (
	    (call = STAILQ_FIRST(&m->q.calls)) != NULL && may_send(m, call)) {
		STAILQ_REMOVE_HEAD(&m->q.calls, next);
		STAILQ_INSERT_TAIL(&m->sent, call, next);
		if (!call->result_final)
			bk_gate_send(m,
			    &(struct bk_gate_frame){.type = BK_GATE_CALL,
				.call = call});
	}
}

void
bk_gate_deliver_events(struct meta_gate *m)
{
	while (!m->q.closed && bk_watches_deliver(&m->watches))
		continue;
}

/* A status does not say which right or limit is concerned, so log the gate's text. */
static void
log_refusal(struct meta_gate *m, enum bk_status status, const char *why)
{
	bool is_temporary = status == BK_ENOTENOUGH || status == BK_ESTORE;
	enum bk_severity severity =
	    is_temporary ? BK_LOG_WARNING : BK_LOG_ERROR;
	int64_t now = bk_clock_now();

	if (now < m->refusal_due &&
	    strncmp(why, m->refusal, sizeof(m->refusal) - 1) == 0)
		return;
	m->refusal_due = now + REFUSAL_INTERVAL;
	(void)strlcpy(m->refusal, why, sizeof(m->refusal));
	if (status == BK_EACCESS)
		severity = bk_refusal_severity(severity);
	bk_log(severity, "gate %s: %s", m->host, m->refusal);
}

static enum bk_status
set_watch(struct meta_gate *m, const struct bk_meta_call *call,
    enum bk_status status)
{
	enum bk_watch_kind kind;

	if (bk_gate_sets_watch(call, status, &kind) &&
	    bk_watches_add(&m->watches, call->path, kind, call->watch,
		&(struct bk_watch_seen){0}) == -1)
		return (BK_ENOMEM);
	return (status);
}

static bool
fits(const struct bk_meta_call *call, const struct bk_gate_frame *f)
{
	if (call->kind == BK_META_CALL_CREATE && f->status == BK_OK)
		return (f->reply.path != NULL);
	return (f->reply.failed == 0 || f->reply.failed < call->nops);
}

void
bk_gate_finish_settled(struct meta_gate *m)
{
	finish_settled(&m->sent);
}

bool
bk_gate_complete(struct meta_gate *m, const struct bk_gate_frame *f)
{
	struct bk_meta_call *call;

	if ((call = STAILQ_FIRST(&m->sent)) == NULL || !fits(call, f))
		return (false);
	STAILQ_REMOVE_HEAD(&m->sent, next);
	if (*f->why != '\0')
		log_refusal(m, f->status, f->why);
	call->status = set_watch(m, call, f->status);
	call->reply = f->reply;
	bk_meta_call_finish(call);
	finish_settled(&m->sent);
	return (true);
}

void
bk_gate_recall(struct meta_gate *m)
{
	struct bk_meta_call *call;

	STAILQ_FOREACH(call, &m->sent, next) {
		m->has_lost_write |= !bk_meta_call_reads(call);
		if (!bk_meta_call_reads(call) ||
		    (m->session != 0 && ++call->tries == READ_TRIES))
			settle(call, BK_ESTORE);
		call->deadline = bk_clock_now() + m->timeout;
	}
	STAILQ_CONCAT(&m->sent, &m->q.calls);
	STAILQ_CONCAT(&m->q.calls, &m->sent);
}

void
bk_gate_void_writes(struct meta_gate *m)
{
	struct bk_meta_call *call;

	STAILQ_FOREACH(call, &m->q.calls, next)
		if (!bk_meta_call_reads(call))
			settle(call, BK_ESESSION);
}

void
bk_gate_expire_calls(struct meta_gate *m, int64_t now, enum bk_status status)
{
	struct bk_meta_call *call;

	STAILQ_FOREACH(call, &m->q.calls, next) {
		if (call->deadline > now && !call->result_final)
			break;
		settle(call, status);
	}
	if (STAILQ_EMPTY(&m->sent))
		finish_settled(&m->q.calls);
}

static void
on_enqueued(struct bk_meta_queue *q, struct bk_meta_call *call)
{
	struct meta_gate *m = to_gate(&q->base);

	call->deadline = bk_clock_now() + m->timeout;
	if (m->has_failed)
		bk_timer_set(m->tick, 0);
	else
		bk_gate_send_calls(m);
}

static void
clear_watches(struct bk_meta_calls *calls, bk_watch_cb *fn, void *arg)
{
	struct bk_meta_call *call;

	STAILQ_FOREACH(call, calls, next)
		if (call->watch.fn == fn && call->watch.arg == arg)
			call->watch = BK_NO_WATCH;
}

static void
gate_unwatch(struct bk_meta *base, bk_watch_cb *fn, void *arg)
{
	struct meta_gate *m = to_gate(base);

	bk_watches_drop(&m->watches, fn, arg);
	clear_watches(&m->sent, fn, arg);
	clear_watches(&m->q.calls, fn, arg);
}

static uint64_t
gate_session(struct bk_meta *base)
{
	return (to_gate(base)->session);
}

static void
gate_close(struct bk_meta *base)
{
	struct meta_gate *m = to_gate(base);

	bk_meta_enter(&m->q);
	m->q.closed = true;
	bk_gate_stop(m);
	bk_watches_fini(&m->watches);
	bk_pauses_cancel(&m->q.pauses);
	bk_meta_calls_fail(&m->sent, BK_ECANCELED);
	bk_meta_calls_fail(&m->q.calls, BK_ECANCELED);
	bk_meta_leave(&m->q);
}

static void
destroy(struct bk_meta_queue *q)
{
	struct meta_gate *m = to_gate(&q->base);

	bk_buf_fini(&m->input);
	bk_gate_hosts_fini(&m->hosts);
	free(m);
}

static const struct bk_meta_ops ops = {
    .close = gate_close,
    .create = bk_meta_queue_create,
    .get = bk_meta_queue_get,
    .exists = bk_meta_queue_exists,
    .set = bk_meta_queue_set,
    .remove = bk_meta_queue_remove,
    .children = bk_meta_queue_children,
    .multi = bk_meta_queue_multi,
    .sync = bk_meta_queue_sync,
    .unwatch = gate_unwatch,
    .session = gate_session,
    .pause = bk_meta_queue_pause,
    .now = bk_meta_queue_now,
    .verify = bk_meta_queue_verify,
};

struct bk_meta *
bk_meta_gate_open(struct bk_loop *loop, const struct bk_cluster_uri *uri,
    const struct bk_meta_config *config, enum bk_status *status,
    const char **why)
{
	struct meta_gate *m;

	*status = BK_ECONFIG;
	*why =
	    "a gate needs the settings key-file and peers-file; see bk-gate(8)";
	if (config->trust == NULL || bk_trust_file(config->trust) == NULL)
		return (NULL);
	*status = BK_ENOMEM;
	*why = "out of memory";
	if ((m = calloc(1, sizeof(*m))) == NULL)
		return (NULL);
	bk_advise_admission(config->trust);
	bk_meta_queue_init(&m->q, loop);
	m->q.base.ops = &ops;
	m->q.base.kind = "gate";
	m->q.on_enqueued = on_enqueued;
	m->q.destroy = destroy;
	STAILQ_INIT(&m->sent);
	bk_watches_init(&m->watches);
	if ((*status = bk_gate_start(m, uri->hosts, config)) == BK_OK)
		return (&m->q.base);
	gate_close(&m->q.base);
	return (NULL);
}
