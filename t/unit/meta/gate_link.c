/*
 * gate_link.c - tests of two real gates in front of one ZooKeeper.
 *
 * needs: ZooKeeper server
 * limit: 240 s
 */
#include "meta/store/meta_queue.h"
#include "meta/zk/zk_link.h"
#include "t/lib/gate_process.h"
#include "t/lib/gate_raw.h"
#include "t/lib/meta_client.h"
#include "t/lib/tap.h"
#include "t/lib/zookeeper.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

static struct bk_loop *loop;
static struct zookeeper zookeeper;
static struct gate_process first, second;
static struct bk_trust *full, *limited;
/* A client that uses ZooKeeper directly. */
static struct meta_client direct;

/* A session timeout of 0 selects the default. */
static void
open_client(struct meta_client *c, const char *uri, int64_t session_timeout)
{
	meta_client_open(c, loop, uri,
	    &(struct bk_meta_config){.trust = full,
		.connect_timeout = META_LIMIT,
		.session_timeout = session_timeout});
}

static void
await_gate(const struct gate_process *g)
{
	struct meta_client c;

	open_client(&c, g->uri, 0);
	is_int(meta_sync(&c), BK_OK, "the gate serves");
	meta_client_close(&c);
}

/* Open a client whose session is at the first gate, and that knows both. */
static void
open_at_first(struct meta_client *c, int64_t session_timeout)
{
	char uri[100];

	(void)snprintf(uri, sizeof(uri), "%s,127.0.0.1:%d", first.uri,
	    second.port);
	(void)kill(second.pid, SIGSTOP);
	open_client(c, uri, session_timeout);
	is_int(meta_sync(c), BK_OK, "connect");
	(void)kill(second.pid, SIGCONT);
}

static const char *
fence_of(uint64_t session)
{
	static char path[BK_ZK_FENCE_SIZE];

	(void)snprintf(path, sizeof(path), "/ledgers-session-%" PRIx64,
	    session);
	return (path);
}

static bool
exists(const char *path)
{
	return (meta_sync(&direct) == BK_OK &&
	    meta_exists(&direct, path, BK_NO_WATCH) == BK_OK);
}

static void
test_move(int signo)
{
	struct meta_client c;
	uint64_t session;

	tap_case("a client keeps its session when its gate gets signal %d",
	    signo);
	open_at_first(&c, 0);
	is_int(meta_create(&c, "/lock", "", BK_NODE_EPHEMERAL), BK_OK,
	    "take a lock");
	is_int(meta_exists(&c, "/lock", meta_watch(&c)), BK_OK, "set a watch");
	session = bk_meta_session(c.meta);
	if (signo == SIGSTOP)
		(void)kill(first.pid, SIGSTOP);
	else
		gate_process_stop(&first, signo);
	ok(meta_await_state(&c, BK_META_CONNECTED, 2), "it moves");
	ok(bk_meta_session(c.meta) == session, "the session is the same");
	is_str(meta_event_text(&c, 0), "session /lock", "the watch has fired");
	if (signo == SIGSTOP)
		(void)kill(first.pid, SIGCONT);
	else
		gate_process_start(&first);
	await_gate(&first);
	is_int(meta_set(&c, "/lock", "x", 0), BK_OK, "the lock is still held");
	meta_client_close(&c);
	ok(meta_await_node(&direct, "/lock", false), "closing releases it");
}

static void
test_held_write(bool expires)
{
	struct raw old, fresh;

	tap_case(
	    "a write that a frozen gate holds never takes effect: %s session",
	    expires ? "expired" : "resumed");
	raw_open(&old, loop, first.port, full, expires ? 4 : 40, NULL);
	(void)kill(first.pid, SIGSTOP);
	raw_create(&old, "/held", BK_NODE_PERSISTENT);
	bk_conn_push(old.dialer.conn);
	if (expires)
		ok(meta_await_node(&direct, fence_of(old.session), false),
		    "the session expires");
	raw_open(&fresh, loop, second.port, full, 40, &old);
	ok(fresh.session != 0 && (fresh.session != old.session) == expires,
	    "only a live session is resumed");
	(void)kill(first.pid, SIGCONT);
	ok(meta_await(&direct, &old.has_ended), "the old connection ends");
	await_gate(&first);
	ok(!exists("/held"), "its write has no effect");
	raw_create(&fresh, expires ? "/after-expiry" : "/after-move",
	    BK_NODE_EPHEMERAL);
	ok(raw_await(&fresh) && fresh.status == BK_OK,
	    "the new connection works");
	bk_dialer_close(&old.dialer);
	bk_dialer_close(&fresh.dialer);
}

