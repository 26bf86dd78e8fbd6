/*
 * peer_sync.c - keeps the list of remote regions in step with the metadata store.
 *
 * A hub's node outlasts the hub, so that neither a restart nor a dead machine ends
 * a link and frees its backlog. The node is removed when another hub starts on the
 * same address, or when the hub has been absent for longer than absence_limit().
 * The operator can end a link sooner; see admin/unlink.c.
 */
#include "hub-relay/daemon/peer_sync.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "hub-relay/core/remote.h"
#include "meta/store/node.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define ABSENCE_MIN (3600 * BK_SECOND)
#define CHECK_EVERY (60 * BK_SECOND)
#define RETRY_DELAY BK_SECOND

static const struct bk_tree *
tree_of(const struct peer_sync *p)
{
	return (&p->hub->runtime->tree);
}

static bool
is_self(const struct peer_sync *p, const struct bk_hub_info *h)
{
	return (strcmp(h->id, p->own.hub.id) == 0);
}

/* Add the peers of one hub to the remote regions. */
static void
add_peers(const struct peer_sync *p, const struct peer_node *from, bool is_own)
{
	const char *all = (const char *)bk_buf_head(&from->peers), *why;

	for (size_t i = 0; i < bk_buf_len(&from->peers);
	     i += strlen(all + i) + 1) {
		struct remote *r = remotes_add(p->hub->remotes, all + i,
		    p->hub->region.name, is_own, &why);

		if (r == NULL)
			bk_log(BK_LOG_ERROR, "--peer %s of hub %s: %s", all + i,
			    from->hub.id, why);
		else if (!r->is_named && !r->is_adoption_logged)
			bk_log(BK_LOG_WARNING,
			    "region %s: using the --peer option of hub %s on %s, "
			    "because this hub lacks it; to unlink the region, remove "
			    "the option from all running hubs, and then run "
			    "\"hub-relay --unlink\" with the region's name",
			    r->name, from->hub.id, from->hub.host);
		if (r != NULL)
			r->is_adoption_logged = !r->is_named;
	}
}

static void
warn_of_unlinked(const struct remotes *rs)
{
	struct remote *r;

	LIST_FOREACH(r, &rs->all, next) {
		if (!r->is_configured && !r->is_unlink_logged)
			bk_log(BK_LOG_WARNING,
			    "region %s: no hub names it with --peer any longer; "
			    "discarding the messages that it has not received",
			    r->name);
		r->is_unlink_logged = !r->is_configured;
	}
}

static bool
has_limits(const struct peer_node *p, int64_t keep_ms, int64_t keep_bytes)
{
	return (p->keep_ms == keep_ms && p->keep_bytes == keep_bytes);
}

/* Warn when the limits of another hub begin to override this hub's own. */
static void
warn_of_limits(struct peer_sync *p, const struct peer_node *limits)
{
	const struct remotes *rs = p->hub->remotes;
	bool is_logged = p->inherits_limits &&
	    has_limits(limits, rs->keep_ms, (int64_t)rs->keep_bytes);
	char age[32], size[32];

	p->inherits_limits =
	    !has_limits(limits, p->own.keep_ms, p->own.keep_bytes);
	if (!p->inherits_limits || is_logged)
		return;
	bk_print_time(age, sizeof(age),
	    MIN(limits->keep_ms, INT64_MAX / BK_MS) * BK_MS);
	bk_print_size(size, sizeof(size), limits->keep_bytes);
	bk_log(BK_LOG_WARNING,
	    "using --peer-keep %s and --peer-keep-size %s of hub %s on %s, "
	    "because this hub has no --peer option",
	    age, size, limits->hub.id, limits->hub.host);
}

