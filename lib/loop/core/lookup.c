/*
 * lookup.c - resolves host names with evdns.
 *
 * evdns spreads the requests of one lookup over all name servers, so a single
 * dead server delays or fails it. A lookup therefore runs a separate query for
 * each server. The queries start in turn, a short time apart, and the first one
 * that finds an address wins.
 *
 * evdns can call its callback before evdns_getaddrinfo() returns, and also
 * calls it for a canceled query. That callback must neither free the evdns base
 * nor run the caller's callback. The result is therefore delivered at the end
 * of the loop iteration, and even a canceled query lives until then.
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

#define SERVERS_MAX 8
/* How long a name server may take before the next one is queried too. */
#define HEAD_START (250 * BK_MS)
#define LOOKUP_TIMEOUT (8 * BK_SECOND)

const char *bk_resolv_conf = "/etc/resolv.conf";

/* The part of a lookup that uses one name server. */
struct query {
	struct bk_loop *loop;
	/* The lookup that receives the result, or NULL if the query was
	 * canceled. */
	struct bk_lookup *lookup;
	int server; /* Index of the name server. */
	struct evdns_base *dns;
	/* The pending evdns request, kept so that it can be canceled. NULL once
	 * evdns has responded. */
	struct evdns_getaddrinfo_request *request;
	struct evutil_addrinfo *found;
	int error;
};

struct bk_lookup {
	struct bk_loop *loop;
	/* Fires to start the next query, or at the deadline. */
	struct bk_timer *timer;
	int64_t deadline;
	/* The running query of each name server, or NULL. */
	struct query *queries[SERVERS_MAX];
	int nservers, nstarted;
	/* Index of the first name server that reported that the name does not
	 * exist, or SERVERS_MAX if none has. */
	int denied_by;
	/* The error that the lookup reports if it ends without an address,
	 * based on the responses received so far. */
	int error;
	bk_lookup_cb *cb;
	void *arg;
	char service[8];
	char host[];
};

static void advance(void *arg);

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
		return (BK_EDNSFAIL);
	}
}

static void
finish(struct bk_lookup *l, struct addrinfo *found, int error)
{
	bk_lookup_cb *cb = l->cb;
	void *arg = l->arg;

	bk_lookup_cancel(l);
	cb(arg, found, error);
}

/* Return whether the lookup can fail now, without waiting for more responses.
 * "No such name" from one server is final only after all servers listed before
 * it have failed. An earlier server may be a private one that knows names which
 * a later, public server does not. */
static bool
is_hopeless(const struct bk_lookup *l)
{
	for (int i = 0; i < l->nservers && i < l->denied_by; i++)
		if (i >= l->nstarted || l->queries[i] != NULL)
			return (false);
	return (true);
}

static void
deliver(void *arg)
{
	struct query q = *(struct query *)arg;
	struct bk_lookup *l = q.lookup;

	free(arg);
	evdns_base_free(q.dns, 0);
	if (l == NULL) {
		if (q.found != NULL)
			evutil_freeaddrinfo(q.found);
		return;
	}
	l->queries[q.server] = NULL;
	if (q.error == BK_ENOHOST && q.server < l->denied_by)
		l->denied_by = q.server;
	if (l->error != BK_ENOHOST)
		l->error = q.error;
	if (q.error == 0)
		finish(l, q.found, 0);
	else if (is_hopeless(l))
		finish(l, NULL, l->error);
	else
		advance(l);
}

static void
on_result(int result, struct evutil_addrinfo *found, void *arg)
{
	struct query *q = arg;

	q->request = NULL;
	q->found = found;
	q->error = errno_of(result);
	/* If bk_loop_later() runs out of memory, the result is never delivered
	 * and the lookup times out. */
	(void)bk_loop_later(q->loop, deliver, q);
}

/* Load the resolver configuration into `dns`, but keep only the name server
 * with the index `server`. Return the number of configured name servers,
 * limited to the range 1 to SERVERS_MAX. */
