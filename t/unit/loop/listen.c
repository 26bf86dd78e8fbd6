/*
 * listen.c - tests binding, inherited sockets, accepting and readiness
 * notifications.
 */
#include "loop/listen/listen.h"
#include "loop/core/addr.h"
#include "t/lib/free_port.h"
#include "t/lib/tap.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define LIMIT (20 * BK_SECOND)
#define LONG 40

static char dir[] = "/tmp/listen-XXXXXX";
static int fds[BK_LISTEN_MAX];
static size_t n;
static char why[512];

static int
bind_text(const char *text)
{
	return (bk_listen_bind(text, fds, &n, why, sizeof(why)));
}

static void
close_fds(void)
{
	while (n > 0)
		(void)close(fds[--n]);
}

static void
test_address_syntax(void)
{
	static const struct {
		const char *text;
		const char *host; /* NULL if the address is invalid. */
		int port;
	} cases[] = {
	    {"host:3181", "host", 3181},
	    {"[::1]:3181", "::1", 3181},
	    {":3181", "", 3181},
	    {"3181", "", 3181},
	    {"127.0.0.1:0", "127.0.0.1", 0},
	    {"a:65535", "a", 65535},
	    {"a:65536", NULL, 0},
	    {"a:", NULL, 0},
	    {"a", NULL, 0},
	    {"", NULL, 0},
	    {"a:+1", NULL, 0},
	    {"a: 1", NULL, 0},
	    {"::1:3181", NULL, 0},
	    {"[::1]3181", NULL, 0},
	    {"[::1]", NULL, 0},
	    {"[::1:3181", NULL, 0},
	    {"much.too.long.for.sixteen:1", NULL, 0},
	};
	char host[16];
	uint16_t port;
	int r;

	tap_case("bk_addr_split() accepts only valid addresses");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		r = bk_addr_split(cases[i].text, host, sizeof(host), &port);
		if (cases[i].host == NULL)
			is_int(r, -1, "\"%s\" is invalid", cases[i].text);
		else
			ok(r == 0 && strcmp(host, cases[i].host) == 0 &&
				port == cases[i].port,
			    "\"%s\" is split correctly", cases[i].text);
	}
}

static void
test_bind_tcp(void)
{
	char name[128];
	char again[192];
	char *colon;

	tap_case("a TCP address is bound");
	is_int(bind_text("127.0.0.1:0"), 0, "a numeric address is bound");
	ok(n == 1 && bk_listen_name(fds[0], name, sizeof(name)) == 0 &&
		strncmp(name, "127.0.0.1:", 10) == 0 &&
		strcmp(name, "127.0.0.1:0") != 0,
	    "the socket's name contains the assigned port");
	ok(fcntl(fds[0], F_GETFD) & FD_CLOEXEC, "the socket is close-on-exec");
	close_fds();

	tap_case("binding a port in use fails and says how to find the owner");
	(void)snprintf(name, sizeof(name), "%s", free_loopback_address());
	is_int(bind_text(name), 0, "a chosen port is bound");
	(void)snprintf(again, sizeof(again), "%s", name);
	{
		int first = fds[0];

		is_int(bind_text(again), -1, "a port in use is refused");
		is_int(errno, EADDRINUSE, "errno is EADDRINUSE");
		(void)snprintf(again, sizeof(again),
		    "%s: address in use; 'ss -ltnp' shows the owner", name);
		is_str(why, again, "the message names the command");
		colon = strrchr(name, ':');
		is_int(bind_text(colon), -1,
		    "the wildcard address is refused too");
		is_int(n, 0, "nothing is left bound");
		(void)close(first);
	}
	is_int(bind_text(name), 0,
	    "a closed port can be bound again immediately");
	close_fds();

	tap_case("wildcards and host names are bound");
	is_int(bind_text("0"), 0, "the wildcard address is bound");
	close_fds();
	is_int(bind_text("localhost:0"), 0, "a name is bound");
	for (size_t i = 1; i < n; i++) {
		char first[128];

		(void)bk_listen_name(fds[0], first, sizeof(first));
		(void)bk_listen_name(fds[i], name, sizeof(name));
		is_str(strrchr(name, ':'), strrchr(first, ':'),
		    "all addresses of the host use one port");
	}
	close_fds();

	tap_case("invalid and non-local addresses are rejected");
	is_int(bind_text("nowhere"), -1, "an invalid address is refused");
	is_int(bind_text("192.0.2.1:0"), -1, "a non-local address is refused");
	ok(strncmp(why, "192.0.2.1:0: ", 13) == 0,
	    "the message names the address: %s", why);
}

