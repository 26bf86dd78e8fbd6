/*
 * bookie_frames.c - fuzzes the bookie's server, from the socket to a fake
 * in-memory store and back, on several connections. Each request before the
 * first invalid frame must get one response. The responses must not depend on
 * how the input is split into writes.
 *
 * The input is a sequence of chunks. Each has a control byte that selects the
 * connection and the state of the store, a 16-bit length, and the data.
 */
#include "t/lib/fixtures/fakestore.h"

#include "base/log/log.h"
#include "bk-bookied/server/serve.h"
#include "wire/bookie/bookie_msg.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#define LIMIT (5 * BK_SECOND)
#define CONNS 4
/* The maximum number of chunks. Longer inputs only slow the fuzzer down. */
#define PIECES_MAX 64
#define REQUESTS_MAX 2000

/* Flags in the control byte. Its low two bits select the connection. */
enum {
	RECONNECT = 1 << 2, /* Reconnect before sending. */
	UNSYNCED = 1 << 3,  /* Do not complete the journal sync yet. */
	SLOW = 1 << 4,      /* Do not complete disk reads yet. */
	FULL = 1 << 5,      /* The store has no capacity for adds. */
	READONLY = 1 << 6,
	/*
	 * The ledgers are in limbo, meaning that the bookie may have lost
	 * entries.
	 */
	LIMBO = 1 << 7,
};

/* The client side of one connection. */
struct peer {
	int fd;
	bool ended; /* The bookie has closed the connection. */
	struct bk_buf sent, got;
};

/*
 * The state of one pass, in which the whole fuzzer input is sent to the server.
 */
struct pass {
	struct peer peers[CONNS];
	size_t step; /* Maximum number of bytes per write. */
	/*
	 * True if the responses may depend on timing, because a long poll
	 * waited or a socket buffer was full.
	 */
	bool timing_dependent;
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
moved(int64_t ledger_id, bool fenced, bool deleted)
{
	server_ledger_changed(server, ledger_id, fenced, deleted);
}

/* Functions for the client side of a connection. */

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
receive(struct peer *p)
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

/* Run the loop until pending work is done, then collect the responses. */
static void
run_loop(struct pass *c)
{
	for (int i = 0; i < 4; i++) {
		(void)bk_loop_run_until(loop, &never, bk_clock_now());
		c->timing_dependent |= server_polls(server) > 0;
	}
	for (int i = 0; i < CONNS; i++)
		receive(&c->peers[i]);
}

static void
send_chunk(struct pass *c, struct peer *p, const uint8_t *bytes, size_t len)
{
	size_t part;
	ssize_t n;

	for (; len > 0 && !p->ended; bytes += part, len -= part) {
		part = len < c->step ? len : c->step;
		n = send(p->fd, bytes, part, MSG_NOSIGNAL);
		if (n == -1) {
			c->timing_dependent |= errno == EAGAIN;
			return;
		}
		part = (size_t)n;
		require(bk_buf_put(&p->sent, bytes, part) == 0);
		run_loop(c);
	}
}

/* Functions that control the fake storage. */

static void
set_store_state(unsigned how)
{
	fake.full = (how & FULL) != 0;
	fake.slow = (how & SLOW) != 0;
	fake.readonly = (how & READONLY) != 0;
	fake.in_limbo = (how & LIMBO) != 0;
}

/*
 * Complete the pending storage operations, except those that the control flags
 * in `how` delay. Then let the server run.
 */
static void
catch_up(struct pass *c, unsigned how)
{
	if ((how & FULL) == 0)
		server_capacity(server);
	run_loop(c);
	if ((how & UNSYNCED) == 0) {
		fake.synced = fake.filling++;
		server_synced(server, fake.synced);
	}
	if ((how & SLOW) == 0)
		fake_reads_done();
	run_loop(c);
}

/* Functions that make one pass over the input. */

static void
begin(struct pass *c, size_t step)
{
	static const struct server_config config = {
	    .max_connections = 100,
	    .max_queued_bytes = SIZE_MAX,
	    .frame_timeout = LIMIT,
	    .write_timeout = LIMIT,
	};

	*c = (struct pass){.step = step};
	fake = (struct store){.filling = 1, .moved = moved};
	server = server_new(loop, &fake, &config);
	require(server != NULL);
	for (int i = 0; i < CONNS; i++)
		dial(&c->peers[i]);
}

static void
send_all(struct pass *c, const uint8_t *data, size_t size)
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
		if ((how & RECONNECT) != 0) {
			hang_up(p);
			dial(p);
		}
		set_store_state(how);
		send_chunk(c, p, data, len);
		catch_up(c, how);
		data += len;
	}
}

static bool
all_ended(const struct pass *c)
{
	for (int i = 0; i < CONNS; i++)
		if (!c->peers[i].ended)
			return (false);
	return (true);
}

/* Complete all pending requests and wait until every connection is closed. */
static void
end(struct pass *c)
{
	int64_t deadline = bk_clock_now() + LIMIT;

	set_store_state(0);
	do
		catch_up(c, 0);
	while (fake.nwaiting > 0);
	for (int i = 0; i < CONNS; i++)
		(void)shutdown(c->peers[i].fd, SHUT_WR);
	while (!all_ended(c) || server_connections(server)->n > 0) {
		require(bk_clock_now() < deadline);
		catch_up(c, 0);
	}
	run_loop(c); /* Let the server free the closed connections. */
	server_free(server);
	fake_fini();
}

/* Functions that check the responses. */

static void
stream(struct bk_cursor *r, const struct bk_buf *b)
{
	bool any = bk_buf_len(b) > 0;

	bk_cursor_init(r, any ? (const void *)bk_buf_head(b) : "",
	    bk_buf_len(b));
}

/* Get the payload of the next complete frame. Return false if there is none. */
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

/* Count the requests sent before the first frame that closes the connection. */
static size_t
count_requests(const struct peer *p, bool *has_poll)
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
count_responses(const struct peer *p)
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

/*
 * Check that every request got a response. The exception is a connection that
 * sent a long poll, which may still be waiting.
 */
static void
check_responses(const struct peer *p)
{
	bool has_poll = false;
	size_t requests = count_requests(p, &has_poll),
	       responses = count_responses(p);

	require(responses == requests || (has_poll && responses < requests));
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
	struct pass whole, parts;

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
		check_responses(&whole.peers[i]);
		check_responses(&parts.peers[i]);
		if (!whole.timing_dependent && !parts.timing_dependent)
			same(&whole.peers[i], &parts.peers[i]);
		hang_up(&whole.peers[i]);
		hang_up(&parts.peers[i]);
	}
	return (0);
}
