/*
 * meta_zk.c - tests specific to ZooKeeper: lost connections, expired sessions,
 * credentials and path limits.
 *
 * needs: ZooKeeper server
 * limit: 240 s
 */
#include "t/lib/fixtures/zk_world.h"
#include "t/lib/test_dir.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static struct zookeeper zk;
static char top[200];

/* The shortest session that a server with 500 ms ticks grants. */
static const struct bk_meta_config brief = {
    .session_timeout = BK_SECOND,
    .connect_timeout = META_LIMIT,
};

/* A session that outlasts a server restart. */
static const struct bk_meta_config lasting = {
    .session_timeout = 60 * BK_SECOND,
    .connect_timeout = META_LIMIT,
};

static void
open_with(struct meta_client *c, const struct bk_meta_config *how)
{
	open_at(c, zk.address, how);
	is_int(meta_sync(c), BK_OK, "the server responds");
}

static void
open_client(struct meta_client *c)
{
	open_with(c, &config);
}

static void
test_one_server_down(void)
{
	struct meta_client c;
	char hosts[100];

	tap_case("the client connects when one of two servers is down");
	for (int i = 0; i < 6; i++) {
		(void)snprintf(hosts, sizeof(hosts),
		    i % 2 == 0 ? "127.0.0.1:1,%s" : "%s,127.0.0.1:1",
		    zk.address);
		open_at(&c, hosts, &config);
		is_int(meta_sync(&c), BK_OK, "the working server is found");
		meta_client_close(&c);
	}
}

static void
test_one_server_silent(void)
{
	struct sockaddr_in sin = {.sin_family = AF_INET};
	socklen_t len = sizeof(sin);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct meta_client c;
	char hosts[100];

	tap_case("the client leaves a server that accepts but never responds");
	sin.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	ok(bind(fd, (struct sockaddr *)&sin, len) == 0 && listen(fd, 10) == 0 &&
		getsockname(fd, (struct sockaddr *)&sin, &len) == 0,
	    "start a silent server");
	(void)snprintf(hosts, sizeof(hosts), "127.0.0.1:%u,%s",
	    (unsigned)ntohs(sin.sin_port), zk.address);
	/* The client tries the servers in random order. Reconnect until it has
	 * tried the silent server, which then has a pending connection. */
	do {
		open_at(&c, hosts, &lasting);
		is_int(meta_sync(&c), BK_OK, "the working server is found");
		meta_client_close(&c);
	} while (poll(&(struct pollfd){fd, POLLIN, 0}, 1, 0) == 0);
	(void)close(fd);
}

static void
test_host_name(void)
{
	struct meta_client c;
	char hosts[100];

	tap_case("a server is found by host name");
	(void)snprintf(hosts, sizeof(hosts), "localhost:%u", (unsigned)zk.port);
	open_at(&c, hosts, &config);
	is_int(meta_sync(&c), BK_OK, "a server is found by its name");
	meta_client_close(&c);
}

/* Count the open descriptors, and those that are not close-on-exec. */
static void
count_descriptors(unsigned *inherited, unsigned *all)
{
	int flags;

	*inherited = *all = 0;
	for (int fd = 3; fd < 200; fd++) {
		flags = fcntl(fd, F_GETFD);
		*all += flags != -1;
		*inherited += flags != -1 && (flags & FD_CLOEXEC) == 0;
	}
}

