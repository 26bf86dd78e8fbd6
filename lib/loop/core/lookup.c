/*
 * lookup.c - resolves host names with evdns.
 *
 * evdns can call its callback before evdns_getaddrinfo() returns, and also
 * calls it for a canceled query. That callback must neither free the evdns base
 * nor run the caller's callback. The result is therefore delivered at the end
 * of the loop iteration, and even a canceled lookup lives until then.
 */
#include "loop/core/lookup.h"

#include "loop/core/addr.h"

#include <errno.h>
#include <event2/dns.h>
#include <event2/util.h>
#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *bk_resolv_conf = "/etc/resolv.conf";

struct bk_lookup {
	struct bk_loop *loop;
	struct evdns_base *dns;
	/* NULL once evdns has responded. */
	struct evdns_getaddrinfo_request *query;
	struct evutil_addrinfo *found;
	int error;
	bk_lookup_cb *cb; /* NULL if the lookup was canceled. */
	void *arg;
};

static int
errno_of(int result)
{
	switch (result) {
	case 0:
		return (0);
	case EVUTIL_EAI_NONAME:
	case EVUTIL_EAI_NODATA:
		return (BK_ENOHOST);
	case EVUTIL_EAI_MEMORY:
		return (ENOMEM);
	default:
		return (ETIMEDOUT);
	}
}

static void
deliver(void *arg)
{
	struct bk_lookup l = *(struct bk_lookup *)arg;

	free(arg);
	evdns_base_free(l.dns, 0);
	if (l.cb != NULL)
		l.cb(l.arg, l.found, l.error);
	else if (l.found != NULL)
		evutil_freeaddrinfo(l.found);
}

static void
on_result(int result, struct evutil_addrinfo *found, void *arg)
{
	struct bk_lookup *l = arg;

	l->query = NULL;
	l->found = found;
	l->error = errno_of(result);
	/* If bk_loop_later() runs out of memory, the result is never delivered
	 * and the caller times out. */
	(void)bk_loop_later(l->loop, deliver, l);
}

struct bk_lookup *
bk_lookup_new(struct bk_loop *loop, const char *host, uint16_t port,
    bk_lookup_cb *cb, void *arg)
{
	const struct evutil_addrinfo hints = {
	    .ai_family = AF_UNSPEC,
	    .ai_socktype = SOCK_STREAM,
	    .ai_protocol = IPPROTO_TCP,
	    .ai_flags = EVUTIL_AI_ADDRCONFIG,
	};
	struct evdns_getaddrinfo_request *query;
	struct bk_lookup *l;
	char service[8];

	l = calloc(1, sizeof(*l));
	if (l == NULL)
		return (NULL);
	l->loop = loop;
	l->cb = cb;
	l->arg = arg;
	l->dns = evdns_base_new(bk_loop_base(loop), 0);
	if (l->dns == NULL) {
		free(l);
		errno = ENOMEM;
		return (NULL);
	}
	/* Ignore a missing resolv.conf, because the hosts file still works. */
	(void)evdns_base_resolv_conf_parse(l->dns, DNS_OPTIONS_ALL,
	    bk_resolv_conf);
	(void)snprintf(service, sizeof(service), "%u", port);
	query = evdns_getaddrinfo(l->dns, host, service, &hints, on_result, l);
	if (query != NULL)
		l->query = query;
	return (l);
}

void
bk_lookup_cancel(struct bk_lookup *l)
{
	if (l == NULL)
		return;
	l->cb = NULL;
	if (l->query != NULL)
		evdns_getaddrinfo_cancel(l->query);
}
