/*
 * meta_suite.c - tests of the contract in meta.h, run against the embedded
 * store, a gate and a ZooKeeper server.
 */
#include "t/lib/gate_process.h"
#include "t/lib/meta_client.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"
#include "t/lib/zookeeper.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

static struct bk_loop *loop;
static const char *cluster;
static const char *kind;

/* The session timeout is long, so that the session does not expire while the
 * test starts a child process on a busy machine. */
static struct bk_meta_config config = {
    .session_timeout = 20 * BK_SECOND,
    .connect_timeout = META_LIMIT,
    .create = true,
    .label = "test",
};
/* A short session, for a process that the test kills. */
static struct bk_meta_config brief = {
    .session_timeout = BK_SECOND,
    .connect_timeout = META_LIMIT,
    .create = true,
    .label = "test",
};
static struct bk_meta_config with_thread = {
    .session_timeout = 20 * BK_SECOND,
    .connect_timeout = META_LIMIT,
    .create = true,
    .own_thread = true,
    .label = "test",
};

static void
open_client(struct meta_client *c)
{
	meta_client_open(c, loop, cluster, &config);
	if (!ok(c->meta != NULL && meta_sync(c) == BK_OK, "%s: the store opens",
		kind)) {
		printf("Bail out! %s%s\n", c->why, c->reason);
		exit(1);
	}
}

static void
test_nodes(struct meta_client *c)
{
	tap_case("%s: nodes are created and read", kind);
	is_int(meta_create(c, "/n", "one", BK_NODE_PERSISTENT), BK_OK,
	    "create a node");
	is_str(c->result.path, "/n", "the reply has its path");
	is_int(meta_create(c, "/n", "x", BK_NODE_PERSISTENT), BK_EEXIST,
	    "a duplicate is rejected");
	is_int(meta_create(c, "/no/where", "", BK_NODE_PERSISTENT), BK_ENONODE,
	    "a missing parent is reported");
	is_int(meta_get(c, "/n", BK_NO_WATCH), BK_OK, "read the node");
	is_str(meta_text(c), "one", "its data");
	is_int(c->result.stat.version, 0, "its version is 0");
	is_int(c->result.stat.owner, 0, "it has no owning session");
	ok(c->result.stat.created_ms > 1500000000000, "it has a creation time");
	is_int(meta_exists(c, "/n", BK_NO_WATCH), BK_OK, "it exists");
	is_int(meta_exists(c, "/m", BK_NO_WATCH), BK_ENONODE,
	    "a missing node does not exist");
	is_int(meta_get(c, "/m", BK_NO_WATCH), BK_ENONODE,
	    "a missing node cannot be read");
	is_int(meta_create(c, "/empty", "", BK_NODE_PERSISTENT), BK_OK,
	    "create an empty node");
	is_int(meta_get(c, "/empty", BK_NO_WATCH), BK_OK,
	    "read the empty node");
	is_int(c->result.len, 0, "its data is empty");
}

static void
test_versions(struct meta_client *c)
{
	tap_case("%s: set and delete check the version", kind);
	is_int(meta_set(c, "/n", "two", 0), BK_OK,
	    "set with the current version");
	is_int(c->result.stat.version, 1, "the version is incremented");
	is_int(meta_set(c, "/n", "three", 0), BK_EVERSION,
	    "a stale version is rejected");
	is_int(meta_get(c, "/n", BK_NO_WATCH), BK_OK, "read the node");
	is_str(meta_text(c), "two", "the rejected set changed nothing");
	is_int(meta_set(c, "/n", "four", BK_ANY_VERSION), BK_OK,
	    "set with BK_ANY_VERSION");
	is_int(c->result.stat.version, 2, "the version is incremented again");
	is_int(meta_set(c, "/m", "x", BK_ANY_VERSION), BK_ENONODE,
	    "setting a missing node fails");
	is_int(meta_remove(c, "/n", 1), BK_EVERSION,
	    "delete with a stale version fails");
	is_int(meta_remove(c, "/n", 2), BK_OK,
	    "delete with the current version");
	is_int(meta_remove(c, "/n", 2), BK_ENONODE, "a second delete fails");
	is_int(meta_create(c, "/n", "again", BK_NODE_PERSISTENT), BK_OK,
	    "create the node again");
	is_int(meta_get(c, "/n", BK_NO_WATCH), BK_OK, "read the new node");
	is_int(c->result.stat.version, 0, "its version is 0");
}