static void
test_server_restart(void)
{
	unsigned inherited, all, inherited_now, all_now;
	struct meta_result set, get;
	struct meta_client c, d;
	uint64_t session;

	tap_case("the session, its nodes and its watches survive a server "
		 "restart");
	memset(&set, 0, sizeof(set));
	memset(&get, 0, sizeof(get));
	open_with(&c, &lasting);
	session = bk_meta_session(c.meta);
	(void)meta_create(&c, "/lost", "1", BK_NODE_PERSISTENT);
	is_int(meta_create(&c, "/lost-e", "", BK_NODE_EPHEMERAL), BK_OK,
	    "create an ephemeral node");
	is_int(meta_get(&c, "/lost", meta_watch(&c)), BK_OK, "set a watch");
	count_descriptors(&inherited, &all);

	zookeeper_kill(&zk);
	ok(meta_await_state(&c, BK_META_CONNECTING, 1),
	    "the disconnect is reported");
	bk_meta_get(c.meta, "/lost", BK_NO_WATCH, meta_on_result, &get);
	bk_meta_set(c.meta, "/lost", meta_bytes("x"), 7, meta_on_result, &set);
	is_int(meta_pause(&c, 50 * BK_MS), BK_OK, "the loop keeps running");
	ok(!get.done && !set.done, "calls wait for the reconnect");
	ok(zookeeper_restart(&zk), "restart the server");
	ok(meta_await_state(&c, BK_META_CONNECTED, 2),
	    "the reconnect is reported");
	ok(meta_await(&c, &set.done), "the waiting calls complete");
	is_int(get.status, BK_OK, "the read's result");
	ok(set.status == BK_EVERSION || set.status == BK_ESTORE,
	    "the write's result");
	ok(bk_meta_session(c.meta) == session, "the session is unchanged");
	is_int(meta_exists(&c, "/lost-e", BK_NO_WATCH), BK_OK,
	    "the ephemeral node remains");
	open_client(&d);
	is_int(meta_set(&d, "/lost", "2", 0), BK_OK,
	    "another client sets the node");
	ok(meta_await_events(&c, 1), "the watch fires");
	meta_client_close(&d);
	count_descriptors(&inherited_now, &all_now);
	is_int(inherited_now, inherited, "no new descriptor is inheritable");
	ok(all_now <= all, "no descriptor leaked");
	(void)meta_remove(&c, "/lost", BK_ANY_VERSION);
	meta_client_close(&c);
	meta_result_fini(&get);
	meta_result_fini(&set);
}

/* Send SIGSTOP to the server and wait until it has stopped. */
static void
stop_server(void)
{
	(void)kill(zk.pid, SIGSTOP);
	(void)waitpid(zk.pid, NULL, WUNTRACED);
}

static void
test_requests_in_flight(void)
{
	struct meta_result sets[20], gets[20];
	unsigned lost = 0, odd = 0, good = 0;
	struct meta_client c;

	tap_case("when the server dies, reads are retried and writes report "
		 "BK_ESTORE");
	memset(sets, 0, sizeof(sets));
	memset(gets, 0, sizeof(gets));
	open_with(&c, &lasting);
	(void)meta_create(&c, "/way", "", BK_NODE_PERSISTENT);
	stop_server();
	for (int i = 0; i < 20; i++) {
		bk_meta_set(c.meta, "/way", meta_bytes("x"), i, meta_on_result,
		    &sets[i]);
		bk_meta_get(c.meta, "/way", BK_NO_WATCH, meta_on_result,
		    &gets[i]);
	}
	is_int(meta_pause(&c, 20 * BK_MS), BK_OK, "the requests are sent");
	zookeeper_kill(&zk);
	ok(zookeeper_restart(&zk), "restart the server");
	ok(meta_await(&c, &gets[19].done), "the requests complete");
	for (int i = 0; i < 20; i++) {
		lost += sets[i].status == BK_ESTORE;
		odd += sets[i].status != BK_ESTORE && sets[i].status != BK_OK;
		good += gets[i].done && gets[i].status == BK_OK;
	}
	ok(lost > 0, "%u writes have an unknown outcome", lost);
	is_int(odd, 0, "all other writes succeeded");
	is_int(good, 20, "all reads succeeded");
	for (int i = 0; i < 20; i++) {
		meta_result_fini(&sets[i]);
		meta_result_fini(&gets[i]);
	}
	(void)meta_remove(&c, "/way", BK_ANY_VERSION);
	meta_client_close(&c);
}

