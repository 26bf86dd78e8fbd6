/*
 * tree-check.c - exercise the metadata tree on a real store, for system tests.
 *
 * Usage: tree-check CLUSTER COMMAND [ARGUMENT]
 * 	all             test each operation and print the results as TAP
 * 	init            create the cluster
 * 	create N        create N ledgers and print their ids
 * 	version SUFFIX  print the version of the node ROOT + SUFFIX
 * 	update N        add N unique custom keys to ledger 0
 * 	keys ID         print the number of custom keys of a ledger
 * 	list            print all ledger ids
 * 	nodes           print the paths of all nodes of the store
 * 	corrupt SUFFIX  overwrite the node ROOT + SUFFIX with garbage
 * 	remove SUFFIX   delete the node ROOT + SUFFIX and all nodes below it
 * 	touch SUFFIX    write the node ROOT + SUFFIX again, or create it empty
 * 	put SUFFIX      create the node ROOT + SUFFIX with a short standard input
 * 	get SUFFIX      print the data of the node ROOT + SUFFIX
 * 	register ID     register a bookie until the process is killed
 * 	follow N        print the bookies as ID:w, ID:r or ID:wr,
 * 	                and again after each of N changes
 *
 * ROOT is the path of the cluster's root node, taken from the URI CLUSTER.
 */
#include "loop/core/loop.h"
#include "meta/bookie/registry.h"
#include "meta/chain/chain.h"
#include "meta/ledger/tree.h"
#include "t/lib/node_walk.h"
#include "t/lib/tap.h"

#include <bsd/string.h>
#include <err.h>
#include <stdlib.h>
#include <unistd.h>

#define LIMIT (60 * BK_SECOND)

static struct bk_loop *loop;
static struct bk_tree tree;

/* The result of the last call. */
static bool done;
static enum bk_status status;
static int64_t id;
static int32_t version;
static struct bk_ledger_meta record;
static struct bk_chain_snapshot chain;

static void
on_done(void *arg, enum bk_status s)
{
	(void)arg;
	status = s;
	done = true;
}

static enum bk_status
wait_done(void)
{
	if (!bk_loop_run_until(loop, &done, bk_clock_now() + LIMIT))
		errx(1, "timed out waiting for the metadata store");
	done = false;
	return (status);
}

static void
must(enum bk_status s, const char *what)
{
	if (s != BK_OK)
		errx(1, "%s: %s", what, bk_status_name(s));
}

static void
on_state(void *arg, enum bk_meta_state state, enum bk_status s,
    const char *reason)
{
	(void)arg;
	if (state == BK_META_FAILED)
		errx(1, "store: %s: %s", bk_status_name(s), reason);
}

static void
connect_to(const char *cluster)
{
	struct bk_meta_config config = {.create = true, .label = "tree-check"};
	struct bk_cluster_uri uri;
	enum bk_status s;
	const char *why;

	if ((loop = bk_loop_new()) == NULL)
		err(1, "loop");
	if (bk_cluster_uri_parse(cluster, &uri, &why) != 0)
		errx(1, "%s: %s", cluster, why);
	tree.meta = bk_meta_open(loop, &uri, &config, on_state, NULL, &s, &why);
	if (tree.meta == NULL)
		errx(1, "%s: %s", cluster, why);
	(void)strlcpy(tree.root, uri.root, sizeof(tree.root));
	bk_cluster_uri_fini(&uri);
	bk_ledger_meta_init(&record);
}

static void
open_tree(void)
{
	must(bk_tree_open(&tree, NULL), "open");
}

static enum bk_status
create_ledger(int64_t chosen)
{
	const char *const bookies[] = {"b1", "b2"};
	struct bk_ledger_meta m;

	bk_ledger_meta_init(&m);
	m.ensemble_size = m.write_quorum = 2;
	m.ack_quorum = 1;
	if (bk_ledger_meta_append(&m, 0, bookies) != 0)
		errx(1, "out of memory");
	status = bk_ledger_create_node(&tree, chosen, &m, &id);
	bk_ledger_meta_fini(&m);
	return (status);
}