static void
test_children(struct meta_client *c)
{
	tap_case("%s: children are listed in order", kind);
	is_int(meta_create_path(c, "/p/q/r", "deep"), BK_OK,
	    "create a path with its parents");
	is_int(meta_get(c, "/p/q/r", BK_NO_WATCH), BK_OK, "read the last node");
	is_str(meta_text(c), "deep", "it has the data");
	is_int(meta_create_path(c, "/p/q/r", "x"), BK_EEXIST,
	    "an existing path is rejected");
	is_int(meta_create(c, "/p/b", "", BK_NODE_PERSISTENT), BK_OK,
	    "create a second child");
	is_int(meta_create(c, "/p/a", "", BK_NODE_PERSISTENT), BK_OK,
	    "create a third child");
	is_int(meta_create(c, "/p-not", "", BK_NODE_PERSISTENT), BK_OK,
	    "create a node with the same prefix");
	is_int(meta_children(c, "/p", BK_NO_WATCH), BK_OK, "list the children");
	is_str(c->result.names, "a b q ", "the sorted names");
	is_int(c->result.stat.nchildren, 3, "the child count");
	is_int(c->result.stat.cversion, 3, "the child version");
	is_int(meta_remove(c, "/p", BK_ANY_VERSION), BK_ENOTEMPTY,
	    "a node with children cannot be deleted");
	is_int(meta_remove(c, "/p/a", BK_ANY_VERSION), BK_OK, "delete a child");
	is_int(meta_children(c, "/p", BK_NO_WATCH), BK_OK,
	    "list the children again");
	is_str(c->result.names, "b q ", "the remaining names");
	is_int(c->result.stat.cversion, 4,
	    "the deletion increments the child version");
	is_int(meta_children(c, "/p/b", BK_NO_WATCH), BK_OK, "list a leaf");
	is_int(c->result.nchildren, 0, "a leaf has no children");
	is_int(meta_children(c, "/m", BK_NO_WATCH), BK_ENONODE,
	    "listing a missing node fails");
	is_int(meta_children(c, "/", BK_NO_WATCH), BK_OK, "list the root");
	ok(strstr(c->result.names, "p ") != NULL, "the root lists our node");
}

