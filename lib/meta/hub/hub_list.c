/*
 * hub_list.c - a watched list of the running hubs.
 *
 * A hub's node never changes, so only the list of children is watched. After an
 * event, the list and the nodes of new hubs are read. Changes are reported only
 * when no read is pending, so a burst of events causes one callback.
 */
#include "base/array.h"
#include "meta/hub/hub_tree.h"
#include "meta/ledger/tree_call.h"
#include "meta/store/children.h"

#include <bsd/string.h>
#include <stdlib.h>
#include <string.h>

struct bk_hub_list {
	const struct bk_tree *tree;
	struct bk_hub_info **hubs; /* sorted by id */
	size_t n;
	struct bk_children *names;
	size_t fetches; /* Number of pending reads of hub nodes. */
	/* True once the first read of the hubs has been reported through
	 * on_ready. */
	bool ready;
	/* True if the list of hubs has changed since on_changed was last
	 * called. */
	bool changed;
	/* True once bk_hub_list_free() has been called. The memory is released
	 * when the last pending read completes. */
	bool freed;
	bk_done_cb *on_ready;
	void (*on_changed)(void *arg);
	void *arg;
};

/* A pending read of a hub's node. */
struct fetch {
	struct bk_hub_list *list;
	char id[BK_HUB_ID + 1];
};

static void
destroy(struct bk_hub_list *l)
{
	for (size_t i = 0; i < l->n; i++)
		free(l->hubs[i]);
	free(l->hubs);
	free(l);
}

/* Notify the user of the hub list once no read is pending, or immediately if
 * `status` is an error. The first notification calls on_ready. Later ones call
 * on_changed, if the hubs have changed. Either callback may free the list, so
 * the caller must not use `l` afterwards. */
static void
report_if_idle(struct bk_hub_list *l, enum bk_status status)
{
	bool was_ready = l->ready;

	if ((l->fetches > 0 || bk_children_reading(l->names)) &&
	    status == BK_OK)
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
	size_t low = 0, high = l->n, mid;

	while (low < high) {
		mid = low + (high - low) / 2;
		if (strcmp(l->hubs[mid]->id, id) < 0)
			low = mid + 1;
		else
			high = mid;
	}
	return (low);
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

	if (BK_ARRAY_GROW(l->hubs, l->n) != 0)
		/* Out of memory: leave this hub out. Its node is read again
		 * when the list of hubs next changes. */
		return;
	if ((h = malloc(sizeof(*h))) == NULL)
		return;
	*h = *info;
	memmove(&l->hubs[at + 1], &l->hubs[at],
	    (l->n - at) * sizeof(struct bk_hub_info *));
	l->hubs[at] = h;
	l->n++;
	l->changed = true;
}

static void
on_hub(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct fetch f = *(struct fetch *)arg;
	struct bk_hub_info info;

	free(arg);
	f.list->fetches--;
	if (f.list->freed) {
		if (f.list->fetches == 0)
			destroy(f.list);
		return;
	}
	/* Ignore a hub whose node has disappeared or is invalid. */
	if (status == BK_OK &&
	    bk_hub_info_decode(reply->data, &info) == BK_OK &&
	    strcmp(info.id, f.id) == 0 &&
	    bk_hub_list_find(f.list, f.id) == NULL)
		add(f.list, &info);
	report_if_idle(f.list, BK_OK);
}

static void
fetch_hub(struct bk_hub_list *l, const char *id)
{
	struct fetch *f = malloc(sizeof(*f));
	char path[BK_PATH_MAX + 1];

	if (f == NULL)
		return;
	f->list = l;
	(void)strlcpy(f->id, id, sizeof(f->id));
	(void)bk_hub_path(l->tree, id, path);
	l->fetches++;
	bk_meta_get(l->tree->meta, path, BK_NO_WATCH, on_hub, f);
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

static void
update_list(struct bk_hub_list *l, const struct bk_meta_reply *reply)
{
	size_t kept = 0;

	for (size_t i = 0; i < l->n; i++) {
		if (listed(reply, l->hubs[i]->id)) {
			l->hubs[kept++] = l->hubs[i];
		} else {
			free(l->hubs[i]);
			l->changed = true;
		}
	}
	l->n = kept;
	for (size_t i = 0; i < reply->nchildren; i++)
		if (bk_hub_id_valid(reply->children[i]) &&
		    bk_hub_list_find(l, reply->children[i]) == NULL)
			fetch_hub(l, reply->children[i]);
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
		update_list(l, reply);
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

void
bk_hub_list_free(struct bk_hub_list *l)
{
	if (l == NULL)
		return;
	bk_children_free(l->names);
	l->freed = true;
	if (l->fetches == 0)
		destroy(l);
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
