/* conn.c - tests reading and writing frames on a connection. */
#include "t/lib/fixtures/conn_side.h"

static void
test_fragmented_input(struct bk_loop *loop)
{
	static const size_t sizes[] = {1, 2, 3, 5, 1000, 1 << 20};
	struct bk_buf frames = some_frames(40, 7);
	struct bk_buf want = payloads(&frames);
	struct side s;
	size_t n;

	tap_case("frames are reassembled from fragmented input");
	for (size_t k = 0; k < sizeof(sizes) / sizeof(sizes[0]); k++) {
		side_open(&s, loop, 0);
		for (size_t at = 0; at < bk_buf_len(&frames); at += n) {
			n = bk_buf_len(&frames) - at;
			if (n > sizes[k])
				n = sizes[k];
			feed(&s, bk_buf_head(&frames) + at, n);
		}
		run_until(&s, s.frames == 40);
		ok(s.frames == 40 && same(&s.got, &want),
		    "frames arrive intact in pieces of %zu bytes", sizes[k]);
		side_fini(&s);
	}
	bk_buf_fini(&frames);
	bk_buf_fini(&want);
}

static void
test_large_frames(struct bk_loop *loop)
{
	struct bk_buf frames = some_frames(4, 233333);
	struct bk_buf want = payloads(&frames);
	struct side s;

	tap_case("frames larger than one read arrive intact");
	side_open(&s, loop, 0);
	feed(&s, bk_buf_head(&frames), bk_buf_len(&frames));
	run_until(&s, s.frames == 4);
	ok(s.frames == 4 && same(&s.got, &want), "all frames arrive intact");
	ok(s.batches <= s.frames, "batch_end is called at most once per frame");
	side_fini(&s);
	bk_buf_fini(&frames);
	bk_buf_fini(&want);
}

static void
test_pause(struct bk_loop *loop)
{
	struct bk_buf frames = some_frames(10, 3);
	struct bk_buf want = payloads(&frames);
	struct side s;

	tap_case("pausing stops the delivery of frames and loses none");
	side_open(&s, loop, 0);
	s.pause_at = 4;
	feed(&s, bk_buf_head(&frames), bk_buf_len(&frames));
	run_until(&s, s.frames == 4);
	run_briefly(&s);
	is_int(s.frames, 4, "no frame is delivered during the pause");
	s.pause_at = 7;
	bk_conn_pause(s.conn, false);
	is_int(s.frames, 4, "resuming does not deliver frames synchronously");
	run_until(&s, s.frames == 7);
	run_briefly(&s);
	is_int(s.frames, 7, "a second pause stops the buffered frames too");
	bk_conn_pause(s.conn, false);
	run_until(&s, s.frames == 10);
	ok(same(&s.got, &want), "nothing is lost");
	feed(&s, bk_buf_head(&frames), bk_buf_len(&frames));
	run_until(&s, s.frames == 20);
	is_int(s.frames, 20, "reading continues afterwards");
	side_fini(&s);
	bk_buf_fini(&frames);
	bk_buf_fini(&want);
}

static void
test_extra_reads(struct bk_loop *loop)
{
	/* These frames need two reads, and fit into the socket's buffer. */
	struct bk_buf frames = some_frames(100, 30);
	struct bk_buf want = payloads(&frames);
	struct side s;

	tap_case("extra reads happen in one iteration, but not during a pause");
	for (unsigned pause_at = 0; pause_at <= 4; pause_at += 4) {
		side_open(&s, loop, 0);
		s.config.extra_reads = 3;
		s.pause_at = pause_at;
		is_int(write(s.peer, bk_buf_head(&frames), bk_buf_len(&frames)),
		    bk_buf_len(&frames), "the peer sends all frames");
		run_once(&s);
		is_int(s.frames, pause_at > 0 ? pause_at : 100,
		    "one iteration delivers the frames up to a pause");
		bk_conn_pause(s.conn, false);
		run_until(&s, s.frames == 100);
		ok(same(&s.got, &want), "nothing is lost");
		side_fini(&s);
	}
	bk_buf_fini(&frames);
	bk_buf_fini(&want);
}