static void
test_limits(struct meta_client *c)
{
	static const char *const bad[] = {"", "p", "p/q", "//", "/p//q", "/p/",
	    "/./p", "/p/..", "/p/.", "/a\x01z", "/a\x7f", "/\xff", "/\xc0\xaf",
	    "/\xed\xa0\x80", "/\xc3"};
	char path[BK_PATH_MAX + 2], *big;
	size_t n = sizeof(bad) / sizeof(bad[0]);

	tap_case("%s: path rules and size limits are enforced", kind);
	for (size_t i = 0; i < n; i++)
		is_int(meta_create(c, bad[i], "", BK_NODE_PERSISTENT),
		    BK_EINVAL, "%s: bad path %zu is refused", kind, i);
	is_int(meta_create(c, "/\xc3\xa9t\xc3\xa9", "", BK_NODE_PERSISTENT),
	    BK_OK, "a UTF-8 path is accepted");
	is_int(meta_remove(c, "/", BK_ANY_VERSION), BK_EINVAL,
	    "the root cannot be deleted");
	memset(path, 'x', sizeof(path));
	path[0] = '/';
	path[BK_PATH_MAX + 1] = '\0';
	is_int(meta_exists(c, path, BK_NO_WATCH), BK_ETOOBIG,
	    "an overlong path is rejected");
	path[BK_PATH_MAX] = '\0';
	is_int(meta_create(c, path, "long", BK_NODE_PERSISTENT), BK_OK,
	    "the longest path is accepted");
	is_int(meta_get(c, path, BK_NO_WATCH), BK_OK, "read that node");
	is_str(meta_text(c), "long", "its data");
	is_int(meta_create(c, path, "", BK_NODE_SEQUENTIAL), BK_ETOOBIG,
	    "no space is left for a sequence number");
	big = malloc(BK_NODE_MAX + 2);
	memset(big, 'b', BK_NODE_MAX + 1);
	big[BK_NODE_MAX + 1] = '\0';
	is_int(meta_create(c, "/big", big, BK_NODE_PERSISTENT), BK_ETOOBIG,
	    "oversized data is rejected");
	big[BK_NODE_MAX] = '\0';
	is_int(meta_create(c, "/big", big, BK_NODE_PERSISTENT), BK_OK,
	    "the largest data is accepted");
	is_int(meta_get(c, "/big", BK_NO_WATCH), BK_OK, "read the large node");
	ok(c->result.len == BK_NODE_MAX && strcmp(meta_text(c), big) == 0,
	    "its data is complete");
	is_int(meta_create(c, "/big/child", "", BK_NODE_PERSISTENT), BK_OK,
	    "create a child of the large node");
	big[2000] = '\0';
	is_int(meta_set(c, "/big", big, 0), BK_OK,
	    "shrink the data to 2000 bytes");
	is_int(meta_get(c, "/big", BK_NO_WATCH), BK_OK, "read the node");
	ok(strcmp(meta_text(c), big) == 0, "it has the new data");
	is_int(meta_set(c, "/big", "small", 1), BK_OK,
	    "shrink the data to 5 bytes");
	is_int(meta_get(c, "/big", BK_NO_WATCH), BK_OK, "read the node");
	is_str(meta_text(c), "small", "it has the small data");
	is_int(meta_remove(c, "/big/child", 0), BK_OK, "delete the child");
	is_int(meta_remove(c, "/big", 2), BK_OK, "delete the node");
	free(big);
}

static void
test_multi(struct meta_client *c)
{
	struct bk_meta_op make[] = {
	    {BK_OP_CREATE, "/mu", meta_bytes("1"), 0, BK_NODE_PERSISTENT},
	    {BK_OP_CREATE, "/mu/a", meta_bytes("2"), 0, BK_NODE_PERSISTENT},
	    {BK_OP_SET, "/mu", meta_bytes("3"), 0, 0},
	    {BK_OP_CHECK, "/mu", meta_bytes(""), 1, 0},
	};
	struct bk_meta_op fail[] = {
	    {BK_OP_SET, "/mu", meta_bytes("4"), 1, 0},
	    {BK_OP_DELETE, "/mu/a", meta_bytes(""), 0, 0},
	    {BK_OP_CHECK, "/mu", meta_bytes(""), 7, 0},
	    {BK_OP_CREATE, "/mu/b", meta_bytes(""), 0, BK_NODE_PERSISTENT},
	};

	tap_case("%s: a multi is atomic", kind);
	is_int(meta_multi(c, make, 4), BK_OK, "a valid multi succeeds");
	is_int(meta_get(c, "/mu", BK_NO_WATCH), BK_OK, "read its node");
	is_str(meta_text(c), "3", "the set was applied");
	is_int(meta_multi(c, fail, 4), BK_EVERSION,
	    "a multi fails at a version check");
	is_int(c->result.failed, 2, "the index of the failed operation");
	is_int(meta_get(c, "/mu", BK_NO_WATCH), BK_OK, "read the node");
	is_str(meta_text(c), "3", "the earlier set was undone");
	is_int(meta_exists(c, "/mu/a", BK_NO_WATCH), BK_OK,
	    "the earlier delete was undone");
	is_int(meta_exists(c, "/mu/b", BK_NO_WATCH), BK_ENONODE,
	    "the later create was not applied");
	for (size_t i = 0; i < 2; i++) {
		struct bk_meta_op stale = fail[i];

		stale.version = 7;
		is_int(meta_multi(c, &stale, 1), BK_EVERSION,
		    "a %s in a multi checks its version",
		    i == 0 ? "set" : "delete");
	}
	fail[0].path = "/mu/none";
	is_int(meta_multi(c, fail, 4), BK_ENONODE,
	    "the first operation can fail");
	is_int(c->result.failed, 0, "the failed index is 0");
	fail[1].path = "bad";
	is_int(meta_multi(c, fail, 4), BK_EINVAL,
	    "an invalid path is rejected");
	is_int(c->result.failed, 1, "the index of the invalid path");
	fail[0].kind = BK_OP_CREATE;
	fail[0].node = BK_NODE_SEQUENTIAL;
	is_int(meta_multi(c, fail, 1), BK_EINVAL,
	    "a sequential create is rejected");
	is_int(meta_multi(c, NULL, 0), BK_OK, "an empty multi succeeds");
}

