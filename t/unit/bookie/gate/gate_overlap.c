/*
 * gate_overlap.c - tests the calls of a limited key that are in flight together.
 * files: in memory
 */
#include "bk-bookied/bk-gate/rules/rules_impl.h"
#include "t/lib/fixtures/local_gate.h"

#include <inttypes.h>
#include <sys/param.h>

#define NAMES GATE_ROOT "-bk/names"

static struct raw r;
static struct gate_client *client; /* The gate's side of `r`. */

/* `observer` runs in each iteration of the loop, so it sees every state of the queue. */
static void (*observer)(void);
static struct bk_timer *observation;

static void
call_observer(void *)
{
	if (observer != nullptr)
		observer();
}

static void
observe(void *)
{
	if (observer == nullptr)
		return;
	observer();
	/* The gate's timers may follow this one, and the next iteration may end their calls. */
	(void)bk_loop_later(gate.loop, call_observer, nullptr);
	bk_timer_set(observation, 0);
}

static void
set_observer(void (*fn)(void))
{
	observer = fn;
	bk_timer_set(observation, 0);
}

/* Checked writes wait while another one seems to be in the store. */
static void
hold_writes(void)
{
	gate.nwrites++;
}

static void
release_writes(void)
{
	struct gate_client *c;

	gate.nwrites--;
	LIST_FOREACH(c, &gate.clients, next)
		gate_queue_wake(c);
}

/* Return a letter for the state of each call in the queue. */
static const char *
states(const struct gate_client *c)
{
	static char text[200];
	const struct gate_request *request;
	size_t n = 0;

	TAILQ_FOREACH(request, &c->queue, next)
		text[n++] = "w?csd"[request->state];
	text[n] = '\0';
	return (text);
}

static void
expect_states(const struct gate_client *c, const char *wanted)
{
	AWAIT(strlen(states(c)) >= strlen(wanted) && *states(c) != 'w' &&
	    strchr(states(c), '?') == nullptr);
	/* A check that could start would do so in this time. */
	(void)bk_node_exists(gate.store, "/", BK_NO_WATCH, nullptr);
	AWAIT(strchr(states(c), '?') == nullptr);
	is_str(states(c), wanted, "the states of the calls");
}

static void
expect_replies(struct raw *raw, const char *wanted)
{
	AWAIT(strlen(raw->history) >= strlen(wanted) || raw->has_ended);
	is_str(raw->history, wanted, "the replies");
	memset(raw->history, 0, sizeof(raw->history));
}

static void
send_call(struct raw *raw, struct bk_meta_call c)
{
	c.version = BK_ANY_VERSION;
	raw_send(raw, &(struct bk_gate_frame){BK_GATE_CALL, .call = &c});
}

static void
send_draw(struct raw *raw)
{
	raw_create(raw, ID, BK_NODE_EPHEMERAL_SEQUENTIAL);
}

/* Generate three ids, and return the first. */
static int64_t
draw(struct raw *raw)
{
	for (int i = 0; i < 3; i++)
		send_draw(raw);
	expect_replies(raw, "OOO");
	return (raw->created - 2);
}

static const char *
name_path(const char *log)
{
	static char path[BK_PATH_MAX + 1];

	(void)snprintf(path, sizeof(path), NAMES "/%s", log);
	return (path);
}

static void
send_creation(struct raw *raw, const char *log, int64_t id)
{
	struct bk_chain chain = {.id = id,
	    .state = BK_CHAIN_ENDED,
	    .ensemble_size = 1,
	    .write_quorum = 1,
	    .ack_quorum = 1};
	char path[BK_PATH_MAX + 1], number[24];
	struct bk_meta_op ops[2];
	struct bk_buf record = {};

	(void)bk_chain_path(&gate.runtime->tree, id, path);
	(void)bk_chain_encode(&chain, &record);
	(void)snprintf(number, sizeof(number), "%" PRId64, id);
	ops[0] = (struct bk_meta_op){BK_OP_CREATE, path,
	    .data = bk_buf_content(&record)};
	ops[1] = (struct bk_meta_op){BK_OP_CREATE, name_path(log),
	    .data = bk_text_bytes(number)};
	send_call(raw,
	    (struct bk_meta_call){.kind = BK_META_CALL_MULTI,
		.path = "/",
		.ops = ops,
		.nops = 2});
	bk_buf_fini(&record);
}