static void
test_invalid_prefix(struct bk_loop *loop)
{
	static const struct {
		const char *bytes;
		size_t len;
		enum bk_conn_end why;
		const char *what;
	} bad[] = {
	    {"\0\x0f\xff\xfd", 4, BK_CONN_OVERSIZE,
		"the peer announced an oversized frame of 1048573 "
		"bytes"},
	    {"\xff\xff\xff\xff", 4, BK_CONN_OVERSIZE,
		"the peer announced an oversized frame of 4294967295 "
		"bytes; for large ledger entries, raise the setting "
		"max-frame-size"},
	    {"GET / HTTP/1.1\r\n", 16, BK_CONN_OVERSIZE,
		"wrong protocol: the peer uses HTTP"},
	    {"HTTP/1.1 400 \r\n", 15, BK_CONN_OVERSIZE,
		"wrong protocol: the peer uses HTTP"},
	    {"\x16\x03\x01\x02\x00\x01", 6, BK_CONN_TLS,
		"wrong protocol: the peer uses TLS without START_TLS"},
	    {"\x15\x03\x03\x00\x02\x02\x28", 7, BK_CONN_TLS,
		"wrong protocol: the peer uses TLS without START_TLS"},
	};
	struct side s;

	tap_case("an oversized frame, HTTP or TLS ends the connection");
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		side_open(&s, loop, 0);
		feed(&s, "\0\0\0\1a", 5);
		feed(&s, bad[i].bytes, 2);
		feed(&s, bad[i].bytes + 2, bad[i].len - 2);
		run_until(&s, s.ended);
		ok(s.why == bad[i].why && s.frames == 1,
		    "the connection ends: %s", bad[i].what);
		is_str(s.what, bad[i].what, "the message");
		side_fini(&s);
	}

	side_open(&s, loop, 0);
	feed(&s, "\0\x0f\xff\xfc", 4);
	run_briefly(&s);
	ok(!s.ended, "the longest frame is allowed");
	side_fini(&s);
}

static void
test_drained(struct bk_loop *loop)
{
	static uint8_t body[4 * BIG];
	struct bk_buf got;
	struct side s;

	tap_case("the drained callback runs when a large queue has been sent");
	side_open(&s, loop, 0);
	bk_buf_init(&got);
	(void)bk_buf_put(bk_conn_out(s.conn), body, 10);
	bk_conn_flush(s.conn);
	run_briefly(&s);
	ok(!s.drained, "drained is not called for a small queue");
	(void)bk_conn_out_ref(s.conn, (struct bk_bytes){body, sizeof(body)},
	    NULL, NULL);
	bk_conn_flush(s.conn);
	run_briefly(&s);
	ok(!s.drained && bk_conn_queued(s.conn) > s.config.out_high,
	    "the queue exceeds out_high");
	while (!s.drained && read_some(&s, &got))
		continue;
	ok(s.drained, "drained is called");
	bk_conn_finish(s.conn);
	read_all(&s, &got);
	is_int(bk_buf_len(&got), 10 + sizeof(body), "all output arrives");
	bk_buf_fini(&got);
	side_fini(&s);
}

static void
test_push(struct bk_loop *loop)
{
	static uint8_t body[4 * BIG];
	struct bk_buf got;
	struct side s;
	size_t left;

	tap_case("bk_conn_push() writes immediately and defers errors");
	side_open(&s, loop, 0);
	bk_buf_init(&got);
	(void)bk_buf_put(bk_conn_out(s.conn), body, 10);
	bk_conn_push(s.conn);
	is_int(bk_conn_queued(s.conn), 0,
	    "a small queue is written immediately");
	(void)bk_buf_put(bk_conn_out(s.conn), body, sizeof(body));
	bk_conn_push(s.conn);
	left = bk_conn_queued(s.conn);
	ok(left > 0 && left < sizeof(body), "a large queue is written in part");
	while (!s.drained && read_some(&s, &got))
		continue;
	ok(s.drained, "drained is called after the rest is written");
	bk_conn_finish(s.conn);
	read_all(&s, &got);
	is_int(bk_buf_len(&got), 10 + sizeof(body), "all output arrives");
	(void)close(s.peer);
	s.peer = -1;
	bk_buf_fini(&got);
	side_fini(&s);

	side_open(&s, loop, 0);
	(void)close(s.peer);
	s.peer = -1;
	(void)bk_buf_put(bk_conn_out(s.conn), body, 10);
	bk_conn_push(s.conn);
	is_int(s.ends, 0, "the push does not call end");
	run_until(&s, s.ended);
	is_int(s.ends, 1, "the loop calls end");
	side_fini(&s);
}

static void
test_tcp_close(struct bk_loop *loop)
{
	static uint8_t body[BIG];
	struct bk_buf got;
	struct side s;

	tap_case(
	    "a graceful TCP close delivers all output despite unread input");
	side_connect(&s, loop);
	bk_buf_init(&got);
	(void)bk_buf_put(bk_conn_out(s.conn), body, BIG);
	bk_conn_flush(s.conn);
	bk_conn_finish(s.conn);
	is_int(s.ended, false, "finishing does not call end directly");
	feed(&s, body, BIG);
	read_all(&s, &got);
	is_int(s.error, 0, "unread input does not reset the connection");
	is_int(bk_buf_len(&got), BIG, "no output is lost");
	bk_buf_fini(&got);
	side_fini(&s);
}

int
main(void)
{
	struct bk_loop *loop = bk_loop_new();

	test_fragmented_input(loop);
	test_large_frames(loop);
	test_pause(loop);
	test_extra_reads(loop);
	test_invalid_prefix(loop);
	test_drained(loop);
	test_push(loop);
	test_tcp_close(loop);
	bk_loop_free(loop);
	return (tap_done());
}