/* The number of calls in test_pipelining(). */

#define MANY 3000

static void
test_pipelining(struct meta_client *c)
{
	static struct meta_result results[MANY + 1];
	struct meta_result *a;
	unsigned good = 0, ordered = 0;
	char path[40];

	tap_case("%s: pipelined calls complete in order", kind);
	memset(results, 0, sizeof(results));
	for (int i = 0; i < MANY; i++) {
		a = &results[i];
		(void)snprintf(path, sizeof(path), "/mu/m%d", i / 3);
		if (i % 3 == 0)
			bk_meta_create(c->meta, path, meta_bytes("x"),
			    BK_NODE_PERSISTENT, meta_on_result, a);
		else if (i % 3 == 1)
			bk_meta_get(c->meta, path, BK_NO_WATCH, meta_on_result,
			    a);
		else
			bk_meta_remove(c->meta, path, 0, meta_on_result, a);
	}
	a = &results[MANY];
	bk_meta_sync(c->meta, "/", meta_on_result, a);
	ok(!results[0].done, "no callback runs inside a call");
	ok(meta_await(c, &a->done), "all calls complete");
	for (int i = 0; i < MANY; i++) {
		good += results[i].done && results[i].status == BK_OK;
		ordered += results[i].order < results[i + 1].order;
		meta_result_fini(&results[i]);
	}
	meta_result_fini(a);
	is_int(good, MANY, "each call sees the previous one");
	is_int(ordered, MANY, "the callbacks run in order");
}

static void
test_failed_multi_in_batch(struct meta_client *c)
{
	struct bk_meta_op ops[] = {
	    {BK_OP_CREATE, "/mix/a", meta_bytes(""), 0, BK_NODE_PERSISTENT},
	    {BK_OP_CREATE, "/mix/a", meta_bytes(""), 0, BK_NODE_PERSISTENT},
	};
	struct meta_result a[6];

	tap_case("%s: a failed multi does not affect adjacent writes", kind);
	memset(a, 0, sizeof(a));
	is_int(meta_create(c, "/mix", "", BK_NODE_PERSISTENT), BK_OK,
	    "create a parent");
	bk_meta_create(c->meta, "/mix/s-", meta_bytes("1"), BK_NODE_SEQUENTIAL,
	    meta_on_result, &a[0]);
	bk_meta_multi(c->meta, ops, 2, meta_on_result, &a[1]);
	bk_meta_create(c->meta, "/mix/s-", meta_bytes("2"), BK_NODE_SEQUENTIAL,
	    meta_on_result, &a[2]);
	bk_meta_multi(c->meta, ops, 2, meta_on_result, &a[3]);
	bk_meta_multi(c->meta, ops, 1, meta_on_result, &a[4]);
	bk_meta_set(c->meta, "/mix/a", meta_bytes("3"), 0, meta_on_result,
	    &a[5]);
	ok(meta_await(c, &a[5].done), "all calls complete");
	is_str(a[0].path, "/mix/s-0000000000", "the write before it succeeds");
	is_int(a[1].status, BK_EEXIST, "the multi fails");
	is_int(a[1].failed, 1, "its second operation failed");
	is_str(a[2].path, "/mix/s-0000000001", "the write after it succeeds");
	is_int(a[3].status, BK_EEXIST, "a second invalid multi fails");
	is_int(a[4].status, BK_OK, "a valid multi succeeds");
	is_int(a[5].status, BK_OK, "a write that depends on it succeeds");
	for (int i = 0; i < 6; i++)
		meta_result_fini(&a[i]);
}

