/*
 * registration.c - tests of a bookie's own registration, using the in-memory
 * store.
 */
#include "meta/bookie/registry.h"
#include "t/lib/fixtures/mem_fixture.h"
#include "t/lib/tap.h"

struct own {
	struct fixture f;
	struct bk_registration *r;
	int nregistered;
	enum bk_status failed;
};

static void
on_state(void *arg, enum bk_status status)
{
	struct own *o = arg;

	if (status == BK_OK)
		o->nregistered++;
	else
		o->failed = status;
}

static void
own_init(struct own *o, bool readonly)
{
	*o = (struct own){0};
	fixture_init(&o->f);
	mem_put(o->f.store, "/ledgers/available/readonly", "");
	o->r = bk_registration_new(&o->f.tree, "b",
	    (struct bk_bytes){(const uint8_t *)"me", 2}, BK_NODE_EPHEMERAL,
	    readonly, on_state, o);
}

static void
unregister(struct own *o)
{
	is_int(bk_registration_remove(o->r), BK_OK, "unregister the bookie");
	bk_registration_free(o->r);
}

static void
own_fini(struct own *o)
{
	unregister(o);
	fixture_fini(&o->f);
}

/* Run the store for a simulated second, then return the lists that the bookie
 * is in: "w" (writable), "r" (read-only), "wr" or "". */
static const char *
lists_of(struct own *o)
{
	static char text[3];
	struct bk_node_stat stat;
	struct bk_bytes data;
	size_t n = 0;

	mem_store_run_for(o->f.store, BK_SECOND);
	if (mem_get(o->f.store, "/ledgers/available/b", &data, &stat))
		text[n++] = 'w';
	if (mem_get(o->f.store, "/ledgers/available/readonly/b", &data, &stat))
		text[n++] = 'r';
	text[n] = '\0';
	return (text);
}

static void
test_modes(void)
{
	static const char *const steps[] = {
	    "create /ledgers/available/b ephemeral 6d65",
	    "create /ledgers/available/readonly/b ephemeral 6d65",
	    "delete /ledgers/available/b - -",
	    "create /ledgers/available/b ephemeral 6d65",
	    "delete /ledgers/available/readonly/b - -",
	};
	struct own o;

	tap_case("a bookie moves between the writable and read-only lists");
	own_init(&o, false);
	fixture_clear(&o.f);
	is_str(lists_of(&o), "w", "it starts in the writable list");
	is_int(o.nregistered, 1, "that is reported");
	bk_registration_mode(o.r, true);
	is_str(lists_of(&o), "r", "it moves to the read-only list");
	is_int(o.nregistered, 2, "the move is reported");
	bk_registration_mode(o.r, true);
	is_str(lists_of(&o), "r", "repeating the mode changes nothing");
	bk_registration_mode(o.r, false);
	is_str(lists_of(&o), "w", "it moves back");
	is_int(o.f.ntrace, 5, "five writes were made");
	for (size_t i = 0; i < 5 && i < o.f.ntrace; i++)
		is_str(o.f.trace[i], steps[i],
		    "each create precedes its delete");
	mem_remove(o.f.store, "/ledgers/available/b");
	is_str(lists_of(&o), "w", "a deleted node is created again");
	bk_registration_mode(o.r, true);
	bk_registration_mode(o.r, false);
	bk_registration_mode(o.r, true);
	is_str(lists_of(&o), "r", "the last of several modes wins");
	own_fini(&o);
}

static void
test_read_only_start(void)
{
	struct own o;

	tap_case("a bookie can start in the read-only list");
	own_init(&o, true);
	is_str(lists_of(&o), "r", "it is in the read-only list");
	own_fini(&o);
	own_init(&o, true);
	mem_remove(o.f.store, "/ledgers/available/readonly");
	is_str(lists_of(&o), "r", "a missing read-only list is created");
	own_fini(&o);
	own_init(&o, true);
	mem_remove(o.f.store, "/ledgers/available/readonly");
	mem_remove(o.f.store, "/ledgers/available");
	is_str(lists_of(&o), "r", "both missing lists are created");
	own_fini(&o);
	own_init(&o, false);
	mem_remove(o.f.store, "/ledgers/available/readonly");
	mem_remove(o.f.store, "/ledgers/available");
	mem_remove(o.f.store, "/ledgers");
	is_str(lists_of(&o), "", "a missing cluster is not created");
	is_int(o.failed, BK_ENONODE, "the missing cluster is reported");
	own_fini(&o);
}