/* A hub that names no peer takes the limits of the backlog from another hub too. */
static void
apply(struct peer_sync *p)
{
	const struct peer_node *limits = &p->own;

	remotes_clear(p->hub->remotes);
	add_peers(p, &p->own, true);
	for (size_t i = 0; i < p->stored.n; i++) {
		if (is_self(p, &p->stored.of[i].hub))
			continue;
		add_peers(p, &p->stored.of[i], false);
		if (bk_buf_len(&limits->peers) == 0)
			limits = &p->stored.of[i];
	}
	warn_of_limits(p, limits);
	p->hub->remotes->keep_ms = limits->keep_ms;
	p->hub->remotes->is_keep_default = limits->is_keep_default;
	p->hub->remotes->keep_bytes = (uint64_t)limits->keep_bytes;
	warn_of_unlinked(p->hub->remotes);
}

static void
set_own(struct peer_sync *p, const struct options *o)
{
	struct bk_buf peers = {0};

	for (size_t i = 0; i < o->peers.n; i++)
		xbuf_put(&peers, o->peers.values[i],
		    strlen(o->peers.values[i]) + 1);
	bk_buf_fini(&p->own.peers);
	p->own.peers = peers;
	p->own.keep_ms = o->peer_keep / BK_MS;
	p->own.is_keep_default = o->is_peer_keep_default;
	p->own.keep_bytes = o->peer_keep_size;
	p->is_stored = false;
}

/* Return the size of this hub's peers in `list`, or 0 if it has no node there. */
static size_t
own_size(const struct peer_sync *p, const struct peer_node_list *list)
{
	for (size_t i = 0; i < list->n; i++)
		if (is_self(p, &list->of[i].hub))
			return (bk_buf_len(&list->of[i].peers));
	return (0);
}

static enum bk_status
read_stored(struct peer_sync *p)
{
	struct peer_node_list list;
	enum bk_status status;

	bk_meta_unwatch(tree_of(p)->meta, bk_watch_signal, &p->changed);
	status = peer_node_read(tree_of(p),
	    (struct bk_watch){bk_watch_signal, &p->changed}, &list);
	if (status == BK_OK) {
		/* --unlink takes a hub that has lost its session for stopped. */
		if (own_size(p, &list) < own_size(p, &p->stored))
			p->is_stored = false;
		peer_node_list_fini(&p->stored);
		p->stored = list;
	}
	return (status);
}

/* Another hub may have removed this hub's node while it was not registered. */
static enum bk_status
store_own(struct peer_sync *p)
{
	bool exists = false, is_needed = bk_buf_len(&p->own.peers) > 0;
	enum bk_status status;

	for (size_t i = 0; i < p->stored.n; i++)
		exists |= is_self(p, &p->stored.of[i].hub);
	if (exists == is_needed && (p->is_stored || !exists))
		return (BK_OK);
	p->is_stored = true;
	if ((status = peer_node_store(tree_of(p), &p->own)) != BK_OK)
		p->is_stored = false;
	return (status);
}

static bool
is_unregistered(const struct peer_sync *p, const struct bk_hub_info *h)
{
	char path[BK_PATH_MAX + 1];

	(void)bk_hub_path(tree_of(p), h->id, path);
	return (bk_node_exists(tree_of(p)->meta, path, BK_NO_WATCH, NULL) ==
	    BK_ENONODE);
}

/* Return true if this hub, which is starting, takes the place of the hub `h`. */
static bool
succeeds(const struct peer_sync *p, const struct bk_hub_info *h)
{
	const struct bk_hub_info *self = &p->own.hub;

	if (h->tcp[0] != '\0' && strcmp(h->tcp, self->tcp) == 0)
		return (true);
	return (strcmp(h->host, self->host) == 0 && h->unix_path[0] != '\0' &&
	    strcmp(h->unix_path, self->unix_path) == 0);
}

static int64_t
absent_since(const struct peer_sync *p, const char *id)
{
	for (size_t i = 0; i < p->nabsent; i++)
		if (strcmp(p->absent[i].id, id) == 0)
			return (p->absent[i].since);
	return (bk_clock_now());
}

/*
 * Return how long the node of a hub that is absent since `since` stays valid. If
 * this hub names the same regions, or did so until about that time, its options
 * show what the operator wants. Otherwise the absent hub may be the only one that
 * was meant to name them, and its --peer-keep applies.
 */