static void
test_sequential_nodes(struct meta_client *c)
{
	tap_case("%s: sequence numbers count child creations", kind);
	is_int(meta_create(c, "/s", "", BK_NODE_PERSISTENT), BK_OK,
	    "create a parent");
	is_int(meta_create(c, "/s/x-", "", BK_NODE_SEQUENTIAL), BK_OK,
	    "create a sequential node");
	is_str(c->result.path, "/s/x-0000000000", "it has ten digits");
	is_int(meta_create(c, "/s/y-", "", BK_NODE_EPHEMERAL_SEQUENTIAL), BK_OK,
	    "create an ephemeral sequential node");
	is_str(c->result.path, "/s/y-0000000001", "it uses the same counter");
	is_int(meta_create(c, "/s/plain", "", BK_NODE_PERSISTENT), BK_OK,
	    "create a plain node");
	is_int(meta_remove(c, "/s/plain", 0), BK_OK, "delete the plain node");
	is_int(meta_create(c, "/s/x-", "", BK_NODE_SEQUENTIAL), BK_OK,
	    "create another sequential node");
	is_str(c->result.path, "/s/x-0000000003",
	    "creations are counted, deletions are not");
}

/* Client c sets the watches, and client d makes the changes. */

static void
test_watches(struct meta_client *c, struct meta_client *d)
{
	struct bk_watch w = meta_watch(c);

	tap_case("%s: a watch fires once for another client's change", kind);
	c->nevents = 0;
	is_int(meta_exists(c, "/w", w), BK_ENONODE, "watch a missing node");
	is_int(meta_create(d, "/w", "1", BK_NODE_PERSISTENT), BK_OK,
	    "create the node");
	ok(meta_await_events(c, 1), "the watch fires");
	is_str(meta_event_text(c, 0), "created /w", "the event");
	is_int(meta_set(d, "/w", "2", 0), BK_OK, "set the node");
	is_int(meta_get(c, "/w", w), BK_OK, "read and watch the node");
	is_str(meta_text(c), "2", "it has the new data");
	is_int(c->nevents, 1, "the first watch did not fire again");
	is_int(meta_create(d, "/w/child", "", BK_NODE_PERSISTENT), BK_OK,
	    "create a child");
	is_int(meta_set(d, "/w", "3", 1), BK_OK, "set the node");
	ok(meta_await_events(c, 2), "the watch fires");
	is_str(meta_event_text(c, 1), "changed /w", "the event");
	is_int(meta_children(c, "/w", w), BK_OK, "watch the children");
	is_int(meta_set(d, "/w", "4", 2), BK_OK, "set the node");
	is_int(meta_create(d, "/w/other", "", BK_NODE_PERSISTENT), BK_OK,
	    "create another child");
	ok(meta_await_events(c, 3), "the child watch fires");
	is_str(meta_event_text(c, 2), "children /w", "the event");
	is_int(meta_children(c, "/w", w), BK_OK, "watch the children again");
	is_int(meta_remove(d, "/w/other", 0), BK_OK, "delete a child");
	ok(meta_await_events(c, 4), "the child watch fires");
	is_str(meta_event_text(c, 3), "children /w", "the event");
	is_int(meta_remove(d, "/w/child", 0), BK_OK, "delete the last child");
	is_int(meta_exists(c, "/w", w), BK_OK, "watch the node");
	is_int(meta_children(c, "/w", w), BK_OK, "watch the children");
	is_int(meta_remove(d, "/w", BK_ANY_VERSION), BK_OK, "delete the node");
	ok(meta_await_events(c, 5), "a watch fires");
	is_str(meta_event_text(c, 4), "deleted /w", "the event");
	is_int(meta_get(c, "/w", w), BK_ENONODE,
	    "get of a missing node sets no watch");
	is_int(meta_create(d, "/w", "", BK_NODE_PERSISTENT), BK_OK,
	    "create the node again");
	is_int(meta_sync(c), BK_OK, "sync");
	is_int(meta_exists(c, "/w", BK_NO_WATCH), BK_OK, "the node exists");
	ok(c->nevents <= 6, "each watch fired once");
}