static void
send_watch(const char *log)
{
	send_call(&r,
	    (struct bk_meta_call){.kind = BK_META_CALL_EXISTS,
		.path = name_path(log),
		.watch.fn = bk_gate_wants_watch});
}

static bool
exists(const char *log)
{
	return (bk_node_exists(gate.store, name_path(log), BK_NO_WATCH,
		    nullptr) == BK_OK);
}

/* Begin a case with a new connection, no logs and held writes. Return the first of three ids. */
static int64_t
begin(const char *name, const char *rights)
{
	struct bk_node names;
	int64_t id;

	tap_case("%s", name);
	(void)bk_node_children(gate.store, NAMES, BK_NO_WATCH, &names);
	for (size_t i = 0; i < names.nchildren; i++)
		(void)bk_node_remove(gate.store, name_path(names.children[i]),
		    BK_ANY_VERSION);
	bk_node_fini(&names);
	open_as(&r, rights, nullptr);
	client = LIST_FIRST(&gate.clients);
	id = draw(&r);
	hold_writes();
	return (id);
}

static void
finish(void)
{
	set_observer(nullptr);
	hang_up(&r);
	end_sessions();
}

static void
release_and_expect(const char *replies)
{
	release_writes();
	expect_replies(&r, replies);
	finish();
}

static void
test_order(void)
{
	int64_t id = begin(
	    "the calls for different logs overlap, and replies keep their order",
	    "own");

	send_creation(&r, "a.web", id);
	send_draw(&r);
	send_creation(&r, "b.web", id + 1);
	send_creation(&r, "c.db", id + 2);
	send_draw(&r);
	expect_states(client, "cccww");
	release_and_expect("OOOAO");

	id = begin("the calls for one log stay in order", "own");
	send_watch("a.web");
	send_creation(&r, "a.web", id);
	send_watch("a.web");
	expect_replies(&r, "N");
	expect_states(client, "cw");
	release_and_expect("*OO");

	(void)begin("the reads of one log overlap", "own");
	send_draw(&r);
	send_watch("a.web");
	send_watch("a.web");
	expect_states(client, "ccc");
	release_and_expect("ONN");

	id = begin(
	    "the calls for one id stay in order, whichever logs they name",
	    "own");
	send_creation(&r, "a.web", id);
	send_creation(&r, "b.web", id);
	expect_states(client, "cw");
	release_and_expect("OE");

	id = begin(
	    "a call without a log waits for the earlier ones, and holds up the later",
	    "own");
	send_creation(&r, "a.web", id);
	send_call(&r,
	    (struct bk_meta_call){.kind = BK_META_CALL_SYNC, .path = "/"});
	send_creation(&r, "b.web", id + 1);
	expect_states(client, "cww");
	release_and_expect("OOO");

	id = begin("a refusal that an earlier call lifts is not sent", "own");
	send_draw(&r);
	send_creation(&r, "a.web", id + 3);
	expect_states(client, "cw");
	release_and_expect("OO");
}

static void
hold_retry(void)
{
	if (*states(client) != 'c') {
		hold_writes();
		observer = nullptr;
	}
}

static void
test_stale_premise(void)
{
	int64_t id = begin(
	    "later replies and their events wait for a write that is repeated",
	    "own");
	char path[BK_PATH_MAX + 1];

	(void)snprintf(path, sizeof(path), ID "%010" PRId64, id);
	send_call(&r,
	    (struct bk_meta_call){.kind = BK_META_CALL_REMOVE, .path = path});
	send_watch("a.web");
	expect_states(client, "cc");
	(void)bk_node_set(gate.store, path, (struct bk_bytes){}, BK_ANY_VERSION,
	    nullptr);
	set_observer(hold_retry);
	release_writes();
	AWAIT(strcmp(states(client), "cd") == 0);
	is_str(states(client), "cd", "the write is checked again");
	(void)bk_node_create(gate.store, name_path("a.web"), bk_text_bytes("1"),
	    BK_NODE_PERSISTENT, nullptr);
	AWAIT(gate.nwatches == 0);
	release_and_expect("ON*");
}

