/*
 * bookie_frames.c - any bytes, in any pieces, on several connections of one
 * bookie: the whole way from the socket to the store and back, over a store in
 * memory. What is answered is one frame for each request, up to the first bytes
 * that are none; and the same bytes in smaller pieces are answered the same.
 *
 * The input is a list of pieces: a byte that says on which connection it goes
 * and what the store is like meanwhile, its length in two bytes, its bytes.
 */
#include "t/lib/fixtures/fakestore.h"

#include "base/log.h"
#include "bk-bookied/server/serve.h"
#include "wire/bookie_msg.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#define LIMIT (5 * BK_SECOND)
#define CONNS 4
#define PIECES_MAX 64 /* a longer input adds nothing but time */
#define REQUESTS_MAX 2000

/* The first byte of a piece: two bits of the connection, and these. */
enum {
	ANEW = 1 << 2,     /* hang up first, and dial again */
	UNSYNCED = 1 << 3, /* the disk takes longer than the piece */
	SLOW = 1 << 4,     /* and so do reads */
	FULL = 1 << 5,     /* no room for adds */
	READONLY = 1 << 6,
	DOUBT = 1 << 7, /* what is not found may be missing */
};

/* One connection, as its peer sees it. */
struct peer {
	int fd;
	bool ended; /* the bookie closed */
	struct bk_buf sent, got;
};

