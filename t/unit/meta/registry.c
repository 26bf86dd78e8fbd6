/*
 * registry.c - tests of a client's view of the bookies, using the in-memory
 * store.
 */
#include "meta/bookie/registry.h"
#include "t/lib/fixtures/mem_fixture.h"
#include "t/lib/tap.h"

#include <bsd/string.h>
#include <stdlib.h>

/* Encode a service info as a string. The values used here produce no NUL
 * byte. */
static char *
payload(const char *host, uint16_t port, int64_t pid)
{
	struct bk_service_info info = {.nendpoints = 1, .pid = pid};
	struct bk_buf out;
	char *text;

	(void)strlcpy(info.endpoints[0].id, "bookie", 64);
	(void)strlcpy(info.endpoints[0].protocol, "bookie-rpc", 32);
	(void)strlcpy(info.endpoints[0].host, host, 256);
	info.endpoints[0].port = port;
	bk_buf_init(&out);
	is_int(bk_service_info_encode(&info, &out), 0, "encode a service info");
	text = strndup((char *)bk_buf_head(&out), bk_buf_len(&out));
	bk_buf_fini(&out);
	return (text);
}

struct view {
	struct fixture f;
	struct bk_registry *r;
	bool ready;
	enum bk_status status;
	int changes;
};

static void
on_ready(void *arg, enum bk_status status)
{
	struct view *v = arg;

	v->ready = true;
	v->status = status;
}

static void
on_changed(void *arg)
{
	struct view *v = arg;

	v->changes++;
}

static void
view_init(struct view *v)
{
	*v = (struct view){0};
	fixture_init(&v->f);
}

static void
view_open(struct view *v)
{
	v->r = bk_registry_new(&v->f.tree, on_ready, on_changed, v);
	(void)mem_store_run_until(v->f.store, &v->ready);
}

static void
view_fini(struct view *v)
{
	bk_registry_free(v->r);
	fixture_fini(&v->f);
}

/* Describe each known bookie as "ID:FLAGS" followed by its port, or by -1 if it
 * has no address. FLAGS has "w" if the bookie is registered as writable, and
 * "r" if it is registered as read-only. */
static const char *
summary(struct view *v)
{
	static char text[400];
	const struct bk_bookie_info *b;
	size_t len = 0;

	mem_store_run_for(v->f.store, BK_SECOND);
	text[0] = '\0';
	for (size_t i = 0; i < bk_registry_count(v->r); i++) {
		b = bk_registry_at(v->r, i);
		len += (size_t)snprintf(text + len, sizeof(text) - len,
		    "%s%s:%s%s%d", i > 0 ? " " : "", b->id,
		    b->writable ? "w" : "", b->readonly ? "r" : "",
		    b->service != NULL ? b->service->endpoints[0].port : -1);
	}
	return (text);
}

static void
put(struct view *v, const char *where, const char *id, uint16_t port)
{
	char path[200], *text = payload("h", port, 0);

	(void)snprintf(path, sizeof(path), "/ledgers/available%s/%s", where,
	    id);
	mem_put(v->f.store, path, text);
	free(text);
}

static void
test_watch(void)
{
	struct view v;

	tap_case("the registry follows bookies that register, move and leave");
	view_init(&v);
	put(&v, "", "b2", 2);
	put(&v, "", "b1", 1);
	put(&v, "/readonly", "b3", 3);
	view_open(&v);
	is_int(v.status, BK_OK, "the registry is ready");
	is_str(summary(&v), "b1:w1 b2:w2 b3:r3", "the initial bookies");
	is_int(v.changes, 0, "no change is reported yet");
	put(&v, "", "b4", 4);
	is_str(summary(&v), "b1:w1 b2:w2 b3:r3 b4:w4", "a new bookie is added");
	is_int(v.changes, 1, "it is reported once");
	mem_remove(v.f.store, "/ledgers/available/b2");
	is_str(summary(&v), "b1:w1 b3:r3 b4:w4", "a bookie is removed");
	put(&v, "/readonly", "b1", 1);
	is_str(summary(&v), "b1:wr1 b3:r3 b4:w4", "a bookie is in both lists");
	mem_remove(v.f.store, "/ledgers/available/b1");
	is_str(summary(&v), "b1:r1 b3:r3 b4:w4", "it is then only read-only");
	v.changes = 0;
	put(&v, "", "b4", 44);
	is_str(summary(&v), "b1:r1 b3:r3 b4:w44", "a port change is seen");
	is_int(v.changes, 1, "the port change is reported");
	put(&v, "/readonly", "b3", 33);
	is_str(summary(&v), "b1:r1 b3:r33 b4:w44",
	    "a read-only bookie's port change is seen");
	v.changes = 0;
	mem_remove(v.f.store, "/ledgers/available/b4");
	put(&v, "", "b4", 45);
	is_str(summary(&v), "b1:r1 b3:r33 b4:w45", "a restart is seen");
	for (int i = 0; i < 50; i++)
		put(&v, "", "b5", (uint16_t)(i + 1));
	v.changes = 0;
	is_str(summary(&v), "b1:r1 b3:r33 b4:w45 b5:w50",
	    "a burst of changes is seen");
	is_int(v.changes, 1, "the burst is reported once");
	ok(bk_registry_find(v.r, "b4")->writable &&
		bk_registry_find(v.r, "b0") == NULL &&
		bk_registry_at(v.r, 4) == NULL,
	    "lookup by id and by index");
	view_fini(&v);
}

/* When a bookie's registration node is deleted, the client makes several reads
 * to update its view. A restarted bookie can register again between any two of
 * those reads, and the client must still learn its address. */