static enum bk_status
read_ledger(int64_t ledger)
{
	bk_ledger_meta_fini(&record);
	return (bk_ledger_read(&tree, ledger, BK_NO_WATCH, &record, &version));
}

/* Add the custom key in arg to the ledger metadata, unless it is present. */
static enum bk_update
add_key(void *arg, struct bk_ledger_meta *m, enum bk_status *s)
{
	if (bk_ledger_meta_custom(m, arg) != NULL)
		return (BK_UPDATE_DONE);
	if (bk_ledger_meta_set_custom(m, arg, "", 0) == 0)
		return (BK_UPDATE_WRITE);
	*s = BK_ENOMEM;
	return (BK_UPDATE_STOP);
}

static enum bk_status
update_ledger(int64_t ledger, char *key)
{
	version = -1;
	return (
	    bk_ledger_update(&tree, ledger, add_key, key, &record, &version));
}

static enum bk_status
print_ledger(void *arg, int64_t ledger)
{
	(void)arg;
	printf("%" PRId64 "\n", ledger);
	return (BK_OK);
}

static int walked;

static enum bk_status
count_ledger(void *arg, int64_t ledger)
{
	static int64_t before;

	(void)arg;
	if (walked++ > 0 && ledger <= before)
		errx(1, "ledgers do not ascend");
	before = ledger;
	return (BK_OK);
}

static int
count_ledgers(void)
{
	walked = 0;
	must(bk_ledger_walk(&tree, count_ledger, NULL), "walk");
	return (walked);
}

static void
check_cluster(void)
{
	char *instance;

	tap_case("a cluster is created once and opened");
	is_int(bk_tree_open(&tree, NULL), BK_ENONODE,
	    "a missing cluster is not found");
	is_int(bk_tree_init(&tree), BK_OK, "create the cluster");
	is_int(bk_tree_init(&tree), BK_EEXIST, "a second create is rejected");
	is_int(bk_tree_open(&tree, "hierarchical"), BK_OK,
	    "open it with its layout");
	is_int(bk_tree_open(&tree, "flat"), BK_ECONFIG,
	    "a different layout is rejected");
	is_int(bk_tree_open(&tree, NULL), BK_OK, "open it with any layout");
	is_int(bk_tree_instance(&tree, &instance), BK_OK,
	    "it has an instance id");
	free(instance);
}

static void
check_ledgers(void)
{
	char key[] = "key";

	tap_case("ledgers are created, updated, listed and deleted");
	is_int(count_ledgers(), 0, "there are no ledgers");
	is_int(create_ledger(-1), BK_OK, "create with a generated id");
	is_int(id, 0, "the first id is 0");
	is_int(create_ledger(1), BK_OK, "create with an explicit id");
	is_int(create_ledger(1), BK_EEXIST, "a duplicate id is rejected");
	is_int(create_ledger(-1), BK_OK, "create with a generated id");
	is_int(id, 2, "the used id is skipped");
	is_int(create_ledger(INT64_MAX), BK_OK, "create with the highest id");
	is_int(create_ledger(INT64_C(1) << 32), BK_OK, "create with a long id");
	is_int(read_ledger(2), BK_OK, "read a ledger");
	is_int(version, 0, "its version is 0");
	is_int(update_ledger(2, key), BK_OK, "update it");
	is_int(version, 1, "its version is 1");
	is_int(update_ledger(2, key), BK_OK, "repeat the update");
	is_int(version, 1, "the version is unchanged");
	is_int(update_ledger(3, key), BK_ENOLEDGER,
	    "a missing ledger is not found");
	is_int(count_ledgers(), 5, "all ledgers are listed");
	for (int64_t i = 0; i < 3; i++) {
		is_int(bk_ledger_remove(&tree, i), BK_OK, "delete a ledger");
	}
	is_int(bk_ledger_remove(&tree, INT64_MAX), BK_OK,
	    "delete the highest ledger");
	is_int(bk_node_exists(tree.meta, "/ledgers/922", BK_NO_WATCH, NULL),
	    BK_ENONODE, "its parents are deleted");
	is_int(read_ledger(2), BK_ENOLEDGER, "a deleted ledger is not found");
	is_int(count_ledgers(), 1, "one ledger remains");
}