static void
test_bind_unix(void)
{
	char path[256];
	char text[300];
	char want[360];
	char name[300];
	struct stat st;
	int fd;
	int i;

	tap_case("binding a Unix socket replaces only a stale socket file");
	(void)snprintf(text, sizeof(text), "unix:%s/s", dir);
	(void)snprintf(path, sizeof(path), "%s/s", dir);
	is_int(bind_text(text), 0, "a path is bound");
	ok(bk_listen_name(fds[0], name, sizeof(name)) == 0 &&
		strcmp(name, text) == 0,
	    "the socket's name is its path");
	fd = fds[0];
	is_int(bind_text(text), -1, "a path in use is refused");
	(void)snprintf(want, sizeof(want), "%s: address in use by process %ld",
	    text, (long)getpid());
	is_str(why, want, "the owner is named");
	(void)close(fd);
	is_int(bind_text(text), 0, "a stale socket file is replaced");
	close_fds();
	(void)unlink(path);

	fd = open(path, O_CREAT | O_WRONLY, 0600);
	(void)close(fd);
	is_int(bind_text(text), -1, "a path with a regular file is refused");
	ok(stat(path, &st) == 0 && S_ISREG(st.st_mode),
	    "the regular file is kept");
	(void)unlink(path);

	tap_case("a Unix socket path may be longer than sun_path");
	i = snprintf(path, sizeof(path), "%s/", dir);
	memset(path + i, 'd', LONG);
	path[i + LONG] = '\0';
	(void)mkdir(path, 0700);
	memset(path + i + LONG, '/', 1);
	memset(path + i + LONG + 1, 's', LONG);
	path[i + LONG + 1 + LONG] = '\0';
	(void)snprintf(text, sizeof(text), "unix:%s", path);
	ok(strlen(path) < 108 && bind_text(text) == 0,
	    "a path that fits into sun_path is bound");
	close_fds();
	(void)unlink(path);
	memset(path + i + LONG + 1, 's', 2 * LONG);
	path[i + LONG + 1 + 2 * LONG] = '\0';
	(void)snprintf(text, sizeof(text), "unix:%s", path);
	ok(strlen(path) > 108 && bind_text(text) == 0,
	    "a longer path is bound");
	fd = socket(AF_UNIX, SOCK_STREAM, 0);
	is_int(bk_unix_connect(fd, path), 0,
	    "a client can connect to the longer path");
	(void)close(fd);
	close_fds();
	(void)unlink(path);
	*strrchr(path, '/') = '\0';
	(void)rmdir(path);
}

/* Call bk_inherited_find() in a child process with the given descriptors and
 * LISTEN_* environment variables. Return the BK_START_* mode that it detected,
 * 100 if the call failed, or more than 100 if its result was wrong. */