static void
test_late_server(void)
{
	struct meta_client c;

	tap_case("the client waits for a server that starts later");
	zookeeper_kill(&zk);
	open_at(&c, zk.address, &config);
	is_int(meta_pause(&c, 200 * BK_MS), BK_OK,
	    "the loop runs without a server");
	is_int(c.nstates[BK_META_FAILED], 0, "the store has not failed");
	ok(zookeeper_restart(&zk), "start the server");
	is_int(meta_sync(&c), BK_OK, "the client connects");
	meta_client_close(&c);
}

static void
test_stopped_server(void)
{
	struct meta_client c;

	tap_case("calls time out while the server is stopped");
	open_with(&c, &brief);
	stop_server();
	is_int(meta_set(&c, "/x", "", BK_ANY_VERSION), BK_ESTORE,
	    "a write reports BK_ESTORE");
	for (int i = 0; i < 100 && c.state_status != BK_ESESSION; i++)
		(void)meta_pause(&c, 100 * BK_MS);
	is_int(c.state_status, BK_ESESSION,
	    "a possible session expiry is reported");
	is_str(c.reason, "no response from ZooKeeper for 1 s", "the reason");
	is_int(meta_exists(&c, "/x", BK_NO_WATCH), BK_ESTORE,
	    "a read times out");
	(void)kill(zk.pid, SIGCONT);
	/* Each read waits only a second, and a new session can take longer. */
	ok(meta_await_node(&c, "/x", false),
	    "reads work after the server resumes");
	meta_client_close(&c);
}

/* Expire a client's session by attaching a second handle to it and closing
 * that. */
static void
steal_session(struct meta_client *c)
{
	struct meta_zk *m = (struct meta_zk *)c->meta;
	int fd, what, rc = ZOK;
	struct timeval tv;
	zhandle_t *zh;

	zh = zookeeper_init(zk.address, NULL,
	    (int)(config.session_timeout / BK_MS), zoo_client_id(m->zh), NULL,
	    0);
	for (int i = 0; i < 30000 && zoo_state(zh) != ZOO_CONNECTED_STATE &&
	     !is_unrecoverable(zh);
	     i++) {
		rc = zookeeper_interest(zh, &fd, &what, &tv);
		(void)usleep(1000);
		if (rc == ZOK)
			rc = zookeeper_process(zh, what);
	}
	is_int(zoo_state(zh), ZOO_CONNECTED_STATE,
	    "a second handle takes over the session");
	(void)zookeeper_close(zh);
}

static void
test_expired_session(void)
{
	struct meta_client c;
	uint64_t session;

	tap_case("an expired session is replaced");
	open_client(&c);
	session = bk_meta_session(c.meta);
	(void)meta_create(&c, "/exp", "", BK_NODE_PERSISTENT);
	is_int(meta_create(&c, "/exp/e", "", BK_NODE_EPHEMERAL), BK_OK,
	    "create an ephemeral node");
	is_int(meta_get(&c, "/exp", meta_watch(&c)), BK_OK, "set a watch");
	steal_session(&c);
	ok(meta_await_state(&c, BK_META_NEW_SESSION, 1),
	    "a new session is reported");
	ok(bk_meta_session(c.meta) != session, "it has a new id");
	is_int(c.nevents, 1, "the watch fired");
	is_str(meta_event_text(&c, 0), "session /exp",
	    "the event is a session event");
	is_int(meta_exists(&c, "/exp/e", BK_NO_WATCH), BK_ENONODE,
	    "the ephemeral node is gone");
	is_int(meta_create(&c, "/exp/e", "", BK_NODE_EPHEMERAL), BK_OK,
	    "it can be created again");
	is_int(meta_get(&c, "/exp", meta_watch(&c)), BK_OK,
	    "the watch can be set again");
	is_int(meta_set(&c, "/exp", "", BK_ANY_VERSION), BK_OK, "set the node");
	is_str(meta_event_text(&c, 1), "changed /exp", "the new watch fires");
	meta_client_close(&c);
}