static void
test_own_watches(struct meta_client *c)
{
	struct bk_watch w = meta_watch(c);

	tap_case("%s: a watch fires for the client's own change", kind);
	c->nevents = 0;
	is_int(meta_exists(c, "/own", w), BK_ENONODE, "watch a missing node");
	is_int(meta_create(c, "/own", "1", BK_NODE_PERSISTENT), BK_OK,
	    "create the node");
	is_int(c->nevents, 1, "the watch fires");
	ok(c->events[0].order < c->result.order,
	    "it fires before the create completes");
	is_int(meta_get(c, "/own", w), BK_OK, "set a watch");
	is_int(meta_get(c, "/own", w), BK_OK, "set the same watch again");
	is_int(meta_set(c, "/own", "2", 0), BK_OK, "set the node");
	is_int(c->nevents, 2, "the duplicate watch fires once");
	is_int(meta_get(c, "/own", w), BK_OK, "set a watch");
	bk_meta_unwatch(c->meta, w.fn, w.arg);
	is_int(meta_set(c, "/own", "3", 1), BK_OK,
	    "set the node after removing the watch");
	is_int(meta_sync(c), BK_OK, "sync");
	is_int(c->nevents, 2, "a removed watch does not fire");
	is_int(meta_remove(c, "/own", 2), BK_OK, "delete the node");
}

static void
test_event_order(struct meta_client *c, struct meta_client *d)
{
	struct bk_watch w = meta_watch(c);
	unsigned late = 0;
	char text[20];

	tap_case("%s: a watch fires before a read shows the change", kind);
	is_int(meta_create(d, "/first", "0", BK_NODE_PERSISTENT), BK_OK,
	    "create a node");
	is_int(meta_sync(c), BK_OK, "sync the watching client");
	for (int i = 0; i < 50; i++) {
		c->nevents = 0;
		(void)meta_get(c, "/first", w);
		(void)snprintf(text, sizeof(text), "%d", i);
		(void)meta_set(d, "/first", text, BK_ANY_VERSION);
		(void)meta_sync(c);
		(void)meta_get(c, "/first", BK_NO_WATCH);
		late += strcmp(meta_text(c), text) != 0 || c->nevents != 1 ||
		    c->events[0].order > c->result.order;
	}
	is_int(late, 0, "no read overtook its event");
	is_int(meta_remove(d, "/first", BK_ANY_VERSION), BK_OK,
	    "delete the node");
}

static void
test_ephemeral_nodes(struct meta_client *c)
{
	const char *args[] = {cluster, "/e/held", NULL};
	struct meta_client d;
	pid_t pid;

	tap_case("%s: ephemeral nodes end with their session", kind);
	is_int(meta_create(c, "/e", "", BK_NODE_PERSISTENT), BK_OK,
	    "create a parent");
	open_client(&d);
	ok(bk_meta_session(d.meta) != 0, "the client has a session");
	ok(bk_meta_session(d.meta) != bk_meta_session(c->meta),
	    "two clients have different sessions");
	is_int(meta_create(&d, "/e/x", "", BK_NODE_EPHEMERAL), BK_OK,
	    "create an ephemeral node");
	is_int(meta_create(&d, "/e/x/y", "", BK_NODE_PERSISTENT), BK_EINVAL,
	    "it cannot have children");
	is_int(meta_get(c, "/e/x", BK_NO_WATCH), BK_OK,
	    "another client reads it");
	ok(c->result.stat.owner == bk_meta_session(d.meta),
	    "its owner is the creating session");
	c->nevents = 0;
	is_int(meta_exists(c, "/e/x", meta_watch(c)), BK_OK, "watch the node");
	meta_client_close(&d);
	ok(meta_await_events(c, 1), "the watch fires when the owner closes");
	is_str(meta_event_text(c, 0), "deleted /e/x", "the event");
	is_int(meta_exists(c, "/e/x", BK_NO_WATCH), BK_ENONODE,
	    "the node is gone");

	pid = meta_spawn(args);
	ok(pid > 0, "another process creates an ephemeral node");
	is_int(meta_exists(c, "/e/held", meta_watch(c)), BK_OK,
	    "watch that node");
	meta_kill(pid, SIGKILL);
	ok(meta_await_events(c, 2), "the watch fires after SIGKILL");
	is_str(meta_event_text(c, 1), "deleted /e/held", "the event");
	ok(meta_await_node(c, "/e/held", false), "the node is gone");
	is_int(meta_remove(c, "/e", BK_ANY_VERSION), BK_OK,
	    "the parent is empty and can be deleted");
}

