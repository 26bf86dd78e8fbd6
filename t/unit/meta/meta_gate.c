/* meta_gate.c - tests of the sessions and limits of a real gate, and of its backend. */
#include "meta/lmdb/lmdb_guest.h"
#include "meta/store/meta_queue.h"
#include "t/lib/gate_process.h"
#include "t/lib/gate_raw.h"
#include "t/lib/meta_client.h"
#include "t/lib/tap.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static struct bk_loop *loop;
static struct gate_process gate;
static struct bk_trust *full, *limited;
/* A client that uses the store directly. */
static struct meta_client local;

static void
open_client(struct meta_client *c, struct bk_trust *trust, int seconds)
{
	meta_client_open(c, loop, gate.uri,
	    &(struct bk_meta_config){.trust = trust,
		.session_timeout = seconds * BK_SECOND,
		.connect_timeout = META_LIMIT});
}

static void
test_abandoned_write(void)
{
	struct raw old, fresh, other;

	tap_case("a write on an abandoned connection never takes effect");
	raw_open(&old, loop, gate.port, full, 600, NULL);
	raw_open(&other, loop, gate.port, limited, 2, &old);
	ok(other.session != 0 && other.session != old.session,
	    "another key cannot resume the session");
	raw_send(&other, &(struct bk_gate_frame){.type = BK_GATE_BYE});
	(void)meta_await(&local, &other.has_ended);
	/* The old connection does not notice its end, as if the network held it up. */
	bk_conn_pause(old.dialer.conn, true);
	raw_open(&fresh, loop, gate.port, full, 600, &old);
	ok(fresh.session == old.session, "the ticket resumes the session");
	raw_create(&old, "/late", BK_NODE_PERSISTENT);
	bk_conn_push(old.dialer.conn);
	bk_conn_pause(old.dialer.conn, false);
	ok(!raw_await(&old), "the old connection ends without a reply");
	raw_create(&fresh, "/late", BK_NODE_PERSISTENT);
	ok(raw_await(&fresh) && fresh.status == BK_OK,
	    "its write had no effect");
	bk_dialer_close(&old.dialer);
	bk_dialer_close(&fresh.dialer);
	bk_dialer_close(&other.dialer);
}

static void
test_expiry(void)
{
	struct raw silent, later;
	struct meta_client c;

	tap_case("only a silent session expires");
	open_client(&c, full, 4);
	is_int(meta_create(&c, "/lively", "", BK_NODE_EPHEMERAL), BK_OK,
	    "take a lock");
	raw_open(&silent, loop, gate.port, full, 5, NULL);
	raw_create(&silent, "/silent", BK_NODE_EPHEMERAL);
	ok(raw_await(&silent) && silent.status == BK_OK, "take another");
	ok(meta_await_node(&local, "/silent", false),
	    "the silent one is released");
	ok(meta_await(&local, &silent.has_ended), "its connection is closed");
	is_int(meta_exists(&local, "/lively", BK_NO_WATCH), BK_OK,
	    "the other stays");
	ok(local.result.stat.owner == bk_meta_session(c.meta),
	    "local programs see its owner");
	raw_open(&later, loop, gate.port, full, 2, &silent);
	ok(later.session != 0 && later.session != silent.session,
	    "an expired session cannot be resumed");
	bk_dialer_close(&silent.dialer);
	bk_dialer_close(&later.dialer);
	meta_client_close(&c);
}

static void
test_freeze(void)
{
	struct meta_result write = {0}, read = {0};
	struct meta_client c;
	uint64_t session;

	tap_case("a frozen gate keeps its sessions");
	open_client(&c, full, 4);
	is_int(meta_create(&c, "/frozen", "old", BK_NODE_EPHEMERAL), BK_OK,
	    "take a lock");
	is_int(meta_children(&c, "/frozen", meta_watch(&c)), BK_OK,
	    "set a watch");
	session = bk_meta_session(c.meta);
	(void)kill(gate.pid, SIGSTOP);
	meta_begin(&write);
	bk_meta_set(c.meta, "/frozen", meta_bytes("new"), 0, meta_on_result,
	    &write);
	ok(meta_await(&c, &write.done), "a write ends");
	is_int(write.status, BK_ESTORE, "its outcome is unknown");
	ok(meta_await_state(&c, BK_META_CONNECTING, 2), "the timeout passes");
	is_int(c.state_status, BK_ESESSION, "the client knows that");
	meta_begin(&read);
	bk_meta_get(c.meta, "/frozen", BK_NO_WATCH, meta_on_result, &read);
	(void)kill(gate.pid, SIGCONT);
	ok(meta_await(&c, &read.done) && read.status == BK_OK,
	    "the lock is still held");
	ok(bk_meta_session(c.meta) == session, "the session is the same");
	is_str(meta_event_text(&c, 0), "session /frozen",
	    "the watch has fired");
	is_int(meta_set(&c, "/frozen", "last", read.stat.version), BK_OK,
	    "the read has shown the write's final outcome");
	meta_result_fini(&write);
	meta_result_fini(&read);
	meta_client_close(&c);
}

