/* machine.c - decides from two registrations whether the bookies share a machine. */
#include "meta/bookie/registry.h"

#include <string.h>
#include <strings.h>

/* A bookie without a TCP address can be reached only from its own machine. */
static const char *
host_of(const struct bk_service_info *s)
{
	for (size_t i = 0; i < s->nendpoints; i++) {
		const struct bk_endpoint *e = &s->endpoints[i];

		if (strcmp(e->protocol, "bookie-rpc") == 0 &&
		    strcmp(e->host, "127.0.0.1") != 0 &&
		    strcmp(e->host, "::1") != 0)
			return (e->host);
	}
	return ("localhost");
}

bool
bk_bookies_share_machine(const struct bk_bookie_info *a,
    const struct bk_bookie_info *b)
{
	const struct bk_service_info *x = a->service, *y = b->service;
	/* Such a registration may date from before the last boot. */
	bool may_be_old = a->is_persistent || b->is_persistent;

	if (x == NULL || y == NULL)
		return (false);
	if (x->machine[0] != '\0' && y->machine[0] != '\0') {
		if (strcmp(x->machine, y->machine) == 0)
			return (true);
		if (!may_be_old)
			return (false);
	}
	/* Only the bookies of an embedded store register a process id. */
	return ((may_be_old && x->pid != 0 && y->pid != 0) ||
	    strcasecmp(host_of(x), host_of(y)) == 0);
}
