/*
 * hub_list.c - a watched list of the running hubs.
 *
 * A hub's node never changes, so only the list of children is watched. After an
 * event, the list and the nodes of new hubs are read. Changes are reported only
 * when no read is pending, so a burst of events causes one callback.
 */
#include "base/array.h"
#include "base/lower_bound.h"
#include "meta/hub/hub_tree.h"
#include "meta/ledger/tree.h"
#include "meta/store/children.h"

#include <assert.h>
#include <bsd/string.h>
#include <stdlib.h>
#include <string.h>

#define READS 16 /* How many hubs' nodes are read at the same time. */

struct bk_hub_list {
	const struct bk_tree *tree;
	struct bk_hub_info **hubs; /* sorted by id */
	size_t n;
	struct bk_children *names;
	/* Reads the nodes of the hubs in `added`, which are not yet listed. */
	struct bk_fiber *reader;
	char (*added)[BK_HUB_ID + 1];
	size_t nadded;
	/* True once the first read of the hubs has been reported through
	 * on_ready. */
	bool ready;
	/* True if the list of hubs has changed since on_changed was last
	 * called. */
	bool changed;
	/* Why a hub that still exists was left out, or BK_OK. */
	enum bk_status omission;
	bk_done_cb *on_ready;
	void (*on_changed)(void *arg);
	void *arg;
};

/* Notify the user of the hub list once no read is pending, or immediately if
 * `status` is an error. The first notification calls on_ready. Later ones call
 * on_changed, if the hubs have changed. Either callback may free the list, so
 * the caller must not use `l` afterwards. */
static void
report_if_idle(struct bk_hub_list *l, enum bk_status status)
{
	bool was_ready = l->ready;

	if (status == BK_OK && bk_children_reading(l->names))
		return;
	if (was_ready && !l->changed)
		return;
	l->ready = true;
	l->changed = false;
	if (!was_ready)
		l->on_ready(l->arg, status);
	else if (l->on_changed != NULL)
		l->on_changed(l->arg);
}

/* Return the index at which this id is stored or would be inserted. */
static size_t
lower_bound(const struct bk_hub_list *l, const char *id)
{
	return (BK_LOWER_BOUND(i, 0, l->n, strcmp(l->hubs[i]->id, id) < 0));
}

const struct bk_hub_info *
bk_hub_list_find(const struct bk_hub_list *l, const char *id)
{
	size_t at = lower_bound(l, id);

	if (at == l->n || strcmp(l->hubs[at]->id, id) != 0)
		return (NULL);
	return (l->hubs[at]);
}

static void
add(struct bk_hub_list *l, const struct bk_hub_info *info)
{
	size_t at = lower_bound(l, info->id);
	struct bk_hub_info *h;

	if (bk_hub_list_find(l, info->id) != NULL)
		return;
	if (BK_ARRAY_GROW(l->hubs, l->n) != 0 ||
	    (h = malloc(sizeof(*h))) == NULL) {
		/* The hub's node is read again when the list of hubs next changes. */
		l->omission = BK_ENOMEM;
		return;
	}
	*h = *info;
	memmove(&l->hubs[at + 1], &l->hubs[at],
	    (l->n - at) * sizeof(struct bk_hub_info *));
	l->hubs[at] = h;
	l->n++;
	l->changed = true;
}

static enum bk_status
read_hub(void *arg, size_t i)
{
	struct bk_hub_list *l = arg;
	char path[BK_PATH_MAX + 1];
	struct bk_hub_info info;
	enum bk_status status;
	struct bk_node node;

	assert(i < l->nadded);
	(void)bk_hub_path(l->tree, l->added[i], path);
	status = bk_node_get(l->tree->meta, path, BK_NO_WATCH, &node);
	/* Ignore a hub whose node has disappeared or is invalid. */
	if (status == BK_OK && bk_hub_info_decode(node.data, &info) == BK_OK &&
	    strcmp(info.id, l->added[i]) == 0)
		add(l, &info);
	if (status != BK_OK && status != BK_ENONODE && status != BK_EACCESS)
		l->omission = status;
	bk_node_fini(&node);
	return (status == BK_ECANCELED ? status : BK_OK);
}

