/* lost_updates.c - tests that a client does not overwrite a change that it has not read. */
#include "hub-relay/core/hub_peers.h"
#include "meta/underrep/underrep.h"
#include "t/lib/fixtures/mem_fixture.h"
#include "t/lib/tap.h"

#include <err.h>

static struct fixture f;
static bool has_raced;

/* Change the mark just before this client's first update of it. */
static struct mem_plan
race_for_mark(void *arg, const struct mem_call *call)
{
	(void)arg;
	if (!has_raced && strcmp(call->op, "set") == 0) {
		has_raced = true;
		mem_put(f.store, call->path,
		    "replica: \"a\"\nreplica: \"rival\"\n");
	}
	return ((struct mem_plan){0});
}

static void
test_mark(void)
{
	static const char *const first[] = {"a"}, *const second[] = {"b"};
	struct bk_mark mark;

	tap_case(
	    "a mark keeps the bookie that another client adds at the same time");
	is_int(bk_underrep_mark(&f.tree, 1, first, 1, 1), BK_OK,
	    "it is created");
	mem_store_plan(f.store, race_for_mark, NULL);
	is_int(bk_underrep_mark(&f.tree, 1, second, 1, 1), BK_OK,
	    "it is extended");
	is_int(bk_underrep_read(&f.tree, 1, &mark), BK_OK, "it is read");
	is_int(mark.nmissing, 3, "it lists all three bookies");
	bk_mark_fini(&mark);
}

static void
test_hub_peers(const char *stored, size_t len)
{
	struct peer_node p = {0};
	char path[BK_PATH_MAX + 1];

	memset(p.hub.id, 'a', BK_HUB_ID);
	(void)snprintf(path, sizeof(path), "/ledgers-bk/peers/%s", p.hub.id);
	if (bk_buf_put(&p.peers, stored, len) != 0)
		err(1, "peers");
	mem_put(f.store, path, "read");
	mem_put(f.store, path, "changed");
	is_int(peer_node_drop(&f.tree, &p, "eu"), BK_EVERSION,
	    "the change is noticed");
	bk_buf_fini(&p.peers);
}

int
main(void)
{
	static const char one[] = "eu=a:1", two[] = "eu=a:1\0us=b:1";

	fixture_init(&f);
	test_mark();
	tap_case("a hub's changed list of peers is not removed");
	test_hub_peers(one, sizeof(one));
	tap_case("a hub's changed list of peers is not overwritten");
	test_hub_peers(two, sizeof(two));
	fixture_fini(&f);
	return (tap_done());
}
