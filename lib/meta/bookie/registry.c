/*
 * registry.c - a client's cached view of the registered bookies.
 *
 * The list of writable bookies, the list of read-only bookies and each bookie's
 * node are watched, and read again when they change. The bookies are kept in
 * one sorted array. Changes are reported only when no read is pending, so a
 * burst of events causes one callback.
 */
#include "meta/bookie/registry.h"
#include "meta/bookie/rack_map.h"
#include "meta/ledger/tree.h"
#include "meta/store/children.h"

#include "base/array.h"
#include "base/log/log.h"
#include "base/lower_bound.h"

#include <assert.h>
#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_DELAY (200 * BK_MS)
#define READS_MAX 16 /* The most concurrent reads of service info. */

struct bookie {
	struct bk_bookie_info info;
	char *id;
	struct bk_service_info service;
	/* Whether the service info must be read, now or after RETRY_DELAY. */
	enum { CURRENT, STALE, FAILED } state;
	size_t machine; /* See bk_registry_machine(). */
};

/* The writable or the read-only list of bookies. */
struct list {
	struct bk_registry *registry;
	struct bk_children *ids;
	bool readonly;
};

struct bk_registry {
	const struct bk_tree *tree;
	struct list lists[2];
	struct bookie **bookies; /* sorted by id */
	size_t n;
	/* The map from bookies to racks that Apache Pulsar stores in ZooKeeper,
	 * or NULL if there is none. */
	struct bk_rack_map *racks;
	char racks_path[BK_PATH_MAX + sizeof("/bookies")];
	/* True once the first read of the bookies has been reported through
	 * on_ready. */
	bool ready;
	/* True if the bookies have changed since on_changed was last called. */
	bool changed;
	/* The work for the fiber, besides the bookies that are STALE. */
	bool racks_stale, lacks_lists;
	bool has_failed; /* A bookie is FAILED. */
	/* The number of machines, or 0 if they must be numbered again. */
	size_t nmachines;
	struct bk_event woken;
	struct bk_fiber *fiber;
	bk_done_cb *on_ready;
	void (*on_changed)(void *arg);
	void *arg;
};

static void
bookie_free(struct bookie *b)
{
	free(b->id);
	free(b);
}

/* Notify the registry's user once no read is pending. The first notification
 * calls on_ready. Later ones call on_changed, if the bookies have changed. An
 * error is passed to on_ready without waiting for pending reads. Either
 * callback may free the registry, so the caller must not use `r` afterwards. */
static void
report_if_idle(struct bk_registry *r, enum bk_status status)
{
	bool busy = r->woken.occurred || bk_children_reading(r->lists[0].ids) ||
	    bk_children_reading(r->lists[1].ids);

	if (!r->ready && (status != BK_OK || !busy)) {
		r->ready = true;
		r->changed = false;
		r->on_ready(r->arg, status);
	} else if (r->ready && !busy && r->changed) {
		r->changed = false;
		if (r->on_changed != NULL)
			r->on_changed(r->arg);
	}
}

/* Return the index at which this id is stored or would be inserted. */
static size_t
lower_bound(const struct bk_registry *r, const char *id)
{
	return (BK_LOWER_BOUND(i, 0, r->n, strcmp(r->bookies[i]->id, id) < 0));
}

static struct bookie *
find(const struct bk_registry *r, const char *id)
{
	size_t at = lower_bound(r, id);

	if (at == r->n || strcmp(r->bookies[at]->id, id) != 0)
		return (NULL);
	return (r->bookies[at]);
}

static struct bookie *
add(struct bk_registry *r, const char *id)
{
	struct bookie *b;
	size_t at = lower_bound(r, id);

	assert(find(r, id) == NULL);
	if (BK_ARRAY_GROW(r->bookies, r->n) != 0)
		return (NULL);
	if ((b = calloc(1, sizeof(*b))) == NULL)
		return (NULL);
	if ((b->id = strdup(id)) == NULL) {
		free(b);
		return (NULL);
	}
	b->info.id = b->id;
	memmove(&r->bookies[at + 1], &r->bookies[at],
	    (r->n - at) * sizeof(struct bookie *));
	r->bookies[at] = b;
	r->n++;
	return (b);
}

/* Forget the bookies that are registered neither as writable nor as
 * read-only. */
