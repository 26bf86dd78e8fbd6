/*
 * gate_refusals.c - tests what a gate refuses apart from its rules. The gate runs in this
 * process, so the test decides when time passes and rights change. files: in memory
 */
#include "bk-bookied/gate/gate.h"
#include "meta/store/node.h"
#include "t/lib/gate_process.h"
#include "t/lib/gate_raw.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <err.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#define LIMIT (60 * BK_SECOND)
#define MANY (64 << 20)
#define NAME GATE_ROOT "-bk/names/shared"
#define ID GATE_ROOT "/idgen/ID-"
/* Run the loop until the condition holds, or for too long. */
#define AWAIT(condition) \
	for (int64_t end = bk_clock_now() + LIMIT; \
	     !(condition) && bk_clock_now() < end;) \
	(void)bk_sleep(gate.store->env, BK_MS)

static struct gate_process files;
static struct gate_options options = {.max_connections = 100, .servers = ""};
static struct gate gate = {.options = &options, .lock = -1};
static struct bk_trust *full, *machine;
static struct bk_timer *acceptor;
static int listener, port;

/* The key source, which knows only the key of `machine`. */
static struct bk_peer_line admitted = {.name = (char[]){"web"}};
static bool is_admitted = true;
static enum bk_absence absence = BK_KEY_UNDECIDED;

static const struct bk_peer_line *
find_admitted(void *, const uint8_t *)
{
	return (is_admitted ? &admitted : NULL);
}

static enum bk_absence
why_absent(void *, const uint8_t *)
{
	return (absence);
}

static void
on_connected(void *, const uint8_t *)
{
}

/* This changes the rights in place, so the connections stay open. */
static void
grant(const char *rights)
{
	const char *mistake;
	char text[100];

	(void)snprintf(text, sizeof(text), "%s", rights);
	bk_rights_fini(&admitted.rights);
	if (bk_rights_parse_for(&admitted.rights, "web", text, &mistake) == -1)
		errx(1, "invalid rights: %s", rights);
}

static void
accept_clients(void *)
{
	for (int fd; (fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK)) != -1;)
		(void)bk_conn_set_adopt(&gate.conns, fd);
	bk_timer_set(acceptor, BK_MS);
}

static void
open_as(struct raw *r, const char *rights, const struct raw *earlier)
{
	grant(rights);
	raw_open(r, gate.loop, port, machine, 2, earlier);
}

static void
hang_up(struct raw *r)
{
	bk_dialer_close(&r->dialer);
}

static void
end_sessions(void)
{
	AWAIT(LIST_EMPTY(&gate.clients));
	for (int64_t t = 0; t <= 3 * BK_SECOND; t += GATE_TICK)
		gate_sessions_tick(&gate);
	is_int(gate.nsessions, 0, "silent sessions expire");
}

/* Return the status of the response, or BK_EUNREACHABLE if the connection ends first. */
static enum bk_status
response(struct raw *r)
{
	r->status = BK_EUNREACHABLE;
	(void)raw_await(r);
	return (r->status);
}

static enum bk_status
exchange(struct raw *r, struct bk_gate_frame f)
{
	raw_send(r, &f);
	return (response(r));
}

static enum bk_status
call(struct raw *r, struct bk_meta_call c)
{
	c.version = BK_ANY_VERSION;
	return (exchange(r, (struct bk_gate_frame){BK_GATE_CALL, .call = &c}));
}

static enum bk_status
create(struct raw *r, const char *path)
{
	raw_create(r, path, BK_NODE_PERSISTENT);
	return (response(r));
}

static enum bk_status
watch(struct raw *r, const char *path)
{
	return (call(r,
	    (struct bk_meta_call){.kind = BK_META_CALL_EXISTS,
		.path = path,
		.watch.fn = bk_gate_wants_watch}));
}

static void
test_probes(void)
{
	static const char *const rights[] = {"own read add", "monitor",
	    "admin"};
	struct raw r;

	tap_case("only a monitor may probe the gate");
	for (size_t i = 0; i < 3; i++) {
		grant(rights[i]);
		raw_dial(&r, gate.loop, port, machine);
		is_int(exchange(&r,
			   (struct bk_gate_frame){BK_GATE_PROBE,
			       .version = BK_GATE_VERSION}),
		    i == 0 ? BK_EACCESS : BK_OK, "%s", rights[i]);
		hang_up(&r);
	}
}

