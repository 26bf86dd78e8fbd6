/*
 * node_conn.c - implements lib/loop/conn/conn.h for connections between a node
 * and simulated client processes.
 *
 * A node is a simulated bookie process. It has one struct link for each client
 * process, created by that client's first frame and kept until the node ends.
 * If the link's connection is closed, the next frame opens a new one.
 */
#include "t/sim/cluster/node_conn.h"
#include "loop/conn/conn.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

int __wrap_getsockopt(int fd, int level, int name, void *value, socklen_t *len);
int __wrap_setsockopt(int fd, int level, int name, const void *value,
    socklen_t len);
int __wrap_getpeername(int fd, struct sockaddr *addr, socklen_t *len);

#define FIRST_FD (1 << 21)

struct inbound {
	STAILQ_ENTRY(inbound) link;
	size_t len;
	uint8_t bytes[];
};

struct link {
	LIST_ENTRY(link) link;
	struct links *links;
	uint64_t process;
	struct bk_conn *conn;
	STAILQ_HEAD(, inbound) inbox;
	struct loop_task arrivals;
};

struct links {
	struct bk_loop *loop;
	const struct links_events *events;
	void *arg;
	LIST_HEAD(, link) all;
};

struct bk_conn {
	struct link *link;
	const struct bk_conn_events *events;
	void *arg;
	struct bk_buf out;
	size_t out_high;
	bool paused;
	bool finishing;
	/*
	 * A call of send_out(), which transmits the frames in `out`, is already
	 * scheduled on the loop.
	 */
	bool is_due;
	struct loop_task end;
};

/* The client link whose connection the server is accepting. bk_conn_new() finds
 * the link here, because simulated connections have no real descriptor. */
static struct link *accepting;

struct links *
links_new(struct bk_loop *loop, const struct links_events *events, void *arg)
{
	struct links *ls = sim_checked(calloc(1, sizeof(*ls)));

	ls->loop = loop;
	ls->events = events;
	ls->arg = arg;
	return (ls);
}

static struct inbound *
inbox_next(struct link *l)
{
	struct inbound *in = STAILQ_FIRST(&l->inbox);

	if (in != NULL)
		STAILQ_REMOVE_HEAD(&l->inbox, link);
	return (in);
}

void
links_free(struct links *ls)
{
	struct link *l;
	struct inbound *in;

	while ((l = LIST_FIRST(&ls->all)) != NULL) {
		LIST_REMOVE(l, link);
		while ((in = inbox_next(l)) != NULL)
			free(in);
		node_loop_cancel(ls->loop, &l->arrivals);
		free(l);
	}
	free(ls);
}

/* Delivery of frames to the server. */

static void
deliver_frames(struct link *l)
{
	struct inbound *in;

	while (l->conn != NULL && !l->conn->paused && !l->conn->finishing &&
	    (in = inbox_next(l)) != NULL) {
		(void)l->conn->events->frame(l->conn->arg, in->bytes, in->len);
		free(in);
	}
	if (l->conn != NULL)
		l->conn->events->batch_end(l->conn->arg);
}

static void
arrivals(void *arg)
{
	struct link *l = arg;

	if (l->conn == NULL) {
		accepting = l;
		l->links->events->accept(l->links->arg, FIRST_FD);
		accepting = NULL;
	}
	deliver_frames(l);
}

static struct link *
link_of(struct links *ls, uint64_t process)
{
	struct link *l;

	LIST_FOREACH(l, &ls->all, link)
		if (l->process == process)
			return (l);
	l = sim_checked(calloc(1, sizeof(*l)));
	l->links = ls;
	l->process = process;
	STAILQ_INIT(&l->inbox);
	l->arrivals.fn = arrivals;
	l->arrivals.arg = l;
	LIST_INSERT_HEAD(&ls->all, l, link);
	return (l);
}

void
links_receive(struct links *ls, uint64_t process, struct bk_bytes payload)
{
	struct link *l = link_of(ls, process);
	struct inbound *in = sim_checked(malloc(sizeof(*in) + payload.len));

	in->len = payload.len;
	memcpy(in->bytes, payload.data, payload.len);
	STAILQ_INSERT_TAIL(&l->inbox, in, link);
	node_loop_post(ls->loop, &l->arrivals);
}