/* The test raises the version itself, so that ZooKeeper keeps the connection open, as a
 * server does at which the session was resumed too late. */
static void
test_fence(void)
{
	struct raw old, fresh;

	tap_case("each resumption fences the writes of earlier links");
	raw_open(&old, loop, first.port, full, 40, NULL);
	raw_open(&fresh, loop, second.port, full, 40, &old);
	ok(exists(fence_of(old.session)) && direct.result.stat.version == 1,
	    "the version has risen");
	(void)meta_set(&direct, fence_of(old.session), "", BK_ANY_VERSION);
	raw_create(&fresh, "/fenced", BK_NODE_PERSISTENT);
	(void)raw_await(&fresh);
	ok(!exists("/fenced"), "a write with an earlier version has no effect");
	ok(meta_await(&direct, &fresh.has_ended), "its connection ends");
	bk_dialer_close(&old.dialer);
	bk_dialer_close(&fresh.dialer);
}

static void
test_late_resumption(void)
{
	struct raw old, fresh, late;

	tap_case("a gate that resumes a session too late does not end it");
	raw_open(&old, loop, first.port, full, 40, NULL);
	raw_create(&old, "/kept", BK_NODE_EPHEMERAL);
	(void)raw_await(&old);
	raw_open(&fresh, loop, second.port, full, 40, &old);
	raw_open(&late, loop, first.port, full, 40, &old);
	bk_dialer_close(&late.dialer);
	ok(meta_await(&direct, &fresh.has_ended), "the client must move again");
	bk_dialer_close(&fresh.dialer);
	await_gate(&first);
	raw_open(&fresh, loop, second.port, full, 40, &old);
	ok(fresh.session == old.session && exists("/kept"),
	    "it keeps its lock");
	bk_dialer_close(&old.dialer);
	bk_dialer_close(&fresh.dialer);
}

static void
test_tickets(void)
{
	struct raw owner, other, altered;

	tap_case("a ticket is valid only for its key and its session");
	raw_open(&owner, loop, first.port, full, 40, NULL);
	raw_open(&other, loop, second.port, limited, 40, &owner);
	ok(other.session == 0 && other.status == BK_ESESSION,
	    "another key is refused");
	bk_dialer_close(&other.dialer);
	altered = owner;
	altered.ticket[7] ^= 1;
	raw_open(&other, loop, second.port, full, 40, &altered);
	ok(other.session == 0 && other.status == BK_ESESSION,
	    "so is another id");
	raw_create(&owner, "/undisturbed", BK_NODE_EPHEMERAL);
	ok(raw_await(&owner) && owner.status == BK_OK, "the owner continues");
	bk_dialer_close(&other.dialer);
	bk_dialer_close(&owner.dialer);
}

static void
test_renewed_key(void)
{
	struct bk_trust *trust = gate_process_trust("full");
	struct meta_result write = {0};
	struct meta_client c;
	uint64_t session;

	tap_case(
	    "a client with a new key awaits the end of a session that may still write");
	meta_client_open(&c, loop, first.uri,
	    &(struct bk_meta_config){.trust = trust,
		.session_timeout = 4 * BK_SECOND});
	is_int(meta_sync(&c), BK_OK, "connect");
	session = bk_meta_session(c.meta);
	(void)kill(first.pid, SIGSTOP);
	meta_begin(&write);
	bk_meta_create(c.meta, "/lost", meta_bytes(""), BK_NODE_PERSISTENT,
	    meta_on_result, &write);
	gate_process_stop(&first, SIGKILL);
	bk_trust_replace(trust, gate_process_trust("limited"));
	gate_process_start(&first);
	ok(meta_await_state(&c, BK_META_NEW_SESSION, 1),
	    "it gets a new session");
	ok(!exists(fence_of(session)), "the old one has ended first");
	meta_result_fini(&write);
	meta_client_close(&c);
	bk_trust_close(trust);
}

