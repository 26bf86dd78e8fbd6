/*
 * access.c - binds bk-web's socket, and checks the host and the token of a request.
 *
 * Every user of the machine can connect to a loopback port, so TCP needs a token. A Unix socket
 * is protected by the permissions of its file.
 */
#include "bk-read/bk-web/access.h"

#include "base/log/log.h"
#include "daemon/process/logging.h"
#include "loop/core/addr.h"

#include <arpa/inet.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sysexits.h>
#include <unistd.h>

constexpr size_t ADDRESS_SIZE = BK_HOST_SIZE + sizeof("[]:65535");

/* This resolves no name, because an attacker can make a name resolve to loopback. */
static bool
is_loopback(const char *host)
{
	struct in_addr v4;
	struct in6_addr v6;

	if (inet_pton(AF_INET, host, &v4) == 1)
		return (ntohl(v4.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET);
	if (inet_pton(AF_INET6, host, &v6) == 1)
		return (IN6_IS_ADDR_LOOPBACK(&v6));
	return (strcasecmp(host, "localhost") == 0);
}

/* Check a TCP address, and write it with a numeric host. */
static void
complete_address(const char *given, char address[static ADDRESS_SIZE])
{
	char host[BK_HOST_SIZE];
	uint16_t port;

	if (bk_addr_split(given, host, sizeof(host), &port) == -1)
		bk_opt_invalid("listen", given,
		    "is not PORT, HOST:PORT or unix:PATH");
	if (*host == '\0' || strcasecmp(host, "localhost") == 0)
		strcpy(host, "127.0.0.1");
	if (!is_loopback(host))
		bk_opt_invalid("listen", given,
		    "is not a loopback address; to serve other machines, use bk-web.socket behind a web server");
	(void)snprintf(address, ADDRESS_SIZE,
	    strchr(host, ':') != nullptr ? "[%s]:%u" : "%s:%u", host, port);
}

/* The name of an abstract socket has an empty path. Such a socket has no permissions. */
static bool
is_socket_file(const char *name)
{
	const char *path = bk_addr_unix_path(name);

	return (path != nullptr && *path != '\0');
}

/* A token for an inherited TCP socket would be printed into the supervisor's log. */
static int
open_inherited(struct access *a, const struct bk_inherited *in,
    const char *address)
{
	struct bk_opt_list ignored = {&address, address != nullptr};
	int status = bk_sockets_open(&a->sockets, &ignored, in, nullptr);

	for (size_t i = 0; status == 0 && i < a->sockets.n; i++) {
		if (in->how != BK_START_INETD_NOWAIT &&
		    is_socket_file(a->sockets.names[i]))
			continue;
		bk_log(BK_LOG_ERROR,
		    "the inherited socket %s is not a listening Unix socket with a path; use ListenStream=PATH and Accept=no",
		    a->sockets.names[i]);
		status = EX_CONFIG;
	}
	return (status);
}

static int
open_unix(struct access *a, const struct bk_inherited *in, const char *address)
{
	int status;

	if (!is_socket_file(address))
		bk_opt_invalid("listen", address, "has no path");
	status =
	    bk_sockets_open(&a->sockets, &(struct bk_opt_list){}, in, address);
	if (status == 0)
		(void)puts(address);
	return (status);
}

static int
open_tcp(struct access *a, const struct bk_inherited *in, const char *given)
{
	char address[ADDRESS_SIZE];
	uint8_t secret[TOKEN_LENGTH / 2];
	int status;

	complete_address(given, address);
	if (bk_logging_is_journal(STDOUT_FILENO)) {
		bk_log(BK_LOG_ERROR,
		    "standard output is the journal, which would show the token to its readers; use bk-web.socket");
		return (EX_CONFIG);
	}
	status =
	    bk_sockets_open(&a->sockets, &(struct bk_opt_list){}, in, address);
	if (status != 0)
		return (status);
	if (getentropy(secret, sizeof(secret)) == -1) {
		bk_log(BK_LOG_ERROR, "cannot create a token: %s",
		    strerror(errno));
		return (EX_OSERR);
	}
	(void)sodium_bin2hex(a->token, sizeof(a->token), secret,
	    sizeof(secret));
	(void)printf("http://%s/#token=%s\n", a->sockets.names[0], a->token);
	return (0);
}

int
access_open(struct access *a, const char *address)
{
	struct bk_inherited in;
	const char *why;
	int status;

	*a = (struct access){};
	if (bk_inherited_find(&in, &why) == -1) {
		bk_log(BK_LOG_ERROR, "%s", why);
		return (EX_CONFIG);
	}
	if (in.how != BK_START_PLAIN)
		status = open_inherited(a, &in, address);
	else if (address != nullptr && bk_addr_unix_path(address) != nullptr)
		status = open_unix(a, &in, address);
	else
		status = open_tcp(a, &in, address != nullptr ? address : "0");
	if (status == 0 && fflush(stdout) == EOF)
		status = bk_close_stdout();
	if (status != 0)
		access_close(a);
	return (status);
}

void
access_close(struct access *a)
{
	bk_sockets_close(&a->sockets);
}

/* With DNS rebinding, another site's page sends that site's name. The check also protects a
 * Unix socket that ssh forwards to a port. Any port passes, because ssh may use another one. */
bool
access_allows_host(const char *host)
{
	char name[BK_HOST_SIZE];
	bool is_bracketed;

	if (host == nullptr)
		return (false);
	is_bracketed = *host == '[';
	host += is_bracketed;
	(void)snprintf(name, sizeof(name), "%.*s",
	    (int)strcspn(host, is_bracketed ? "]" : ":"), host);
	return (is_loopback(name));
}

/* Even a Unix socket requires the header. A browser sends it for another site's page only after
 * a preflight request, which bk-web refuses. */
bool
access_allows_token(const struct access *a, const char *token)
{
	if (token == nullptr)
		return (false);
	if (a->token[0] == '\0')
		return (true);
	return (strlen(token) == TOKEN_LENGTH &&
	    sodium_memcmp(token, a->token, TOKEN_LENGTH) == 0);
}
