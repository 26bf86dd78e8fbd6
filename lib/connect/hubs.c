/*
 * hubs.c - finds hubs from an option, from the metadata store or by starting a
 * local hub, and creates the hub client.
 */
#include "connect/hubs.h"

#include "base/file/shared_dir.h"
#include "base/log/log.h"
#include "config/keys/trust_config.h"
#include "connect/activate.h"
#include "connect/hubs_lookup.h"
#include "connect/local.h"
#include "connect/runtime.h"
#include "env/fiber.h"
#include "meta/lmdb/lmdb_moved.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define ADDRESSES_MAX 64

struct addresses {
	char *texts[ADDRESSES_MAX];
	size_t n;
};

struct hubs {
	/* The public part of this struct. It must be the first member, so that
	 * a pointer to it can be cast to the whole struct. */
	struct bk_hubs h;
	struct bk_hubs_config config;
	struct bk_hub_events events; /* The caller's callbacks. */
	void *arg;
	struct addresses found;
	/* These members are used only if the hubs' addresses are looked up in a
	 * cluster's metadata store. */
	struct bk_cluster_uri uri;
	struct bk_hubs_lookup *lookup;
	char lookup_error[1200]; /* Why the last lookup found no hub, or "". */
	/* These members are used only if the program starts a local hub on
	 * demand. */
	struct bk_local local;
	struct bk_starter *starter;
	/* A lookup of the hubs or a start of the local hub has ended. */
	struct bk_event ended;
	struct bk_timer *move_check; /* NULL unless the store is embedded. */
	char moved
	    [1024]; /* The error message if the cluster has moved, or "". */
};

static void
clear_addresses(struct addresses *a)
{
	while (a->n > 0)
		free(a->texts[--a->n]);
}

/* Append an address and take ownership of text. Addresses beyond ADDRESSES_MAX
 * are dropped. */
static enum bk_status
add(struct addresses *a, char *text)
{
	if (text == NULL)
		return (BK_ENOMEM);
	if (a->n == ADDRESSES_MAX)
		free(text);
	else
		a->texts[a->n++] = text;
	return (BK_OK);
}

/* The code below handles the hubs that are given with --hub. */

static enum bk_status
use_configured(struct hubs *h)
{
	const char *at = h->config.hub;
	enum bk_status status = BK_OK;
	size_t len;

	for (; status == BK_OK; at += len + 1) {
		len = strcspn(at, ",");
		if (!bk_hub_address_valid(
			(struct bk_bytes){(const uint8_t *)at, len})) {
			bk_log(BK_LOG_ERROR,
			    "hub %.*s: invalid address; expected "
			    "tcp://HOST:PORT or unix:/PATH",
			    (int)len, at);
			return (BK_ECONFIG);
		}
		status = add(&h->found, strndup(at, len));
		if (at[len] == '\0')
			break;
	}
	return (status);
}

/* The functions below look up the hubs in the metadata store. */

/* The users of an embedded store prefer a socket in it, which needs no key. */
static bool
has_socket_in_store(const struct hubs *h, const struct bk_hub_info *at)
{
	const char *dir = h->uri.dir, *path = at->unix_path;

	if (dir == NULL || *path == '\0')
		return (false);
	return (bk_shared_dir_contains(path) ||
	    (strncmp(path, dir, strlen(dir)) == 0 && path[strlen(dir)] == '/'));
}

static enum bk_status
add_hub(struct hubs *h, const struct bk_hub_info *at)
{
	char *text;
	int n = at->tcp[0] != '\0' && !has_socket_in_store(h, at) ?
	    asprintf(&text, "tcp://%s", at->tcp) :
	    asprintf(&text, "unix:%s", at->unix_path);

	return (add(&h->found, n == -1 ? NULL : text));
}

/* Add the addresses at which a connection starts a hub. */
static void
add_on_demand(struct hubs *h)
{
	char *local = bk_activate_hub(h->config.cluster);
	const struct bk_hub_info *at;

	if (local != NULL)
		(void)add(&h->found, local);
	for (size_t i = 0;
	     (at = bk_hubs_lookup_on_demand(h->lookup, i)) != NULL; i++)
		(void)add_hub(h, at);
}

/* `list` is NULL if the embedded metadata store does not exist yet. */
static enum bk_status
use_registered(struct hubs *h, const struct bk_hub_list *list)
{
	enum bk_status status = BK_OK;

	clear_addresses(&h->found);
	for (size_t i = 0; list != NULL && i < bk_hub_list_count(list); i++)
		if (add_hub(h, bk_hub_list_at(list, i)) != BK_OK)
			status = BK_ENOMEM;
	if (h->found.n == 0 && !h->config.look)
		add_on_demand(h);
	h->h.naddresses = h->found.n;
	return (status);
}