static void
test_logs(void)
{
	int64_t id = begin("the limit on logs counts the creations in flight",
	    "own max-logs=2");
	char path[BK_PATH_MAX + 1];
	struct raw other;

	send_creation(&r, "a.web", id);
	send_creation(&r, "b.web", id + 1);
	send_creation(&r, "c.web", id + 2);
	expect_states(client, "ccc");
	release_and_expect("OOA");

	id = begin("a creation that fails does not count", "own max-logs=2");
	send_creation(&r, "a.web", id);
	send_creation(&r, "b.web", id + 1);
	send_creation(&r, "c.web", id + 2);
	expect_states(client, "ccc");
	(void)bk_chain_path(&gate.runtime->tree, id, path);
	(void)bk_node_create(gate.store, path, (struct bk_bytes){},
	    BK_NODE_PERSISTENT, nullptr);
	release_and_expect("EOO");

	id = begin("the limit on logs counts the creations of all connections",
	    "own max-logs=1");
	release_writes();
	raw_open(&other, gate.loop, port, machine, 2, nullptr);
	(void)draw(&other);
	hold_writes();
	send_creation(&r, "a.web", id);
	send_creation(&other, "b.web", other.created);
	expect_states(client, "c");
	expect_states(LIST_FIRST(&gate.clients), "c");
	release_writes();
	AWAIT(*r.history != '\0' && *other.history != '\0');
	is_int(exists("a.web") + exists("b.web"), 1, "the number of logs");
	hang_up(&other);
	finish();
}

static void
test_other_limits(void)
{
	struct gate_account *account;
	int64_t id = begin("the limit on watches counts the calls in flight",
	    "own max-watches=2");
	double used;

	send_draw(&r);
	send_watch("a.web");
	send_watch("b.web");
	send_watch("c.web");
	expect_states(client, "cccc");
	release_and_expect("ONNT");

	id = begin("the limit on growth counts the calls in flight",
	    "own max-growth=1M");
	account = client->session->account;
	/* A log takes about 1,600 bytes. */
	account->growth.used = account->growth.limit - 2400;
	send_creation(&r, "a.web", id);
	send_creation(&r, "b.web", id + 1);
	expect_states(client, "cw");
	release_and_expect("OS");

	account->growth.used = 0;
	id = begin("a closed connection runs no more calls, and pays for none",
	    "own max-growth=1M");
	used = account->growth.used;
	send_creation(&r, "a.web", id);
	send_creation(&r, "b.web", id + 1);
	expect_states(client, "cc");
	finish();
	release_writes();
	ok(!exists("a.web") && !exists("b.web"), "no log is created");
	ok(account->growth.used <= used, "the growth is refunded");

	(void)begin("a key has a limited number of calls in flight", "own");
	for (int i = 0; i < 150; i++)
		send_draw(&r);
	AWAIT(client->peer.paused != 0 || account->nrequests == 150);
	is_int(account->nrequests, 128, "the calls in the queue");
	release_writes();
	AWAIT(r.nreplies == 153);
	is_int(r.nreplies, 153, "all are served");
	finish();
}

/* Return with two checked creations, of which the second is provisional. */
static void
begin_with_two(const char *name)
{
	int64_t id = begin(name, "own");

	send_creation(&r, "a.web", id);
	send_creation(&r, "b.web", id + 1);
	expect_states(client, "cc");
}

