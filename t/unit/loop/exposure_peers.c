/*
 * exposure_peers.c - a daemon without an address setting closes the connections of
 * other machines. The test gives an unconnected socket a peer address.
 */
#include "crypto/trust.h"
#include "daemon/conn/conn_set.h"
#include "t/lib/tap.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static const char *peer;

int
getsockopt(int fd, int level, int name, void *value, socklen_t *len)
{
	int result = (int)syscall(SYS_getsockopt, fd, level, name, value, len);
	struct sockaddr_in6 *v6 = value;
	struct sockaddr_in *v4 = value;

	if (level != SOL_SOCKET || name != SO_PEERNAME)
		return (result);
	*v6 = (struct sockaddr_in6){.sin6_family = AF_INET6};
	if (inet_pton(AF_INET, peer, &v4->sin_addr) == 1)
		v4->sin_family = AF_INET;
	else if (inet_pton(AF_INET6, peer, &v6->sin6_addr) != 1)
		return (-1);
	return (0);
}

static int
serve(void *arg, int fd)
{
	(void)arg;
	return (close(fd));
}

static bool
is_served(const char *address, bool lacks_address)
{
	struct bk_conn_set set = {.serve = serve,
	    .max = 2,
	    .lacks_address = lacks_address,
	    .trust = bk_trust_open(NULL, NULL, (char[BK_TRUST_WHY]){0})};
	int result;

	peer = address;
	result = bk_conn_set_adopt(&set, socket(AF_INET, SOCK_STREAM, 0));
	bk_trust_close(set.trust);
	return (result == 0);
}

int
main(void)
{
	static const char *const own[] = {"127.0.0.1", "127.8.9.1", "::1",
	    "::ffff:127.0.0.1"};
	static const char *const foreign[] = {"198.51.100.127",
	    "::ffff:198.51.100.1", "2001:db8::7f00:1", "::7f00:1"};

	tap_case("without an address setting, only local peers are served");
	for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
		ok(is_served(own[i], true), "%s is served", own[i]);
		ok(!is_served(foreign[i], true), "%s is refused", foreign[i]);
		ok(is_served(foreign[i], false),
		    "%s is served if the daemon has an address", foreign[i]);
	}
	return (tap_done());
}