static void
test_silence(void)
{
	struct meta_client lively;
	struct raw silent;

	tap_case("only a silent client loses its locks");
	meta_client_open(&lively, loop, first.uri,
	    &(struct bk_meta_config){.trust = full,
		.session_timeout = 4 * BK_SECOND});
	(void)meta_create(&lively, "/lively", "", BK_NODE_EPHEMERAL);
	raw_open(&silent, loop, first.port, full, 5, NULL);
	raw_create(&silent, "/silent", BK_NODE_EPHEMERAL);
	ok(raw_await(&silent) && silent.status == BK_OK, "take a lock");
	ok(meta_await_node(&direct, "/silent", false), "it is released");
	ok(exists("/lively"), "the other stays");
	bk_dialer_close(&silent.dialer);
	meta_client_close(&lively);
}

static void
test_lock_total(void)
{
	struct raw old, fresh;

	tap_case("a limited key's total of locks survives a resumption");
	raw_open(&old, loop, first.port, limited, 40, NULL);
	raw_create(&old, "/ledgers/idgen/ID-", BK_NODE_EPHEMERAL_SEQUENTIAL);
	ok(raw_await(&old) && old.status == BK_OK, "generate an id");
	raw_open(&fresh, loop, second.port, limited, 40, &old);
	raw_create(&fresh, "/ledgers/idgen/ID-", BK_NODE_EPHEMERAL_SEQUENTIAL);
	ok(raw_await(&fresh) && fresh.status == BK_OK,
	    "and one at the next gate");
	(void)meta_get(&direct, fence_of(old.session), BK_NO_WATCH);
	is_str(meta_text(&direct), "512", "the bounds of both links are added");
	(void)meta_set(&direct, fence_of(old.session), "600000",
	    BK_ANY_VERSION);
	bk_dialer_close(&fresh.dialer);
	raw_open(&fresh, loop, second.port, limited, 40, &old);
	ok(fresh.session != 0 && fresh.session != old.session,
	    "a session with too many is replaced");
	ok(!exists(fence_of(old.session)), "the replaced session cannot write");
	bk_dialer_close(&old.dialer);
	bk_dialer_close(&fresh.dialer);
}

static enum bk_status
write_if_unchanged(struct meta_client *c, const char *path,
    const struct bk_node_stat *seen)
{
	struct meta_result r = {0};
	struct bk_meta_call *call = bk_meta_call_new(BK_META_CALL_SET,
	    "/target", meta_bytes(""), meta_on_result, &r);

	meta_begin(&r);
	call->version = BK_ANY_VERSION;
	(void)bk_meta_call_require(call, path, seen);
	bk_meta_queue_submit(c->meta, call);
	(void)meta_await(c, &r.done);
	meta_result_fini(&r);
	return (r.status == BK_OK || r.failed == BK_META_STALE_PREMISE ?
		r.status :
		BK_EINVAL);
}

static void
test_premises(void)
{
	struct bk_zk_link link = {.via = direct.meta};
	struct bk_node_stat seen;
	struct meta_client c;

	tap_case("ZooKeeper checks the premises of a write");
	meta_client_open(&c, loop, first.store,
	    &(struct bk_meta_config){.link = &link});
	(void)meta_create(&c, "/target", "", BK_NODE_PERSISTENT);
	(void)meta_create(&c, "/fence", "", BK_NODE_PERSISTENT);
	(void)snprintf(link.fence, sizeof(link.fence), "/fence");
	is_int(write_if_unchanged(&c, "/premise", NULL), BK_OK,
	    "a node is still missing");
	is_int(meta_create(&direct, "/premise", "", BK_NODE_PERSISTENT), BK_OK,
	    "the check has left nothing");
	is_int(write_if_unchanged(&c, "/premise", NULL), BK_EVERSION,
	    "it has appeared");
	(void)meta_exists(&direct, "/premise", BK_NO_WATCH);
	seen = direct.result.stat;
	is_int(write_if_unchanged(&c, "/premise", &seen), BK_OK,
	    "it is unchanged");
	(void)meta_set(&direct, "/premise", "", 0);
	is_int(write_if_unchanged(&c, "/premise", &seen), BK_EVERSION,
	    "it has changed");
	(void)meta_remove(&direct, "/premise", 1);
	is_int(write_if_unchanged(&c, "/premise", &seen), BK_EVERSION,
	    "it is gone");
	ok(exists("/target") && direct.result.stat.version == 2,
	    "only two writes were made");
	meta_client_close(&c);
}

