/*
 * dir_rules.c - tests the checks of moved, copied and added directories, and of
 * the directories of a renamed bookie. Each directory's name is one letter.
 *
 * files: in memory
 */
#include "base/log/log.h"
#include "bk-bookied/cluster/history/generation.h"
#include "bk-bookied/cluster/history/history.h"
#include "bk-bookied/cluster/identity/cookie.h"
#include "bk-bookied/cluster/identity/layout.h"
#include "bk-bookied/conf/options.h"
#include "bk-bookied/daemon/admin_socket.h"
#include "bk-bookied/offline/offline.h"
#include "bk-bookied/offline/offline_meta.h"
#include "meta/bookie/renamed.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/fixtures/sync_trace.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"
#include "t/sim/meta/meta_mem.h"

#include <glob.h>
#include <libgen.h>
#include <sys/stat.h>
#include <sysexits.h>

#define SEGMENTS "/current/journal.*"

static struct store_fixture f;
static struct mem_store *meta;
static struct bk_tree tree = {.root = "/ledgers"};
static const char *failing_sync;
static int set_cookie_status;

static int
on_sync(const char *path)
{
	return (
	    failing_sync != NULL && has_suffix(path, failing_sync) ? EIO : 0);
}

static void
drop_line(void *arg, enum bk_severity severity, const char *line)
{
	(void)arg, (void)severity, (void)line;
}

/* These four functions connect --add-dir to the simulated metadata store. */

int
offline_meta_open(struct offline_meta *m, const struct paths *p,
    const struct options *o)
{
	(void)m, (void)p, (void)o;
	return (EX_OK);
}

void
offline_meta_close(struct offline_meta *m)
{
	(void)m;
}

int
offline_meta_cookie(struct offline_meta *m, const char *bookie_id,
    struct bk_cookie *c)
{
	struct bk_node node;

	(void)m;
	require(bk_cookie_read(&tree, bookie_id, &node));
	require(bk_cookie_decode(node.data, c));
	bk_node_fini(&node);
	return (EX_OK);
}

int
offline_meta_set_cookie(struct offline_meta *m, const char *bookie_id,
    struct bk_bytes text)
{
	(void)m;
	if (set_cookie_status == EX_OK)
		require(bk_cookie_set(&tree, bookie_id, text));
	return (set_cookie_status);
}

/* The first letter is the journal directory, and the others are the data
 * directories. The next call overwrites the result. */
static struct paths *
paths_of(const char *letters)
{
	static char dir[3][2], current[3][16];
	static char *dirs[] = {dir[0], dir[1], dir[2]};
	static char *currents[] = {current[0], current[1], current[2]};
	static struct paths p;

	for (size_t i = 0; letters[i] != '\0'; i++) {
		dir[i][0] = letters[i];
		(void)snprintf(current[i], sizeof(current[i]), "%c/current",
		    letters[i]);
	}
	p = (struct paths){.journal = dirs,
	    .journal_current = currents,
	    .njournal = 1,
	    .data = dirs + 1,
	    .data_current = currents + 1,
	    .ndata = strlen(letters) - 1};
	return (&p);
}

static enum bk_status
start(const char *bookie_id, const char *letters)
{
	struct cookie_findings found;

	return (cookie_check(&tree,
	    &(struct cookie_subject){.bookie_id = bookie_id,
		.paths = paths_of(letters)},
	    &found));
}

static int
add_dir(const char *letters, const char *dir)
{
	return (adddir_run(&(struct options){.add_dir = dir, .journal.n = 1},
	    paths_of(letters)));
}

static int
create_empty(const char *from, const char *to)
{
	(void)from;
	return (mknod(to, S_IFREG | 0600, 0));
}

/* Apply `op` to each matching file and to the same name in DIR/current. */
static void
transfer(int (*op)(const char *, const char *), const char *pattern,
    const char *dir)
{
	char path[PATH_MAX];
	glob_t found;

	(void)mkdir(dir, 0700);
	(void)snprintf(path, sizeof(path), "%s/current", dir);
	(void)mkdir(path, 0700);
	if (glob(pattern, 0, NULL, &found) != 0)
		errx(1, "%s: no such file", pattern);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		(void)snprintf(path, sizeof(path), "%s/current/%s", dir,
		    basename(found.gl_pathv[i]));
		if (op(found.gl_pathv[i], path) == -1)
			err(1, "%s", path);
	}
	globfree(&found);
}

static void
copy(const char *pattern, const char *dir)
{
	transfer(link, pattern, dir);
}

static void
move(const char *pattern, const char *dir)
{
	transfer(rename, pattern, dir);
}