/* Wait until the client rejects its connection for a reason with this text. */
static bool
await_rejection(struct meta_client *c, const char *text)
{
	const struct meta_zk *m = (struct meta_zk *)c->meta;
	int64_t deadline = bk_clock_now() + META_LIMIT;

	while (m->rejected == NULL || strstr(m->rejected, text) == NULL)
		if (meta_pause(c, 20 * BK_MS) != BK_OK ||
		    bk_clock_now() > deadline)
			return (false);
	return (true);
}

static void
test_other_cluster(void)
{
	struct meta_client c, d;

	tap_case(
	    "a new session waits for the same instance id and a complete load");
	open_client(&d);
	(void)meta_create_path(&d, "/ledgers/INSTANCEID", "ours");
	open_client(&c);
	(void)meta_set(&d, "/ledgers/INSTANCEID", "theirs", BK_ANY_VERSION);
	steal_session(&c);
	ok(await_rejection(&c, "instance id"), "another id is rejected");
	(void)meta_create_path(&d, "/ledgers" BK_META_LOADING, "");
	(void)meta_set(&d, "/ledgers/INSTANCEID", "ours", BK_ANY_VERSION);
	ok(await_rejection(&c, "load"), "a running load is awaited");
	is_int(c.nstates[BK_META_NEW_SESSION], 0,
	    "the session is not used yet");
	(void)meta_remove(&d, "/ledgers" BK_META_LOADING, BK_ANY_VERSION);
	ok(meta_await_state(&c, BK_META_NEW_SESSION, 1), "the session is used");
	(void)meta_remove(&d, "/ledgers/INSTANCEID", BK_ANY_VERSION);
	meta_client_close(&c);
	meta_client_close(&d);
}

/* Block the event loop for over two thirds of the session timeout. ZooKeeper's
 * client considers a server dead after that much silence, so the connection
 * survives only if the waiting response is read first. */
static void
test_slow_loop(void)
{
	struct meta_result a;
	struct meta_client c;

	tap_case("a slow loop iteration does not drop the connection");
	memset(&a, 0, sizeof(a));
	open_client(&c);
	bk_meta_get(c.meta, "/", BK_NO_WATCH, meta_on_result, &a);
	is_int(meta_pause(&c, 0), BK_OK, "a request is sent");
	if (!a.done)
		(void)usleep(4200000);
	ok(meta_await(&c, &a.done), "the request completes");
	is_int(a.status, BK_OK, "it succeeds");
	is_int(c.nstates[BK_META_CONNECTING], 0, "the connection was kept");
	meta_result_fini(&a);
	meta_client_close(&c);
}

static const char *
auth_file(const char *text, mode_t mode)
{
	static char path[240];
	FILE *file;

	(void)snprintf(path, sizeof(path), "%s/auth", top);
	(void)unlink(path);
	file = fopen(path, "w");
	if (file != NULL) {
		(void)fputs(text, file);
		(void)fclose(file);
	}
	(void)chmod(path, mode);
	return (path);
}

static void
bad_auth(const char *path, const char *reason)
{
	struct bk_meta_config with = config;
	struct meta_client c;
	char text[400];

	with.auth_file = path;
	meta_client_open(&c, loop, cluster_at(zk.address), &with);
	ok(c.meta == NULL, "the store does not open");
	is_int(c.open_status, BK_ECONFIG, "the status is BK_ECONFIG");
	(void)snprintf(text, sizeof(text), "%s: %s", path, reason);
	is_str(c.why, text, "the error message");
	meta_client_close(&c);
}