static void
update_client(struct hubs *h)
{
	if (h->h.hub != NULL && h->found.n > 0)
		bk_hub_addresses(h->h.hub, (const char *const *)h->found.texts,
		    h->found.n);
}

/* The waiter may free `h`, so it must not run inside the lookup or the starter. */
static void
end_wait(struct hubs *h, enum bk_status status)
{
	bk_event_signal(&h->ended);
	h->ended.status = status;
}

static void
on_lookup(void *arg, enum bk_status status, const struct bk_hub_list *list,
    const char *reason)
{
	struct hubs *h = arg;

	if (status == BK_ENOLEDGER) {
		if (use_registered(h, NULL) == BK_OK && h->found.n > 0)
			status = BK_OK;
	} else if (status == BK_OK &&
	    (status = use_registered(h, list)) != BK_OK) {
		reason = bk_status_text(status);
	} else if (status == BK_OK && h->found.n == 0) {
		status = BK_EUNREACHABLE;
		reason = "no hub is running; start one with 'hub-relay'";
	}
	h->lookup_error[0] = '\0';
	if (status == BK_OK)
		update_client(h);
	else
		(void)snprintf(h->lookup_error, sizeof(h->lookup_error),
		    "cluster %s: %s", h->config.cluster, reason);
	end_wait(h, status);
}

/* Return the time limit (ns) for retrying the initial lookup of hubs, or 0 for
 * no retry. `status` is the result of the latest attempt; BK_EUNREACHABLE means
 * that no hub is listed. `limit` is the time limit so far. A temporary failure
 * of the metadata store never shortens that limit. */
static int64_t
retry_limit(const struct bk_hubs_config *c, enum bk_status status,
    int64_t limit)
{
	if (c->look)
		return (0);
	if (status == BK_EUNREACHABLE)
		return (c->await_hub ? c->timeout : c->wait);
	if (status == BK_ESTORE || status == BK_ESESSION ||
	    status == BK_ETIMEOUT || status == BK_EHELD)
		return (MAX(c->wait, limit));
	return (0);
}

/* Repeat the lookup until the metadata store lists a hub or the time limit from
 * retry_limit() expires. */
static enum bk_status
await_listed_hub(struct hubs *h)
{
	struct bk_env *env = bk_loop_env(h->h.loop);
	int64_t began = bk_clock_now(), left = BK_FOREVER, limit = 0;
	enum bk_status status;
	bool warned = false;

	for (;;) {
		bk_hubs_lookup_start(h->lookup);
		(void)bk_event_wait(env, &h->ended, left);
		if ((status = bk_fiber_check(env)) != BK_OK) {
			bk_log(BK_LOG_ERROR, "cluster %s: %s",
			    h->config.cluster, bk_status_text(BK_ESTORE));
			return (status);
		}
		/* After a timeout, this is the result of the previous lookup. */
		status = h->ended.status;
		limit = retry_limit(&h->config, status, limit);
		if ((left = limit - (bk_clock_now() - began)) <= 0)
			break;
		if (!warned)
			bk_log(BK_LOG_WARNING, "%s; waiting", h->lookup_error);
		warned = true;
	}
	if (status != BK_OK)
		bk_log(BK_LOG_ERROR, "%s", h->lookup_error);
	else if (warned)
		bk_log(BK_LOG_WARNING, "cluster %s: found a hub; continuing",
		    h->config.cluster);
	return (status);
}

static enum bk_status
open_list(struct hubs *h)
{
	const char *why = "";

	if (bk_cluster_uri_parse(h->config.cluster, &h->uri, &why) == -1) {
		bk_log(BK_LOG_ERROR, "cluster %s: %s", h->config.cluster, why);
		return (BK_ECONFIG);
	}
	h->lookup = bk_hubs_lookup_new(h->h.loop, &h->uri, h->config.auth_file,
	    h->config.timeout, on_lookup, h);
	return (h->lookup != NULL ? await_listed_hub(h) : BK_ENOMEM);
}

/* The functions below find the local hub or start it on demand. */

static void
started(void *arg, enum bk_status status)
{
	struct hubs *h = arg;

	h->starter = NULL;
	end_wait(h, status);
	if (status == BK_OK)
		update_client(h);
}

static enum bk_status
start(struct hubs *h)
{
	h->starter = bk_starter_new(h->h.loop, &h->local, started, h);
	return (h->starter != NULL ? BK_OK : BK_ENOMEM);
}

/* Find the local hub without starting it. It is not an error if none is
 * running. */
