/* remote.c - parses --peer options into the list of remote regions. */
#include "hub-relay/core/remote.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "client/hub/hub.h"
#include "config/opt/opt.h"

#include <stdio.h>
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

static bool
has_address(const struct remote *r, const char *address, size_t len)
{
	for (const char *at = r->addresses; r->is_configured && *at != '\0';
	     at += strcspn(at, "\n") + 1)
		if (strncmp(at, address, len) == 0 && at[len] == '\n')
			return (true);
	return (false);
}

/* Mark a region as configured, and add a list of addresses that follows its first
 * character. */
static void
add_addresses(struct remote *r, const char *list)
{
	size_t len;
	char *all;

	for (; *list != '\0'; list += len) {
		len = strcspn(++list, ",");
		if (has_address(r, list, len))
			continue;
		xasprintf(&all, "%s%.*s\n",
		    r->is_configured ? r->addresses : "", (int)len, list);
		free(r->addresses);
		r->addresses = all;
		r->is_configured = true;
	}
}

struct remote *
remotes_add(struct remotes *rs, const char *peer, const char *self, bool is_own,
    const char **why)
{
	struct remote *r;
	size_t name;

	if ((*why = validate_peer(peer, self, &name)) != NULL)
		return (NULL);
	r = find(rs, (struct bk_bytes){(const uint8_t *)peer, name});
	if (r == NULL) {
		r = xcalloc(1, sizeof(*r));
		memcpy(r->name, peer, name);
		LIST_INSERT_HEAD(&rs->all, r, next);
	}
	if (r->is_named && !is_own)
		return (r);
	r->is_named = is_own;
	add_addresses(r, peer + name);
	return (r);
}

void
remotes_clear(struct remotes *rs)
{
	struct remote *r;

	LIST_FOREACH(r, &rs->all, next) {
		if (r->is_named)
			r->named_until = bk_clock_now();
		r->is_configured = r->is_named = false;
	}
}

int
remotes_set(struct remotes *rs, const struct bk_opt_list *peers,
    const char *self, const char **why)
{
	remotes_clear(rs);
	for (size_t i = 0; i < peers->n; i++)
		if (remotes_add(rs, peers->values[i], self, true, why) == NULL)
			return (-1);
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
