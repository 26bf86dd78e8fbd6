/*
 * meta_lmdb.c - what only the embedded store has: writers that are stopped or
 * killed, sessions ended by others, watches without a server.
 */
#include "t/lib/fixtures/lmdb_world.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static void
foreign(void)
{
	const char *cluster = new_cluster();
	const char *args[] = {"foreign", cluster, NULL};
	struct meta_client c;
	pid_t pid;

	if (geteuid() == 0) {
		is_int(mkdir(cluster + 6, 0700), 0, "a directory");
		is_int(chown(cluster + 6, 12345, 12345), 0, "of another user");
		refuses(cluster, &config, BK_EACCESS, "belongs to user 12345");
	} else {
		refuses("local:/", &config, BK_EACCESS, "belongs to user 0");
	}
	args[1] = cluster = new_cluster();
	open_with(&c, cluster, &config);
	meta_client_close(&c);
	pid = meta_spawn(args);
	ok(pid > 0, "a store in use from another pid namespace");
	refuses(cluster, &config, BK_ECONFIG, "another pid namespace");
	meta_kill(pid, SIGKILL);
	open_with(&c, cluster, &config);
	is_int(meta_create(&c, "/a", "", BK_NODE_PERSISTENT), BK_OK,
	    "later it is as good as any");
	meta_client_close(&c);
}

/* Writers. */

static void
stopped_writer(const struct bk_meta_config *how)
{
	const char *cluster = new_cluster();
	const char *args[] = {"stop", cluster, NULL};
	struct meta_answer a;
	struct meta_client c;
	char reason[100];
	pid_t pid;

	memset(&a, 0, sizeof(a));
	open_with(&c, cluster, how);
	pid = meta_spawn(args);
	ok(pid > 0, "a writer");
	is_int(waitpid(pid, NULL, WUNTRACED), pid, "is stopped as it writes");
	bk_meta_create(c.meta, "/a", meta_bytes(""), BK_NODE_PERSISTENT,
	    BK_ACL_CONF, meta_answered, &a);
	is_int(meta_pause(&c, 50 * BK_MS), BK_OK, "the loop goes on");
	is_int(meta_pause(&c, 50 * BK_MS), BK_OK, "and on");
	ok(!a.done, "the change waits");
	ok(meta_await(&c, &a.done), "but not for ever");
	is_int(a.status, BK_EHELD, "then it is given up");
	is_int(c.state_status, BK_EHELD, "and said why");
	(void)snprintf(reason, sizeof(reason),
	    "write lock, held by pid %ld (stopped)", (long)pid);
	if (!ok(strstr(c.reason, reason) != NULL, "by whom"))
		printf("# %s\n", c.reason);
	is_int(meta_exists(&c, "/a", BK_NO_WATCH), BK_ENONODE,
	    "reading is always possible");
	meta_kill(pid, SIGKILL);
	is_int(meta_create(&c, "/a", "", BK_NODE_PERSISTENT), BK_OK,
	    "once it is dead, writing is, too");
	is_int(c.state, BK_META_CONNECTED, "and that is said");
	is_int(meta_exists(&c, "/half", BK_NO_WATCH), BK_ENONODE,
	    "nothing is there of what it did not finish");
	meta_answer_fini(&a);
	meta_client_close(&c);
}

/* The same for one who comes only then. */
static void
held_at_start(void)
{
	const char *cluster = new_cluster();
	const char *args[] = {"stop", cluster, NULL};
	const struct bk_meta_config patient = {.connect_timeout = BK_FOREVER};
	struct meta_client c, d;
	pid_t pid;

	open_with(&c, cluster, &config);
	meta_client_close(&c);
	pid = meta_spawn(args);
	is_int(waitpid(pid, NULL, WUNTRACED), pid, "a writer is stopped");
	meta_client_open(&c, loop, cluster, &config);
	meta_client_open(&d, loop, cluster, &patient);
	ok(meta_await_state(&c, BK_META_FAILED, 1), "a tool gives up");
	is_int(c.state_status, BK_EHELD, "as it is held");
	ok(strstr(c.reason, "(stopped)") != NULL, "and by whom");
	is_int(meta_sync(&c), BK_EHELD, "its calls end so");
	meta_client_close(&c);
	is_int(meta_pause(&d, 0), BK_OK, "a daemon waits");
	meta_kill(pid, SIGKILL);
	ok(meta_await_state(&d, BK_META_CONNECTED, 1), "till it is free");
	is_int(d.nstates[BK_META_FAILED], 0, "and does not give up");
	meta_client_close(&d);
}