static void
test_order(void)
{
	struct raw r;

	tap_case("a connection has one greeting, before its calls");
	raw_dial(&r, gate.loop, port, full);
	is_int(create(&r, "/early"), BK_EPROTO, "an early call");
	hang_up(&r);
	for (size_t i = 0; i < 2; i++) {
		struct bk_gate_frame f = {BK_GATE_PROBE,
		    .version = BK_GATE_VERSION};

		raw_dial(&r, gate.loop, port, full);
		raw_send(&r, &f);
		f.type = i == 0 ? BK_GATE_HELLO : BK_GATE_PROBE;
		is_int(exchange(&r, f), BK_EPROTO, "a frame after a probe");
		hang_up(&r);
	}
	open_as(&r, "own", NULL);
	is_int(exchange(&r,
		   (struct bk_gate_frame){BK_GATE_HELLO,
		       .version = BK_GATE_VERSION}),
	    BK_EPROTO, "a second greeting");
	hang_up(&r);
}

static void
test_changed_rights(void)
{
	struct raw r;

	tap_case("the rules apply as soon as a key is limited");
	open_as(&r, "", NULL);
	is_int(create(&r, "/a"), BK_OK, "with all rights");
	grant("own");
	is_int(create(&r, "/b"), BK_EUNREACHABLE, "after they have ended");
	hang_up(&r);
	open_as(&r, "own", NULL);
	is_int(create(&r, "/b"), BK_EACCESS, "on a new connection");

	tap_case("a key whose rights are unknown reconnects without a refusal");
	is_admitted = false;
	LIST_FIRST(&gate.clients)->peer.generation = 0;
	is_int(create(&r, "/b"), BK_EUNREACHABLE, "the connection ends");
	is_admitted = true;
	hang_up(&r);
}

static void
test_events(void)
{
	struct raw r;

	tap_case("a watch reports nothing after its right has ended");
	open_as(&r, "own read=shared", NULL);
	is_int(watch(&r, NAME), BK_ENONODE, "set a watch");
	grant("own");
	r.status = BK_EUNREACHABLE;
	(void)bk_node_create_path(gate.store, NAME, bk_text_bytes("1"),
	    BK_NODE_PERSISTENT, NULL);
	AWAIT(r.has_ended || r.status != BK_EUNREACHABLE);
	is_int(r.status, BK_EUNREACHABLE, "the connection ends instead");
	hang_up(&r);
}

static void
test_stale_premise(void)
{
	struct bk_meta_call draw = {.kind = BK_META_CALL_CREATE,
	    .path = ID,
	    .node = BK_NODE_EPHEMERAL_SEQUENTIAL};
	struct bk_meta_call release = {.kind = BK_META_CALL_REMOVE,
	    .path = ID "0000000000",
	    .version = BK_ANY_VERSION};
	struct raw r, other;

	tap_case("a write is checked again if its premise has changed");
	open_as(&r, "own", NULL);
	open_as(&other, "own", NULL);
	is_int(call(&r, draw), BK_OK, "draw an id");
	/* A checked write waits while another one is in the store. */
	gate.nwrites++;
	raw_send(&r, &(struct bk_gate_frame){BK_GATE_CALL, .call = &release});
	AWAIT(!TAILQ_EMPTY(&gate.writers));
	(void)bk_node_remove(gate.store, release.path, BK_ANY_VERSION);
	(void)bk_node_create(gate.store, release.path, (struct bk_bytes){0},
	    BK_NODE_PERSISTENT, NULL);
	gate.nwrites--;
	r.status = BK_ETIMEOUT;
	is_int(call(&other, draw), BK_OK, "another write releases it");
	AWAIT(r.status != BK_ETIMEOUT);
	is_int(r.status, BK_ENOTEMPTY, "the node is no longer its own");
	hang_up(&r);
	hang_up(&other);
}