static void
check_cookie(void)
{
	struct bk_bytes text = {(const uint8_t *)"cookie", 6};
	struct bk_node cookie;

	tap_case("a cookie is created once and read");
	is_int(bk_cookie_create(&tree, "b1", text), BK_OK, "create a cookie");
	is_int(bk_cookie_create(&tree, "b1", text), BK_EEXIST,
	    "a duplicate is rejected");
	is_int(bk_cookie_read(&tree, "b1", &cookie), BK_OK, "read the cookie");
	bk_node_fini(&cookie);
}

static void
check_chain(void)
{
	static const struct bk_chain settings;
	struct bk_chain_snapshot at, next;
	char lock_path[BK_PATH_MAX + 1];
	struct bk_meta_op lock_owner = {.kind = BK_OP_CREATE,
	    .path = lock_path,
	    .node = BK_NODE_EPHEMERAL};

	tap_case("a named log is created and its chain is changed");
	is_int(bk_named_log_lookup(&tree, "log", &id), BK_ENONODE,
	    "a missing log is not found");
	is_int(bk_named_log_create(&tree, "log", &settings, &id), BK_OK,
	    "create the log");
	is_int(bk_named_log_create(&tree, "log", &settings, &id), BK_EEXIST,
	    "a duplicate is rejected");
	is_int(bk_named_log_lookup(&tree, "log", &id), BK_OK,
	    "look up the log");
	is_int(bk_chain_read(&tree, id, BK_NO_WATCH, &chain), BK_OK,
	    "read its chain");
	next = at = chain;
	(void)bk_chain_lock_path(&tree, id, lock_path);
	next.chain.epoch++;
	next.chain.count = 1;
	next.last_page.n = 1;
	next.last_page.ledgers[0] = 77;
	is_int(bk_chain_commit(&tree, &at, &next, &lock_owner, 1), BK_OK,
	    "append a ledger and take the lock");
	is_int(bk_chain_commit(&tree, &at, &next, NULL, 0), BK_EVERSION,
	    "a stale version is rejected");
	at = next;
	is_int(bk_chain_commit(&tree, &at, &next, &lock_owner, 1), BK_EEXIST,
	    "a second lock is rejected");
	is_int(bk_chain_read(&tree, id, BK_NO_WATCH, &chain), BK_OK,
	    "read the chain again");
	ok(chain.version == at.version &&
		chain.page_version == at.page_version &&
		chain.chain.count == 1 && chain.last_page.ledgers[0] == 77,
	    "it matches the commit");
}

static struct bk_registry *registry;

static const char *
bookies_text(void)
{
	static char text[1000];
	const struct bk_bookie_info *b;
	size_t len = 0;

	text[0] = '\0';
	for (size_t i = 0; i < bk_registry_count(registry); i++) {
		b = bk_registry_at(registry, i);
		len += (size_t)snprintf(text + len, sizeof(text) - len,
		    "%s%s:%s%s", i > 0 ? " " : "", b->id,
		    b->writable ? "w" : "", b->readonly ? "r" : "");
	}
	return (text);
}

static int changes;

static void
on_change(void *arg)
{
	(void)arg;
	changes++;
	printf("%s\n", bookies_text());
	(void)fflush(stdout);
	done = true;
}

static void
follow(int n)
{
	registry = bk_registry_new(&tree, on_done, on_change, NULL);
	must(wait_done(), "bookies");
	printf("%s\n", bookies_text());
	(void)fflush(stdout);
	while (changes < n)
		(void)wait_done();
	bk_registry_free(registry);
}

static const char *wanted;

static void
on_wanted(void *arg)
{
	(void)arg;
	done = strcmp(bookies_text(), wanted) == 0;
}

