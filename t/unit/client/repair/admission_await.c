/* admission_await.c - tests for whom an admission or a revocation waits. */
#include "bk-ledger/admission/admission.h"
#include "meta/gate/gate_owner.h"
#include "meta/hub/hub_tree.h"
#include "t/lib/fixtures/admitted_text.h"
#include "t/lib/tap.h"
#include "t/sim/meta/meta_mem.h"

#define LIST "/ledgers" BK_ADMITTED_PATH
#define HEX_ID "0123456789abcdef0123456789abcdef"

static struct mem_store *store;
static struct bk_tree tree = {.root = "/ledgers"};
static struct bk_admitted list;

/* Return whether the wait names a daemon with this text. */
static bool
misses(bool also_absent, const char *text)
{
	struct bk_buf missing = {};
	bool is_named;

	is_int(admission_await(&tree, &list, also_absent, 0, &missing), BK_OK,
	    "the wait ends");
	(void)bk_buf_put(&missing, "", 1);
	is_named = strstr((const char *)bk_buf_head(&missing), text) != NULL;
	bk_buf_fini(&missing);
	return (is_named);
}

static void
put_session(int key)
{
	struct bk_gate_owner owner = {.session = (uint64_t)key};
	char path[BK_PATH_MAX + 1];

	memcpy(owner.key, admitted_key(key), sizeof(owner.key));
	bk_gate_owner_path(tree.root, &owner, path);
	mem_put(store, path, "");
}

static void
put_owned_shard(void)
{
	struct bk_region region = {.name = "home",
	    .instance = HEX_ID,
	    .nshards = 1};
	struct bk_shard shard = {.next = 1};
	char path[BK_PATH_MAX + 1];
	struct bk_buf text = {};

	is_int(bk_region_open(&tree, &region, &(struct bk_region){}), BK_OK,
	    "create the region");
	ok(!misses(true, "hub"), "a shard without an owner has no hub");
	bk_shard_next_term(&shard, &HEX_ID[32 - BK_HUB_ID]);
	is_int(bk_shard_encode(&shard, &text), 0, "encode a shard");
	(void)bk_buf_put(&text, "", 1);
	(void)bk_shard_path(&tree, 0, path);
	mem_put(store, path, (const char *)bk_buf_head(&text));
	bk_buf_fini(&text);
}

int
main(void)
{
	store = mem_store_new(NULL);
	tree.meta = mem_client_new(store, NULL, NULL);
	list = admitted_list("revoked db #1\nkey web #2 own\n");
	list.version = 5;

	tap_case("a daemon must confirm at least the new version");
	mem_put(store, LIST "/gate old", "4");
	mem_put(store, LIST "/gate new", "5");
	ok(misses(false, "gate old") && !misses(false, "gate new"), "gates");
	mem_remove(store, LIST "/gate old");

	tap_case("only a revocation waits for a bookie that is absent");
	mem_put(store, "/ledgers/cookies/absent:1", "");
	mem_put(store, "/ledgers/cookies/present:1", "");
	mem_put(store, LIST "/bookie present:1", "5");
	ok(misses(true, "absent:1") && !misses(true, "present:1"), "it does");
	ok(!misses(false, "absent:1"), "an admission does not");

	tap_case("only a revocation waits for a hub without a session");
	put_owned_shard();
	ok(misses(true, "hub") && !misses(false, "hub"),
	    "the owner of a shard");

	tap_case("only a revocation waits for the sessions of a revoked key");
	put_session(2);
	ok(!misses(true, "sessions"), "not for those of another key");
	put_session(1);
	ok(misses(true, "sessions") && !misses(false, "sessions"), "its own");

	bk_admitted_fini(&list);
	bk_meta_close(tree.meta);
	mem_store_free(store);
	return (tap_done());
}
