/* meta_zk.c - open and close the ZooKeeper backend of the metadata store. */
#include "meta/zk/meta_zk.h"

#include "meta/store/meta_stores.h"
#include "meta/zk/zk_auth.h"

#include <bsd/string.h>
#include <stdlib.h>
#include <sys/socket.h>

#define SESSION_DEFAULT (10 * BK_SECOND)
#define SESSION_MIN BK_SECOND
/* ZooKeeper logs a stack trace for a client that does not await the end of its session.
 * A shorter round trip is not worth that. */
#define LONG_LINK (15 * BK_MS)
#define SESSION_MAX (600 * BK_SECOND)

static struct meta_zk *
to_zk(struct bk_meta *m)
{
	return ((struct meta_zk *)m);
}

void
bk_zk_deliver_events(struct meta_zk *m)
{
	bk_meta_enter(&m->q);
	while (!m->q.closed && bk_watches_deliver(&m->watches))
		continue;
	bk_meta_leave(&m->q);
}

/* Set how long a newly queued call may wait for a connection: normally one
 * session timeout. If the deadline for the first connection to ZooKeeper is
 * later than that, let the call wait until one second after that deadline. */
static void
on_enqueued(struct bk_meta_queue *q, struct bk_meta_call *call)
{
	struct meta_zk *m = (struct meta_zk *)q;
	int64_t now = bk_clock_now();

	call->serial = ++m->serial;
	m->queued_at = now;
	call->deadline = now + m->session_timeout;
	if (m->connect_deadline != BK_FOREVER &&
	    call->deadline < m->connect_deadline)
		call->deadline = m->connect_deadline + BK_SECOND;
	bk_zk_schedule(m);
}

static void
forget_watch(struct bk_meta_calls *calls, bk_watch_cb *fn, const void *arg)
{
	struct bk_meta_call *call;

	STAILQ_FOREACH(call, calls, next) {
		if (call->watch.fn == fn && call->watch.arg == arg)
			call->watch = BK_NO_WATCH;
	}
}

static void
zk_unwatch(struct bk_meta *base, bk_watch_cb *fn, void *arg)
{
	struct meta_zk *m = to_zk(base);

	bk_watches_retire(&m->watches, fn, arg);
	forget_watch(&m->q.calls, fn, arg);
	forget_watch(&m->resend, fn, arg);
	forget_watch(&m->in_flight, fn, arg);
}

static uint64_t
zk_session(struct bk_meta *m)
{
	return (to_zk(m)->session);
}

/* Free the backend. This never runs inside a callback of the ZooKeeper client,
 * so the client can be closed here. Closing the client runs the completion
 * callbacks of the requests in flight, and those callbacks free each struct
 * bk_meta_call. */
static void
destroy(struct bk_meta_queue *q)
{
	struct meta_zk *m = (struct meta_zk *)q;

	bk_zk_close_client(m);
	bk_zk_link_fini(m);
	bk_zk_auth_free(m->auth);
	bk_zk_parent_fini(&m->parent);
	free(m);
}

static void
cancel_in_flight(struct meta_zk *m)
{
	static const struct bk_meta_reply nothing;
	struct bk_meta_call *call;
	bk_meta_cb *cb;

	STAILQ_FOREACH(call, &m->in_flight, next) {
		cb = call->cb;
		call->cb = NULL;
		if (cb != NULL)
			cb(call->arg, BK_ECANCELED, &nothing);
	}
}

/* Return whether other clients could notice that the session has not ended yet. */
static bool
must_await_end(const struct meta_zk *m)
{
	const struct bk_meta_call *call;

	STAILQ_FOREACH(call, &m->in_flight, next) {
		if (!bk_meta_call_reads(call))
			return (true);
	}
	return (m->ephemerals.bytes > 0 || m->lost_write);
}

static void
zk_close(struct bk_meta *base)
{
	struct meta_zk *m = to_zk(base);

	bk_meta_enter(&m->q);
	m->q.closed = true;
	/* The client asks the server to end the session, and then waits until the socket is
	 * readable. From a callback, it would first take the shutdown for a lost connection. */
	if (m->fd != NULL && m->in_client == 0 && m->round_trip >= LONG_LINK &&
	    !must_await_end(m))
		(void)shutdown(m->dup, SHUT_RD);
	bk_zk_stop(m);
	bk_watches_fini(&m->watches);
	bk_zk_ephemerals_clear(&m->ephemerals);
	bk_pauses_cancel(&m->q.pauses);
	cancel_in_flight(m);
	bk_meta_calls_fail(&m->resend, BK_ECANCELED);
	bk_meta_calls_fail(&m->q.calls, BK_ECANCELED);
	bk_meta_leave(&m->q);
}

static const struct bk_meta_ops ops = {
    .close = zk_close,
    .create = bk_meta_queue_create,
    .get = bk_meta_queue_get,
    .exists = bk_meta_queue_exists,
    .set = bk_meta_queue_set,
    .remove = bk_meta_queue_remove,
    .children = bk_meta_queue_children,
    .multi = bk_meta_queue_multi,
    .sync = bk_meta_queue_sync,
    .get_acl = bk_meta_queue_get_acl,
    .set_acl = bk_meta_queue_set_acl,
    .unwatch = zk_unwatch,
    .session = zk_session,
    .pause = bk_meta_queue_pause,
    .now = bk_meta_queue_now,
};

static int64_t
session_timeout(const struct bk_meta_config *config)
{
	int64_t timeout = config->session_timeout;

	if (timeout == 0)
		timeout = SESSION_DEFAULT;
	if (timeout < SESSION_MIN)
		timeout = SESSION_MIN;
	return (timeout < SESSION_MAX ? timeout : SESSION_MAX);
}

static int64_t
connect_deadline(const struct bk_meta_config *config)
{
	int64_t now = bk_clock_now(), timeout = config->connect_timeout;

	if (timeout == 0)
		timeout = BK_META_TIMEOUT;
	return (timeout < BK_FOREVER - now ? now + timeout : BK_FOREVER);
}

struct bk_meta *
bk_meta_zk_open(struct bk_loop *loop, const struct bk_cluster_uri *uri,
    const struct bk_meta_config *config, enum bk_status *status,
    const char **why)
{
	struct meta_zk *m;

	*status = BK_ENOMEM;
	*why = "out of memory";
	m = calloc(1, sizeof(*m));
	if (m == NULL)
		return (NULL);
	bk_meta_queue_init(&m->q, loop);
	m->q.base.ops = &ops;
	m->q.base.kind = "zookeeper";
	m->q.on_enqueued = on_enqueued;
	m->q.destroy = destroy;
	m->link = config->link;
	m->ending_fd = -1;
	m->is_gate = config->accepts_any_cluster || config->link != NULL;
	m->session_timeout = m->lease = session_timeout(config);
	m->connect_deadline = connect_deadline(config);
	if (config->connect_timeout == 0 ||
	    config->connect_timeout == BK_META_TIMEOUT)
		m->election_grace = BK_META_ELECTION_GRACE;
	(void)strlcpy(m->root, uri->root, sizeof(m->root));
	STAILQ_INIT(&m->resend);
	STAILQ_INIT(&m->in_flight);
	bk_watches_init(&m->watches);
	if (config->auth_file != NULL) {
		m->auth = bk_zk_auth_read(config->auth_file,
		    config->more_auth_files, status, why);
		if (m->auth == NULL) {
			zk_close(&m->q.base);
			return (NULL);
		}
	}
	*status = bk_zk_start(m, uri->hosts);
	if (*status != BK_OK) {
		zk_close(&m->q.base);
		return (NULL);
	}
	return (&m->q.base);
}
