/*
 * old_keys.c - records the hosts that use the clients' shared keys.
 *
 * A connection with such a key creates the node "latest HOST", and one with any other key
 * deletes it, so the store orders the connections to all daemons without a clock. The
 * ephemeral node "open HOST SESSION" exists while a connection with such a key is open.
 */
#include "daemon/old_keys.h"

#include "base/log/log.h"
#include "meta/ledger/conversion.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define RETRY_INTERVAL BK_SECOND
#define HOST_SIZE 256

enum latest { LATEST_STORED, LATEST_OLD, LATEST_NEW };

/* A host with open connections that use an old key, or with changes to store. */
struct host {
	SLIST_ENTRY(host) next;
	char name[HOST_SIZE];
	enum latest latest;
	size_t nopen;
	uint64_t session; /* The session that may have the node "open", or 0. */
	bool is_announced; /* That node is known to exist. */
};

struct bk_old_keys {
	struct bk_tree tree;
	struct bk_trust *trust;
	struct bk_client_observer observer;
	SLIST_HEAD(, host) hosts;
	struct bk_fiber *fiber;
	struct bk_event wakeup;
};

static bool
is_old(const struct bk_peer_line *peer)
{
	return (strcmp(peer->name, "client/reader") == 0 ||
	    strcmp(peer->name, "client/writer") == 0 ||
	    strcmp(peer->name, "client/admin") == 0);
}

static bool
accepts_old_keys(const struct bk_trust *trust)
{
	size_t n;
	const struct bk_peer_line *lines = bk_trust_lines(trust, &n);

	for (size_t i = 0; i < n; i++)
		if (is_old(&lines[i]))
			return (true);
	return (false);
}

/* Clusters with their own ZooKeeper have the same keys, but no quorum password. */
static bool
is_from_bk_server(const char *peers_file)
{
	const char *slash = strrchr(peers_file, '/');
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%.*squorum.auth",
	    slash != NULL ? (int)(slash - peers_file + 1) : 0, peers_file);
	return (access(path, F_OK) == 0);
}

/* Drop the port of a peer's address. A loopback address would not identify the host. */
static void
host_of(const char *address, char name[HOST_SIZE])
{
	const char *port = strrchr(address, ':');
	int len =
	    (int)(port != NULL ? (size_t)(port - address) : strlen(address));

	if (address[0] == '[')
		address++, len -= 2;
	if (strncmp(address, "::ffff:", 7) == 0)
		address += 7, len -= 7;
	(void)snprintf(name, HOST_SIZE, "%.*s", len, address);
	if (strncmp(name, "127.", 4) == 0 || strcmp(name, "::1") == 0)
		(void)gethostname(name, HOST_SIZE - 1);
}

/* Return the host's entry, which is created if necessary, or NULL when out of memory. */
static struct host *
find_host(struct bk_old_keys *o, const char *address)
{
	char name[HOST_SIZE] = "";
	struct host *h;

	host_of(address, name);
	SLIST_FOREACH(h, &o->hosts, next)
		if (strcmp(h->name, name) == 0)
			return (h);
	if ((h = calloc(1, sizeof(*h))) != NULL) {
		memcpy(h->name, name, sizeof(name));
		SLIST_INSERT_HEAD(&o->hosts, h, next);
	}
	return (h);
}

static bool
on_open(void *arg, const char *address, const struct bk_peer_line *peer)
{
	struct bk_old_keys *o = arg;
	struct host *h = find_host(o, address);

	if (h == NULL)
		return (false);
	h->latest = is_old(peer) ? LATEST_OLD : LATEST_NEW;
	h->nopen += is_old(peer);
	bk_event_signal(&o->wakeup);
	return (is_old(peer));
}

static void
on_close(void *arg, const char *address)
{
	struct bk_old_keys *o = arg;
	struct host *h = find_host(o, address);

	if (h != NULL && h->nopen > 0 && --h->nopen == 0)
		bk_event_signal(&o->wakeup);
}

/* Create a node unless it exists. A missing parent is created too, because a restore may
 * have removed it. */
static enum bk_status
create(struct bk_old_keys *o, const char *path, enum bk_node_kind kind)
{
	enum bk_status status = BK_OK;

	if (accepts_old_keys(o->trust))
		status = bk_node_create_path(o->tree.meta, path,
		    (struct bk_bytes){0}, kind, NULL);
	return (status == BK_EEXIST ? BK_OK : status);
}

