/* sender_prefix.c - formats an address in the same way for IPv4 and dual-stack sockets. */
#include "bk-add/bk-listen/sender_prefix.h"

#include <arpa/inet.h>
#include <string.h>

uint8_t
sender_prefix(const union sender_address *from,
    uint8_t prefix[SENDER_PREFIX_MAX])
{
	const struct in6_addr *v6 = &from->v6.sin6_addr;
	char *text = (char *)prefix;
	size_t len;

	if (from->sa.sa_family == AF_INET)
		(void)inet_ntop(AF_INET, &from->v4.sin_addr, text,
		    SENDER_PREFIX_MAX);
	else if (from->sa.sa_family != AF_INET6)
		memcpy(text, "local", sizeof("local"));
	else if (IN6_IS_ADDR_V4MAPPED(v6))
		(void)inet_ntop(AF_INET, v6->s6_addr + 12, text,
		    SENDER_PREFIX_MAX);
	else
		(void)inet_ntop(AF_INET6, v6, text, SENDER_PREFIX_MAX);
	len = strlen(text);
	prefix[len] = ' ';
	return ((uint8_t)(len + 1));
}