/* Create the stopped bookie b1, which has one entry. */
static void
begin(const char *name, const char *letters)
{
	const struct paths *p = paths_of(letters);

	tap_case("%s", name);
	st_init(&f, p->ndata);
	if (chdir(f.root) == -1)
		err(1, "%s", f.root);
	meta = mem_store_new(NULL);
	tree.meta = mem_client_new(meta, NULL, NULL);
	require(bk_tree_init(&tree));
	require(start("b1", letters));
	f.journal_dirs[0] = p->journal_current[0];
	for (size_t i = 0; i < p->ndata; i++)
		f.ledger_dirs[i] = p->data_current[i];
	f.config.journal_max = 64 << 10;
	f.config.ballast_bytes = 4096;
	st_reopen(&f);
	require(st_add(&f, 1, 0));
	st_close(&f);
}

static void
end(void)
{
	bk_meta_close(tree.meta);
	mem_store_free(meta);
	if (chdir("/") == -1)
		err(1, "/");
	st_fini(&f);
}

static void
test_moved(void)
{
	begin("moved directories must hold each file exactly once", "jde");
	move("[de]/current/*.log", "x");
	copy("d/current/*", "c");
	is_int(start("b1", "jce"), BK_ECONFIG, "a missing log is refused");
	copy("x/current/*", "c");
	is_int(start("b1", "jce"), BK_OK, "the complete set is accepted");
	copy("j/current/VERSION", "k");
	is_int(start("b1", "kce"), BK_ECONFIG, "a missing journal is refused");
	copy("x/current/*", "e");
	is_int(start("b1", "jce"), BK_ECONFIG, "a second log is refused");
	move("e/current/*.log", "d");
	copy("d/current/MANIFEST", "e");
	is_int(start("b1", "jce"), BK_ECONFIG, "a second manifest is refused");
	end();

	begin("moved directories without a manifest need a journal", "jde");
	copy("[de]/current/*.log", "c");
	test_dir_remove("e");
	copy("d/current/VERSION", "e");
	copy("d/current/VERSION", "c");
	copy("j/current/VERSION", "k");
	is_int(start("b1", "jce"), BK_ECONFIG, "a lost manifest is refused");
	is_int(start("b1", "kce"), BK_ECONFIG, "a missing journal is refused");
	is_int(layout_check_distinct(paths_of("jcc"), true), BK_ECONFIG,
	    "a repeated directory is refused");
	end();

	begin("a journal without a cookie must be complete", "dd");
	copy("d" SEGMENTS, "j");
	is_int(start("b1", "jd"), BK_ECONFIG, "an unread segment is refused");
	move("d" SEGMENTS, "x");
	is_int(start("b1", "jd"), BK_OK, "the moved journal is accepted");
	transfer(create_empty, "j" SEGMENTS, "y");
	is_int(add_dir("yd", "n"), EX_CONFIG,
	    "--add-dir refuses empty segments");
	ok(!layout_is_split_off(paths_of("yd"), "y"),
	    "an unfinished copy is refused");
	end();
}

static void
test_foreign(void)
{
	struct paths *p;

	begin("directories of different bookies or clusters are not mixed",
	    "jd");
	require(start("b2", "ke"));
	is_int(layout_check_together(paths_of("jd")), BK_OK,
	    "one bookie's directories are accepted");
	is_int(layout_check_together(paths_of("kd")), BK_ECONFIG,
	    "another bookie's journal is refused");

	/* Each of the two clusters has its store beside its bookie. */
	copy("j/current/VERSION", "store");
	ok(rename("store/current/VERSION", "store/data.mdb") == 0 &&
		mkdir("c", 0700) == 0 && mkdir("c/store", 0700) == 0 &&
		link("store/data.mdb", "c/store/data.mdb") == 0 &&
		symlink("../d", "c/d") == 0,
	    "a copy of the cluster links to the original");
	p = paths_of("jd");
	p->is_local = true;
	p->cluster = (char[]){"local:c/store"};
	p->data = (char *[]){(char[]){"c/d"}};
	is_int(cookie_check(&tree,
		   &(struct cookie_subject){.bookie_id = "b1", .paths = p},
		   &(struct cookie_findings){0}),
	    BK_ECONFIG, "the linked directory is refused");
	end();
}

static void
test_add_refusals(void)
{
	begin("--add-dir refuses directories that are not the bookie's", "jd");
	require(start("b2", "ke"));
	is_int(add_dir("jd", "e"), EX_CONFIG, "another bookie's is not added");
	is_int(add_dir("kd", "n"), EX_CONFIG, "another journal is refused");
	copy("d/current/*.log", "x");
	is_int(add_dir("jd", "x"), EX_CANTCREAT, "a used directory is refused");
	move("j/current/VERSION", "y");
	is_int(add_dir("jd", "n"), EX_CONFIG, "a lost cookie is not hidden");
	move("y/current/VERSION", "j");
	copy("d/current/*", "c");
	is_int(add_dir("jc", "n"), EX_CONFIG, "a copy is refused");
	test_dir_remove("d");
	move("c/current/*.log", "y");
	is_int(add_dir("jc", "n"), EX_CONFIG, "an incomplete move is refused");
	move("y/current/*.log", "c");
	copy("j/current/*", "i");
	copy("c/current/*", "b");
	is_int(add_dir("jc", "n"), EX_OK, "a complete move is accepted");
	test_dir_remove("c");
	is_int(add_dir("ib", "o"), EX_CONFIG, "an outdated set is refused");
	end();

	begin("--add-dir checks every data directory", "jde");
	test_dir_remove("e");
	is_int(add_dir("jde", "n"), EX_CONFIG, "an unmounted disk is refused");
	end();
}