static void
test_tickets(void)
{
	struct raw first, forged, r;

	tap_case("only its whole ticket resumes a session");
	open_as(&first, "own", NULL);
	for (int cut = 0; cut <= 1; cut++) {
		forged = first;
		forged.ticket_len -= (size_t)cut;
		forged.ticket[first.ticket_len - 1] ^= 1;
		open_as(&r, "own", &forged);
		ok(r.session != first.session, "a forged ticket does not");
		hang_up(&r);
	}
	raw_open(&r, gate.loop, port, full, 2, &first);
	ok(r.session != first.session, "nor does another key");
	hang_up(&r);
	open_as(&r, "own", &first);
	is_int(r.session, first.session, "its owner does");
	ok(!raw_await(&first) && first.has_ended,
	    "which ends the earlier connection");
	hang_up(&first);
	LIST_FIRST(&gate.clients)->session->state = SESSION_DELETING;
	open_as(&first, "own", &r);
	ok(first.session != r.session, "an ended session is not resumed");
	LIST_NEXT(LIST_FIRST(&gate.clients), next)->session->state =
	    SESSION_LIVE;
	hang_up(&first);
	hang_up(&r);
}

static void
test_limits(void)
{
	static const uint8_t large[300000];
	struct gate_account *account;
	struct raw r, second;
	uint64_t refusals;

	tap_case("a key has limited sessions, watches and requests");
	end_sessions();
	open_as(&r, "own max-sessions=1 max-watches=1", NULL);
	raw_open(&second, gate.loop, port, machine, 2, NULL);
	is_int(second.status, BK_ETOOMANY, "a second session");
	is_int(watch(&r, GATE_ROOT), BK_OK, "one watch");
	is_int(watch(&r, GATE_ROOT "/LAYOUT"), BK_ETOOBIG, "a second one");
	is_int(call(&r,
		   (struct bk_meta_call){.kind = BK_META_CALL_SET,
		       .path = "/a",
		       .data = {large, sizeof(large)}}),
	    BK_ETOOBIG, "a large request");

	tap_case("only a connection above its share of the buffers is closed");
	account = LIST_FIRST(&gate.accounts);
	account->buffered += MANY;
	refusals = gate.refusals;
	is_int(create(&r, "/a"), BK_EACCESS, "a modest one is served");
	is_int(gate.refusals, refusals + 1, "the refusal is counted");
	account->nsessions += MANY;
	is_int(create(&r, "/a"), BK_ETOOMANY, "a smaller share is exceeded");
	account->nsessions -= MANY;
	account->buffered -= MANY;
	hang_up(&r);
	hang_up(&second);

	tap_case("a key's writes count towards its limit of growth");
	open_as(&r, "add max-growth=1", NULL);
	is_int(create(&r, "/d"), BK_ESTORE, "the client must wait");
	hang_up(&r);
}

/* These refusals precede the first request to ZooKeeper, so none needs to run. */
static void
test_zookeeper_sessions(void)
{
	struct raw r, forged = {.ticket_len = GATE_TICKET_MAX};
	static size_t held = MANY;

	tap_case("a session in ZooKeeper holds a limited amount of locks");
	open_as(&r, "add", NULL);
	gate.is_embedded = false;
	LIST_FIRST(&gate.clients)->session->zk.ephemeral_bytes = &held;
	raw_create(&r, "/lock", BK_NODE_EPHEMERAL);
	is_int(response(&r), BK_ETOOBIG, "another lock is refused");
	hang_up(&r);

	tap_case("the ticket of a session in ZooKeeper needs a signature");
	open_as(&r, "own", &forged);
	is_int(r.status, BK_ESESSION, "a forged one is refused");
	gate.is_embedded = true;
	hang_up(&r);
}

static void
test_revocation(void)
{
	struct raw r, other;

	tap_case("a revocation ends only the sessions of its key");
	end_sessions();
	open_as(&r, "own", NULL);
	raw_open(&other, gate.loop, port, full, 2, NULL);
	is_admitted = false;
	gate_sessions_end_revoked(&gate);
	is_int(gate.nsessions, 2, "a key whose state is unknown keeps them");
	absence = BK_KEY_REVOKED;
	gate_sessions_end_revoked(&gate);
	ok(!raw_await(&r) && r.has_ended, "the revoked key is disconnected");
	is_int(create(&other, "/c"), BK_OK, "another key is served");
	is_admitted = true;
	hang_up(&r);
	hang_up(&other);
}

