/*
 * conn_end.c - how a connection ends: finished, refused, left, stalled, and what
 * still arrives then.
 */
#include "t/lib/fixtures/conn_side.h"

static void
finishing(struct bk_loop *loop)
{
	static uint8_t body[BIG];
	struct bk_buf got;
	struct side s;

	side_open(&s, loop, 0);
	bk_buf_init(&got);
	(void)bk_buf_put(bk_conn_out(s.conn), body, BIG);
	is_int(bk_conn_queued(s.conn), BIG, "output is counted");
	bk_conn_finish(s.conn);
	feed(&s, "unread input", 12);
	ok(!s.ended, "finishing waits for its output");
	read_all(&s, &got);
	is_int(s.error, 0, "the peer sees an end, no reset");
	is_int(bk_buf_len(&got), BIG, "and all of the output");
	(void)shutdown(s.peer, SHUT_WR);
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_CLOSED, "then it is closed");
	is_int(s.ends, 1, "told once");
	is_int(bk_conn_fd(s.conn), -1, "the descriptor is gone");
	is_int(s.frames, 0, "input after finish is thrown away");
	bk_conn_finish(s.conn);
	bk_conn_flush(s.conn);
	bk_conn_pause(s.conn, true);
	run_briefly(&s);
	is_int(s.ends, 1, "later calls do nothing");
	bk_buf_fini(&got);
	side_fini(&s);
}

static void
lingering(struct bk_loop *loop)
{
	struct side s;

	side_open(&s, loop, 0);
	bk_conn_finish(s.conn);
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_CLOSED, "a peer that stays is not waited for");
	side_fini(&s);
}

static void
refusing(struct bk_loop *loop)
{
	struct bk_buf frames = some_frames(5, 3);
	struct bk_buf got;
	struct side s;

	side_open(&s, loop, 0);
	bk_buf_init(&got);
	s.echo = true;
	s.stop_at = 3;
	feed(&s, bk_buf_head(&frames), bk_buf_len(&frames));
	read_all(&s, &got);
	is_int(s.frames, 3, "a frame refused is the last one");
	is_int(bk_buf_len(&got), 4 + 7 + 10, "what was answered arrives");
	side_fini(&s);
	bk_buf_fini(&got);
	bk_buf_fini(&frames);
}

static void
half_closing(struct bk_loop *loop)
{
	struct bk_buf frames = some_frames(5, 3);
	struct bk_buf got;
	struct side s;

	side_open(&s, loop, 0);
	bk_buf_init(&got);
	s.echo = true;
	feed(&s, bk_buf_head(&frames), bk_buf_len(&frames));
	(void)shutdown(s.peer, SHUT_WR);
	read_all(&s, &got);
	ok(same(&got, &frames), "answers reach a peer that closed one half");
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_EOF, "which is an end of input");
	is_str(s.what, "connection closed by the peer", "said in words");
	side_fini(&s);
	bk_buf_fini(&got);
	bk_buf_fini(&frames);
}

/* The owner has something to say when input is over. */
static void
kept(struct bk_loop *loop, const char *input, size_t len, bool close_half,
    enum bk_conn_end why)
{
	struct bk_buf got;
	struct side s;

	side_open(&s, loop, 0);
	bk_buf_init(&got);
	s.keeps = true;
	feed(&s, input, len);
	if (close_half)
		(void)shutdown(s.peer, SHUT_WR);
	run_until(&s, s.input_ends > 0);
	run_briefly(&s);
	ok(s.input_ends == 1 && s.why == why && !s.ended, "input is over: %d",
	    why);
	(void)bk_buf_put(bk_conn_out(s.conn), "late", 4);
	bk_conn_finish(s.conn);
	read_all(&s, &got);
	ok(bk_buf_len(&got) == 4 && s.error == 0, "a late answer arrives");
	(void)shutdown(s.peer, SHUT_WR);
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_CLOSED, "then it is closed");
	bk_buf_fini(&got);
	side_fini(&s);
}

static void
peer_leaves(struct bk_loop *loop)
{
	struct bk_buf frames = some_frames(5, 3);
	struct side s;

	side_open(&s, loop, 0);
	feed(&s, "\0\0\0\11half", 8);
	(void)close(s.peer);
	s.peer = -1;
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_EOF, "an end within a frame");
	is_str(s.what,
	    "the peer closed the connection in the middle of a frame",
	    "is named");
	side_fini(&s);

	/* The write fails while input is still there. */
	side_open(&s, loop, 0);
	(void)bk_buf_put(bk_conn_out(s.conn), "x", 1);
	bk_conn_flush(s.conn);
	(void)send(s.peer, bk_buf_head(&frames), bk_buf_len(&frames), 0);
	(void)close(s.peer);
	s.peer = -1;
	run_until(&s, s.ended);
	is_int(s.frames, 5, "the last words of a peer that left are heard");
	side_fini(&s);
	bk_buf_fini(&frames);
}

static void
stalls(struct bk_loop *loop)
{
	static uint8_t body[4 * BIG];
	struct side s;

	side_open(&s, loop, 5 * BK_MS);
	feed(&s, "\0\0\0\1a\0\0", 7);
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_STALLED, "half a frame ends the connection");
	side_fini(&s);

	side_open(&s, loop, 5 * BK_MS);
	(void)bk_conn_out_ref(s.conn, (struct bk_bytes){body, sizeof(body)},
	    NULL, NULL);
	bk_conn_flush(s.conn);
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_STALLED, "so does output nobody takes");
	side_fini(&s);
}

static void
refused(struct bk_loop *loop)
{
	struct sockaddr_in sin = {.sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
	    .sin_port = htons(1)};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	struct side s;

	side_init(&s, loop);
	(void)connect(fd, (struct sockaddr *)&sin, sizeof(sin));
	s.conn = bk_conn_new(loop, fd, true, &s.config, &events, &s);
	run_until(&s, s.ended);
	ok(s.why == BK_CONN_ERROR && s.error == ECONNREFUSED,
	    "a connection refused is told with its errno");
	side_fini(&s);
}

int
main(void)
{
	struct bk_loop *loop = bk_loop_new();

	finishing(loop);
	lingering(loop);
	refusing(loop);
	half_closing(loop);
	kept(loop, "\0\0\0\1a", 5, true, BK_CONN_EOF);
	kept(loop, "\0\0\0\1a\377\377\377\377more", 13, false,
	    BK_CONN_OVERSIZE);
	peer_leaves(loop);
	stalls(loop);
	refused(loop);
	bk_loop_free(loop);
	return (tap_done());
}