static void
test_add_interrupted(void)
{
	static const char *const steps[] = {"/n/current/VERSION.new",
	    "/j/current/VERSION.new", "/d/current/VERSION.new"};

	begin("an interrupted --add-dir can be run again", "jd");
	set_cookie_status = EX_UNAVAILABLE;
	is_int(add_dir("jd", "n"), EX_UNAVAILABLE, "the store's error is kept");
	is_int(start("b1", "jd"), BK_OK, "the old directories still serve");
	set_cookie_status = EX_OK;
	for (size_t i = 0; i < 3; i++) {
		failing_sync = steps[i];
		is_int(add_dir("jd", "n"), EX_CANTCREAT, "a write fails");
	}
	failing_sync = NULL;
	is_int(add_dir("jd", "n"), EX_OK, "another run completes the change");
	is_int(start("b1", "jdn"), BK_OK, "the bookie starts");
	is_int(start("b1", "jd"), BK_ECONFIG, "it needs the new directory");
	end();
}

static struct mem_plan
refuse_create(void *suffix, const struct mem_call *call)
{
	bool matches =
	    strcmp(call->op, "create") == 0 && has_suffix(call->path, suffix);

	return ((struct mem_plan){.refuse = matches ? BK_ENOSPACE : BK_OK});
}

static void
test_renamed(void)
{
	char path[BK_PATH_MAX + 1];
	struct generation g;
	struct bk_node node;

	begin("a renamed bookie takes its records to its new id", "jd");
	generation_path(&tree, "b1", path);
	mem_put(meta, path, "5 7 owner");
	mem_put(meta, "/ledgers-bk/history/b1", "history");
	require(bk_cookie_read(&tree, "b1", &node));
	for (size_t i = 0; i + 3 < node.data.len; i++)
		if (memcmp(node.data.data + i, "\"b1\"", 4) == 0)
			((uint8_t *)(uintptr_t)node.data.data)[i + 2] = '2';
	require(bk_cookie_create(&tree, "b2", node.data));
	bk_node_fini(&node);
	is_int(start("b2", "jd"), BK_ECONFIG,
	    "an unrecorded rename is refused");
	require(bk_renamed_create(&tree, "b1", "b3"));
	is_int(start("b2", "jd"), BK_ECONFIG, "another new id is refused");
	require(bk_renamed_remove(&tree, "b1"));
	require(bk_renamed_create(&tree, "b1", "b2"));
	is_int(cookie_check(&tree,
		   &(struct cookie_subject){.bookie_id = "b2",
		       .paths = paths_of("jd"),
		       .instance_id = "other"},
		   &(struct cookie_findings){0}),
	    BK_ECONFIG, "another cluster is refused");
	is_int(history_exists(&tree, "b2"), BK_ENONODE,
	    "a refused start changes nothing");
	mem_store_plan(meta, refuse_create, (char[]){"/generations/b2"});
	is_int(start("b2", "jd"), BK_ENOSPACE, "the generation is required");
	mem_store_plan(meta, refuse_create, (char[]){"/history/b2"});
	is_int(start("b2", "jd"), BK_ENOSPACE, "the history is required");
	mem_store_plan(meta, NULL, NULL);
	is_int(start("b2", "jd"), BK_OK, "the bookie starts under its new id");
	require(generation_read(&tree, "b2", &g));
	is_int(g.position, 7, "the generation has moved");
	require(generation_read(&tree, "b1", &g));
	ok(!g.exists, "the old record vouches for no copy");
	is_int(history_exists(&tree, "b2"), BK_OK, "the history is copied");
	mem_remove(meta, "/ledgers/cookies/b1");
	require(start("b1", "ke"));
	is_int(bk_renamed_remove(&tree, "b1"), BK_ENONODE,
	    "a new bookie with the old id ends the rename");
	end();
}

static void
test_admin_socket(void)
{
	mode_t mask = umask(0);
	struct admin_socket *a;
	struct stat st;

	begin("only the bookie's user can write to the admin socket", "jd");
	if ((a = admin_socket_new(f.loop, "d", NULL, NULL)) == NULL ||
	    stat("d/admin", &st) == -1)
		err(1, "admin socket");
	is_int(st.st_mode & 0777, 0600, "the mode ignores the umask");
	admin_socket_free(a);
	(void)umask(mask);
	end();
}

int
main(void)
{
	bk_log_to(drop_line, NULL);
	test_moved();
	test_foreign();
	test_add_refusals();
	test_add_interrupted();
	test_renamed();
	test_admin_socket();
	return (tap_done());
}
