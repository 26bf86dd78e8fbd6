/*
 * advertise.c - chooses the address that a daemon publishes to clients.
 *
 * Clients cannot connect to a wildcard address. A daemon that listens on a
 * wildcard address therefore publishes the address that its host name resolves
 * to. If that lookup finds no usable address, it publishes the address of a
 * network interface. A loopback address is useless to other hosts, so it is
 * chosen automatically only with the embedded metadata store.
 */
#include "daemon/settings/advertise.h"

#include "base/log/log.h"
#include "loop/core/addr.h"

#include <arpa/inet.h>
#include <bsd/string.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

/* If sa is an IPv4 address other than loopback, format it into host and return
 * true. */
static bool
format_public_address(const struct sockaddr *sa, char *host, size_t len)
{
	const struct sockaddr_in *v4 = (const struct sockaddr_in *)sa;

	if (sa == NULL || sa->sa_family != AF_INET ||
	    ntohl(v4->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET)
		return (false);
	return (
	    inet_ntop(AF_INET, &v4->sin_addr, host, (socklen_t)len) != NULL);
}

static bool
address_of_name(char *host, size_t len)
{
	struct addrinfo hints = {.ai_family = AF_INET,
	    .ai_socktype = SOCK_STREAM};
	struct addrinfo *list, *a;
	char name[256];
	bool found = false;

	if (gethostname(name, sizeof(name) - 1) == -1)
		return (false);
	name[sizeof(name) - 1] = '\0';
	if (getaddrinfo(name, NULL, &hints, &list) != 0)
		return (false);
	for (a = list; a != NULL && !found; a = a->ai_next)
		found = format_public_address(a->ai_addr, host, len);
	freeaddrinfo(list);
	return (found);
}

static bool
address_of_interface(char *host, size_t len)
{
	struct ifaddrs *list, *a;
	bool found = false;

	if (getifaddrs(&list) == -1)
		return (false);
	for (a = list; a != NULL && !found; a = a->ifa_next)
		if ((a->ifa_flags & IFF_UP) != 0)
			found = format_public_address(a->ifa_addr, host, len);
	freeifaddrs(list);
	return (found);
}

static int
find_host(const struct bk_advertise *s, char *host, size_t len,
    const char **why)
{
	if (address_of_name(host, len) || address_of_interface(host, len))
		return (0);
	if (s->is_local) {
		(void)strlcpy(host, "127.0.0.1", len);
		return (0);
	}
	*why = "cannot choose an address to advertise: this host has only a "
	       "loopback address; set --advertise";
	return (-1);
}

static const char *
first_tcp(const struct bk_advertise *s)
{
	size_t i;

	for (i = 0; i < s->nnames; i++)
		if (bk_addr_unix_path(s->names[i]) == NULL)
			return (s->names[i]);
	return (NULL);
}

/* Return whether host is syntactically a host name or an IP address. */
static bool
is_host(const char *host)
{
	struct in6_addr v6;

	if (strchr(host, ':') != NULL)
		return (inet_pton(AF_INET6, host, &v6) == 1);
	return (host[0] != '\0' &&
	    host[strspn(host,
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
		"0123456789.-_")] == '\0');
}

int
bk_advertise_parse(const char *text, char *host, size_t len, uint16_t *port)
{
	uint16_t parsed_port;

	if (bk_addr_split(text, host, len, &parsed_port) == 0)
		*port = parsed_port;
	else if (strchr(text, ':') != NULL || strlcpy(host, text, len) >= len)
		return (-1);
	return (is_host(host) && *port != 0 ? 0 : -1);
}

int
bk_advertise_find(const struct bk_advertise *s, char *host, size_t len,
    uint16_t *port, const char **why)
{
	const char *bound = first_tcp(s);

	*port = 0;
	host[0] = '\0';
	if (bound != NULL && bk_addr_split(bound, host, len, port) == -1) {
		*why = "cannot parse the address of the listening socket; "
		       "set --advertise";
		return (-1);
	}
	if (s->configured == NULL) {
		if (bound == NULL)
			return (0);
		if (bk_addr_is_wildcard(host))
			return (find_host(s, host, len, why) == 0 ? 1 : -1);
		return (1);
	}
	if (bk_advertise_parse(s->configured, host, len, port) == -1) {
		*why = "invalid --advertise address: expected HOST:PORT";
		return (-1);
	}
	return (1);
}

int
bk_advertise_test(const char *configured)
{
	char host[256];
	/* bk_advertise_parse() takes `port` as the default port, and requires
	 * an explicit port if that is 0. The port is optional in --advertise,
	 * so pass a nonzero dummy value. */
	uint16_t port = 1;

	if (configured == NULL ||
	    bk_advertise_parse(configured, host, sizeof(host), &port) == 0)
		return (0);
	bk_log(BK_LOG_ERROR, "invalid --advertise address: expected HOST:PORT");
	return (EX_CONFIG);
}
