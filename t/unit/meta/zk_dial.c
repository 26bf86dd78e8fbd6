/*
 * zk_dial.c - tests of the reasons given when no ZooKeeper connection can be
 * made: the server is absent, silent, not ZooKeeper, or requires TLS or SASL.
 *
 * needs: ZooKeeper server
 * limit: 180 s
 */
#include "t/lib/fixtures/zk_world.h"
#include "t/lib/free_port.h"

#include <arpa/inet.h>
#include <malloc.h>
#include <sys/socket.h>
#include <unistd.h>

static const struct bk_meta_config impatient = {
    .session_timeout = BK_SECOND,
    .connect_timeout = 2 * BK_SECOND,
};

enum { PEERS = 64 };

/* A fake server. The client reconnects repeatedly, so only the most recent
 * PEERS connections are kept. */
static struct fake {
	struct bk_fd *listener;
	struct bk_fd *peers[PEERS];
	int fds[PEERS];
	size_t npeers; /* connections accepted so far */
	/*
	 * The server's reply. If NULL, it never replies; if "", it disconnects.
	 */
	const char *response;
	size_t len;
	char address[40];
	int fd;
} fake;

static void
fake_respond(void *arg, int fd, int what)
{
	char buf[200];

	(void)what;
	if (recv(fd, buf, sizeof(buf), 0) > 0 && fake.response == NULL)
		return;
	if (fake.response != NULL && fake.len > 0)
		(void)send(fd, fake.response, fake.len, MSG_NOSIGNAL);
	(void)shutdown(fd, SHUT_RDWR);
	bk_fd_want(*(struct bk_fd **)arg, 0);
}

static void
fake_forget(size_t i)
{
	if (fake.peers[i] == NULL)
		return;
	bk_fd_free(fake.peers[i]);
	(void)close(fake.fds[i]);
	fake.peers[i] = NULL;
}

static void
fake_accept(void *arg, int fd, int what)
{
	size_t i = fake.npeers % PEERS;
	int peer;

	(void)arg;
	(void)what;
	peer = accept4(fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (peer == -1)
		return;
	fake_forget(i);
	fake.npeers++;
	fake.fds[i] = peer;
	fake.peers[i] =
	    bk_fd_new(loop, peer, BK_READABLE, fake_respond, &fake.peers[i]);
}

static const char *
fake_start(const char *response, size_t len)
{
	struct sockaddr_in sin = {.sin_family = AF_INET};

	sin.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	sin.sin_port = htons(free_port());
	memset(&fake, 0, sizeof(fake));
	fake.response = response;
	fake.len = len;
	fake.fd =
	    socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (bind(fake.fd, (struct sockaddr *)&sin, sizeof(sin)) == -1 ||
	    listen(fake.fd, 10) == -1)
		return (NULL);
	fake.listener =
	    bk_fd_new(loop, fake.fd, BK_READABLE, fake_accept, NULL);
	(void)snprintf(fake.address, sizeof(fake.address), "127.0.0.1:%u",
	    (unsigned)ntohs(sin.sin_port));
	return (fake.address);
}

static void
fake_stop(void)
{
	for (size_t i = 0; i < PEERS; i++)
		fake_forget(i);
	bk_fd_free(fake.listener);
	(void)close(fake.fd);
}

static void
test_failure(const char *hosts, const struct bk_meta_config *how,
    enum bk_status status, const char *host, const char *reason)
{
	struct meta_client c;
	char text[300];

	tap_case("connecting to %s reports \"%s\"",
	    strchr(hosts, ',') != NULL ? "two servers" : "one server", reason);
	open_at(&c, hosts, how);
	is_int(meta_sync(&c), status, "the call fails with %s",
	    bk_status_name(status));
	is_int(c.state, BK_META_FAILED, "the state is BK_META_FAILED");
	is_int(c.state_status, status, "the state's status");
	(void)snprintf(text, sizeof(text), "%s: %s", host, reason);
	is_str(c.reason, text, "the reason");
	is_int(c.nstates[BK_META_FAILED], 1, "the failure is reported once");
	is_int(meta_get(&c, "/", BK_NO_WATCH), status, "later calls fail too");
	meta_client_close(&c);
}

static void
test_unusable_servers(void)
{
	static const char http[] = "HTTP/1.1 400 Bad Request\r\n\r\n";
	static const char alert[] = "\x15\x03\x03\x00\x02\x02\x28";
	static const char no_quorum[] =
	    "This ZooKeeper instance is not currently serving requests\n";
	const struct bk_meta_config patient = {.connect_timeout = META_LIMIT};
	const struct bk_meta_config some = {.connect_timeout = 10 * BK_SECOND};
	const char *at;
	unsigned port;
	char both[100], refused[100];

	at = fake_start(NULL, 0);
	fake_stop();
	test_failure(at, &impatient, BK_ESTORE, at, "Connection refused");
	at = fake_start(NULL, 0);
	test_failure(at, &some, BK_ESTORE, at,
	    "the server accepted the connection but did not respond");
	fake_stop();
	at = fake_start("", 0);
	test_failure(at, &impatient, BK_ESTORE, at,
	    "the server closed the connection without responding");
	fake_stop();
	/* ZooKeeper's client reads the first four bytes of the replies below as
	 * a frame length above 1 GB. With sanitizers, allocating that much can
	 * take seconds, so these cases use a longer timeout. */
	at = fake_start(http, sizeof(http) - 1);
	test_failure(at, &some, BK_ESTORE, at, "not a ZooKeeper server");
	fake_stop();
	at = fake_start(no_quorum, sizeof(no_quorum) - 1);
	test_failure(at, &some, BK_ESTORE, at,
	    "the ZooKeeper server is running but not serving requests");
	fake_stop();
	at = fake_start(alert, sizeof(alert) - 1);
	test_failure(at, &patient, BK_ETLS, at,
	    "the ZooKeeper server requires TLS, which is not supported");
	port = free_port();
	(void)snprintf(both, sizeof(both), "127.0.0.1:%u,%s", port, at);
	(void)snprintf(refused, sizeof(refused),
	    "127.0.0.1:%u: Connection refused; %s", port, at);
	test_failure(both, &patient, BK_ETLS, refused,
	    "the ZooKeeper server requires TLS, which is not supported");
	fake_stop();
}

static void
test_sasl_required(void)
{
	static const char lines[] =
	    "authProvider.sasl=org.apache.zookeeper.server.auth."
	    "SASLAuthenticationProvider\n"
	    "sessionRequireClientSASLAuth=true\n";
	struct zookeeper other;

	tap_case("a ZooKeeper server that requires SASL starts");
	if (!ok(zookeeper_start(&other, lines), "start the server"))
		return;
	test_failure(other.address, &config, BK_ESASL, other.address,
	    "the ZooKeeper server requires SASL authentication, which is "
	    "not supported, or a digest password, which --auth-file supplies");
	zookeeper_end(&other);
}

int
main(void)
{
#ifdef M_PERTURB
	/* Filling the frames of over 1 GB would outlast the timeouts. */
	(void)mallopt(M_PERTURB, 0);
#endif
	loop = bk_loop_new();
	test_unusable_servers();
	test_sasl_required();
	bk_loop_free(loop);
	return (tap_done());
}