static void
drop_absent(struct bk_registry *r)
{
	size_t kept = 0;

	for (size_t i = 0; i < r->n; i++) {
		struct bookie *b = r->bookies[i];

		if (b->info.writable || b->info.readonly)
			r->bookies[kept++] = b;
		else
			bookie_free(b);
	}
	r->n = kept;
	r->nmachines = 0;
}

static void
set_service(struct bk_registry *r, struct bookie *b,
    const struct bk_service_info *service)
{
	bool had = b->info.service != NULL;

	if (service == NULL) {
		r->changed |= had;
		b->info.service = NULL;
		return;
	}
	b->service.free_space = service->free_space;
	if (had && memcmp(&b->service, service, sizeof(*service)) == 0)
		return;
	b->service = *service;
	b->info.service = &b->service;
	r->changed = true;
}

static void
update_service(struct bk_registry *r, const char *id, struct bk_bytes data,
    const struct bk_node_stat *stat)
{
	struct bookie *b = find(r, id);
	struct bk_service_info service;

	if (b == NULL)
		return;
	r->nmachines = 0;
	b->info.is_persistent = stat->owner == 0;
	/* An ephemeral registration ends when a copy of its store is opened. */
	if (bk_service_info_decode(data, id, &service) == BK_OK &&
	    !(b->info.is_persistent &&
		bk_service_is_foreign(&service, r->tree->meta->dir)))
		set_service(r, b, &service);
	else
		set_service(r, b, NULL);
}

/* Read a bookie's service info again, because its node was changed or deleted
 * or the session expired. */
static void
on_bookie_event(void *arg, enum bk_watch_event event, const char *path)
{
	struct bk_registry *r = arg;
	struct bookie *b = find(r, strrchr(path, '/') + 1);

	(void)event;
	if (b == NULL)
		return;
	b->state = STALE;
	bk_event_signal(&r->woken);
}

/* Read and watch the registration node of the bookie at `index`, if it is
 * stale. If the array has changed meanwhile, another round follows. */
static enum bk_status
fetch_service(void *arg, size_t index)
{
	struct bk_registry *r = arg;
	struct bookie *b = index < r->n ? r->bookies[index] : NULL;
	char id[BK_PATH_MAX + 1], path[BK_PATH_MAX + 1];
	enum bk_status status = BK_ENONODE;
	struct bk_node node = {0};
	bool readonly;

	if (b == NULL || b->state != STALE)
		return (BK_OK);
	b->state = CURRENT;
	readonly = !b->info.writable;
	/* The struct bookie is freed if the bookie unregisters. */
	(void)strlcpy(id, b->id, sizeof(id));
	for (int i = 0; i < 2 && status == BK_ENONODE; i++) {
		bk_tree_path(r->tree, path, "/available/%s%s",
		    readonly ? "readonly/" : "", id);
		status = bk_node_get(r->tree->meta, path,
		    (struct bk_watch){on_bookie_event, r}, &node);
		readonly = !readonly;
	}
	if (status == BK_ECANCELED)
		return (status);
	/* Retry a failed read even if the node was in neither list. The bookie
	 * may have moved between the lists during the two reads. No watch would
	 * report that, because reading a missing node sets none. */
	if (status == BK_OK)
		update_service(r, id, node.data, &node.stat);
	else if ((b = find(r, id)) != NULL && b->state == CURRENT)
		b->state = FAILED;
	r->has_failed |= status != BK_OK;
	bk_node_fini(&node);
	return (BK_OK);
}

static bool *
flag_of(struct bookie *b, const struct list *l)
{
	return (l->readonly ? &b->info.readonly : &b->info.writable);
}

static bool
listed(const struct bk_meta_reply *reply, const char *id)
{
	size_t at = BK_LOWER_BOUND(i, 0, reply->nchildren,
	    strcmp(reply->children[i], id) < 0);

	return (at < reply->nchildren && strcmp(reply->children[at], id) == 0);
}

static void
add_to_list(struct list *l, const char *id)
{
	struct bk_registry *r = l->registry;
	struct bookie *b = find(r, id);
	bool *flag;

	if (b == NULL && (!bk_bookie_id_valid(id) || (b = add(r, id)) == NULL))
		return;
	if (b->info.service == NULL)
		b->state = STALE;
	flag = flag_of(b, l);
	r->changed |= !*flag;
	*flag = true;
}

