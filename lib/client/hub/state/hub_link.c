/*
 * hub_link.c - keeps the list of known hubs, and decides which to connect to.
 * receive/hub_connection.c makes the connections.
 */
#include "client/hub/hub_impl.h"

#include <stdlib.h>
#include <string.h>

#define NEXT_HUB_DELAY (250 * BK_MS) /* delay before trying another hub */
#define TCP "tcp://"
#define UNIX "unix:"

bool
bk_hub_address_valid(struct bk_bytes address)
{
	const char *text = (const char *)address.data;
	char host_port[300], host[256];
	uint16_t port;

	if (address.len > strlen(UNIX) &&
	    strncmp(text, UNIX, strlen(UNIX)) == 0)
		return (true);
	if (address.len <= strlen(TCP) ||
	    address.len - strlen(TCP) >= sizeof(host_port) ||
	    strncmp(text, TCP, strlen(TCP)) != 0)
		return (false);
	memcpy(host_port, text + strlen(TCP), address.len - strlen(TCP));
	host_port[address.len - strlen(TCP)] = '\0';
	return (bk_addr_split(host_port, host, sizeof(host), &port) == 0 &&
	    host[0] != '\0' && port != 0);
}

static bool
same(const char *text, struct bk_bytes bytes)
{
	return (text != NULL && bk_bytes_equal(bk_text_bytes(text), bytes));
}

static struct bk_hub_link *
find(const struct bk_hub *h, struct bk_bytes address)
{
	struct bk_hub_link *link;

	TAILQ_FOREACH(link, &h->links, next) {
		if (same(link->alias, address))
			return (link);
	}
	TAILQ_FOREACH(link, &h->links, next) {
		if (same(link->address, address))
			return (link);
	}
	return (NULL);
}

struct bk_hub_link *
bk_hub_link_get(struct bk_hub *h, struct bk_bytes address)
{
	struct bk_hub_link *link = find(h, address);

	if (link != NULL)
		return (link);
	link = calloc(1, sizeof(*link));
	if (link == NULL)
		return (NULL);
	link->hub = h;
	LIST_INIT(&link->routes);
	link->address = strndup((const char *)address.data, address.len);
	if (link->address == NULL) {
		free(link);
		return (NULL);
	}
	link->dialer.loop = h->loop;
	link->dialer.arg = link;
	link->dialer.security = (struct bk_security){
	    .trust = h->trust,
	    .envelope = &bk_hub_envelope,
	    .name = link->address,
	};
	if (strncmp(link->address, TCP, strlen(TCP)) == 0)
		link->dialer.security.name += strlen(TCP);
	TAILQ_INSERT_TAIL(&h->links, link, next);
	return (link);
}

struct bk_hub_link *
bk_hub_link_self(struct bk_hub_link *from, struct bk_bytes address)
{
	struct bk_hub_link *link = find(from->hub, address);

	if (link != NULL && link->state == BK_LINK_IS_UP)
		return (link);
	free(from->alias);
	/* Remember the hub's second address. If strndup() fails, the client
	 * merely opens a second connection to the same hub. */
	from->alias = strndup((const char *)address.data, address.len);
	return (from);
}

void
bk_hub_link_free(struct bk_hub_link *link)
{
	bk_hub_route_free(link->own);
	TAILQ_REMOVE(&link->hub->links, link, next);
	bk_dialer_close(&link->dialer);
	free(link->address);
	free(link->alias);
	free(link);
}

struct bk_buf *
bk_hub_link_out(struct bk_hub_link *link)
{
	bk_conn_flush(link->dialer.conn);
	return (bk_conn_out(link->dialer.conn));
}

void
bk_hub_link_connect(struct bk_hub_link *link)
{
	if (link->state != BK_LINK_IS_DOWN || link->connect_pending)
		return;
	link->connect_pending = true;
	bk_hub_wake(link->hub, link->dialer.due);
}

void
bk_hub_link_connect_any(struct bk_hub *h, int64_t now)
{
	struct bk_hub_link *link;
	struct bk_hub_link *first = NULL;

	if (h->any_due > now) {
		bk_hub_wake(h, h->any_due);
		return;
	}
	TAILQ_FOREACH(link, &h->links, next) {
		if (link->state == BK_LINK_IS_DOWN &&
		    (first == NULL || link->dialer.due < first->dialer.due))
			first = link;
	}
	if (first == NULL)
		return;
	bk_hub_link_connect(first);
	if (first->dialer.due <= now)
		h->any_due = now + NEXT_HUB_DELAY;
}

bool
bk_hub_link_has_features(const struct bk_hub_link *link)
{
	return (link->features > 0);
}