static void
test_reregistration(void)
{
	struct view v;

	tap_case("a bookie that registers again at any step has an address");
	for (int steps = 0; steps < 16; steps++) {
		view_init(&v);
		put(&v, "", "b1", 1);
		view_open(&v);
		mem_remove(v.f.store, "/ledgers/available/b1");
		for (int i = 0; i < steps; i++)
			mem_store_step(v.f.store);
		put(&v, "", "b1", 2);
		is_str(summary(&v), "b1:w2",
		    "a bookie that returns after %d steps has an address",
		    steps);
		view_fini(&v);
	}
}

static void
test_malformed(void)
{
	struct view v;

	tap_case("malformed registrations do not break the registry");
	view_init(&v);
	mem_put(v.f.store, "/ledgers/available/b1", "nonsense");
	mem_put(v.f.store, "/ledgers/available/free-form", "");
	mem_put(v.f.store, "/ledgers/available/a,b", "");
	mem_put(v.f.store, "/ledgers/available/ReadOnly", "");
	mem_put(v.f.store, "/ledgers/available/old:77", "");
	view_open(&v);
	is_int(v.status, BK_OK, "the registry is ready");
	is_str(summary(&v), "b1:w-1 free-form:w-1 old:77:w77",
	    "bookies with invalid service info are listed");
	put(&v, "", "b1", 1);
	is_str(summary(&v), "b1:w1 free-form:w-1 old:77:w77",
	    "valid service info is picked up");
	mem_put(v.f.store, "/ledgers/available/b1", "nonsense");
	is_str(summary(&v), "b1:w-1 free-form:w-1 old:77:w77",
	    "invalid service info is dropped");
	view_fini(&v);
}

static void
test_missing_lists(void)
{
	struct view v;

	tap_case("the registry waits for lists that do not exist yet");
	view_init(&v);
	view_open(&v);
	is_int(v.status, BK_ENONODE, "a missing cluster is reported");
	put(&v, "", "b1", 1);
	is_str(summary(&v), "b1:w1", "the writable list appears");
	is_int(v.changes, 1, "the change is reported");
	put(&v, "/readonly", "b2", 2);
	is_str(summary(&v), "b1:w1 b2:r2", "the read-only list appears");
	mem_remove(v.f.store, "/ledgers/available/readonly/b2");
	mem_remove(v.f.store, "/ledgers/available/readonly");
	is_str(summary(&v), "b1:w1", "the read-only list is deleted");
	put(&v, "/readonly", "b3", 3);
	is_str(summary(&v), "b1:w1 b3:r3", "the read-only list reappears");
	view_fini(&v);
}

static void
test_lost_responses(void)
{
	struct fixture_loss losses[] = {
	    {"children", "/readonly", 3, {.refuse = BK_ESTORE}},
	    {"get", "/b1", 3, {.refuse = BK_ESTORE}},
	    {"children", "/available", 3, {.refuse = BK_ESTORE}},
	};
	struct view v;

	tap_case("the registry recovers from errors, expiry and disconnects");
	for (size_t i = 0; i < 3; i++) {
		view_init(&v);
		put(&v, "", "b1", 1);
		put(&v, "/readonly", "b2", 2);
		fixture_lose(&v.f, &losses[i]);
		view_open(&v);
		is_int(v.status, i < 2 ? BK_OK : BK_ESTORE,
		    "only an error on the writable list is reported");
		is_str(summary(&v), "b1:w1 b2:r2", "complete despite error %zu",
		    i);
		view_fini(&v);
	}
	view_init(&v);
	put(&v, "", "b1", 1);
	view_open(&v);
	mem_client_expire(v.f.tree.meta);
	put(&v, "", "b1", 11);
	put(&v, "", "b2", 2);
	is_str(summary(&v), "b1:w11 b2:w2", "current after a session expiry");
	mem_client_cut(v.f.tree.meta);
	mem_remove(v.f.store, "/ledgers/available/b1");
	is_str(summary(&v), "b1:w11 b2:w2", "unchanged while disconnected");
	mem_client_heal(v.f.tree.meta);
	is_str(summary(&v), "b2:w2", "current after the reconnect");
	view_fini(&v);
}

static void
test_free(void)
{
	struct view v;

	tap_case("no callback runs after the registry is freed");
	for (int64_t ns = 0; ns < 10 * BK_MS; ns += BK_MS / 2) {
		view_init(&v);
		put(&v, "", "b1", 1);
		v.r = bk_registry_new(&v.f.tree, on_ready, on_changed, &v);
		mem_store_run_for(v.f.store, ns);
		bk_registry_free(v.r);
		v.ready = false;
		mem_store_run(v.f.store);
		ok(!v.ready, "ready() is not called");
		v.r = bk_registry_new(&v.f.tree, on_ready, on_changed, &v);
		view_fini(&v);
	}
}

static void
test_close(void)
{
	struct view v;

	tap_case("the store can be closed while a freed registry has pending"
		 " reads");
	for (int steps = 0; steps < 8; steps++) {
		view_init(&v);
		put(&v, "", "b1", 1);
		v.r = bk_registry_new(&v.f.tree, on_ready, on_changed, &v);
		for (int i = 0; i < steps; i++)
			mem_store_step(v.f.store);
		bk_registry_free(v.r);
		v.ready = false;
		bk_meta_close(v.f.tree.meta);
		ok(!v.ready && v.changes == 0, "no callback after %d steps",
		    steps);
		v.f.tree = fixture_tree(&v.f);
		fixture_fini(&v.f);
	}
}

int
main(void)
{
	test_watch();
	test_reregistration();
	test_malformed();
	test_missing_lists();
	test_lost_responses();
	test_free();
	test_close();
	return (tap_done());
}