static int64_t
absence_limit(const struct peer_sync *p, const struct peer_node *of,
    int64_t since)
{
	const char *all = (const char *)bk_buf_head(&of->peers);

	for (size_t i = 0; i < bk_buf_len(&of->peers);
	     i += strlen(all + i) + 1) {
		const struct remote *r = remotes_find(p->hub->remotes,
		    (struct bk_bytes){(const uint8_t *)all + i,
			strcspn(all + i, "=")});

		if (r == NULL || r->is_named ||
		    (r->named_until != 0 &&
			r->named_until > since - ABSENCE_MIN))
			continue;
		if (of->keep_ms == 0 || of->keep_ms > INT64_MAX / BK_MS)
			return (INT64_MAX);
		return (MAX(of->keep_ms * BK_MS, ABSENCE_MIN));
	}
	return (ABSENCE_MIN);
}

/* Note which hubs are not running, and remove the nodes that have expired. */
static void
expire_absent(struct peer_sync *p)
{
	struct absent_hub *absent = xcalloc(p->stored.n + 1, sizeof(*absent));
	size_t n = 0;

	for (size_t i = 0; i < p->stored.n; i++) {
		const struct bk_hub_info *h = &p->stored.of[i].hub;
		int64_t since = absent_since(p, h->id);

		if (is_self(p, h) || !is_unregistered(p, h))
			continue;
		memcpy(absent[n].id, h->id, sizeof(h->id));
		absent[n++].since = since;
		if (bk_clock_now() - since >
			absence_limit(p, &p->stored.of[i], since) &&
		    peer_node_remove(tree_of(p), h->id) == BK_OK)
			bk_log(BK_LOG_WARNING,
			    "hub %s on %s has not run for %" PRId64 " h; its "
			    "--peer options no longer apply",
			    h->id, h->host,
			    (bk_clock_now() - since) / BK_SECOND / 3600);
	}
	free(p->absent);
	p->absent = absent;
	p->nabsent = n;
}

static void
follow_changes(void *arg)
{
	struct peer_sync *p = arg;
	int64_t pause = 0;

	while (bk_event_wait(p->hub->runtime->env, &p->changed, pause) !=
	    BK_ECANCELED) {
		pause = RETRY_DELAY;
		if (read_stored(p) != BK_OK)
			continue;
		apply(p);
		if (store_own(p) != BK_OK)
			continue;
		expire_absent(p);
		pause = p->stored.n > 0 ? CHECK_EVERY : BK_FOREVER;
	}
}

enum bk_status
peer_sync_start(struct peer_sync *p, struct hub *hub,
    const struct bk_hub_info *self, const struct options *o)
{
	enum bk_status status;

	p->hub = hub;
	p->own.hub = *self;
	set_own(p, o);
	status = BK_OK;
	if ((status = read_stored(p)) != BK_OK)
		return (status);
	/* The link must have a node at all times. After a failed write,
	 * follow_changes() tries again, and the predecessor's node expires. */
	status = store_own(p);
	for (size_t i = 0; status == BK_OK && i < p->stored.n; i++) {
		if (!succeeds(p, &p->stored.of[i].hub))
			continue;
		/* The predecessor's options count as this hub's former ones. */
		add_peers(p, &p->stored.of[i], true);
		status = peer_node_remove(tree_of(p), p->stored.of[i].hub.id);
	}
	if ((status = read_stored(p)) != BK_OK)
		return (status);
	apply(p);
	return (
	    bk_fiber_start(hub->runtime->env, &p->fiber, follow_changes, p));
}

void
peer_sync_reload(struct peer_sync *p, const struct options *o)
{
	if (p->fiber == NULL)
		return;
	set_own(p, o);
	apply(p);
	bk_event_signal(&p->changed);
}

void
peer_sync_fini(struct peer_sync *p)
{
	if (p->hub == NULL)
		return;
	bk_fiber_cancel(&p->fiber);
	bk_meta_unwatch(tree_of(p)->meta, bk_watch_signal, &p->changed);
	peer_node_list_fini(&p->stored);
	bk_buf_fini(&p->own.peers);
	free(p->absent);
}