/* Wait until the list of bookies equals text. */
static void
become(const char *text)
{
	wanted = text;
	on_wanted(NULL);
	is_int(wait_done(), BK_OK, "the bookies are \"%s\"", text);
}

static void
ignore_state(void *arg, enum bk_status s)
{
	(void)arg;
	if (s != BK_OK && s != BK_EEXIST)
		errx(1, "registration: %s", bk_status_name(s));
}

static struct bk_registration *
register_bookie(const char *bookie, bk_done_cb *state)
{
	struct bk_registration *r;

	r = bk_registration_new(&tree, bookie, (struct bk_bytes){NULL, 0},
	    BK_NODE_EPHEMERAL, false, state, NULL);
	if (r == NULL)
		err(1, "registration");
	return (r);
}

static void
check_bookies(void)
{
	struct bk_registration *r;

	tap_case("the registry follows a bookie's registration");
	registry = bk_registry_new(&tree, on_done, on_wanted, NULL);
	is_int(wait_done(), BK_OK, "the registry is ready");
	become("");
	r = register_bookie("h:1", ignore_state);
	become("h:1:w");
	is_int(bk_registry_at(registry, 0)->service->endpoints[0].port, 1,
	    "the bookie's port");
	bk_registration_mode(r, true);
	become("h:1:r");
	bk_registration_mode(r, false);
	become("h:1:w");
	is_int(bk_node_remove(tree.meta, "/ledgers/available/h:1",
		   BK_ANY_VERSION),
	    BK_OK, "delete the bookie's node");
	become("h:1:w");
	is_int(bk_registration_remove(r), BK_OK, "unregister the bookie");
	bk_registration_free(r);
	become("");
	bk_registry_free(registry);
}

static void
on_registered(void *arg, enum bk_status s)
{
	ignore_state(arg, s);
	printf("%s\n", s == BK_OK ? "registered" : "waiting");
	(void)fflush(stdout);
}

/*
 * Each command_*() function gets the command's argument both as text and as a
 * number. The number is 0 if there is no argument.
 */

static void
command_all(const char *argument, int64_t number)
{
	(void)argument;
	(void)number;
	check_cluster();
	check_ledgers();
	check_cookie();
	check_chain();
	check_bookies();
}

static void
command_init(const char *argument, int64_t number)
{
	(void)argument;
	(void)number;
	must(bk_tree_init(&tree), "init");
}

static void
command_create(const char *argument, int64_t number)
{
	(void)argument;
	/* Print each id at once, because a test may kill this process. */
	setlinebuf(stdout);
	open_tree();
	for (int64_t i = 0; i < number; i++) {
		must(create_ledger(-1), "create");
		(void)print_ledger(NULL, id);
	}
}

static void
command_version(const char *argument, int64_t number)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat;

	(void)number;
	if (snprintf(path, sizeof(path), "%s%s", tree.root, argument) >=
	    (int)sizeof(path))
		errx(64, "path too long: %s", argument);
	must(bk_node_exists(tree.meta, path, BK_NO_WATCH, &stat), path);
	printf("%d\n", stat.version);
}

static void
command_update(const char *argument, int64_t number)
{
	char key[32];

	(void)argument;
	open_tree();
	for (int64_t i = 0; i < number; i++) {
		(void)snprintf(key, sizeof(key), "%d-%d", (int)getpid(),
		    (int)i);
		must(update_ledger(0, key), "update");
	}
}

static void
command_keys(const char *argument, int64_t number)
{
	(void)argument;
	open_tree();
	must(read_ledger(number), "read");
	printf("%zu\n", record.ncustom);
}

static void
command_list(const char *argument, int64_t number)
{
	(void)argument;
	(void)number;
	open_tree();
	must(bk_ledger_walk(&tree, print_ledger, NULL), "walk");
}