static void
test_lost_responses(void)
{
	struct fixture_loss losses[] = {
	    {"create", "/b", 2, {.fate = MEM_LOSE_REQUEST}},
	    {"create", "/b", 1, {.fate = MEM_LOSE_RESPONSE}},
	    {"create", "/b", 1, {.refuse = BK_ESESSION}},
	    {"exists", "/b", 1, {.refuse = BK_ESTORE}},
	    {"remove", "/b", 2, {.fate = MEM_LOSE_REQUEST}},
	    {"remove", "/b", 1, {.fate = MEM_LOSE_RESPONSE}},
	};
	struct own o;

	tap_case("registration retries lost requests and reports other "
		 "errors");
	for (size_t i = 0; i < sizeof(losses) / sizeof(*losses); i++) {
		own_init(&o, false);
		fixture_lose(&o.f, &losses[i]);
		bk_registration_mode(o.r, true);
		is_str(lists_of(&o), "r", "registered despite loss %zu", i);
		is_int(o.nregistered, 1, "success is reported once");
		own_fini(&o);
	}
	losses[0].plan.refuse = BK_EACCESS;
	losses[0].times = 1;
	own_init(&o, false);
	is_str(lists_of(&o), "w", "it is registered");
	bk_registration_renew(o.r);
	fixture_lose(&o.f, &losses[0]);
	is_str(lists_of(&o), "w", "the first registration remains");
	is_int(o.failed, BK_EACCESS, "an access error is reported");
	own_fini(&o);
}

static void
test_session_expiry(void)
{
	struct own o;

	tap_case("a bookie registers again after a session expiry or "
		 "disconnect");
	own_init(&o, false);
	is_str(lists_of(&o), "w", "it is registered");
	mem_client_expire(o.f.tree.meta);
	is_str(lists_of(&o), "w", "it is registered again after the expiry");
	is_int(o.nregistered, 2, "that is reported");
	mem_client_cut(o.f.tree.meta);
	bk_registration_mode(o.r, true);
	is_str(lists_of(&o), "w", "no move happens while disconnected");
	mem_client_heal(o.f.tree.meta);
	is_str(lists_of(&o), "r", "the move follows the reconnect");
	mem_client_expire(o.f.tree.meta);
	bk_registration_renew(o.r);
	bk_registration_renew(o.r);
	is_str(lists_of(&o), "r", "renewing twice is harmless");
	own_fini(&o);
}

static void
test_after_crash(void)
{
	struct bk_tree before;
	struct own o;

	tap_case("a restarted bookie waits for its old session to expire");
	own_init(&o, false);
	unregister(&o);
	before = fixture_tree(&o.f);
	bk_meta_create(before.meta, "/ledgers/available/b",
	    (struct bk_bytes){(const uint8_t *)"old", 3}, BK_NODE_EPHEMERAL,
	    fixture_on_reply, &o.f);
	is_int(fixture_wait(&o.f), BK_OK, "register the old process");
	mem_client_crash(before.meta, 5 * BK_SECOND);
	o.nregistered = 0;
	fixture_clear(&o.f);
	o.r = bk_registration_new(&o.f.tree, "b",
	    (struct bk_bytes){(const uint8_t *)"me", 2}, BK_NODE_EPHEMERAL,
	    false, on_state, &o);
	is_str(lists_of(&o), "w", "the old node is still listed");
	is_int(o.f.ntrace, 0, "it is not modified");
	is_int(o.nregistered, 0, "success is not reported");
	is_int(o.failed, BK_EEXIST, "BK_EEXIST is reported");
	mem_store_run_for(o.f.store, 5 * BK_SECOND);
	is_str(lists_of(&o), "w", "the new node replaces it after the expiry");
	is_int(o.nregistered, 1, "success is reported");
	is_int(o.f.ntrace, 2, "only two writes were made");
	own_fini(&o);
}

static void
test_stale_other_list(void)
{
	struct bk_tree before;
	struct own o;

	tap_case("an old node in the other list is deleted");
	own_init(&o, true);
	is_str(lists_of(&o), "r", "it is in the read-only list");
	before = fixture_tree(&o.f);
	bk_meta_create(before.meta, "/ledgers/available/b",
	    (struct bk_bytes){NULL, 0}, BK_NODE_EPHEMERAL, fixture_on_reply,
	    &o.f);
	is_int(fixture_wait(&o.f), BK_OK,
	    "create an old node in the writable list");
	bk_registration_renew(o.r);
	is_str(lists_of(&o), "r", "the old node is deleted");
	bk_meta_close(before.meta);
	own_fini(&o);
}

static void
test_persistent_node(void)
{
	struct bk_node_stat stat;
	struct bk_bytes data;
	struct own o;

	tap_case("a persistent registration is replaced by an ephemeral one");
	own_init(&o, false);
	unregister(&o);
	mem_put(o.f.store, "/ledgers/available/b", "stays");
	o.r = bk_registration_new(&o.f.tree, "b",
	    (struct bk_bytes){(const uint8_t *)"me", 2}, BK_NODE_EPHEMERAL,
	    false, on_state, &o);
	is_str(lists_of(&o), "w", "the bookie is listed");
	ok(mem_get(o.f.store, "/ledgers/available/b", &data, &stat) &&
		data.len == 2 && stat.owner != 0,
	    "the node is ephemeral and has our payload");
	own_fini(&o);
}