static void
test_credentials(void)
{
	struct bk_meta_config with = config;
	struct meta_client c, d, e;

	tap_case("credentials restrict access, and bad credentials files are"
		 " rejected");
	with.auth_file = auth_file("bk:secret\n", 0600);
	open_at(&c, zk.address, &with);
	is_int(meta_create(&c, "/auth", "mine", BK_NODE_PERSISTENT), BK_OK,
	    "create a node with credentials");
	is_int(meta_get(&c, "/auth", BK_NO_WATCH), BK_OK,
	    "its creator can read it");
	open_client(&d);
	is_int(meta_get(&d, "/auth", BK_NO_WATCH), BK_EACCESS,
	    "an anonymous client cannot read it");
	is_int(meta_set(&d, "/auth", "", BK_ANY_VERSION), BK_EACCESS,
	    "an anonymous client cannot write it");
	with.auth_file = auth_file("bk:wrong", 0600);
	open_at(&e, zk.address, &with);
	is_int(meta_get(&e, "/auth", BK_NO_WATCH), BK_EACCESS,
	    "a wrong password gives no access");
	(void)meta_remove(&c, "/auth", BK_ANY_VERSION);
	meta_client_close(&c);
	meta_client_close(&d);
	meta_client_close(&e);

	bad_auth(auth_file("bk:secret", 0644),
	    "the credentials file is accessible to all users; run chmod "
	    "o-rwx on it");
	bad_auth(auth_file("secret", 0600),
	    "expected \"user:password\" on the first line of the "
	    "credentials file");
	bad_auth(auth_file("", 0600),
	    "expected \"user:password\" on the first line of the "
	    "credentials file");
	bad_auth("/nowhere/auth", "No such file or directory");
	bad_auth("/", "Is a directory");
}

static unsigned refused_calls, answered_calls;

static void
count_refused(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	(void)arg;
	(void)reply;
	answered_calls++;
	refused_calls += status == BK_ETOOBIG;
}

static const char *
long_path(int i)
{
	static char path[BK_PATH_MAX + 1];

	memset(path, 'p', 480);
	path[0] = '/';
	(void)snprintf(path + 480, 20, "%d", i);
	return (path);
}

static void
test_path_limits(void)
{
	struct meta_client c;

	tap_case("the total size of watched and ephemeral paths is limited");
	open_client(&c);
	refused_calls = 0;
	for (int i = 0; i < 1200; i++)
		bk_meta_exists(c.meta, long_path(i), meta_watch(&c),
		    count_refused, NULL);
	is_int(meta_sync(&c), BK_OK, "set many watches on long paths");
	is_int(meta_exists(&c, long_path(5000), meta_watch(&c)), BK_ETOOBIG,
	    "a further watch is rejected");
	is_int(meta_exists(&c, long_path(5000), BK_NO_WATCH), BK_ENONODE,
	    "a read without a watch works");
	bk_meta_unwatch(c.meta, meta_watch(&c).fn, meta_watch(&c).arg);
	is_int(meta_exists(&c, long_path(5000), meta_watch(&c)), BK_ETOOBIG,
	    "removed watches still count");
	meta_client_close(&c);

	open_client(&c);
	refused_calls = 0;
	for (int i = 0; i < 600; i++) {
		bk_meta_create(c.meta, long_path(i), meta_bytes(""),
		    BK_NODE_EPHEMERAL, count_refused, NULL);
		if (i % 100 == 99)
			is_int(meta_sync(&c), BK_OK, "create ephemeral nodes");
	}
	ok(refused_calls > 0 && refused_calls < 200,
	    "the last ones are rejected");
	is_int(meta_create(&c, long_path(999), "", BK_NODE_EPHEMERAL),
	    BK_ETOOBIG, "a further node is rejected");
	for (int i = 0; i < 10; i++)
		is_int(meta_remove(&c, long_path(i), 0), BK_OK,
		    "delete a node");
	is_int(meta_create(&c, long_path(999), "", BK_NODE_EPHEMERAL), BK_OK,
	    "a create succeeds again");
	meta_client_close(&c);
}

int
main(void)
{
	loop = bk_loop_new();
	test_dir_make(top, sizeof(top));
	tap_case("a ZooKeeper server starts");
	if (!ok(zookeeper_start(&zk, ""), "ZooKeeper starts"))
		return (tap_done());
	test_one_server_down();
	test_one_server_silent();
	test_host_name();
	test_server_restart();
	test_requests_in_flight();
	test_late_server();
	test_stopped_server();
	test_expired_session();
	test_other_cluster();
	test_slow_loop();
	test_credentials();
	test_path_limits();

	zookeeper_end(&zk);
	bk_loop_free(loop);
	test_dir_remove(top);
	return (tap_done());
}
