/*
 * hubs.c - finds hubs from an option, from the metadata store or by starting a
 * local hub, and creates the hub client.
 */
#include "tool/connect/hubs.h"

#include "base/log.h"
#include "meta/hub/hub_tree.h"
#include "tool/connect/local.h"
#include "tool/connect/session.h"
#include "tool/keys/trust_config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ADDRESSES_MAX 64
#define LIST_TIMEOUT (10 * BK_SECOND) /* Timeout for listing the hubs. */

struct addresses {
	char *texts[ADDRESSES_MAX];
	size_t n;
};

struct hubs {
	/* The part that callers see. It must be the first member. */
	struct bk_hubs h;
	struct bk_hubs_config config;
	struct bk_hub_events events; /* The caller's callbacks. */
	void *arg;
	struct addresses found;
	/* Used if the hubs are listed in a cluster's metadata store. */
	struct bk_session *session;
	struct bk_hub_list *list;
	/* Used if a local hub is started on demand. */
	struct bk_local local;
	struct bk_starter *starter;
	/* True once listing the hubs or starting the local hub has finished. */
	bool waited;
	enum bk_status status;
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

static void
done(void *arg, enum bk_status status)
{
	struct hubs *h = arg;

	h->waited = true;
	h->status = status;
}

/* Hubs given with --hub. */

static enum bk_status
use_configured(struct hubs *h)
{
	const char *at = h->config.hub;
	enum bk_status status = BK_OK;
	size_t len;

	h->h.loop = bk_loop_new();
	if (h->h.loop == NULL)
		return (BK_ESYS);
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

/* Hubs listed in the metadata store. */

static enum bk_status
use_registered(struct hubs *h)
{
	enum bk_status status = BK_OK;
	char *text;

	clear_addresses(&h->found);
	for (size_t i = 0; i < bk_hub_list_count(h->list); i++) {
		const struct bk_hub_info *at = bk_hub_list_at(h->list, i);
		int n;

		if (at->tcp[0] != '\0')
			n = asprintf(&text, "tcp://%s", at->tcp);
		else
			n = asprintf(&text, "unix:%s", at->unix_path);
		if (add(&h->found, n == -1 ? NULL : text) != BK_OK)
			status = BK_ENOMEM;
	}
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

static void
on_change(void *arg)
{
	struct hubs *h = arg;

	if (use_registered(h) == BK_OK)
		update_client(h);
}

static enum bk_status
open_list(struct hubs *h)
{
	struct bk_session_config config = {
	    .cluster = h->config.cluster,
	    .auth_file = h->config.auth_file,
	};
	enum bk_status status = bk_session_open(&config, &h->session);

	if (status != BK_OK)
		return (status);
	h->h.loop = h->session->loop;
	h->list = bk_hub_list_new(&h->session->tree, done, on_change, h);
	if (h->list == NULL)
		return (BK_ENOMEM);
	if (!bk_loop_run_until(h->h.loop, &h->waited,
		bk_clock_now() + LIST_TIMEOUT))
		h->status = BK_ESTORE;
	if (h->status == BK_OK)
		h->status = use_registered(h);
	if (h->status == BK_OK && h->found.n == 0)
		h->status = BK_EUNREACHABLE;
	if (h->status == BK_EUNREACHABLE)
		bk_log(BK_LOG_ERROR,
		    "cluster %s: no hub is running; start one with "
		    "'hub-relay'",
		    h->config.cluster);
	else if (h->status != BK_OK)
		bk_log(BK_LOG_ERROR, "cluster %s: cannot list the hubs: %s",
		    h->config.cluster, bk_status_text(h->status));
	return (h->status);
}

/* The local hub, started on demand. */

static void
started(void *arg, enum bk_status status)
{
	struct hubs *h = arg;

	h->starter = NULL;
	done(h, status);
	if (status == BK_OK)
		update_client(h);
}

static enum bk_status
start(struct hubs *h)
{
	h->waited = false;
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

static enum bk_status
open_local_hub(struct hubs *h)
{
	enum bk_status status;

	h->h.loop = bk_loop_new();
	if (h->h.loop == NULL)
		return (BK_ESYS);
	h->local.hub = true;
	if (h->config.look)
		return (find_local_hub(h));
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
	(void)bk_loop_run_until(h->h.loop, &h->waited, BK_FOREVER);
	return (h->status);
}

/* Called when no hub responds. Restarts the local hub, if one is in use. If the
 * hubs come from a cluster's metadata store, nothing is done: that list is
 * watched, so new hubs are found automatically. */
static void
on_need(void *arg)
{
	struct hubs *h = arg;

	if (h->local.dir != NULL && h->starter == NULL)
		(void)start(h);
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
	else
		bk_log(over ? BK_LOG_INFO : BK_LOG_WARNING, "%s", what);
}

static enum bk_status
open_hub(struct hubs *h)
{
	const struct bk_hub_events events = {
	    .published = on_published,
	    .writable = on_writable,
	    .outage = on_outage,
	    .need = on_need,
	};
	struct bk_hub_config config = {
	    .addresses = (const char *const *)h->found.texts,
	    .naddresses = h->found.n,
	    .timeout = h->config.timeout,
	    .window_messages = h->config.window_messages,
	    .window_bytes = h->config.window_bytes,
	};

	if (bk_trust_config_open(&config.trust) == -1)
		return (BK_ECONFIG);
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
	h->events = *events;
	h->arg = arg;
	if (config->hub != NULL)
		status = use_configured(h);
	else if (config->cluster != NULL)
		status = open_list(h);
	else
		status = open_local_hub(h);
	if (status == BK_OK && !config->look)
		status = open_hub(h);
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

void
bk_hubs_close(struct bk_hubs *hubs)
{
	struct hubs *h = (struct hubs *)hubs;

	if (h == NULL)
		return;
	bk_hub_free(h->h.hub);
	bk_hub_list_free(h->list);
	bk_starter_free(h->starter);
	bk_local_close(&h->local);
	if (h->session != NULL)
		bk_session_close(h->session);
	else
		bk_loop_free(h->h.loop);
	clear_addresses(&h->found);
	free(h);
}