static enum bk_status
find_local_hub(struct hubs *h)
{
	enum bk_status status = bk_local_open(&h->local, false);

	if (status == BK_OK && bk_local_is_up(&h->local, BK_LOCAL_HUB))
		status = add(&h->found, bk_local_hub_address(h->local.dir));
	return (status == BK_ENONODE ? BK_OK : status);
}

/* Return BK_ENONODE if no hub has ever run in the local cluster. */
static enum bk_status
find_local_region(void)
{
	const struct bk_runtime_config config = {0};
	struct bk_region region;
	struct bk_runtime *s;
	enum bk_status status = bk_runtime_open(&config, &s);

	if (status != BK_OK)
		return (status);
	status = bk_region_open(&s->tree, NULL, &region);
	bk_runtime_close(s);
	return (status == BK_ENONODE ? status : BK_OK);
}

static enum bk_status
open_local_hub(struct hubs *h)
{
	enum bk_status status;

	h->local.hub = true;
	if (h->config.look)
		return (find_local_hub(h));
	if (h->config.existing && (status = find_local_region()) != BK_OK)
		return (status);
	status = bk_local_open(&h->local, true);
	if (status != BK_OK)
		return (status);
	bk_local_unlock(&h->local);
	if (h->local.is_new)
		bk_log(BK_LOG_WARNING,
		    "no cluster is configured; using a local hub and %d "
		    "local bookies, which keep all messages on one disk "
		    "(in the directory %s)",
		    BK_LOCAL_BOOKIES, h->local.dir);
	status = add(&h->found, bk_local_hub_address(h->local.dir));
	if (status != BK_OK || bk_local_is_up(&h->local, BK_LOCAL_HUB))
		return (status);
	status = start(h);
	if (status != BK_OK)
		return (status);
	return (bk_event_wait(bk_loop_env(h->h.loop), &h->ended, BK_FOREVER));
}

/* Called when the client cannot use any of the hubs that it knows. Looks for
 * other hubs in the metadata store, or restarts the local hub. */
static void
on_need(void *arg)
{
	struct hubs *h = arg;

	if (h->moved[0] != '\0')
		return;
	if (h->lookup != NULL)
		bk_hubs_lookup_start(h->lookup);
	else if (h->local.dir != NULL && h->starter == NULL &&
	    !bk_hub_is_connected(h->h.hub))
		(void)start(h);
}

/* Look for the mark of a move. The metadata store cannot report it, because a client
 * of the local hub does not open the store, and other clients may close it. */
static void
check_moved(void *arg)
{
	struct hubs *h = arg;
	char local[PATH_MAX];
	const char *why, *dir = h->uri.dir;

	if (dir == NULL) {
		(void)snprintf(local, sizeof(local), "%s/store", h->local.dir);
		dir = local;
	}
	if (bk_lmdb_check_moved(dir, &why) == BK_OK) {
		bk_timer_set(h->move_check, BK_LMDB_MOVED_POLL);
		return;
	}
	(void)snprintf(h->moved, sizeof(h->moved), "cluster %.400s: %s",
	    h->config.cluster != NULL ? h->config.cluster : dir, why);
	bk_log(BK_LOG_ERROR, "%s", h->moved);
	bk_hub_cluster_moved(h->h.hub);
	if (h->h.moved != NULL)
		h->h.moved(h->h.moved_arg);
}

/* The following callbacks pass the hub client's events on to the caller. */

static void
on_published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	struct hubs *h = arg;

	if (h->events.published != NULL)
		h->events.published(h->arg, tag, status, id);
}

static void
on_published_run(void *arg, uintptr_t tag, size_t n, uint64_t id)
{
	struct hubs *h = arg;

	h->events.published_run(h->arg, tag, n, id);
}

static void
on_not_kept(void *arg, struct bk_bytes topic)
{
	struct hubs *h = arg;

	h->events.not_kept(h->arg, topic);
}

static void
on_writable(void *arg)
{
	struct hubs *h = arg;

	if (h->events.writable != NULL)
		h->events.writable(h->arg);
}

static void
on_outage(void *arg, bool over, const char *what)
{
	struct hubs *h = arg;

	if (h->events.outage != NULL)
		h->events.outage(h->arg, over, what);
	else if (h->config.wait > 0 && bk_hub_is_stalled(h->h.hub))
		bk_log(BK_LOG_WARNING, "%s; waiting", what);
	else
		bk_log(over && h->config.wait == 0 ? BK_LOG_INFO :
						     BK_LOG_WARNING,
		    "%s", what);
}

/* Return bk_hub_config.timeout. If --wait has a time, a hub's slow transfers must not
 * extend the default. */
static int64_t
request_timeout(const struct bk_hubs_config *c)
{
	return (c->timeout == 0 && c->wait > 0 && c->wait != BK_FOREVER ?
		BK_HUB_TIMEOUT :
		c->timeout);
}