static void
read_added_hubs(void *arg)
{
	struct bk_hub_list *l = arg;
	enum bk_status status =
	    bk_fiber_each(l->tree->meta->env, l->nadded, READS, read_hub, l);

	if (status != BK_ECANCELED)
		report_if_idle(l, status);
}

static int
by_name(const void *key, const void *child)
{
	return (strcmp(key, *(const char *const *)child));
}

static bool
listed(const struct bk_meta_reply *reply, const char *id)
{
	return (reply->nchildren > 0 &&
	    bsearch(id, reply->children, reply->nchildren,
		sizeof(*reply->children), by_name) != NULL);
}

static enum bk_status
update_list(struct bk_hub_list *l, const struct bk_meta_reply *reply)
{
	size_t kept = 0;

	bk_fiber_cancel(&l->reader);
	for (size_t i = 0; i < l->n; i++) {
		if (listed(reply, l->hubs[i]->id)) {
			l->hubs[kept++] = l->hubs[i];
		} else {
			free(l->hubs[i]);
			l->changed = true;
		}
	}
	l->n = kept;
	free(l->added);
	l->nadded = 0;
	l->added = calloc(reply->nchildren + 1, sizeof(*l->added));
	if (l->added == NULL)
		return (BK_ENOMEM);
	for (size_t i = 0; i < reply->nchildren; i++)
		if (bk_hub_id_valid(reply->children[i]) &&
		    bk_hub_list_find(l, reply->children[i]) == NULL)
			(void)strlcpy(l->added[l->nadded++], reply->children[i],
			    sizeof(*l->added));
	if (l->nadded == 0)
		return (BK_OK);
	return (
	    bk_fiber_start(l->tree->meta->env, &l->reader, read_added_hubs, l));
}

static void
on_names(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct bk_hub_list *l = arg;

	if (status == BK_ECANCELED)
		return;
	/* The parent node is missing until the first hub starts. Treat that as
	 * an empty list. */
	if (status == BK_ENONODE)
		status = BK_OK;
	if (status == BK_OK)
		status = update_list(l, reply);
	if (status != BK_OK || l->reader == NULL)
		report_if_idle(l, status);
}

struct bk_hub_list *
bk_hub_list_new(const struct bk_tree *t, bk_done_cb *ready,
    void (*changed)(void *arg), void *arg)
{
	struct bk_hub_list *l = calloc(1, sizeof(*l));
	char path[BK_PATH_MAX + 1];

	if (l == NULL)
		return (NULL);
	l->tree = t;
	l->on_ready = ready;
	l->on_changed = changed;
	l->arg = arg;
	(void)bk_hubs_path(t, path);
	l->names = bk_children_new(t->meta, path, on_names, l);
	if (l->names == NULL) {
		free(l);
		return (NULL);
	}
	return (l);
}

enum bk_status
bk_hub_list_open(const struct bk_tree *t, struct bk_hub_list **list)
{
	struct bk_event listed = {0};
	enum bk_status status;

	*list = bk_hub_list_new(t, bk_event_complete, NULL, &listed);
	if (*list == NULL)
		return (BK_ENOMEM);
	status = bk_event_wait(t->meta->env, &listed, BK_FOREVER);
	if (status == BK_OK)
		status = (*list)->omission;
	if (status != BK_OK) {
		bk_hub_list_free(*list);
		*list = NULL;
	}
	return (status);
}

void
bk_hub_list_free(struct bk_hub_list *l)
{
	if (l == NULL)
		return;
	bk_children_free(l->names);
	bk_fiber_cancel(&l->reader);
	for (size_t i = 0; i < l->n; i++)
		free(l->hubs[i]);
	free(l->hubs);
	free(l->added);
	free(l);
}

size_t
bk_hub_list_count(const struct bk_hub_list *l)
{
	return (l->n);
}

const struct bk_hub_info *
bk_hub_list_at(const struct bk_hub_list *l, size_t i)
{
	return (i < l->n ? l->hubs[i] : NULL);
}