static void
command_corrupt(const char *argument, int64_t number)
{
	char path[BK_PATH_MAX + 1];

	(void)number;
	(void)snprintf(path, sizeof(path), "%s%s", tree.root, argument);
	must(bk_node_set(tree.meta, path, bk_text_bytes("garbage"),
		 BK_ANY_VERSION, NULL),
	    path);
}

static void
command_touch(const char *argument, int64_t number)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node;

	(void)number;
	(void)snprintf(path, sizeof(path), "%s%s", tree.root, argument);
	if (bk_node_get(tree.meta, path, BK_NO_WATCH, &node) == BK_OK)
		must(bk_node_set(tree.meta, path, node.data, BK_ANY_VERSION,
			 NULL),
		    path);
	else
		must(bk_tree_ensure(&tree, path, (struct bk_bytes){0}), path);
	bk_node_fini(&node);
}

static void
command_put(const char *argument, int64_t number)
{
	char path[BK_PATH_MAX + 1];
	uint8_t data[4096];
	size_t len = fread(data, 1, sizeof(data), stdin);

	(void)number;
	(void)snprintf(path, sizeof(path), "%s%s", tree.root, argument);
	must(bk_tree_ensure(&tree, path, (struct bk_bytes){data, len}), path);
}

static void
command_get(const char *argument, int64_t number)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node;

	(void)number;
	(void)snprintf(path, sizeof(path), "%s%s", tree.root, argument);
	must(bk_node_get(tree.meta, path, BK_NO_WATCH, &node), path);
	(void)fwrite(node.data.data, 1, node.data.len, stdout);
	bk_node_fini(&node);
}

static void
command_register(const char *argument, int64_t number)
{
	(void)number;
	open_tree();
	(void)register_bookie(argument, on_registered);
	(void)bk_loop_run(loop);
}

static void
command_follow(const char *argument, int64_t number)
{
	(void)argument;
	open_tree();
	follow((int)number);
}

static void
command_remove(const char *argument, int64_t number)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node;
	size_t top;

	(void)number;
	(void)strlcpy(path, tree.root, sizeof(path));
	top = strlcat(path, argument, sizeof(path));
	while (strlen(path) >= top) {
		must(bk_node_children(tree.meta, path, BK_NO_WATCH, &node),
		    path);
		if (node.nchildren > 0) {
			(void)strlcat(path, "/", sizeof(path));
			(void)strlcat(path, node.children[0], sizeof(path));
		} else {
			must(bk_tree_delete(&tree, path, BK_ANY_VERSION), path);
			*strrchr(path, '/') = '\0';
		}
		bk_node_fini(&node);
	}
}

static void
print_path(void *arg, const char *path)
{
	(void)arg;
	puts(path);
}

static void
command_nodes(const char *argument, int64_t n)
{
	(void)argument;
	(void)n;
	node_walk(tree.meta, "/", print_path, NULL);
}

static const struct {
	const char *name;
	void (*run)(const char *argument, int64_t number);
} commands[] = {
    {"all", command_all},
    {"init", command_init},
    {"create", command_create},
    {"version", command_version},
    {"update", command_update},
    {"keys", command_keys},
    {"list", command_list},
    {"nodes", command_nodes},
    {"corrupt", command_corrupt},
    {"remove", command_remove},
    {"touch", command_touch},
    {"put", command_put},
    {"get", command_get},
    {"register", command_register},
    {"follow", command_follow},
};

static void
run(const char *name, const char *argument)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(*commands); i++) {
		if (strcmp(commands[i].name, name) == 0) {
			commands[i].run(argument, atoll(argument));
			return;
		}
	}
	errx(64, "no such command: %s", name);
}

int
main(int argc, char **argv)
{
	if (argc < 3)
		errx(64, "usage: tree-check CLUSTER COMMAND [ARGUMENT]");
	connect_to(argv[1]);
	run(argv[2], argc > 3 ? argv[3] : "");
	bk_meta_close(tree.meta);
	bk_ledger_meta_fini(&record);
	bk_loop_free(loop);
	return (tap_count > 0 ? tap_done() : 0);
}
