/* gate_refusals.c - tests what a gate refuses apart from its rules. files: in memory */
#include "t/lib/fixtures/local_gate.h"

#define MANY (64 << 20)
#define NAME GATE_ROOT "-bk/names/shared"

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

	tap_case("a key whose rights are unknown cannot end its session");
	end_sessions();
	open_as(&r, "own", NULL);
	is_admitted = false;
	LIST_FIRST(&gate.clients)->peer.generation = 0;
	raw_send(&r, &(struct bk_gate_frame){.type = BK_GATE_BYE});
	AWAIT(r.has_ended);
	is_int(gate.nsessions, 1, "the session remains");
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

int
main(void)
{
	start_gate("gate_refusals");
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
	stop_gate();
	return (tap_done());
}
