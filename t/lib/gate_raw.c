/* gate_raw.c - sends single frames to a test's gate. */
#include "t/lib/gate_raw.h"

#include "t/lib/meta_client.h"

#include <stdio.h>
#include <stdlib.h>

static void
record(struct raw *r, const struct bk_gate_frame *f)
{
	const char *name = bk_status_name(f->status), *number;
	size_t n = strlen(r->history);

	if (n + 1 < sizeof(r->history))
		r->history[n] =
		    f->type == BK_GATE_EVENT ? '*' : name[*name == 'E'];
	if (f->type == BK_GATE_EVENT)
		return;
	r->nreplies++;
	if (f->reply.path != NULL &&
	    (number = strrchr(f->reply.path, '-')) != NULL)
		r->created = strtoll(number + 1, NULL, 10);
}

static bool
on_raw_frame(void *arg, uint8_t *payload, size_t len)
{
	struct raw *r = arg;
	struct bk_gate_frame f;

	if (bk_gate_decode((struct bk_bytes){payload, len}, &f) == BK_OK &&
	    f.type != BK_GATE_HEARTBEAT) {
		r->has_news = true;
		r->status = f.status;
	}
	if (f.type == BK_GATE_REPLY || f.type == BK_GATE_EVENT)
		record(r, &f);
	if (f.type == BK_GATE_WELCOME) {
		r->session = f.session;
		memcpy(r->ticket, f.ticket.data, r->ticket_len = f.ticket.len);
	}
	bk_gate_frame_fini(&f);
	return (true);
}

static void
on_raw_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct raw *r = arg;

	(void)why;
	(void)what;
	r->has_news = r->has_ended = true;
}

static void
on_raw_dialed(void *arg, int error)
{
	((struct raw *)arg)->has_news = error == 0;
}

bool
raw_await(struct raw *r)
{
	r->has_news = r->has_ended;
	return (bk_loop_run_until(r->dialer.loop, &r->has_news,
		    bk_clock_now() + META_LIMIT) &&
	    !r->has_ended);
}

void
raw_send(struct raw *r, const struct bk_gate_frame *f)
{
	if (r->has_ended)
		return;
	(void)bk_gate_encode(f, bk_conn_out(r->dialer.conn));
	bk_conn_flush(r->dialer.conn);
}

void
raw_dial(struct raw *r, struct bk_loop *loop, int port, struct bk_trust *trust)
{
	static const struct bk_conn_config conn = {.max_frame = 1 << 22,
	    .out_high = 1 << 22};
	static const struct bk_conn_events events = {.frame = on_raw_frame,
	    .end = on_raw_end};
	static const struct bk_dialer_config config = {.conn = &conn,
	    .events = &events,
	    .dialed = on_raw_dialed,
	    .timeout = META_LIMIT};
	char address[40];

	*r = (struct raw){.dialer = {.loop = loop,
			      .config = &config,
			      .arg = r,
			      .security = {.trust = trust,
				  .envelope = &bk_gate_envelope,
				  .name = "gate"}}};
	(void)snprintf(address, sizeof(address), "tcp://127.0.0.1:%d", port);
	if (bk_dialer_connect_address(&r->dialer, address) == -1 ||
	    !raw_await(r))
		abort();
}

void
raw_open(struct raw *r, struct bk_loop *loop, int port, struct bk_trust *trust,
    uint32_t seconds, const struct raw *earlier)
{
	struct bk_gate_frame hello = {.type = BK_GATE_HELLO,
	    .version = BK_GATE_VERSION + 1,
	    .timeout_ms = seconds * 1000};

	raw_dial(r, loop, port, trust);
	if (earlier != NULL)
		hello.ticket =
		    (struct bk_bytes){earlier->ticket, earlier->ticket_len};
	raw_send(r, &hello);
	(void)raw_await(r);
}

void
raw_create(struct raw *r, const char *path, enum bk_node_kind kind)
{
	raw_send(r,
	    &(struct bk_gate_frame){.type = BK_GATE_CALL,
		.call = &(struct bk_meta_call){.kind = BK_META_CALL_CREATE,
		    .path = path,
		    .node = kind}});
}