/* The link itself refuses the locks beyond ZooKeeper's limit. */
static void
test_order(void)
{
	enum { N = 700 };
	struct meta_result *r = calloc(N, sizeof(*r));
	char path[BK_PATH_MAX + 1];
	size_t refused = 0, mixed = 0;
	struct meta_client c;

	tap_case("a refusal does not overtake earlier results");
	open_client(&c, first.uri, 0);
	for (int i = 0; i < N; i++) {
		(void)snprintf(path, sizeof(path), "/%0400d", i);
		meta_begin(&r[i]);
		bk_meta_create(c.meta, path, meta_bytes(""), BK_NODE_EPHEMERAL,
		    meta_on_result, &r[i]);
	}
	ok(meta_await(&c, &r[N - 1].done), "all calls end");
	for (int i = 0; i < N; i++) {
		refused += r[i].status == BK_ETOOBIG;
		mixed += r[i].status == BK_OK &&
		    strtol(r[i].path + 1, NULL, 10) != i;
		meta_result_fini(&r[i]);
	}
	ok(refused > 0 && mixed == 0, "each call gets its own result");
	free(r);
	meta_client_close(&c);
}

static void
test_stopped_zookeeper(void)
{
	struct meta_client c;
	uint64_t session;
	struct raw r;

	tap_case(
	    "a gate sends clients on while ZooKeeper is down, and recovers");
	/* The session must outlast the start of Java on a busy machine. */
	open_at_first(&c, 60 * BK_SECOND);
	session = bk_meta_session(c.meta);
	zookeeper_kill(&zookeeper);
	gate_process_stop(&first, SIGTERM);
	gate_process_start(&first);
	raw_open(&r, loop, first.port, full, 40, NULL);
	is_int(r.status, BK_EUNREACHABLE, "it says so");
	bk_dialer_close(&r.dialer);
	ok(zookeeper_restart(&zookeeper), "ZooKeeper starts");
	is_int(meta_sync(&c), BK_OK, "the client continues");
	ok(bk_meta_session(c.meta) == session, "in the same session");
	await_gate(&first);
	meta_client_close(&c);
}

int
main(void)
{
	tap_case("ZooKeeper and two gates start");
	if (!ok(zookeeper_start(&zookeeper, ""), "ZooKeeper starts"))
		return (tap_done());
	gate_process_init_zookeeper(&first, "own", zookeeper.address);
	gate_process_add(&second, &first);
	loop = bk_loop_new();
	full = gate_process_trust("full");
	limited = gate_process_trust("limited");
	meta_client_open(&direct, loop, first.store,
	    &(struct bk_meta_config){0});
	await_gate(&first);
	await_gate(&second);
	test_premises();
	test_fence();
	test_late_resumption();
	test_tickets();
	test_lock_total();
	test_order();
	test_held_write(false);
	test_held_write(true);
	test_move(SIGTERM);
	test_move(SIGKILL);
	test_move(SIGSTOP);
	test_renewed_key();
	test_silence();
	test_stopped_zookeeper();
	meta_client_close(&direct);
	bk_trust_close(full);
	bk_trust_close(limited);
	bk_loop_free(loop);
	gate_process_stop(&second, SIGTERM);
	gate_process_fini(&first);
	zookeeper_end(&zookeeper);
	return (tap_done());
}