static int
configure(struct evdns_base *dns, int server)
{
	struct sockaddr_storage address;
	struct sockaddr *sa = (struct sockaddr *)&address;
	int n, len;

	/* Ignore a missing resolv.conf, because the hosts file still works. */
	(void)evdns_base_resolv_conf_parse(dns, DNS_OPTIONS_ALL,
	    bk_resolv_conf);
	/* Make evdns resend its request every second, and keep trying for
	 * longer than LOOKUP_TIMEOUT. If evdns gave up first, it would report a
	 * silent name server in the same way as an error response. Letting
	 * LOOKUP_TIMEOUT expire first tells the two cases apart. */
	(void)evdns_base_set_option(dns, "timeout", "1");
	(void)evdns_base_set_option(dns, "attempts", "10");
	(void)evdns_base_set_option(dns, "max-timeouts", "255");
	n = evdns_base_count_nameservers(dns);
	len = evdns_base_get_nameserver_addr(dns, server, sa, sizeof(address));
	if (n > 1 && len > 0) {
		(void)evdns_base_clear_nameservers_and_suspend(dns);
		(void)evdns_base_nameserver_sockaddr_add(dns, sa,
		    (socklen_t)len, 0);
		(void)evdns_base_resume(dns);
	}
	return (n < 1 ? 1 : n > SERVERS_MAX ? SERVERS_MAX : n);
}

/* Query the next name server. Return false when out of memory. */
static bool
start_query(struct bk_lookup *l)
{
	const struct evutil_addrinfo hints = {
	    .ai_family = AF_UNSPEC,
	    .ai_socktype = SOCK_STREAM,
	    .ai_protocol = IPPROTO_TCP,
	    .ai_flags = EVUTIL_AI_ADDRCONFIG,
	};
	struct query *q = calloc(1, sizeof(*q));

	if (q != NULL)
		q->dns = evdns_base_new(bk_loop_base(l->loop), 0);
	if (q == NULL || q->dns == NULL) {
		free(q);
		return (false);
	}
	q->loop = l->loop;
	q->lookup = l;
	q->server = l->nstarted++;
	l->queries[q->server] = q;
	l->nservers = configure(q->dns, q->server);
	q->request = evdns_getaddrinfo(q->dns, l->host, l->service, &hints,
	    on_result, q);
	bk_timer_set(l->timer, HEAD_START);
	return (true);
}

/* Take the next step of a lookup. Fail it if its deadline has passed, and
 * otherwise query the next name server. If all servers have been queried, set
 * the timer for the deadline. */
static void
advance(void *arg)
{
	struct bk_lookup *l = arg;
	int64_t left = l->deadline - bk_clock_now();

	if (left <= 0)
		finish(l, NULL, l->error);
	else if (l->nstarted >= l->nservers)
		bk_timer_set(l->timer, left);
	else if (!start_query(l))
		finish(l, NULL, ENOMEM);
}

struct bk_lookup *
bk_lookup_new(struct bk_loop *loop, const char *host, uint16_t port,
    bk_lookup_cb *cb, void *arg)
{
	size_t size = strlen(host) + 1;
	struct bk_lookup *l;

	l = calloc(1, sizeof(*l) + size);
	if (l == NULL)
		return (NULL);
	l->loop = loop;
	l->deadline = bk_clock_now() + LOOKUP_TIMEOUT;
	l->denied_by = SERVERS_MAX;
	l->error = BK_EDNSSILENT;
	l->cb = cb;
	l->arg = arg;
	(void)snprintf(l->service, sizeof(l->service), "%u", port);
	memcpy(l->host, host, size);
	l->timer = bk_timer_new(loop, advance, l);
	if (l->timer == NULL || !start_query(l)) {
		bk_lookup_cancel(l);
		errno = ENOMEM;
		return (NULL);
	}
	return (l);
}

int
bk_lookup_error(const struct bk_lookup *l)
{
	return (l->error);
}

void
bk_lookup_cancel(struct bk_lookup *l)
{
	struct query *q;

	if (l == NULL)
		return;
	for (int i = 0; i < l->nstarted; i++) {
		if ((q = l->queries[i]) == NULL)
			continue;
		q->lookup = NULL;
		if (q->request != NULL)
			evdns_getaddrinfo_cancel(q->request);
	}
	bk_timer_free(l->timer);
	free(l);
}