static enum bk_status
remove_node(struct bk_old_keys *o, const char *path)
{
	enum bk_status status =
	    bk_node_remove(o->tree.meta, path, BK_ANY_VERSION);

	return (status == BK_ENONODE ? BK_OK : status);
}

static enum bk_status
store_latest(struct bk_old_keys *o, struct host *h)
{
	enum latest latest = h->latest;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	if (latest == LATEST_STORED)
		return (BK_OK);
	bk_tree_path(&o->tree, path, BK_CONVERSION_PATH "/latest %s", h->name);
	/* The host may connect again while the request is in flight. */
	h->latest = LATEST_STORED;
	status = latest == LATEST_OLD ? create(o, path, BK_NODE_PERSISTENT) :
					remove_node(o, path);
	if (status != BK_OK && h->latest == LATEST_STORED)
		h->latest = latest;
	return (status);
}

static enum bk_status
store_open(struct bk_old_keys *o, struct host *h)
{
	uint64_t session = bk_meta_session(o->tree.meta);
	char path[BK_PATH_MAX + 1];
	enum bk_status status = BK_OK;

	if (h->session != session) {
		h->session = 0;
		h->is_announced = false;
	}
	bk_tree_path(&o->tree, path, BK_CONVERSION_PATH "/open %s %" PRIx64,
	    h->name, session);
	if (h->nopen > 0 && !h->is_announced && session != 0) {
		h->session = session;
		status = create(o, path, BK_NODE_EPHEMERAL);
		h->is_announced = status == BK_OK;
	} else if (h->nopen == 0 && h->session != 0) {
		h->is_announced = false;
		if ((status = remove_node(o, path)) == BK_OK)
			h->session = 0;
	}
	return (status);
}

static enum bk_status
store_hosts(struct bk_old_keys *o)
{
	enum bk_status status;
	struct host *h, *next;

	SLIST_FOREACH_SAFE(h, &o->hosts, next, next) {
		if ((status = store_latest(o, h)) != BK_OK ||
		    (status = store_open(o, h)) != BK_OK)
			return (status);
		if (h->latest == LATEST_STORED && h->nopen == 0 &&
		    h->session == 0) {
			SLIST_REMOVE(&o->hosts, h, host, next);
			free(h);
		}
	}
	return (BK_OK);
}

static void
record(void *arg)
{
	struct bk_old_keys *o = arg;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	bool is_marked = false;

	bk_tree_path(&o->tree, path, BK_CONVERSION_PATH);
	do {
		status =
		    is_marked ? BK_OK : create(o, path, BK_NODE_PERSISTENT);
		is_marked = status == BK_OK;
		if (is_marked)
			status = store_hosts(o);
	} while (status != BK_ECANCELED &&
	    bk_event_wait(o->tree.meta->env, &o->wakeup, RETRY_INTERVAL) !=
		BK_ECANCELED);
}

struct bk_old_keys *
bk_old_keys_record(const struct bk_tree *tree, struct bk_trust *trust)
{
	struct bk_old_keys *o;

	if (trust == NULL || !accepts_old_keys(trust) ||
	    !is_from_bk_server(bk_trust_file(trust)))
		return (NULL);
	if ((o = calloc(1, sizeof(*o))) == NULL ||
	    bk_fiber_start(tree->meta->env, &o->fiber, record, o) != BK_OK) {
		bk_log(BK_LOG_ERROR,
		    "cannot record the hosts that use the old keys: %s",
		    bk_status_text(BK_ENOMEM));
		free(o);
		return (NULL);
	}
	o->tree = *tree;
	o->trust = trust;
	o->observer = (struct bk_client_observer){on_open, on_close, o};
	bk_trust_set_observer(trust, &o->observer);
	return (o);
}

void
bk_old_keys_stop(struct bk_old_keys *o)
{
	struct host *h;

	if (o == NULL)
		return;
	bk_fiber_cancel(&o->fiber);
	bk_trust_set_observer(o->trust, NULL);
	while ((h = SLIST_FIRST(&o->hosts)) != NULL) {
		SLIST_REMOVE_HEAD(&o->hosts, next);
		free(h);
	}
	free(o);
}