static void
count_canceled(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	(void)reply;
	*(unsigned *)arg += status == BK_ECANCELED;
}

static void
close_now(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct meta_client *c = arg;

	(void)status;
	(void)reply;
	meta_client_close(c);
}

static void
test_close(void)
{
	struct meta_client d;
	unsigned canceled = 0;

	tap_case("%s: closing the store cancels pending calls", kind);
	open_client(&d);
	for (int i = 0; i < 10; i++)
		bk_meta_get(d.meta, "/n", BK_NO_WATCH, count_canceled,
		    &canceled);
	bk_meta_pause(d.meta, BK_SECOND, count_canceled, &canceled);
	meta_client_close(&d);
	is_int(canceled, 11, "all pending calls are canceled");

	canceled = 0;
	open_client(&d);
	bk_meta_set(d.meta, "/n", meta_bytes("c"), BK_ANY_VERSION, close_now,
	    &d);
	for (int i = 0; i < 10; i++)
		bk_meta_set(d.meta, "/n", meta_bytes("d"), BK_ANY_VERSION,
		    count_canceled, &canceled);
	for (int64_t end = bk_clock_now() + META_LIMIT;
	     d.meta != NULL && bk_clock_now() < end;)
		(void)bk_loop_run_until(loop, &(bool){false},
		    bk_clock_now() + BK_MS);
	ok(d.meta == NULL, "a callback can close the store");
	is_int(canceled, 10, "the remaining calls are canceled");
}

static void
test_pause(struct meta_client *c)
{
	int64_t began = bk_meta_now(c->meta);

	tap_case("%s: a pause does not end early", kind);
	is_int(meta_pause(c, 20 * BK_MS), BK_OK, "the pause completes");
	ok(bk_meta_now(c->meta) - began >= 20 * BK_MS,
	    "at least the delay has passed");
}

static void
test_reopen(void)
{
	struct meta_client c;

	tap_case("%s: data persists when the store is reopened", kind);
	meta_client_open(&c, loop, cluster, &with_thread);
	is_int(meta_sync(&c), BK_OK, "reopen the store");
	is_int(meta_exists(&c, "/p/q/r", BK_NO_WATCH), BK_OK,
	    "an earlier node exists");
	is_int(meta_set(&c, "/p/q/r", "thread", 0), BK_OK, "it can be changed");
	is_int(meta_verify(&c), BK_OK, "the store verifies");
	test_pipelining(&c);
	meta_client_close(&c);
}

/* U+20BB7 and U+10FFEF, which ZooKeeper refuses unless they are escaped. */
#define LETTER "\xf0\xa0\xae\xb7"
#define LAST "\xf4\x8f\xbf\xaf"