static void
test_expiry(void)
{
	begin_with_two("a provisional verdict expires when rights change");
	grant("read");
	bk_trust_source_changed(trust);
	release_and_expect("OA");

	begin_with_two("a provisional verdict expires if it is perishable");
	TAILQ_LAST(&client->queue, gate_requests)->verdict.is_perishable = true;
	grant("read");
	release_and_expect("OA");

	begin_with_two(
	    "a key whose rights become unknown reconnects without a refusal");
	is_admitted = false;
	bk_trust_source_changed(trust);
	release_writes();
	AWAIT(r.has_ended || r.nreplies == 5);
	is_str(r.history, "", "the connection ends first");
	is_admitted = true;
	finish();

	begin_with_two("a key that gains all rights reconnects");
	grant("");
	bk_trust_source_changed(trust);
	release_writes();
	AWAIT(r.has_ended || r.nreplies == 5);
	is_str(r.history, "", "the connection ends first");
	finish();

	begin_with_two(
	    "a revocation drops the calls that are not in the store");
	is_admitted = false;
	absence = BK_KEY_REVOKED;
	gate_sessions_end_revoked(&gate);
	release_writes();
	AWAIT(r.has_ended || r.nreplies == 5);
	is_str(r.history, "", "the connection ends first");
	ok(!exists("a.web") && !exists("b.web"), "no log is created");
	is_admitted = true;
	finish();

	begin_with_two(
	    "a session ends only after the calls that precede its BYE");
	raw_send(&r, &(struct bk_gate_frame){.type = BK_GATE_BYE});
	AWAIT(r.has_ended || client->is_leaving);
	release_writes();
	AWAIT(r.has_ended);
	ok(exists("a.web") && exists("b.web"), "both logs are created");
	is_int(gate.nsessions, 0, "the session has ended");
	finish();
}

static void
test_names(void)
{
	struct rules_peer *peer;

	(void)begin("the cached names outlast the checks in progress",
	    "own max-logs=1");
	peer = client->rules;
	for (int64_t id = 1; id <= 3; id++)
		rules_learn_log(peer, id, "a.web");
	peer->nchecks++;
	send_watch("a.web");
	expect_replies(&r, "N");
	ok(rules_known_log(peer, 1) != nullptr, "they are kept");
	peer->nchecks--;
	send_watch("a.web");
	expect_replies(&r, "N");
	ok(rules_known_log(peer, 1) == nullptr, "they are dropped afterwards");
	release_and_expect("");
}

static size_t most_locks, checks_during_reservation;

static void
note_locks(void)
{
	const struct gate_request *first = TAILQ_FIRST(&client->queue);

	most_locks = MAX(most_locks, client->locks_in_store);
	if (first != nullptr && first->scope.is_exclusive &&
	    first->state == REQUEST_CHECKING)
		checks_during_reservation +=
		    strchr(states(client) + 1, '?') != nullptr;
}

/* The embedded store stands in for the session's link. */
static void
test_zookeeper_locks(void)
{
	static const size_t none;
	int64_t id =
	    begin("with ZooKeeper, the fence allows for the locks in flight",
		"own");
	struct gate_session *s = client->session;

	release_writes();
	(void)snprintf(s->zk.fence, sizeof(s->zk.fence), "/fence");
	(void)bk_node_create(gate.store, s->zk.fence, (struct bk_bytes){},
	    BK_NODE_PERSISTENT, nullptr);
	s->zk.ephemeral_bytes = &none;
	s->link = gate.store;
	gate.is_embedded = false;
	set_observer(note_locks);
	send_draw(&r);
	send_creation(&r, "a.web", id);
	expect_replies(&r, "OO");
	is_int(checks_during_reservation, 0,
	    "no check runs while the fence changes");
	for (int i = 0; i < 12; i++)
		send_draw(&r);
	expect_replies(&r, "OOOOOOOOOOOO");
	ok(most_locks > strlen(ID) + 10, "several locks are in flight");
	ok(most_locks <= s->reserved, "the reservation covers them");
	gate.is_embedded = true;
	s->link = nullptr;
	finish();
}

int
main(void)
{
	start_gate("gate_overlap");
	observation = bk_timer_new(gate.loop, observe, nullptr);
	test_order();
	test_stale_premise();
	test_logs();
	test_other_limits();
	test_expiry();
	test_names();
	test_zookeeper_locks();
	bk_timer_free(observation);
	stop_gate();
	return (tap_done());
}
