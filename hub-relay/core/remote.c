/* remote.c - parses --peer options into the list of remote regions. */
#include "hub-relay/core/remote.h"

#include "client/hub/hub.h"
#include "config/opt/opt.h"

#include <stdlib.h>
#include <string.h>

static struct remote *
find(const struct remotes *rs, struct bk_bytes name)
{
	struct remote *r;

	LIST_FOREACH(r, &rs->all, next)
		if (bk_bytes_equal(bk_text_bytes(r->name), name))
			break;
	return (r);
}

struct remote *
remotes_find(const struct remotes *rs, struct bk_bytes name)
{
	struct remote *r = find(rs, name);

	return (r != NULL && r->is_configured ? r : NULL);
}

/* Check the syntax "NAME=ADDR,..." and set *name to the length of NAME. Return
 * a description of the error, or NULL if the value is valid. */
static const char *
validate_peer(const char *peer, const char *self, size_t *name)
{
	const char *at = strchr(peer, '=');
	size_t len;

	if (at == NULL || at == peer)
		return ("expected NAME=ADDR,...");
	*name = (size_t)(at - peer);
	if (*name > BK_REGION_NAME_MAX)
		return ("the region name is too long");
	if (strlen(self) == *name && memcmp(self, peer, *name) == 0)
		return ("a remote region cannot have the name of the local "
			"region");
	do {
		len = strcspn(++at, ",");
		if (!bk_hub_address_valid(
			(struct bk_bytes){(const uint8_t *)at, len}))
			return ("invalid address: expected tcp://HOST:PORT "
				"or unix:PATH");
		at += len;
	} while (*at == ',');
	return (NULL);
}

/* Mark a region as configured, creating it if necessary, and add addresses to
 * it. */
static int
add_addresses(struct remotes *rs, struct bk_bytes name, const char *addresses)
{
	struct remote *r = find(rs, name);
	size_t old, len = strlen(addresses);
	char *all;

	if (r == NULL) {
		if ((r = calloc(1, sizeof(*r))) == NULL)
			return (-1);
		memcpy(r->name, name.data, name.len);
		LIST_INSERT_HEAD(&rs->all, r, next);
	}
	old = r->is_configured ? strlen(r->addresses) : 0;
	if ((all = malloc(old + len + 2)) == NULL)
		return (-1);
	if (old > 0)
		memcpy(all, r->addresses, old);
	for (size_t i = 0; i < len; i++)
		all[old + i] = addresses[i] == ',' ? '\n' : addresses[i];
	all[old + len] = '\n';
	all[old + len + 1] = '\0';
	free(r->addresses);
	r->addresses = all;
	r->is_configured = true;
	return (0);
}

int
remotes_set(struct remotes *rs, const struct bk_opt_list *peers,
    const char *self, const char **why)
{
	struct remote *r;
	size_t i, name = 0;

	for (i = 0; i < peers->n; i++)
		if ((*why = validate_peer(peers->values[i], self, &name)) !=
		    NULL)
			return (-1);
	LIST_FOREACH(r, &rs->all, next)
		r->is_configured = false;
	for (i = 0; i < peers->n; i++) {
		(void)validate_peer(peers->values[i], self, &name);
		if (add_addresses(rs,
			(struct bk_bytes){(const uint8_t *)peers->values[i],
			    name},
			peers->values[i] + name + 1) == -1) {
			*why = "out of memory";
			return (-1);
		}
	}
	return (0);
}

void
remotes_fini(struct remotes *rs)
{
	struct remote *r;

	while ((r = LIST_FIRST(&rs->all)) != NULL) {
		LIST_REMOVE(r, next);
		free(r->addresses);
		free(r);
	}
}

bool
remotes_any(const struct remotes *rs)
{
	const struct remote *remote;

	if (rs != NULL)
		LIST_FOREACH(remote, &rs->all, next)
			if (remote->is_configured)
				return (true);
	return (false);
}