static enum bk_status
open_hub(struct hubs *h, int64_t timeout)
{
	const struct bk_hub_events events = {
	    .published = on_published,
	    .published_run =
		h->events.published_run != NULL ? on_published_run : NULL,
	    .not_kept = h->events.not_kept != NULL ? on_not_kept : NULL,
	    .writable = on_writable,
	    .outage = on_outage,
	    .need = on_need,
	};
	char host[HOST_NAME_MAX + 1] = "", name[sizeof(host) + 24];
	struct bk_hub_config config = {
	    .name = name,
	    .addresses = (const char *const *)h->found.texts,
	    .naddresses = h->found.n,
	    .timeout = timeout,
	    .window_messages = h->config.window_messages,
	    .window_bytes = h->config.window_bytes,
	    .compression = bk_hubs_compression(),
	    .plaintext = bk_trust_config_plaintext(),
	};

	(void)gethostname(host, sizeof(host));
	(void)snprintf(name, sizeof(name), "%s:%ld", host, (long)getpid());
	if (bk_trust_config_open(&config.trust) == -1)
		return (BK_ECONFIG);
	if (h->uri.dir != NULL || h->local.dir != NULL) {
		h->move_check = bk_timer_new(h->h.loop, check_moved, h);
		if (h->move_check == NULL)
			return (BK_ENOMEM);
		bk_timer_set(h->move_check, BK_LMDB_MOVED_POLL);
	}
	h->h.hub = bk_hub_new(h->h.loop, &config, &events, h);
	return (h->h.hub != NULL ? BK_OK : BK_ENOMEM);
}

enum bk_status
bk_hubs_open(const struct bk_hubs_config *config,
    const struct bk_hub_events *events, void *arg, struct bk_hubs **hubs)
{
	struct hubs *h = calloc(1, sizeof(*h));
	enum bk_status status;

	*hubs = NULL;
	if (h == NULL)
		return (BK_ENOMEM);
	h->config = *config;
	if (config->timeout == 0)
		h->config.timeout = BK_HUB_TIMEOUT;
	h->events = *events;
	h->arg = arg;
	if ((h->h.loop = config->loop != NULL ? config->loop : bk_loop_new()) ==
	    NULL)
		status = BK_ESYS;
	else if (config->hub != NULL)
		status = use_configured(h);
	else if (config->cluster != NULL)
		status = open_list(h);
	else
		status = open_local_hub(h);
	if (status == BK_OK && !config->look)
		status = open_hub(h, request_timeout(config));
	if (status == BK_ENOMEM || status == BK_ESYS)
		bk_log(BK_LOG_ERROR, "cannot create the hub client: %s",
		    strerror(errno));
	h->h.addresses = (const char *const *)h->found.texts;
	h->h.naddresses = h->found.n;
	if (status == BK_OK)
		*hubs = &h->h;
	else
		bk_hubs_close(&h->h);
	return (status);
}

const char *
bk_hubs_status_text(const struct bk_hubs *hubs, enum bk_status status)
{
	const struct hubs *h = (const struct hubs *)hubs;
	static thread_local char text[1800];
	const char *also;

	if (h->moved[0] != '\0' &&
	    (status == BK_EMOVED || status == BK_ETIMEOUT))
		return (h->moved);
	if (status == BK_ERESTORED && bk_hub_reset_cause(hubs->hub) != NULL) {
		(void)snprintf(text, sizeof(text),
		    "%s, so the message ids in use may denote other messages; start again",
		    bk_hub_reset_cause(hubs->hub));
		return (text);
	}
	if (status != BK_EUNREACHABLE && status != BK_EOUTCOME &&
	    status != BK_ETIMEOUT)
		return (bk_status_text(status));
	also = bk_hub_is_connected(hubs->hub) ? "" : h->lookup_error;
	if (status == BK_EUNREACHABLE && bk_hub_is_connected(hubs->hub))
		status = BK_ETIMEOUT;
	(void)snprintf(text, sizeof(text), "%s: %s%s%s", bk_status_text(status),
	    bk_hub_error(hubs->hub), also[0] != '\0' ? "; " : "", also);
	return (text);
}

void
bk_hubs_close(struct bk_hubs *hubs)
{
	struct hubs *h = (struct hubs *)hubs;

	if (h == NULL)
		return;
	bk_timer_free(h->move_check);
	bk_hub_free(h->h.hub);
	bk_hubs_lookup_free(h->lookup);
	bk_cluster_uri_fini(&h->uri);
	bk_starter_free(h->starter);
	bk_local_close(&h->local);
	if (h->config.loop == NULL)
		bk_loop_free(h->h.loop);
	clear_addresses(&h->found);
	free(h);
}