static int
dial_silently(void)
{
	struct sockaddr_in at = {AF_INET, htons((uint16_t)port),
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	if (connect(fd, (struct sockaddr *)&at, sizeof(at)) == -1)
		err(1, "connect");
	accept_clients(NULL);
	return (fd);
}

static void
test_strangers(void)
{
	static const uint8_t large[100000];
	struct gate_client *c;
	struct raw r;
	int fds[11];

	tap_case("a connection without a session gets little memory");
	end_sessions();
	raw_dial(&r, gate.loop, port, full);
	(void)bk_buf_put_u32(bk_conn_out(r.dialer.conn), 2 * sizeof(large));
	(void)bk_buf_put(bk_conn_out(r.dialer.conn), large, sizeof(large));
	bk_conn_flush(r.dialer.conn);
	AWAIT((c = LIST_FIRST(&gate.clients)) != NULL &&
	    bk_conn_unread(c->peer.conn) >= sizeof(large));
	gate_clients_tick(&gate);
	ok(c->is_closed, "it is closed");
	hang_up(&r);
	end_sessions();

	tap_case("an address has few unfinished handshakes, and not for long");
	for (int i = 0; i < 11; i++) {
		fds[i] = dial_silently();
		c = LIST_FIRST(&gate.clients);
		is_int(c->is_closed, i == 10, "connection %d", i);
	}
	c = LIST_NEXT(c, next);
	gate_clients_tick(&gate);
	ok(!c->is_closed, "a recent one stays");
	c->accepted -= 31 * BK_SECOND;
	gate_clients_tick(&gate);
	ok(c->is_closed, "an old one is closed");
	for (int i = 0; i < 11; i++)
		(void)close(fds[i]);
}

static struct bk_trust *
start_gate(void)
{
	static const struct bk_key_source source = {find_admitted, why_absent,
	    on_connected, NULL};
	struct sockaddr_in at = {AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct bk_trust *trust = gate_process_trust("full");
	socklen_t len = sizeof(at);

	bk_common.cluster = files.store;
	bk_common.config = "/dev/null";
	bk_trust_set_source(trust, &source);
	listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	if (bind(listener, (struct sockaddr *)&at, len) == -1 ||
	    listen(listener, 20) == -1 ||
	    getsockname(listener, (struct sockaddr *)&at, &len) == -1 ||
	    gate_store_open(&gate, "127.0.0.1:1") != 0 ||
	    gate_sessions_init(&gate) == -1 ||
	    gate_clients_init(&gate, trust) == -1)
		err(1, "cannot start the gate");
	port = ntohs(at.sin_port);
	acceptor = bk_timer_new(gate.loop, accept_clients, NULL);
	accept_clients(NULL);
	return (trust);
}

int
main(void)
{
	char key[sizeof(files.dir) + 10];
	struct bk_trust *trust;

	bk_log_init("gate_refusals", BK_LOG_ERROR, true);
	gate_process_init(&files, "");
	gate_process_stop(&files, SIGTERM);
	(void)snprintf(key, sizeof(key), "%s/machine", files.dir);
	(void)bk_identity_create(key, &(struct bk_identity){0});
	full = gate_process_trust("full");
	machine = gate_process_trust("machine");
	trust = start_gate();
	test_probes();
	test_order();
	test_changed_rights();
	test_events();
	test_stale_premise();
	test_tickets();
	test_limits();
	test_zookeeper_sessions();
	test_revocation();
	test_strangers();
	bk_timer_free(acceptor);
	gate_clients_close(&gate);
	bk_conn_set_fini(&gate.conns);
	gate_store_close(&gate);
	bk_rights_fini(&admitted.rights);
	bk_trust_close(trust);
	bk_trust_close(full);
	bk_trust_close(machine);
	test_dir_remove(files.dir);
	return (tap_done());
}