static void
update_list(struct list *l, const struct bk_meta_reply *reply)
{
	struct bk_registry *r = l->registry;

	for (size_t i = 0; i < reply->nchildren; i++)
		add_to_list(l, reply->children[i]);
	for (size_t i = 0; i < r->n; i++) {
		bool *flag = flag_of(r->bookies[i], l);

		if (*flag && !listed(reply, r->bookies[i]->id)) {
			*flag = false;
			r->changed = true;
		}
	}
	drop_absent(r);
}

enum bk_status
bk_registry_create_lists(const struct bk_tree *tree)
{
	const struct bk_bytes no_data = {0};
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_tree_path(tree, path, "/available");
	status =
	    bk_node_create(tree->meta, path, no_data, BK_NODE_PERSISTENT, NULL);
	bk_tree_path(tree, path, "/available/readonly");
	if (status != BK_ECANCELED)
		status = bk_node_create(tree->meta, path, no_data,
		    BK_NODE_PERSISTENT, NULL);
	return (status == BK_EEXIST ? BK_OK : status);
}

/* Handle a new listing of the writable or the read-only bookies. A missing or
 * unreadable read-only list is not reported as an error. */
static void
on_list(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct list *l = arg;
	struct bk_registry *r = l->registry;

	if (status == BK_OK || status == BK_ENONODE)
		update_list(l, reply);
	if (status == BK_ENONODE && !l->readonly && !r->ready)
		r->lacks_lists = true;
	if (status == BK_OK || status == BK_ENONODE ||
	    (l->readonly && status != BK_ECANCELED))
		bk_event_signal(&r->woken);
	else if (!r->ready)
		report_if_idle(r, status);
}

/* The functions below read and watch Pulsar's rack map. */

static void
on_racks_event(void *arg, enum bk_watch_event event, const char *path)
{
	(void)event;
	(void)path;
	bk_registry_watch_racks(arg);
}

static enum bk_status
read_racks(struct bk_registry *r)
{
	struct bk_meta *meta = r->tree->meta;
	struct bk_node node = {0};
	enum bk_status status;

	do {
		r->racks_stale = false;
		/* Set the watch with an existence check instead of a read,
		 * because a read sets no watch if the node is missing. */
		bk_meta_unwatch(meta, on_racks_event, r);
		status = bk_node_exists(meta, r->racks_path,
		    (struct bk_watch){on_racks_event, r}, NULL);
		if (status == BK_OK)
			status = bk_node_get(meta, r->racks_path, BK_NO_WATCH,
			    &node);
	} while (bk_response_lost(status) &&
	    (status = bk_node_pause(meta, RETRY_DELAY)) == BK_OK);
	if (status == BK_ECANCELED)
		return (status);
	bk_rack_map_free(r->racks);
	r->racks = NULL;
	if (node.data.len > 0 &&
	    (r->racks = bk_rack_map_decode(node.data)) == NULL)
		bk_log(BK_LOG_WARNING,
		    "metadata node %s: not a valid Pulsar rack map; placing "
		    "replicas by the racks that the bookies advertise",
		    r->racks_path);
	bk_node_fini(&node);
	return (BK_OK);
}

void
bk_registry_watch_racks(struct bk_registry *r)
{
	const char *root = r->tree->root;

	(void)snprintf(r->racks_path, sizeof(r->racks_path), "%.*s/bookies",
	    (int)(strrchr(root, '/') - root), root);
	r->racks_stale = true;
	bk_event_signal(&r->woken);
}

/* Read what the lists and watches have marked as stale. Return BK_ENONODE if
 * there is no cluster. */
static enum bk_status
refresh(struct bk_registry *r)
{
	enum bk_status status = BK_OK, fetched;

	if (r->lacks_lists) {
		r->lacks_lists = false;
		status = bk_registry_create_lists(r->tree);
	}
	if (status == BK_ECANCELED ||
	    (r->racks_stale && read_racks(r) == BK_ECANCELED))
		return (BK_ECANCELED);
	for (size_t i = 0; i < r->n; i++)
		if (r->bookies[i]->state == FAILED)
			r->bookies[i]->state = STALE;
	r->has_failed = false;
	fetched = bk_fiber_each(r->tree->meta->env, r->n, READS_MAX,
	    fetch_service, r);
	if (fetched == BK_ECANCELED)
		return (fetched);
	r->has_failed |= fetched != BK_OK;
	return (status == BK_ENONODE ? status : BK_OK);
}