/* Four processes add one by one, and are killed; every number that was
 * acknowledged has been counted. */
static void
killed_writers(void)
{
	const char *cluster = new_cluster();
	const char *args[] = {"count", cluster, NULL};
	unsigned acknowledged = 0;
	struct meta_client c;
	struct stat st;
	pid_t pid[4];

	open_with(&c, cluster, &threaded);
	is_int(meta_create(&c, "/count", "0", BK_NODE_PERSISTENT), BK_OK,
	    "a counter");
	for (int round = 0; round < 5; round++) {
		for (int i = 0; i < 4; i++)
			pid[i] = meta_spawn(args);
		for (int i = 0; i < 20; i++) {
			while (meta_get(&c, "/count", BK_NO_WATCH) == BK_OK &&
			    meta_set(&c, "/count", "1",
				c.answer.stat.version) == BK_EVERSION)
				continue;
			acknowledged++;
		}
		for (int i = 0; i < 4; i++)
			meta_kill(pid[i], SIGKILL);
	}
	is_int(meta_get(&c, "/count", BK_NO_WATCH), BK_OK, "it is read");
	(void)snprintf(c.why, sizeof(c.why), "%s/acknowledged", top);
	ok(stat(c.why, &st) == 0 && st.st_size > 0, "the others counted too");
	ok(c.answer.stat.version >= (int32_t)(acknowledged + st.st_size),
	    "no acknowledged count of %u and %lld is lost", acknowledged,
	    (long long)st.st_size);
	ok(c.answer.stat.version <= (int32_t)(acknowledged + st.st_size + 20),
	    "and none is made up but the last of each");
	is_int(meta_verify(&c), BK_OK, "the store is whole");
	meta_client_close(&c);
}

/* Sessions. */

static void
ended_session(const struct bk_meta_config *how)
{
	struct meta_lmdb *m;
	struct bk_lmdb_txn tx;
	struct meta_client c;
	uint64_t old;

	open_with(&c, new_cluster(), how);
	m = (struct meta_lmdb *)c.meta;
	is_int(meta_create(&c, "/e", "", BK_NODE_EPHEMERAL), BK_OK,
	    "an ephemeral node");
	is_int(meta_exists(&c, "/w", meta_watch(&c)), BK_ENONODE, "a watch");
	old = bk_meta_session(c.meta);
	begin_behind(&c, &tx);
	is_int(bk_lmdb_session_delete(&tx, old), BK_OK,
	    "someone ends the session");
	commit_behind(&c, &tx);
	is_int(meta_create(&c, "/x", "", BK_NODE_PERSISTENT), BK_ESESSION,
	    "its next change is refused");
	is_int(meta_exists(&c, "/x", BK_NO_WATCH), BK_ENONODE, "and not done");
	ok(meta_await_events(&c, 1), "its watch is told");
	is_str(meta_event_text(&c, 0), "session /w", "why");
	ok(meta_await_state(&c, BK_META_NEW_SESSION, 1), "there is a new one");
	ok(bk_meta_session(c.meta) > old, "with an id of its own");
	is_int(meta_exists(&c, "/e", BK_NO_WATCH), BK_ENONODE,
	    "the node is gone");
	is_int(meta_create(&c, "/e", "", BK_NODE_EPHEMERAL), BK_OK,
	    "and can be made again");
	ok(m->session.fd != -1, "the new session has its lock");
	meta_client_close(&c);
}