static void
test_unregister_early(void)
{
	struct own o;

	tap_case("unregistering at any step leaves no node");
	for (int steps = 0; steps < 8; steps++) {
		own_init(&o, false);
		mem_store_plan(o.f.store, NULL, NULL);
		for (int i = 0; i < steps; i++)
			mem_store_step(o.f.store);
		unregister(&o);
		is_str(lists_of(&o), "", "no node remains");
		fixture_fini(&o.f);
	}
}

static struct mem_plan
full_plan(void *arg, const struct mem_call *call)
{
	const bool *full = arg;
	bool writes = strcmp(call->op, "create") == 0 ||
	    strcmp(call->op, "remove") == 0 || strcmp(call->op, "multi") == 0;

	return (
	    (struct mem_plan){.refuse = *full && writes ? BK_ENOSPACE : BK_OK});
}

static void
test_full_store(void)
{
	struct own o;
	bool full = false;

	tap_case("a mode change waits while the store is full");
	own_init(&o, false);
	is_str(lists_of(&o), "w", "it is in the writable list");
	mem_store_plan(o.f.store, full_plan, &full);
	full = true;
	bk_registration_mode(o.r, true);
	is_str(lists_of(&o), "w", "it stays there while the store is full");
	is_int(o.failed, BK_ENOSPACE, "BK_ENOSPACE is reported");
	is_int(o.nregistered, 1, "the move is not reported yet");
	full = false;
	is_str(lists_of(&o), "r", "it moves when space is available");
	is_int(o.nregistered, 2, "the move is reported");
	own_fini(&o);
}

static void
test_stays(void)
{
	struct bk_node_stat stat;
	struct bk_bytes data;
	struct own o;

	tap_case("a persistent registration moves, and outlives its session");
	own_init(&o, false);
	unregister(&o);
	mem_put(o.f.store, "/ledgers/available/b", "old");
	o.r = bk_registration_new(&o.f.tree, "b", bk_text_bytes("me"),
	    BK_NODE_PERSISTENT, false, on_state, &o);
	is_str(lists_of(&o), "w", "the bookie is listed");
	ok(mem_get(o.f.store, "/ledgers/available/b", &data, &stat) &&
		data.len == 2 && stat.owner == 0,
	    "the node is persistent and has our payload");
	bk_registration_mode(o.r, true);
	is_str(lists_of(&o), "r", "it moves to the read-only list");
	unregister(&o);
	mem_client_expire(o.f.tree.meta);
	is_str(lists_of(&o), "r", "it stays there");
	fixture_fini(&o.f);
}

static void
test_close(void)
{
	struct own o;

	tap_case(
	    "a registration can be freed at any step before the store closes");
	for (int steps = 0; steps < 8; steps++) {
		own_init(&o, false);
		for (int i = 0; i < steps; i++)
			mem_store_step(o.f.store);
		bk_registration_renew(o.r);
		bk_registration_free(o.r);
		o.nregistered = 0;
		bk_meta_close(o.f.tree.meta);
		is_str(lists_of(&o), "", "no node remains after %d steps",
		    steps);
		ok(o.nregistered == 0 && o.failed == BK_OK,
		    "no callback follows");
		o.f.tree = fixture_tree(&o.f);
		fixture_fini(&o.f);
	}
}

/* Replace the payload, and return whether the node then has it. */
static bool
updates(struct own *o, const char *path, const char *text)
{
	struct bk_buf payload = {0};
	struct bk_node_stat stat;
	struct bk_bytes data;

	(void)bk_buf_put(&payload, text, strlen(text));
	bk_registration_update(o->r, &payload);
	(void)lists_of(o);
	return (mem_get(o->f.store, path, &data, &stat) &&
	    bk_bytes_equal(data, bk_text_bytes(text)));
}

static void
test_update(void)
{
	struct own o;

	tap_case("a new payload is stored with one write, and is not reported");
	own_init(&o, false);
	is_str(lists_of(&o), "w", "the bookie registers");
	fixture_clear(&o.f);
	ok(updates(&o, "/ledgers/available/b", "second"), "the node changes");
	is_int(o.f.ntrace, 1, "that takes one write");
	is_int(o.nregistered, 1, "only the registration was reported");
	bk_registration_mode(o.r, true);
	ok(updates(&o, "/ledgers/available/readonly/b", "third"),
	    "the payload can change together with the mode");
	is_int(o.nregistered, 2, "the new mode is reported");
	own_fini(&o);
}

int
main(void)
{
	test_modes();
	test_update();
	test_read_only_start();
	test_lost_responses();
	test_session_expiry();
	test_after_crash();
	test_stale_other_list();
	test_persistent_node();
	test_full_store();
	test_unregister_early();
	test_stays();
	test_close();
	return (tap_done());
}
