/*
 * conn_end.c - tests the ways in which a connection ends, and which data still
 * arrives.
 */
#include "t/lib/fixtures/conn_side.h"

static void
test_finish(struct bk_loop *loop)
{
	static uint8_t body[BIG];
	struct bk_buf got;
	struct side s;

	tap_case(
	    "bk_conn_finish() flushes the output and reports the end once");
	side_open(&s, loop, 0);
	bk_buf_init(&got);
	(void)bk_buf_put(bk_conn_out(s.conn), body, BIG);
	is_int(bk_conn_queued(s.conn), BIG, "output is counted");
	bk_conn_finish(s.conn);
	feed(&s, "unread input", 12);
	ok(!s.ended, "finishing waits for its output");
	read_all(&s, &got);
	is_int(s.error, 0, "the peer sees EOF, not a reset");
	is_int(bk_buf_len(&got), BIG, "the peer receives all output");
	(void)shutdown(s.peer, SHUT_WR);
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_CLOSED, "the reason is BK_CONN_CLOSED");
	is_int(s.ends, 1, "end is called once");
	is_int(bk_conn_fd(s.conn), -1, "the socket is closed");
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
test_linger(struct bk_loop *loop)
{
	struct side s;

	tap_case("a graceful close completes even if the peer stays open");
	side_open(&s, loop, 0);
	bk_conn_finish(s.conn);
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_CLOSED, "the connection closes after lingering");
	side_fini(&s);
}

static void
test_rejected_frame(struct bk_loop *loop)
{
	struct bk_buf frames = some_frames(5, 3);
	struct bk_buf got;
	struct side s;

	tap_case("the frame callback can end the connection");
	side_open(&s, loop, 0);
	bk_buf_init(&got);
	s.echo = true;
	s.stop_at = 3;
	feed(&s, bk_buf_head(&frames), bk_buf_len(&frames));
	read_all(&s, &got);
	is_int(s.frames, 3, "no frame follows the rejected one");
	is_int(bk_buf_len(&got), 4 + 7 + 10, "earlier responses arrive");
	side_fini(&s);
	bk_buf_fini(&got);
	bk_buf_fini(&frames);
}

static void
test_half_close(struct bk_loop *loop)
{
	struct bk_buf frames = some_frames(5, 3);
	struct bk_buf got;
	struct side s;

	tap_case(
	    "a peer that closes its sending side still gets its responses");
	side_open(&s, loop, 0);
	bk_buf_init(&got);
	s.echo = true;
	feed(&s, bk_buf_head(&frames), bk_buf_len(&frames));
	(void)shutdown(s.peer, SHUT_WR);
	read_all(&s, &got);
	ok(same(&got, &frames), "all responses arrive");
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_EOF, "the reason is BK_CONN_EOF");
	is_str(s.what, "connection closed by the peer", "the message");
	side_fini(&s);
	bk_buf_fini(&got);
	bk_buf_fini(&frames);
}

/* Check that a response can still be sent after the input has ended, if the
 * input_over callback returns true to keep the connection open. */
static void
test_output_after_input(struct bk_loop *loop, const char *input, size_t len,
    bool close_half, enum bk_conn_end why)
{
	struct bk_buf got;
	struct side s;

	tap_case("the owner can still send after %s",
	    close_half ? "EOF" : "an oversized frame");
	side_open(&s, loop, 0);
	bk_buf_init(&got);
	s.keeps = true;
	feed(&s, input, len);
	if (close_half)
		(void)shutdown(s.peer, SHUT_WR);
	run_until(&s, s.input_ends > 0);
	run_briefly(&s);
	ok(s.input_ends == 1 && s.why == why && !s.ended,
	    "input_over is called with reason %d", why);
	(void)bk_buf_put(bk_conn_out(s.conn), "late", 4);
	bk_conn_finish(s.conn);
	read_all(&s, &got);
	ok(bk_buf_len(&got) == 4 && s.error == 0, "a late response arrives");
	(void)shutdown(s.peer, SHUT_WR);
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_CLOSED, "the reason is BK_CONN_CLOSED");
	bk_buf_fini(&got);
	side_fini(&s);
}

static void
test_peer_closes(struct bk_loop *loop)
{
	struct bk_buf frames = some_frames(5, 3);
	struct side s;

	tap_case("EOF in the middle of a frame is reported");
	side_open(&s, loop, 0);
	feed(&s, "\0\0\0\11half", 8);
	(void)close(s.peer);
	s.peer = -1;
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_EOF, "the reason is BK_CONN_EOF");
	is_str(s.what,
	    "the peer closed the connection in the middle of a frame",
	    "the message");
	side_fini(&s);

	tap_case("frames received before a write error are delivered");
	/* A write fails while frames from the peer are still unread. */
	side_open(&s, loop, 0);
	(void)bk_buf_put(bk_conn_out(s.conn), "x", 1);
	bk_conn_flush(s.conn);
	(void)send(s.peer, bk_buf_head(&frames), bk_buf_len(&frames), 0);
	(void)close(s.peer);
	s.peer = -1;
	run_until(&s, s.ended);
	is_int(s.frames, 5, "number of frames delivered");
	side_fini(&s);
	bk_buf_fini(&frames);
}

static void
test_stall(struct bk_loop *loop)
{
	static uint8_t body[4 * BIG];
	struct side s;

	tap_case("stalled input or output ends the connection");
	side_open(&s, loop, 5 * BK_MS);
	feed(&s, "\0\0\0\1a\0\0", 7);
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_STALLED, "an incomplete frame times out");
	side_fini(&s);

	side_open(&s, loop, 5 * BK_MS);
	(void)bk_conn_out_ref(s.conn, (struct bk_bytes){body, sizeof(body)},
	    NULL, NULL);
	bk_conn_flush(s.conn);
	run_until(&s, s.ended);
	is_int(s.why, BK_CONN_STALLED, "unread output times out");
	side_fini(&s);
}

int
main(void)
{
	struct bk_loop *loop = bk_loop_new();

	test_finish(loop);
	test_linger(loop);
	test_rejected_frame(loop);
	test_half_close(loop);
	test_output_after_input(loop, "\0\0\0\1a", 5, true, BK_CONN_EOF);
	test_output_after_input(loop, "\0\0\0\1a\377\377\377\377more", 13,
	    false, BK_CONN_OVERSIZE);
	test_peer_closes(loop);
	test_stall(loop);
	bk_loop_free(loop);
	return (tap_done());
}