static void
refresh_main(void *arg)
{
	struct bk_registry *r = arg;
	enum bk_status status;

	while (!bk_fiber_cancelled() &&
	    bk_event_wait(r->tree->meta->env, &r->woken,
		r->has_failed ? RETRY_DELAY : BK_FOREVER) != BK_ECANCELED &&
	    (status = refresh(r)) != BK_ECANCELED)
		report_if_idle(r, status);
}

static bool
watch_list(struct bk_registry *r, struct list *l, bool readonly)
{
	char path[BK_PATH_MAX + 1];

	l->registry = r;
	l->readonly = readonly;
	bk_tree_path(r->tree, path, "/available%s",
	    readonly ? "/readonly" : "");
	l->ids = bk_children_new(r->tree->meta, path, on_list, l);
	return (l->ids != NULL);
}

struct bk_registry *
bk_registry_new(const struct bk_tree *tree, bk_done_cb *ready,
    void (*changed)(void *arg), void *arg)
{
	struct bk_registry *r = calloc(1, sizeof(*r));

	if (r == NULL)
		return (NULL);
	r->tree = tree;
	r->on_ready = ready;
	r->on_changed = changed;
	r->arg = arg;
	if (bk_fiber_start(tree->meta->env, &r->fiber, refresh_main, r) !=
		BK_OK ||
	    !watch_list(r, &r->lists[0], false) ||
	    !watch_list(r, &r->lists[1], true)) {
		bk_registry_free(r);
		return (NULL);
	}
	return (r);
}

void
bk_registry_free(struct bk_registry *r)
{
	if (r == NULL)
		return;
	bk_fiber_cancel(&r->fiber);
	bk_meta_unwatch(r->tree->meta, on_bookie_event, r);
	bk_meta_unwatch(r->tree->meta, on_racks_event, r);
	bk_children_free(r->lists[0].ids);
	bk_children_free(r->lists[1].ids);
	for (size_t i = 0; i < r->n; i++)
		bookie_free(r->bookies[i]);
	free(r->bookies);
	bk_rack_map_free(r->racks);
	free(r);
}

size_t
bk_registry_count(const struct bk_registry *r)
{
	return (r->n);
}

const struct bk_bookie_info *
bk_registry_at(const struct bk_registry *r, size_t index)
{
	return (index < r->n ? &r->bookies[index]->info : NULL);
}

const struct bk_bookie_info *
bk_registry_find(const struct bk_registry *r, const char *bookie_id)
{
	struct bookie *b = find(r, bookie_id);

	return (b != NULL ? &b->info : NULL);
}

const char *
bk_registry_rack(const struct bk_registry *r, const char *bookie_id)
{
	const struct bookie *b = find(r, bookie_id);
	const struct bk_service_info *s = b != NULL ? b->info.service : NULL;
	const char *rack = NULL;

	if (r->racks != NULL)
		rack = bk_rack_map_find(r->racks, bookie_id,
		    s != NULL ? bk_service_endpoint(s) : NULL);
	if (rack == NULL)
		rack = s != NULL ? s->rack : "";
	return (rack + strspn(rack, "/"));
}

/* Among the first `n` bookies, give those of the machine `from` the number `to`. */
static void
merge_machines(struct bk_registry *r, size_t n, size_t from, size_t to)
{
	for (size_t i = 0; i < n; i++)
		if (r->bookies[i]->machine == from)
			r->bookies[i]->machine = to;
	r->nmachines--;
}

static void
number_machines(struct bk_registry *r)
{
	if (r->nmachines > 0)
		return;
	for (size_t i = 0; i < r->n; i++) {
		struct bookie *b = r->bookies[i];

		b->machine = b->info.service != NULL ? i + 1 : 0;
		r->nmachines += b->machine != 0;
		for (size_t k = 0; k < i; k++)
			if (r->bookies[k]->machine != b->machine &&
			    bk_bookies_share_machine(&r->bookies[k]->info,
				&b->info))
				merge_machines(r, i, r->bookies[k]->machine,
				    b->machine);
	}
}

size_t
bk_registry_machine(struct bk_registry *r, const char *bookie_id)
{
	const struct bookie *b = find(r, bookie_id);

	number_machines(r);
	return (b != NULL ? b->machine : 0);
}

bool
bk_registry_has_several_machines(struct bk_registry *r)
{
	number_machines(r);
	return (r->nmachines > 1);
}