static void
test_restart(int signo)
{
	struct meta_result write = {0};
	struct meta_client c;

	tap_case("the sessions end with the gate, after signal %d", signo);
	open_client(&c, full, 20);
	is_int(meta_create(&c, "/held", "", BK_NODE_EPHEMERAL), BK_OK,
	    "take a lock");
	is_int(meta_exists(&local, "/held", meta_watch(&local)), BK_OK,
	    "it exists");
	gate_process_stop(&gate, signo);
	ok(meta_await_node(&local, "/held", false),
	    "it is released without a gate");
	ok(meta_await_state(&c, BK_META_CONNECTING, 1), "the client notices");
	meta_begin(&write);
	bk_meta_create(c.meta, "/held", meta_bytes(""), BK_NODE_EPHEMERAL,
	    meta_on_result, &write);
	gate_process_start(&gate);
	ok(meta_await_state(&c, BK_META_NEW_SESSION, 1),
	    "it gets a new session");
	is_int(write.status, BK_ESESSION, "a write of the old one is not sent");
	is_int(meta_sync(&c), BK_OK, "later calls work");
	meta_result_fini(&write);
	meta_client_close(&c);
}

static void
test_leftovers(void)
{
	struct bk_meta_call *call = bk_meta_call_new(BK_META_CALL_CREATE,
	    "/left", meta_bytes(""), bk_meta_ignore, NULL);

	tap_case("a gate deletes the locks that an earlier one has left");
	call->node = BK_NODE_EPHEMERAL;
	call->guest = bk_lmdb_guest_id(bk_meta_session(local.meta), 1);
	bk_meta_queue_submit(local.meta, call);
	is_int(meta_create(&local, "/own", "", BK_NODE_EPHEMERAL), BK_OK,
	    "take a local lock");
	gate_process_stop(&gate, SIGTERM);
	is_int(meta_exists(&local, "/left", BK_NO_WATCH), BK_OK,
	    "a guest's lock remains");
	gate_process_start(&gate);
	ok(meta_await_node(&local, "/left", false), "the next gate deletes it");
	is_int(meta_exists(&local, "/own", BK_NO_WATCH), BK_OK,
	    "the local lock stays");
}

/* Each connection sends most of a large frame. */
static void
test_buffers(void)
{
	enum { N = 40, SIZE = 1000000 };
	struct raw *r = calloc(N, sizeof(*r));
	struct bk_trust *trust;
	struct meta_client c;
	bool is_refused = false;

	tap_case("one key cannot fill the gate's memory");
	gate_process_fini(&gate);
	gate_process_init(&gate, "own");
	trust = gate_process_trust("limited");
	for (size_t i = 0; i < N; i++) {
		struct bk_buf *out;

		raw_open(&r[i], loop, gate.port, trust, 600, NULL);
		out = bk_conn_out(r[i].dialer.conn);
		(void)bk_buf_put_u32(out, SIZE + 1);
		memset(bk_buf_reserve(out, SIZE), 0, SIZE);
		bk_buf_commit(out, SIZE);
		bk_conn_flush(r[i].dialer.conn);
	}
	for (int64_t end = bk_clock_now() + META_LIMIT;
	     !is_refused && bk_clock_now() < end;) {
		(void)bk_loop_run_until(loop, &is_refused,
		    bk_clock_now() + 10 * BK_MS);
		for (size_t i = 0; i < N; i++)
			is_refused |= r[i].status == BK_ETOOMANY;
	}
	ok(is_refused, "a connection is refused");
	open_client(&c, trust, 20);
	is_int(meta_sync(&c), BK_OK, "a modest one is still served");
	meta_client_close(&c);
	for (size_t i = 0; i < N; i++)
		bk_dialer_close(&r[i].dialer);
	bk_trust_close(trust);
	free(r);
}

static void
test_retention(void)
{
	static const char *const lines[] = {"keep-time 30d\n",
	    "keep-time 300d\n", "nonsense\n"};
	static const char *const served[] = {"30d", "300d", "300d"};
	char path[sizeof(gate.dir) + sizeof("/config")];
	struct meta_client c;

	tap_case("clients get the server's current retention without a reload");
	(void)snprintf(path, sizeof(path), "%s/config", gate.dir);
	for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++) {
		FILE *config = fopen(path, "a");

		ok(config != NULL && fputs(lines[i], config) != EOF &&
			fclose(config) == 0,
		    "change the file");
		open_client(&c, full, 20);
		is_int(meta_sync(&c), BK_OK, "connect");
		is_str(c.meta->keep_time, served[i],
		    "the last valid value applies");
		meta_client_close(&c);
	}
	is_int(truncate(path, 0), 0, "empty the file");
}

static void
test_other_cluster(void)
{
	struct meta_client c;

	tap_case("a client does not continue in another cluster");
	open_client(&c, full, 2);
	is_int(meta_sync(&c), BK_OK, "connect");
	gate_process_stop(&gate, SIGTERM);
	is_int(meta_set(&local, "/ledgers/INSTANCEID", "other", BK_ANY_VERSION),
	    BK_OK, "change the instance id");
	gate_process_start(&gate);
	is_int(meta_sync(&c), BK_EMOVED, "calls fail");
	is_int(c.nstates[BK_META_NEW_SESSION], 0, "no new session is used");
	meta_client_close(&c);
}