/* The connection functions that the server calls. */

static void
ended(void *arg)
{
	struct bk_conn *c = arg;

	c->link->conn = NULL;
	c->events->end(c->arg, BK_CONN_CLOSED, "closed");
}

struct bk_conn *
bk_conn_new(struct bk_loop *loop, int fd, const struct bk_conn_config *config,
    const struct bk_conn_events *events, void *arg)
{
	struct bk_conn *c = sim_checked(calloc(1, sizeof(*c)));

	(void)loop;
	(void)fd;
	c->link = accepting;
	c->link->conn = c;
	c->out_high = config->out_high;
	c->events = events;
	c->arg = arg;
	bk_buf_init(&c->out);
	c->end.fn = ended;
	c->end.arg = c;
	return (c);
}

static void
send_out(void *arg)
{
	struct bk_conn *c = arg;
	struct links *ls = c->link->links;
	bool was_full = bk_buf_len(&c->out) > c->out_high;
	size_t len;

	c->is_due = false;
	while (bk_buf_len(&c->out) > 0) {
		len = bk_be32_get(bk_buf_head(&c->out)) + 4;
		ls->events->send(ls->arg, c->link->process,
		    bk_buf_head(&c->out), len);
		bk_buf_consume(&c->out, len);
	}
	/* The server stops reading while much output is queued, and resumes on
	 * this event. */
	if (was_full && !c->finishing)
		c->events->drained(c->arg);
}

void
bk_conn_free(struct bk_conn *c)
{
	struct bk_loop *loop;

	if (c == NULL)
		return;
	loop = c->link->links->loop;
	if (c->link->conn == c)
		c->link->conn = NULL;
	bk_loop_later_cancel(loop, send_out, c);
	node_loop_cancel(loop, &c->end);
	bk_buf_fini(&c->out);
	free(c);
}

struct bk_buf *
bk_conn_out(struct bk_conn *c)
{
	return (&c->out);
}

void
bk_conn_flush(struct bk_conn *c)
{
	if (c->is_due)
		return;
	c->is_due = true;
	(void)bk_loop_later(c->link->links->loop, send_out, c);
}

void
bk_conn_push(struct bk_conn *c)
{
	bk_conn_flush(c);
}

size_t
bk_conn_queued(const struct bk_conn *c)
{
	return (bk_buf_len(&c->out));
}

int
bk_conn_out_ref(struct bk_conn *c, struct bk_bytes body,
    void (*release)(void *arg), void *arg)
{
	if (bk_buf_put(&c->out, body.data, body.len) == -1)
		return (-1);
	release(arg);
	return (0);
}

void
bk_conn_pause(struct bk_conn *c, bool pause)
{
	c->paused = pause;
	if (!pause)
		node_loop_post(c->link->links->loop, &c->link->arrivals);
}

void
bk_conn_finish(struct bk_conn *c)
{
	c->finishing = true;
	send_out(c);
	node_loop_post(c->link->links->loop, &c->end);
}

int
bk_conn_fd(const struct bk_conn *c)
{
	(void)c;
	return (FIRST_FD);
}

/* Every connection appears to be a TCP socket with an unknown peer address. */

int
__wrap_getsockopt(int fd, int level, int name, void *value, socklen_t *len)
{
	int domain = AF_INET;

	(void)fd;
	(void)level;
	(void)name;
	memcpy(value, &domain, sizeof(domain));
	*len = sizeof(domain);
	return (0);
}

int
__wrap_setsockopt(int fd, int level, int name, const void *value, socklen_t len)
{
	(void)fd;
	(void)level;
	(void)name;
	(void)value;
	(void)len;
	return (0);
}

int
__wrap_getpeername(int fd, struct sockaddr *addr, socklen_t *len)
{
	(void)fd;
	(void)addr;
	(void)len;
	errno = ENOTCONN;
	return (-1);
}

/* Simulated connections are neither encrypted nor authenticated. */
void
bk_conn_secure(struct bk_conn *conn, const struct bk_security *how)
{
	(void)conn;
	(void)how;
}

const char *
bk_conn_peer_name(const struct bk_conn *conn)
{
	(void)conn;
	return (NULL);
}

const uint8_t *
bk_conn_peer_key(const struct bk_conn *conn)
{
	(void)conn;
	return (NULL);
}
