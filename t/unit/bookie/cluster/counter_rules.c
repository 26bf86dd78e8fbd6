/*
 * counter_rules.c - tests how the ledger id counter decides whether the metadata
 * of a ledger that the history node does not cover may have been lost.
 *
 * files: in memory
 */
#include "bk-bookied/cluster/history/history.h"
#include "meta/ledger/tree.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/tap.h"
#include "t/sim/meta/meta_mem.h"

#include <stdlib.h>

/* The counter has issued the first of these ledger ids, but not the second. */
enum { ISSUED = 2, UNISSUED };
/* When the bookie stores the ledgers. */
enum moment { BEFORE_FIRST_START, BEFORE_RESTART, DURING_OUTAGE };
enum counter { BEHIND, ADVANCED, SHORT_IDS };

static struct store_fixture f;
static struct bk_tree tree;

static void
on_suspected(void *arg)
{
	(void)arg;
}

static struct history *
start(const char *instance_id)
{
	struct history *h = history_new(&(struct history_config){.tree = &tree,
					    .store = f.store,
					    .bookie_id = "b1",
					    .instance_id = instance_id,
					    .dir = f.ledger_dirs[0]},
	    on_suspected, NULL);

	if (h == NULL)
		err(1, "history");
	require(history_check(h));
	for (int i = 0; history_exists(&tree, "b1") != BK_OK; i++)
		if (i == 1000)
			errx(1, "the history node is not written");
	return (h);
}

static void
set_counter(struct mem_store *meta, enum counter counter)
{
	char parent[BK_PATH_MAX + 1], path[BK_PATH_MAX + 16];
	int64_t next;

	require(bk_id_counter_read(&tree, &next));
	bk_idgen_path(&tree, 0, "", parent);
	for (; next < UNISSUED; next++) {
		(void)snprintf(path, sizeof(path), "%s/%d", parent, (int)next);
		mem_put(meta, path, "");
	}
	if (counter == ADVANCED)
		require(bk_id_counter_advance(&tree, UNISSUED, &next));
}

static void
test_counter(enum moment moment, enum counter counter)
{
	struct history *h = NULL;
	struct mem_store *meta;
	char *instance_id;

	st_init(&f, 1);
	f.config.journal_max = 64 << 10;
	f.config.ballast_bytes = 4096;
	st_reopen(&f);
	meta = mem_store_new(bk_loop_env(f.loop));
	tree = (struct bk_tree){.meta = mem_client_new(meta, NULL, NULL),
	    .root = "/ledgers",
	    .layout = counter == SHORT_IDS ? BK_LAYOUT_LEGACY :
					     BK_LAYOUT_HIERARCHICAL};
	require(bk_tree_init(&tree));
	require(bk_tree_instance(&tree, &instance_id));
	set_counter(meta, counter);
	if (moment != BEFORE_FIRST_START)
		h = start(instance_id);
	require(st_add(&f, ISSUED, 0));
	require(st_add(&f, UNISSUED, 0));
	if (moment == DURING_OUTAGE) {
		history_reconnected(h);
		history_ledger_added(h, ISSUED);
		history_ledger_added(h, UNISSUED);
		require(history_check(h));
	} else {
		history_free(h);
		h = start(instance_id);
	}
	ok(history_is_suspect(h, UNISSUED), "the unissued id is suspect");
	is_int(history_is_suspect(h, ISSUED), counter != BEHIND,
	    "the issued id is trusted only if the counter proves it");
	history_free(h);
	free(instance_id);
	bk_meta_close(tree.meta);
	mem_store_free(meta);
	st_fini(&f);
}

int
main(void)
{
	tap_case("the id counter judges ledgers without a history node");
	test_counter(BEFORE_FIRST_START, BEHIND);
	test_counter(BEFORE_FIRST_START, ADVANCED);
	tap_case("the id counter judges ledgers that a crash left unrecorded");
	test_counter(BEFORE_RESTART, BEHIND);
	tap_case(
	    "the id counter judges ledgers that an outage left unrecorded");
	test_counter(DURING_OUTAGE, BEHIND);
	test_counter(DURING_OUTAGE, ADVANCED);
	test_counter(DURING_OUTAGE, SHORT_IDS);
	return (tap_done());
}