static int
started_with(int stdin_fd, int fd3, const char *count, bool for_us,
    const char *names)
{
	struct bk_inherited in;
	const char *reason;
	char pid[16];
	int status = -1;
	pid_t child = fork();

	if (child == 0) {
		if (stdin_fd != -1)
			(void)dup2(stdin_fd, 0);
		if (fd3 != -1)
			(void)dup2(fd3, 3);
		(void)snprintf(pid, sizeof(pid), "%ld",
		    (long)(for_us ? getpid() : getppid()));
		(void)setenv("LISTEN_PID", pid, 1);
		if (count != NULL)
			(void)setenv("LISTEN_FDS", count, 1);
		if (names != NULL)
			(void)setenv("LISTEN_FDNAMES", names, 1);
		if (bk_inherited_find(&in, &reason) == -1)
			_exit(100);
		if (getenv("LISTEN_FDS") != NULL)
			_exit(101);
		if (in.how == BK_START_SYSTEMD &&
		    (in.n != 1 || in.fds[0] != 3 ||
			strcmp(in.names[0], "bookie") != 0 ||
			(fcntl(3, F_GETFD) & FD_CLOEXEC) == 0))
			_exit(102);
		if (in.how != BK_START_PLAIN && in.how != BK_START_SYSTEMD &&
		    in.n != 1)
			_exit(103);
		_exit((int)in.how);
	}
	(void)waitpid(child, &status, 0);
	return (WIFEXITED(status) ? WEXITSTATUS(status) : -1);
}

static void
test_inherited_sockets(void)
{
	struct sockaddr_storage ss;
	socklen_t len = sizeof(ss);
	int pair[2];
	int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
	int listener;
	int client = socket(AF_INET, SOCK_STREAM, 0);
	int accepted;

	tap_case("sockets from inetd and systemd are recognized");
	if (bind_text("127.0.0.1:0") == -1 ||
	    socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == -1)
		abort();
	listener = fds[0];
	(void)getsockname(listener, (struct sockaddr *)&ss, &len);
	(void)connect(client, (struct sockaddr *)&ss, len);
	do
		accepted = accept(listener, NULL, NULL);
	while (accepted == -1 && errno == EAGAIN);

	is_int(started_with(null, -1, NULL, false, NULL), BK_START_PLAIN,
	    "no socket is inherited from a shell");
	is_int(started_with(listener, -1, NULL, false, NULL),
	    BK_START_INETD_WAIT,
	    "inetd in wait mode passes a listening socket");
	is_int(started_with(accepted, -1, NULL, false, NULL),
	    BK_START_INETD_NOWAIT, "inetd in nowait mode passes a connection");
	is_int(started_with(pair[0], -1, NULL, false, NULL), BK_START_PLAIN,
	    "a socket pair is ordinary input");
	is_int(started_with(null, listener, "1", true, "bookie"),
	    BK_START_SYSTEMD, "systemd passes a named socket");
	is_int(started_with(null, accepted, "1", true, "connection"),
	    BK_START_INETD_NOWAIT, "systemd passes a connection");
	is_int(started_with(null, listener, "1", false, "bookie"),
	    BK_START_PLAIN, "sockets for another process are ignored");
	is_int(started_with(null, null, "1", true, "bookie"), 100,
	    "a descriptor that is not a socket is refused");
	is_int(started_with(null, listener, "17", true, NULL), 100,
	    "too many sockets are refused");
	is_int(started_with(null, listener, "x", true, NULL), 100,
	    "a non-numeric LISTEN_FDS is refused");
	(void)close(null);
	(void)close(client);
	(void)close(accepted);
	(void)close(pair[0]);
	(void)close(pair[1]);
	close_fds();
}

struct accepting {
	struct bk_listener *listener;
	int count;
	int fds[8];
	bool done;
	int enough;
};

static void
on_accepted(void *arg, int fd)
{
	struct accepting *a = arg;

	a->fds[a->count++] = fd;
	a->done = a->count >= a->enough;
	if (a->done)
		bk_listener_pause(a->listener, true);
}

static int
connect_client(void)
{
	struct sockaddr_storage ss;
	socklen_t len = sizeof(ss);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (getsockname(fds[0], (struct sockaddr *)&ss, &len) == -1 ||
	    connect(fd, (struct sockaddr *)&ss, len) == -1)
		return (-1);
	return (fd);
}

static bool
wait_for(struct bk_loop *loop, const bool *done, int64_t limit)
{
	return (bk_loop_run_until(loop, done, bk_clock_now() + limit));
}