static void
test_characters(void)
{
	/* `refused` has characters at the ends of the ranges that ZooKeeper
	 * refuses in paths. `accepted` has characters just outside them. */
	static const char *const refused[] = {"/u/\x01", "/u/\x1f", "/u/\x7f",
	    "/u/\xc2\x9f", "/u/\xed\xa0\x80", "/u/\xee\x80\x80",
	    "/u/\xef\xa3\xbf", "/u/\xef\xbf\xb0", "/u/\xef\xbf\xbf"};
	static const char *const accepted[] = {"/u/ ", "/u/%F0", "/u/\xc2\xa0",
	    "/u/\xed\x9f\xbf", "/u/\xef\xa4\x80", "/u/\xef\xbf\xaf",
	    "/u/\xf0\x90\x80\x80", ("/u/" LAST)};
	const struct bk_meta_op op = {.kind = BK_OP_DELETE,
	    .path = "/u/" LETTER,
	    .version = BK_ANY_VERSION};
	struct meta_client c;

	tap_case("%s: paths may have characters above U+FFFF", kind);
	open_client(&c);
	is_int(meta_create_path(&c, "/u/" LETTER, "x"), BK_OK, "create a node");
	is_str(c.result.path, "/u/" LETTER, "the reply has its path");
	(void)meta_create(&c, "/u/z", "", BK_NODE_PERSISTENT);
	is_int(meta_children(&c, "/u", BK_NO_WATCH), BK_OK,
	    "list the children");
	is_str(c.result.names, "z " LETTER " ", "the sorted names");
	is_int(meta_get(&c, "/u/" LETTER, meta_watch(&c)), BK_OK,
	    "set a watch");
	is_int(meta_multi(&c, &op, 1), BK_OK, "delete the node in a multi");
	ok(meta_await_events(&c, 1), "the watch fires");
	is_str(meta_event_text(&c, 0), "deleted /u/" LETTER,
	    "the event's path");
	for (size_t i = 0; i < sizeof(refused) / sizeof(*refused); i++)
		is_int(meta_create(&c, refused[i], "", BK_NODE_PERSISTENT),
		    BK_EINVAL, "invalid path %zu is refused", i);
	for (size_t i = 0; i < sizeof(accepted) / sizeof(*accepted); i++) {
		is_int(meta_create(&c, accepted[i], "", BK_NODE_PERSISTENT),
		    BK_OK, "valid path %zu is accepted", i);
		is_str(c.result.path, accepted[i], "it is unchanged");
	}
	ok(!bk_meta_path_portable("/" LETTER),
	    "Apache's programs cannot use it");
	meta_client_close(&c);
}

static void
run_suite(void)
{
	struct meta_client c, d;

	tap_case("%s: a client opens the store", kind);
	open_client(&c);
	test_nodes(&c);
	test_versions(&c);
	test_children(&c);
	test_limits(&c);
	test_multi(&c);
	test_pipelining(&c);
	test_failed_multi_in_batch(&c);
	test_sequential_nodes(&c);
	open_client(&d);
	test_watches(&c, &d);
	test_own_watches(&c);
	test_event_order(&c, &d);
	test_ephemeral_nodes(&c);
	test_characters();
	test_close();
	test_pause(&c);
	is_int(meta_verify(&c), BK_OK, "%s: the store verifies", kind);
	meta_client_close(&d);
	meta_client_close(&c);
	test_reopen();
}

static void
test_embedded(void)
{
	char dir[200], text[220];

	test_dir_make(dir, sizeof(dir));
	(void)snprintf(text, sizeof(text), "local:%s/made/here", dir);
	cluster = text;
	kind = "embedded";
	run_suite();
	test_dir_remove(dir);
}

static void
test_gate(const char *zookeeper)
{
	struct gate_process gate;

	gate_process_init_zookeeper(&gate, "own", zookeeper);
	config.trust = with_thread.trust = gate_process_trust("full");
	cluster = gate.uri;
	kind = zookeeper != NULL ? "gate over zookeeper" : "gate";
	run_suite();
	bk_trust_close(config.trust);
	config.trust = with_thread.trust = NULL;
	gate_process_fini(&gate);
}

static void
test_zookeeper(void)
{
	struct zookeeper z;
	char text[80];

	tap_case("a ZooKeeper server starts");
	if (!ok(zookeeper_start(&z, ""), "ZooKeeper starts"))
		return;
	(void)snprintf(text, sizeof(text), "zk://%s/ledgers", z.address);
	cluster = text;
	kind = "zookeeper";
	run_suite();
	zookeeper_end(&z);
	if (ok(zookeeper_start(&z, ""), "an empty ZooKeeper starts"))
		test_gate(z.address);
	zookeeper_end(&z);
}

int
main(int argc, char **argv)
{
	struct meta_client c;

	loop = bk_loop_new();
	if (argc == 3) { /* child process: keep an ephemeral node */
		if (strncmp(argv[1], "bk:", 3) == 0)
			brief.trust = gate_process_trust("full");
		meta_client_open(&c, loop, argv[1], &brief);
		return (c.meta == NULL ? 1 : meta_hold(&c, argv[2]));
	}
	test_embedded();
	test_gate(NULL);
	/* t/run sets this variable if the client or the server is absent. */
	if (getenv("BK_TEST_ZOOKEEPER_LACKS") == NULL)
		test_zookeeper();
	bk_loop_free(loop);
	return (tap_done());
}
