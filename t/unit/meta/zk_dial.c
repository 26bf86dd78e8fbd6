/*
 * zk_dial.c - servers that are not there, are no ZooKeeper, keep silent, or want
 * what we do not speak: each is told for what it is.
 */
#include "t/lib/fixtures/zk_world.h"
#include "t/lib/free_port.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

static const struct bk_meta_config impatient = {
    .session_timeout = BK_SECOND,
    .connect_timeout = 2 * BK_SECOND,
};

enum { PEERS = 64 };

/* A client that is not answered well comes again and again: the last ones are
 * kept. */
static struct fake {
	struct bk_fd *listener;
	struct bk_fd *peers[PEERS];
	int fds[PEERS];
	size_t npeers;      /* ever */
	const char *answer; /* NULL: none; "": hang up */
	size_t len;
	char address[40];
	int fd;
} fake;

static void
fake_answer(void *arg, int fd, int what)
{
	char buf[200];

	(void)what;
	if (recv(fd, buf, sizeof(buf), 0) > 0 && fake.answer == NULL)
		return;
	if (fake.answer != NULL && fake.len > 0)
		(void)send(fd, fake.answer, fake.len, MSG_NOSIGNAL);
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
	    bk_fd_new(loop, peer, BK_READABLE, fake_answer, &fake.peers[i]);
}

static const char *
fake_start(const char *answer, size_t len)
{
	struct sockaddr_in sin = {.sin_family = AF_INET};

	sin.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	sin.sin_port = htons(free_port());
	memset(&fake, 0, sizeof(fake));
	fake.answer = answer;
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
fails_at(const char *hosts, const struct bk_meta_config *how,
    enum bk_status status, const char *host, const char *reason)
{
	struct meta_client c;
	char text[300];

	open_at(&c, hosts, how);
	is_int(meta_sync(&c), status, "its calls end with %s",
	    bk_status_name(status));
	is_int(c.state, BK_META_FAILED, "it has failed");
	is_int(c.state_status, status, "for that");
	(void)snprintf(text, sizeof(text), "%s: %s", host, reason);
	is_str(c.reason, text, "and says why");
	is_int(c.nstates[BK_META_FAILED], 1, "once");
	is_int(meta_get(&c, "/", BK_NO_WATCH), status,
	    "later calls end so, too");
	meta_client_close(&c);
}

/* Not every machine has a name server to say so. */
static void
unknown_name(void)
{
	struct meta_client c;

	open_at(&c, "nowhere.invalid:1", &impatient);
	is_int(meta_sync(&c), BK_ESTORE, "with a name that is none");
	ok(strcmp(c.reason, "nowhere.invalid: unknown host") == 0 ||
		strcmp(c.reason,
		    "nowhere.invalid: no response from the DNS server") == 0,
	    "it says \"%s\"", c.reason);
	meta_client_close(&c);
}

static void
not_there(void)
{
	static const char http[] = "HTTP/1.1 400 Bad Request\r\n\r\n";
	static const char alert[] = "\x15\x03\x03\x00\x02\x02\x28";
	const struct bk_meta_config patient = {.connect_timeout = META_LIMIT};
	const struct bk_meta_config some = {.connect_timeout = 10 * BK_SECOND};
	const char *at;
	char both[100];

	at = fake_start(NULL, 0);
	fake_stop();
	fails_at(at, &impatient, BK_ESTORE, at, "Connection refused");
	unknown_name();
	at = fake_start(NULL, 0);
	fails_at(at, &some, BK_ESTORE, at,
	    "the server accepted the connection but did not respond");
	fake_stop();
	at = fake_start("", 0);
	fails_at(at, &impatient, BK_ESTORE, at,
	    "the server closed the connection without responding");
	fake_stop();
	at = fake_start(http, sizeof(http) - 1);
	fails_at(at, &impatient, BK_ESTORE, at, "not a ZooKeeper server");
	fake_stop();
	at = fake_start(alert, sizeof(alert) - 1);
	fails_at(at, &patient, BK_ETLS, at,
	    "the ZooKeeper server requires TLS, which is not supported");
	(void)snprintf(both, sizeof(both), "127.0.0.1:1,%s", at);
	fails_at(both, &patient, BK_ETLS, at,
	    "the ZooKeeper server requires TLS, which is not supported");
	fake_stop();
}

static void
demands_sasl(void)
{
	static const char lines[] =
	    "authProvider.sasl=org.apache.zookeeper.server.auth."
	    "SASLAuthenticationProvider\n"
	    "sessionRequireClientSASLAuth=true\n";
	struct zookeeper other;

	if (!ok(zookeeper_start(&other, lines), "a server that demands SASL"))
		return;
	fails_at(other.address, &config, BK_ESASL, other.address,
	    "the ZooKeeper server requires SASL authentication, which is "
	    "not supported");
	zookeeper_end(&other);
}

int
main(void)
{
	loop = bk_loop_new();
	not_there();
	demands_sasl();
	bk_loop_free(loop);
	return (tap_done());
}
