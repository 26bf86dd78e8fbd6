/*
 * frame_faults.c - injects faults between a connection's input queue and its owner.
 *
 * TCP neither drops, repeats nor reorders frames. However, a faulty or
 * multithreaded peer can have these effects, so the protocol must survive them.
 */
#include "loop/conn/conn.h"
#include "loop/conn/inq.h"
#include "loop/conn/scratch.h"
#include "t/sim/cluster/node_conn.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/uio.h>

typeof(bk_inq_read) __wrap_bk_inq_read, __real_bk_inq_read;
typeof(bk_inq_resume) __wrap_bk_inq_resume, __real_bk_inq_resume;
typeof(bk_inq_discard) __wrap_bk_inq_discard;

/* The delivery of the frames of one read. */
struct delivery {
	struct bk_conn *conn;
	struct tcp_socket *socket;
	bk_inq_frame_fn *frame;
	bool is_stopped;    /* The owner accepts no more frames for now. */
	struct bk_buf late; /* A payload to deliver after all others. */
};

/* All simulated processes share one thread, and a bookie can be suspended in the
 * middle of a delivery. Each read therefore gets its own buffer. */
static struct bk_scratch *scratch;

struct bk_scratch *
bk_scratch(void)
{
	return (scratch);
}

/* Print a frame that has arrived, if SIM_FRAMES is set in the environment. */
static void
trace(const struct tcp_socket *s, const uint8_t *payload, size_t len)
{
	static int is_enabled = -1;
	struct bk_response r = {0};
	struct bk_request req = {0};

	if (is_enabled == -1)
		is_enabled = getenv("SIM_FRAMES") != NULL;
	if (!is_enabled)
		return;
	if (s->is_client)
		(void)bk_response_decode(payload, len, &r);
	else if (bk_request_decode(payload, len, &req) == BK_OK)
		bk_response_to(&req, BK_OK, &r);
	printf("# %10.6f %s > %s: op %d, flags %#x, %" PRId64 ":%" PRId64
	       ", %zu bytes, %s\n",
	    (double)(sim_now(tcp_sim(s->host->net)) % (1000 * BK_SECOND)) / 1e9,
	    s->peer->host->name, s->host->name, (int)r.op, req.flags,
	    r.ledger_id, r.entry_id, len,
	    s->is_client ? bk_status_name(r.status) : "request");
}

static void
deliver_request(struct delivery *d, uint8_t *payload, size_t len)
{
	const struct listener *l = node_conn_listener(d->socket);
	struct bk_buf modified = {0};
	size_t queued = bk_conn_queued(d->conn);

	if (l->events->request != NULL)
		l->events->request(l->arg, d->socket->id,
		    (struct bk_bytes){payload, len}, &modified,
		    bk_conn_out(d->conn));
	if (bk_buf_len(&modified) > 0) {
		payload = bk_buf_head(&modified) + 4;
		len = bk_buf_len(&modified) - 4;
	}
	if (bk_conn_queued(d->conn) > queued)
		bk_conn_flush(d->conn);
	else
		d->is_stopped = !d->frame(d->conn, payload, len);
	bk_buf_fini(&modified);
}

static void
deliver(struct delivery *d, uint8_t *payload, size_t len)
{
	const struct listener *l = node_conn_listener(d->socket);

	trace(d->socket, payload, len);
	sim_mark(tcp_sim(l->host->net), len);
	if (!d->socket->is_client)
		deliver_request(d, payload, len);
	else if (l->events->arrived == NULL ||
	    l->events->arrived(l->arg, payload, len))
		d->is_stopped = !d->frame(d->conn, payload, len);
}

static void
deliver_late(struct delivery *d)
{
	if (bk_buf_len(&d->late) > 0 && !d->is_stopped)
		deliver(d, bk_buf_head(&d->late), bk_buf_len(&d->late));
	bk_buf_fini(&d->late);
}

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct delivery *d = arg;
	struct sim *sim = tcp_sim(d->socket->host->net);
	const struct sim_net_conditions *c =
	    sim_net_conditions(d->socket->host->net);
	bool is_repeated = sim_chance(sim, c->duplicate);
	bool is_late = sim_chance(sim, c->reorder);

	if (!d->socket->is_client && sim_chance(sim, c->reset))
		tcp_abort(d->socket->peer, ECONNRESET);
	if (is_repeated || is_late) {
		deliver_late(d);
		(void)bk_buf_put(&d->late, payload, len);
	}
	if (!is_late && !d->is_stopped && !sim_chance(sim, c->drop))
		deliver(d, payload, len);
	return (!d->is_stopped);
}

enum bk_inq_result
__wrap_bk_inq_read(struct bk_inq *q, int fd, bk_inq_frame_fn *frame, void *arg)
{
	struct delivery d = {.conn = arg,
	    .socket = node_conn_socket(fd),
	    .frame = frame};
	static struct bk_scratch *spare;
	struct bk_scratch *own =
	    spare != NULL ? spare : sim_checked(malloc(sizeof(*own)));
	enum bk_inq_result r;

	spare = NULL;
	scratch = own;
	r = __real_bk_inq_read(q, fd, on_frame, &d);
	deliver_late(&d);
	free(spare);
	spare = own;
	return (r);
}

enum bk_inq_result
__wrap_bk_inq_resume(struct bk_inq *q, bk_inq_frame_fn *frame, void *arg)
{
	struct delivery d = {.conn = arg,
	    .socket = node_conn_socket(bk_conn_fd(arg)),
	    .frame = frame};
	enum bk_inq_result r = __real_bk_inq_resume(q, on_frame, &d);

	deliver_late(&d);
	return (r);
}

enum bk_inq_result
__wrap_bk_inq_discard(int fd)
{
	uint8_t ignored[4096];
	const struct iovec v = {ignored, sizeof(ignored)};

	return (bk_inq_result_of(readv(fd, &v, 1)));
}
