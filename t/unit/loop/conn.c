/* conn.c - frames over a socket, in both directions: whole, in pieces, too long. */
#include "t/lib/fixtures/conn_side.h"

static void
in_pieces(struct bk_loop *loop)
{
	static const size_t sizes[] = {1, 2, 3, 5, 1000, 1 << 20};
	struct bk_buf frames = some_frames(40, 7);
	struct bk_buf want = payloads(&frames);
	struct side s;
	size_t n;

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
		    "frames come whole from pieces of %zu bytes", sizes[k]);
		side_fini(&s);
	}
	bk_buf_fini(&frames);
	bk_buf_fini(&want);
}

static void
big_frames(struct bk_loop *loop)
{
	struct bk_buf frames = some_frames(4, 233333);
	struct bk_buf want = payloads(&frames);
	struct side s;

	side_open(&s, loop, 0);
	feed(&s, bk_buf_head(&frames), bk_buf_len(&frames));
	run_until(&s, s.frames == 4);
	ok(s.frames == 4 && same(&s.got, &want),
	    "frames longer than one read come whole");
	ok(s.batches <= s.frames, "batches end");
	side_fini(&s);
	bk_buf_fini(&frames);
	bk_buf_fini(&want);
}

static void
pausing(struct bk_loop *loop)
{
	struct bk_buf frames = some_frames(10, 3);
	struct bk_buf want = payloads(&frames);
	struct side s;

	side_open(&s, loop, 0);
	s.pause_at = 4;
	feed(&s, bk_buf_head(&frames), bk_buf_len(&frames));
	run_until(&s, s.frames == 4);
	run_briefly(&s);
	is_int(s.frames, 4, "a pause keeps what was read");
	s.pause_at = 7;
	bk_conn_pause(s.conn, false);
	is_int(s.frames, 4, "no frame comes inside the call that goes on");
	run_until(&s, s.frames == 7);
	run_briefly(&s);
	is_int(s.frames, 7, "pausing again while the rest is handed over");
	bk_conn_pause(s.conn, false);
	run_until(&s, s.frames == 10);
	ok(same(&s.got, &want), "nothing is lost");
	feed(&s, bk_buf_head(&frames), bk_buf_len(&frames));
	run_until(&s, s.frames == 20);
	is_int(s.frames, 20, "and reading goes on");
	side_fini(&s);
	bk_buf_fini(&frames);
	bk_buf_fini(&want);
}

static void
bad_starts(struct bk_loop *loop)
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
		"bytes"},
	    {"GET / HTTP/1.1\r\n", 16, BK_CONN_OVERSIZE,
		"wrong protocol: the peer uses HTTP"},
	    {"HTTP/1.1 400 \r\n", 15, BK_CONN_OVERSIZE,
		"wrong protocol: the peer uses HTTP"},
	    {"\x16\x03\x01\x02\x00\x01", 6, BK_CONN_TLS,
		"the peer uses TLS, which is not supported"},
	    {"\x15\x03\x03\x00\x02\x02\x28", 7, BK_CONN_TLS,
		"the peer uses TLS, which is not supported"},
	};
	struct side s;

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		side_open(&s, loop, 0);
		feed(&s, "\0\0\0\1a", 5);
		feed(&s, bad[i].bytes, 2);
		feed(&s, bad[i].bytes + 2, bad[i].len - 2);
		run_until(&s, s.ended);
		ok(s.why == bad[i].why && s.frames == 1, "it ends: %s",
		    bad[i].what);
		is_str(s.what, bad[i].what, "and says why");
		side_fini(&s);
	}

	side_open(&s, loop, 0);
	feed(&s, "\0\x0f\xff\xfc", 4);
	run_briefly(&s);
	ok(!s.ended, "the longest frame is allowed");
	side_fini(&s);
}

static void
drains(struct bk_loop *loop)
{
	static uint8_t body[4 * BIG];
	struct bk_buf got;
	struct side s;

	side_open(&s, loop, 0);
	bk_buf_init(&got);
	(void)bk_buf_put(bk_conn_out(s.conn), body, 10);
	bk_conn_flush(s.conn);
	run_briefly(&s);
	ok(!s.drained, "a little output is nothing to tell");
	(void)bk_conn_out_ref(s.conn, (struct bk_bytes){body, sizeof(body)},
	    NULL, NULL);
	bk_conn_flush(s.conn);
	run_briefly(&s);
	ok(!s.drained && bk_conn_queued(s.conn) > s.config.out_high,
	    "much output waits");
	while (!s.drained && read_some(&s, &got))
		continue;
	ok(s.drained, "its going is told");
	bk_conn_finish(s.conn);
	read_all(&s, &got);
	is_int(bk_buf_len(&got), 10 + sizeof(body), "and all of it arrives");
	bk_buf_fini(&got);
	side_fini(&s);
}

static void
pushes(struct bk_loop *loop)
{
	static uint8_t body[4 * BIG];
	struct bk_buf got;
	struct side s;
	size_t left;

	side_open(&s, loop, 0);
	bk_buf_init(&got);
	(void)bk_buf_put(bk_conn_out(s.conn), body, 10);
	bk_conn_push(s.conn);
	is_int(bk_conn_queued(s.conn), 0, "what is pushed leaves at once");
	(void)bk_buf_put(bk_conn_out(s.conn), body, sizeof(body));
	bk_conn_push(s.conn);
	left = bk_conn_queued(s.conn);
	ok(left > 0 && left < sizeof(body), "as far as the system takes it");
	while (!s.drained && read_some(&s, &got))
		continue;
	ok(s.drained, "what was left is told to have gone");
	bk_conn_finish(s.conn);
	read_all(&s, &got);
	is_int(bk_buf_len(&got), 10 + sizeof(body), "and all of it arrives");
	(void)close(s.peer);
	s.peer = -1;
	bk_buf_fini(&got);
	side_fini(&s);

	side_open(&s, loop, 0);
	(void)close(s.peer);
	s.peer = -1;
	(void)bk_buf_put(bk_conn_out(s.conn), body, 10);
	bk_conn_push(s.conn);
	is_int(s.ends, 0, "a push tells of no end");
	run_until(&s, s.ended);
	is_int(s.ends, 1, "the turn does");
	side_fini(&s);
}

static void
over_tcp(struct bk_loop *loop)
{
	static uint8_t body[BIG];
	struct bk_buf got;
	struct side s;

	side_connect(&s, loop);
	bk_buf_init(&got);
	(void)bk_buf_put(bk_conn_out(s.conn), body, BIG);
	bk_conn_flush(s.conn);
	bk_conn_finish(s.conn);
	is_int(s.ended, false, "output may be queued before the connection");
	feed(&s, body, BIG);
	read_all(&s, &got);
	is_int(s.error, 0, "unread input does not reset the connection");
	is_int(bk_buf_len(&got), BIG, "and destroys no output");
	bk_buf_fini(&got);
	side_fini(&s);
}

int
main(void)
{
	struct bk_loop *loop = bk_loop_new();

	in_pieces(loop);
	big_frames(loop);
	pausing(loop);
	bad_starts(loop);
	drains(loop);
	pushes(loop);
	over_tcp(loop);
	bk_loop_free(loop);
	return (tap_done());
}