/* Dead sessions are cleared away while others write, by whoever comes. */
static void
reaping(void)
{
	const struct bk_meta_config only_read = {.read_only = true};
	const char *cluster = new_cluster();
	const char *args[] = {"hold", cluster, "/held", NULL};
	struct meta_client c, d;
	pid_t pid;

	open_with(&c, cluster, &threaded);
	open_with(&d, cluster, &config);
	for (int i = 0; i < 10; i++) {
		pid = meta_spawn(args);
		is_int(meta_exists(&c, "/held", BK_NO_WATCH), BK_OK,
		    "a process holds a node");
		meta_kill(pid, SIGKILL);
		c.nevents = 0;
		(void)meta_exists(&c, "/held", meta_watch(&c));
		for (int j = 0; j < 20; j++)
			(void)meta_create(&d, "/d-", "", BK_NODE_SEQUENTIAL);
		ok(meta_await_node(&c, "/held", false), "then it is gone");
	}
	is_int(meta_verify(&c), BK_OK, "the store is whole");
	meta_client_close(&c);
	meta_client_close(&d);

	pid = meta_spawn(args);
	ok(pid > 0, "one more");
	meta_kill(pid, SIGKILL);
	open_with(&c, cluster, &only_read);
	is_int(meta_exists(&c, "/held", BK_NO_WATCH), BK_ENONODE,
	    "who only reads is not shown the dead either");
	is_int(bk_meta_session(c.meta), 0, "and has no session");
	is_int(c.state, BK_META_CONNECTED, "though it is in touch");
	is_int(meta_create(&c, "/x", "", BK_NODE_PERSISTENT), BK_EINVAL,
	    "nor writes");
	meta_client_close(&c);
	(void)snprintf(c.why, sizeof(c.why), "rmdir %s/sessions", cluster + 6);
	is_int(system(c.why), 0, "no session's file is left");
}

/* Watches. */

static void
without_inotify(void)
{
	const char *cluster = new_cluster();
	struct meta_client c, d;

	open_with(&c, cluster, &config);
	open_with(&d, cluster, &config);
	((struct meta_lmdb *)c.meta)->no_notice = true;
	is_int(meta_exists(&c, "/w", meta_watch(&c)), BK_ENONODE,
	    "a watch without inotify");
	is_int(meta_create(&d, "/w", "", BK_NODE_PERSISTENT), BK_OK,
	    "a change");
	ok(meta_await_events(&c, 1), "is told as well");
	meta_client_close(&c);
	meta_client_close(&d);
}

static void
ignore(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	(void)arg;
	(void)status;
	(void)reply;
}

/* More changes than the log keeps: what is watched is compared. */
static void
far_behind(void)
{
	static const char *const paths[] = {"/same", "/set", "/gone", "/new",
	    "/again", "/list"};
	static const char *const told[] = {"changed /set", "deleted /gone",
	    "created /new", "deleted /again", "children /list"};
	struct bk_loop *other = bk_loop_new(), *mine = loop;
	const char *cluster = new_cluster();
	struct meta_client c, d;
	bool found;

	open_with(&c, cluster, &config);
	loop = other;
	open_with(&d, cluster, &config);
	loop = mine;
	for (size_t i = 0; i < 6; i++) {
		if (i != 3)
			(void)meta_create(&d, paths[i], "", BK_NODE_PERSISTENT);
	}
	for (size_t i = 0; i < 6; i++)
		(void)meta_exists(&c, paths[i], meta_watch(&c));
	(void)meta_children(&c, "/list", meta_watch(&c));
	for (int i = 0; i < 5000; i++)
		bk_meta_set(d.meta, "/set", meta_bytes("x"), BK_ANY_VERSION,
		    ignore, NULL);
	(void)meta_remove(&d, "/gone", 0);
	(void)meta_remove(&d, "/again", 0);
	(void)meta_create(&d, "/again", "", BK_NODE_PERSISTENT);
	(void)meta_create(&d, "/new", "", BK_NODE_PERSISTENT);
	is_int(meta_create(&d, "/list/x", "", BK_NODE_PERSISTENT), BK_OK,
	    "5000 changes and more");
	ok(meta_await_events(&c, 5), "are noticed");
	is_int(c.nevents, 5, "each once");
	for (size_t i = 0; i < 5; i++) {
		found = false;
		for (size_t j = 0; j < c.nevents; j++)
			found |= strcmp(meta_event_text(&c, j), told[i]) == 0;
		ok(found, "%s", told[i]);
	}
	meta_client_close(&c);
	meta_client_close(&d);
	bk_loop_free(other);
}