/* One course of the whole input. */
struct course {
	struct peer peers[CONNS];
	size_t step;  /* pieces are sent in parts of this many bytes */
	bool is_free; /* something else than the input had a say, too: time, as
	                 a poll waited; room in a socket */
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const bool never;
static struct bk_loop *loop;
static struct server *server;

static void
require(bool holds)
{
	if (!holds)
		abort();
}

static void
moved(int64_t ledger_id, bool fenced, bool gone)
{
	server_ledger_changed(server, ledger_id, fenced, gone);
}

/* Peers. */

static void
dial(struct peer *p)
{
	int ends[2];

	require(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
	require(bk_conn_set_adopt(server_connections(server), ends[1]) == 0);
	p->fd = ends[0];
	p->ended = false;
	bk_buf_init(&p->sent);
	bk_buf_init(&p->got);
}

static void
hang_up(struct peer *p)
{
	(void)close(p->fd);
	bk_buf_fini(&p->sent);
	bk_buf_fini(&p->got);
}

static void
hear(struct peer *p)
{
	static uint8_t bytes[65536];
	ssize_t n = 1;

	while (!p->ended && n > 0) {
		n = recv(p->fd, bytes, sizeof(bytes), 0);
		if (n > 0)
			require(bk_buf_put(&p->got, bytes, (size_t)n) == 0);
		else
			p->ended = n == 0 || errno != EAGAIN;
	}
}

/* Turns of the loop until what is at hand is done. */
static void
turns(struct course *c)
{
	for (int i = 0; i < 4; i++) {
		(void)bk_loop_run_until(loop, &never, bk_clock_now());
		c->is_free |= server_polls(server) > 0;
	}
	for (int i = 0; i < CONNS; i++)
		hear(&c->peers[i]);
}

static void
say(struct course *c, struct peer *p, const uint8_t *bytes, size_t len)
{
	size_t part;
	ssize_t n;

	for (; len > 0 && !p->ended; bytes += part, len -= part) {
		part = len < c->step ? len : c->step;
		n = send(p->fd, bytes, part, MSG_NOSIGNAL);
		if (n == -1) {
			c->is_free |= errno == EAGAIN;
			return;
		}
		part = (size_t)n;
		require(bk_buf_put(&p->sent, bytes, part) == 0);
		turns(c);
	}
}

/* The store. */

static void
be(unsigned how)
{
	fake.full = (how & FULL) != 0;
	fake.slow = (how & SLOW) != 0;
	fake.readonly = (how & READONLY) != 0;
	fake.in_limbo = (how & DOUBT) != 0;
}

/* What waited for the store is done, and what that leads to. */
static void
catch_up(struct course *c, unsigned how)
{
	if ((how & FULL) == 0)
		server_capacity(server);
	turns(c);
	if ((how & UNSYNCED) == 0) {
		fake.synced = fake.filling++;
		server_synced(server, fake.synced);
	}
	if ((how & SLOW) == 0)
		fake_reads_done();
	turns(c);
}

/* Courses. */

static void
begin(struct course *c, size_t step)
{
	static const struct server_config config = {
	    .max_connections = 100,
	    .max_queued_bytes = SIZE_MAX,
	    .frame_timeout = LIMIT,
	    .write_timeout = LIMIT,
	};

	*c = (struct course){.step = step};
	fake = (struct store){.filling = 1, .moved = moved};
	server = server_new(loop, &fake, &config);
	require(server != NULL);
	for (int i = 0; i < CONNS; i++)
		dial(&c->peers[i]);
}

static void
send_all(struct course *c, const uint8_t *data, size_t size)
{
	const uint8_t *end = data + size;
	struct peer *p;
	unsigned how;
	size_t len;

	for (int i = 0; i < PIECES_MAX && end - data >= 3; i++) {
		how = data[0];
		len = (size_t)(data[1] << 8 | data[2]);
		data += 3;
		if (len > (size_t)(end - data))
			len = (size_t)(end - data);
		p = &c->peers[how % CONNS];
		if ((how & ANEW) != 0) {
			hang_up(p);
			dial(p);
		}
		be(how);
		say(c, p, data, len);
		catch_up(c, how);
		data += len;
	}
}

static bool
all_ended(const struct course *c)
{
	for (int i = 0; i < CONNS; i++)
		if (!c->peers[i].ended)
			return (false);
	return (true);
}

/* Nothing more will be sent: the rest is answered, and all come to an end. */
static void
end(struct course *c)
{
	int64_t deadline = bk_clock_now() + LIMIT;

	be(0);
	do
		catch_up(c, 0);
	while (fake.nwaiting > 0);
	for (int i = 0; i < CONNS; i++)
		(void)shutdown(c->peers[i].fd, SHUT_WR);
	while (!all_ended(c) || server_connections(server)->n > 0) {
		require(bk_clock_now() < deadline);
		catch_up(c, 0);
	}
	turns(c); /* the gone are freed */
	server_free(server);
	fake_fini();
}

/* Judging. */

static void
stream(struct bk_cursor *r, const struct bk_buf *b)
{
	bool any = bk_buf_len(b) > 0;

	bk_cursor_init(r, any ? (const void *)bk_buf_head(b) : "",
	    bk_buf_len(b));
}

/* The next frame of a stream, without its length; false at its end. */
static bool
next_frame(struct bk_cursor *r, struct bk_bytes *payload)
{
	uint32_t len;

	if (bk_cursor_left(r) < 4)
		return (false);
	len = bk_be32_get(r->p);
	if (len > bk_cursor_left(r) - 4)
		return (false);
	(void)bk_cursor_u32(r);
	*payload = bk_cursor_bytes(r, len);
	return (true);
}

/* How many of the frames sent are requests, before one that ends the
 * connection. */
static size_t
requests_of(const struct peer *p, bool *has_poll)
{
	struct bk_request req;
	struct bk_bytes payload;
	enum bk_status status;
	struct bk_cursor r;
	size_t n = 0;

	stream(&r, &p->sent);
	while (next_frame(&r, &payload)) {
		status = bk_request_decode(payload.data, payload.len, &req);
		if (status == BK_EPROTO || req.op == BK_OP_UNSUPPORTED)
			break;
		*has_poll |= (req.flags & BK_REQ_PREVIOUS_LAC) != 0;
		n++;
	}
	return (n);
}

static size_t
answers_of(const struct peer *p)
{
	struct bk_response resp;
	struct bk_bytes payload;
	struct bk_cursor r;
	size_t n = 0;

	stream(&r, &p->got);
	for (; next_frame(&r, &payload); n++)
		require(bk_response_decode(payload.data, payload.len, &resp) ==
			BK_OK ||
		    payload.data[0] > 2);
	require(bk_cursor_left(&r) == 0);
	return (n);
}

/* Every request has its answer; only a poll may have been given up. */
static void
judge(const struct peer *p)
{
	bool has_poll = false;
	size_t requests = requests_of(p, &has_poll), answers = answers_of(p);

	require(answers == requests || (has_poll && answers < requests));
}

static void
same(const struct peer *a, const struct peer *b)
{
	size_t len = bk_buf_len(&a->got);

	require(len == bk_buf_len(&b->got));
	require(len == 0 ||
	    memcmp(bk_buf_head(&a->got), bk_buf_head(&b->got), len) == 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct course whole, parts;

	if (loop == NULL) {
		bk_log_init("bookie_frames", BK_LOG_ERROR, true);
		loop = bk_loop_new();
		require(loop != NULL);
	}
	begin(&whole, SIZE_MAX);
	send_all(&whole, data, size);
	end(&whole);
	begin(&parts, 1 + size % 61);
	send_all(&parts, data, size);
	end(&parts);
	for (int i = 0; i < CONNS; i++) {
		judge(&whole.peers[i]);
		judge(&parts.peers[i]);
		if (!whole.is_free && !parts.is_free)
			same(&whole.peers[i], &parts.peers[i]);
		hang_up(&whole.peers[i]);
		hang_up(&parts.peers[i]);
	}
	return (0);
}