static void
test_accept(void)
{
	struct bk_loop *loop = bk_loop_new();
	struct accepting a = {.enough = 2};
	struct rlimit few;
	struct rlimit before;
	int clients[4];
	int last;

	tap_case(
	    "a listener pauses, resumes and survives a descriptor shortage");
	if (bind_text("127.0.0.1:0") == -1)
		abort();
	for (int i = 0; i < 4; i++)
		clients[i] = connect_client();
	a.listener = bk_listener_new(loop, fds[0], on_accepted, &a);
	ok(wait_for(loop, &a.done, LIMIT), "connections are accepted");
	ok((fcntl(a.fds[0], F_GETFL) & O_NONBLOCK) &&
		(fcntl(a.fds[0], F_GETFD) & FD_CLOEXEC),
	    "accepted sockets are non-blocking and close-on-exec");
	a.done = false;
	ok(!wait_for(loop, &a.done, 5 * BK_MS),
	    "nothing is accepted while paused");

	/* Lower the descriptor limit, so that accept(2) fails with EMFILE. */
	(void)getrlimit(RLIMIT_NOFILE, &before);
	last = dup(0);
	few = before;
	few.rlim_cur = (rlim_t)last;
	(void)close(last);
	(void)setrlimit(RLIMIT_NOFILE, &few);
	a.enough = 4;
	bk_listener_pause(a.listener, false);
	ok(!wait_for(loop, &a.done, 5 * BK_MS),
	    "nothing is accepted without free descriptors");
	(void)setrlimit(RLIMIT_NOFILE, &before);
	ok(wait_for(loop, &a.done, LIMIT),
	    "accepting resumes when descriptors are free");
	clients[0] = clients[0] == -1 ? -1 : close(clients[0]);
	clients[0] = connect_client();
	(void)poll(&(struct pollfd){.fd = fds[0], .events = POLLIN}, 1, -1);
	a.enough = 5;
	bk_listener_drain(a.listener);
	is_int(a.count, 5, "draining accepts waiting connections immediately");
	bk_listener_free(a.listener);
	bk_listener_free(NULL);
	for (int i = 0; i < a.count; i++)
		(void)close(a.fds[i]);
	for (int i = 0; i < 4; i++)
		(void)close(clients[i]);
	close_fds();
	bk_loop_free(loop);
}

static void
check_notify(const char *path, const char *what)
{
	struct sockaddr_un sun = {.sun_family = AF_UNIX};
	socklen_t len = (socklen_t)(sizeof(sa_family_t) + strlen(path));
	char heard[64] = "";
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);

	memcpy(sun.sun_path, path, strlen(path));
	if (path[0] == '@')
		sun.sun_path[0] = '\0';
	if (bind(fd, (struct sockaddr *)&sun, len) == -1)
		abort();
	(void)setenv("NOTIFY_SOCKET", path, 1);
	bk_notify("STATUS=well");
	is_int(recv(fd, heard, sizeof(heard) - 1, 0), 11,
	    "%s receives the notification", what);
	is_str(heard, "STATUS=well", "the text of the notification");
	(void)close(fd);
	(void)unlink(path);
}

static void
test_notify(void)
{
	char path[128];
	char c;
	int p[2];

	tap_case("notifications reach NOTIFY_SOCKET");
	(void)unsetenv("NOTIFY_SOCKET");
	bk_notify("STATUS=nobody listens");
	(void)snprintf(path, sizeof(path), "%s/notify", dir);
	check_notify(path, "a socket");
	(void)snprintf(path, sizeof(path), "@listen-test-%ld", (long)getpid());
	check_notify(path, "an abstract socket");

	tap_case("readiness writes a newline and closes the descriptor");
	if (pipe(p) == -1)
		abort();
	bk_notify_ready(p[1]);
	ok(read(p[0], &c, 1) == 1 && c == '\n', "a newline is written");
	is_int(read(p[0], &c, 1), 0, "the descriptor is closed");
	(void)close(p[0]);
}

int
main(void)
{
	if (mkdtemp(dir) == NULL)
		return (1);
	test_address_syntax();
	test_bind_tcp();
	test_bind_unix();
	test_inherited_sockets();
	test_accept();
	test_notify();
	(void)rmdir(dir);
	return (tap_done());
}