/* Descriptors. */

static unsigned
inherited(void)
{
	unsigned n = 0;
	int flags;

	for (int fd = 3; fd < 200; fd++) {
		flags = fcntl(fd, F_GETFD);
		n += flags != -1 && (flags & FD_CLOEXEC) == 0;
	}
	return (n);
}

static void
descriptors(void)
{
	unsigned before = inherited();
	struct meta_client c;

	open_with(&c, new_cluster(), &threaded);
	(void)meta_exists(&c, "/w", meta_watch(&c));
	is_int(inherited(), before, "a command that is run inherits nothing");
	meta_client_close(&c);
}

/* What a tool waits for; shown, not judged. */
static void
speed(void)
{
	const struct bk_meta_config only_read = {.read_only = true};
	const char *cluster = new_cluster();
	struct meta_client c;
	int64_t began;

	open_with(&c, cluster, &config);
	began = bk_clock_now();
	for (int i = 0; i < 200; i++)
		(void)meta_create(&c, "/x-", "", BK_NODE_SEQUENTIAL);
	printf("# create: %lld us\n",
	    (long long)(bk_clock_now() - began) / 200 / 1000);
	meta_client_close(&c);
	began = bk_clock_now();
	open_with(&c, cluster, &only_read);
	(void)meta_get(&c, "/", BK_NO_WATCH);
	meta_client_close(&c);
	printf("# open, sync, read, close: %lld us\n",
	    (long long)(bk_clock_now() - began) / 1000);
	began = bk_clock_now();
	open_with(&c, cluster, &config);
	(void)meta_get(&c, "/", BK_NO_WATCH);
	meta_client_close(&c);
	printf("# the same with a session: %lld us\n",
	    (long long)(bk_clock_now() - began) / 1000);
}

/* Other processes. */

static int
child_stop(struct meta_client *c)
{
	char made[BK_PATH_MAX + 1];
	struct bk_lmdb_txn tx;

	if (!bk_lmdb_wait_lock(store_of(c), META_LIMIT) ||
	    bk_lmdb_begin(&tx, store_of(c), true) != BK_OK)
		return (1);
	tx.zxid = tx.state.zxid + 1;
	(void)bk_lmdb_create(&tx, "/half", meta_bytes(""), BK_NODE_PERSISTENT,
	    0, made);
	meta_say_ready();
	(void)raise(SIGSTOP);
	return (0);
}

/* A byte in a file for each count that was acknowledged. */
static int
child_count(struct meta_client *c)
{
	char path[300];
	int fd;

	(void)snprintf(path, sizeof(path), "%s/../acknowledged",
	    store_of(c)->dir);
	fd = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
	if (fd == -1)
		return (1);
	meta_say_ready();
	for (;;) {
		if (meta_get(c, "/count", BK_NO_WATCH) == BK_OK &&
		    meta_set(c, "/count", "1", c->answer.stat.version) ==
			BK_OK &&
		    write(fd, "+", 1) != 1)
			return (1);
	}
}

static int
child(const char *what, const char *cluster, const char *path)
{
	struct meta_client c;

	meta_client_open(&c, loop, cluster, &config);
	if (c.meta == NULL)
		return (1);
	if (strcmp(what, "foreign") == 0)
		store_of(&c)->pid_namespace = 1;
	if (meta_sync(&c) != BK_OK)
		return (1);
	if (strcmp(what, "hold") == 0)
		return (meta_hold(&c, path));
	if (strcmp(what, "stop") == 0)
		return (child_stop(&c));
	if (strcmp(what, "count") == 0)
		return (child_count(&c));
	return (meta_hold(&c, "/foreign"));
}

int
main(int argc, char **argv)
{
	loop = bk_loop_new();
	if (argc > 2)
		return (child(argv[1], argv[2], argv[3]));
	test_dir_make(top, sizeof(top));
	foreign();
	stopped_writer(&config);
	stopped_writer(&threaded);
	held_at_start();
	killed_writers();
	ended_session(&config);
	ended_session(&threaded);
	reaping();
	without_inotify();
	far_behind();
	descriptors();
	speed();
	bk_loop_free(loop);
	test_dir_remove(top);
	return (tap_done());
}
