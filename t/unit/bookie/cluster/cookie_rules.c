/*
 * cookie_rules.c - tests that a bookie syncs its cookies, and starts only on its
 * own directories.
 */
#include "base/log/log.h"
#include "bk-bookied/cluster/identity/cookie.h"
#include "bk-bookied/conf/paths.h"
#include "meta/ledger/ledger_tree.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/fixtures/sync_trace.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"
#include "t/sim/meta/meta_mem.h"

static char top[200], dir[2][220], current[2][240], synced[8192];
static char *dirs[] = {dir[0], dir[1]}, *currents[] = {current[0], current[1]};
static const struct paths paths = {.journal = dirs,
    .journal_current = currents,
    .njournal = 1,
    .data = dirs + 1,
    .data_current = currents + 1,
    .ndata = 1};
static struct bk_tree tree = {.root = "/ledgers"};

static int
on_sync(const char *path)
{
	size_t n = strlen(synced);

	(void)snprintf(synced + n, sizeof(synced) - n, "%s;",
	    strrchr(path, '/') + 1);
	return (0);
}

static void
drop_line(void *arg, enum bk_severity severity, const char *line)
{
	(void)arg, (void)severity, (void)line;
}

static enum bk_status
start(const char *bookie_id, const char *instance_id)
{
	struct cookie_findings found;

	return (cookie_check(&tree,
	    &(struct cookie_subject){.bookie_id = bookie_id,
		.paths = &paths,
		.instance_id = instance_id},
	    &found));
}

int
main(void)
{
	struct mem_store *meta = mem_store_new(NULL);
	char path[sizeof(current[0]) + 16];
	FILE *file;

	bk_log_to(drop_line, NULL);
	test_dir_make(top, sizeof(top));
	for (size_t i = 0; i < 2; i++) {
		(void)snprintf(dir[i], sizeof(dir[i]), "%s/d%zu", top, i);
		(void)snprintf(current[i], sizeof(current[i]),
		    "%s/d%zu/current", top, i);
	}
	tree.meta = mem_client_new(meta, NULL, NULL);
	require(bk_tree_init(&tree));

	tap_case("a new bookie syncs its cookies and their directories");
	is_int(start("b1", "one"), BK_OK, "the bookie is created");
	ok(strstr(synced, "VERSION.new;current;d0;") != NULL &&
		strstr(synced, "VERSION.new;current;d1;") != NULL,
	    "each cookie is synced, and then its parents");
	(void)snprintf(path, sizeof(path), "%s/MANIFEST", current[1]);
	if ((file = fopen(path, "w")) == NULL || fclose(file) != 0)
		err(1, "%s", path);

	tap_case("a bookie starts only on its own directories");
	is_int(start("b1", "one"), BK_OK, "the bookie restarts");
	is_int(start("b1", "two"), BK_ECONFIG, "another cluster is refused");
	is_int(start("b2", "one"), BK_ECONFIG, "another bookie is refused");
	test_dir_remove(dir[0]);
	is_int(start("b1", "one"), BK_ECONFIG, "an empty directory is refused");
	mem_remove(meta, "/ledgers/cookies/b1");
	is_int(start("b1", "one"), BK_ECONFIG,
	    "data without a cookie in the metadata store is refused");

	bk_meta_close(tree.meta);
	mem_store_free(meta);
	test_dir_remove(top);
	return (tap_done());
}