static enum bk_status
write_if_unchanged(const char *path, const struct bk_node_stat *seen)
{
	struct meta_result r = {0};
	struct bk_meta_call *call = bk_meta_call_new(BK_META_CALL_SET, "/late",
	    meta_bytes(""), meta_on_result, &r);

	meta_begin(&r);
	call->version = BK_ANY_VERSION;
	(void)bk_meta_call_require(call, path, seen);
	bk_meta_queue_submit(local.meta, call);
	(void)meta_await(&local, &r.done);
	meta_result_fini(&r);
	return (r.status);
}

static void
test_premises(void)
{
	struct bk_node_stat seen;

	tap_case("a write needs its premises");
	is_int(write_if_unchanged("/premise", NULL), BK_OK,
	    "a node is still missing");
	(void)meta_create(&local, "/premise", "", BK_NODE_PERSISTENT);
	is_int(write_if_unchanged("/premise", NULL), BK_EVERSION,
	    "it has appeared");
	(void)meta_exists(&local, "/premise", BK_NO_WATCH);
	seen = local.result.stat;
	is_int(write_if_unchanged("/premise", &seen), BK_OK, "it is unchanged");
	(void)meta_set(&local, "/premise", "", 0);
	is_int(write_if_unchanged("/premise", &seen), BK_EVERSION,
	    "it has changed");
	(void)meta_remove(&local, "/premise", 1);
	is_int(write_if_unchanged("/premise", &seen), BK_EVERSION,
	    "it is gone");
	(void)meta_create(&local, "/premise", "", BK_NODE_PERSISTENT);
	is_int(write_if_unchanged("/premise", &seen), BK_EVERSION,
	    "it was replaced");
}

static void
test_limits(void)
{
	struct meta_client a, b, c, other;
	char *large = calloc(1, 300001);

	tap_case("the limits apply to each key");
	open_client(&a, limited, 20);
	open_client(&b, limited, 20);
	is_int(meta_exists(&a, "/ledgers/LAYOUT", meta_watch(&a)), BK_OK,
	    "one watch");
	is_int(meta_exists(&b, "/ledgers/INSTANCEID", meta_watch(&b)), BK_OK,
	    "another");
	is_int(meta_exists(&a, "/ledgers/INSTANCEID", meta_watch(&a)),
	    BK_ETOOBIG, "a third watch is refused");
	open_client(&c, limited, 20);
	is_int(meta_sync(&c), BK_ETOOMANY, "a third session is refused");
	ok(strstr(c.reason, "max-sessions=2") != NULL, "the limit is named");
	meta_client_close(&c);
	open_client(&other, full, 20);
	is_int(meta_exists(&other, "/ledgers", meta_watch(&other)), BK_OK,
	    "another key is served");
	memset(large, 'x', 300000);
	is_int(meta_set(&a, "/late", large, BK_ANY_VERSION), BK_ETOOBIG,
	    "a large request is refused");
	meta_client_close(&b);
	open_client(&c, limited, 20);
	is_int(meta_exists(&c, "/ledgers/INSTANCEID", meta_watch(&c)), BK_OK,
	    "a closed session no longer counts, nor does its watch");
	free(large);
	meta_client_close(&a);
	meta_client_close(&c);
	meta_client_close(&other);
}

static void
test_invalid_frames(void)
{
	struct raw r;

	tap_case("an invalid frame ends the connection with an error");
	raw_open(&r, loop, gate.port, full, 600, NULL);
	raw_create(&r, "/a/../b", BK_NODE_PERSISTENT);
	ok(meta_await(&local, &r.has_ended) && r.status == BK_EPROTO,
	    "an invalid path");
	bk_dialer_close(&r.dialer);
	raw_open(&r, loop, gate.port, full, 600, NULL);
	(void)bk_buf_put_u32(bk_conn_out(r.dialer.conn), 2 << 20);
	bk_conn_flush(r.dialer.conn);
	ok(meta_await(&local, &r.has_ended) && r.status == BK_ETOOBIG,
	    "a huge frame");
	bk_dialer_close(&r.dialer);
}

int
main(void)
{
	gate_process_init(&gate, "own max-sessions=2 max-watches=2");
	loop = bk_loop_new();
	full = gate_process_trust("full");
	limited = gate_process_trust("limited");
	meta_client_open(&local, loop, gate.store, &(struct bk_meta_config){0});
	test_abandoned_write();
	test_premises();
	test_retention();
	test_limits();
	test_invalid_frames();
	test_expiry();
	test_freeze();
	test_restart(SIGTERM);
	test_restart(SIGKILL);
	test_leftovers();
	test_other_cluster();
	meta_client_close(&local);
	test_buffers();
	bk_trust_close(full);
	bk_trust_close(limited);
	bk_loop_free(loop);
	gate_process_fini(&gate);
	return (tap_done());
}
