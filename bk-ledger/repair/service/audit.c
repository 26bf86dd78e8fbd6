/*
 * audit.c - scans all ledger metadata for lost bookies.
 *
 * An audit syncs with the metadata store, lists the writable, read-only and
 * retiring bookies, and then reads up to WINDOW ledgers at a time.
 */
#include "bk-ledger/repair/service/audit.h"

#include "base/array.h"
#include "base/xalloc.h"
#include "meta/bookie/admin_cmd.h"
#include "meta/ledger/all_ledgers.h"
#include "meta/ledger/tree.h"
#include "meta/underrep/underrep.h"

#include <stdlib.h>
#include <string.h>

#define WINDOW 64

struct audit {
	const struct bk_tree *tree;
	const struct audit_options *options;
	struct bk_node writable, readonly, retiring;
	int64_t *ledgers;
	struct audit_result *result;
};

static bool
has_child(const struct bk_node *node, const char *id)
{
	return (bk_is_among(id, node->children, node->nchildren));
}

static bool
is_lost(const struct audit *a, const char *id)
{
	if (a->options->only != NULL)
		return (strcmp(a->options->only, id) == 0);
	return (has_child(&a->retiring, id) ||
	    (!has_child(&a->writable, id) && !has_child(&a->readonly, id) &&
		!outages_may_return(a->options->outages, id)));
}

/* List the ledger's lost bookies in *lost, which the caller frees. */
static void
find_lost(const struct audit *a, const struct bk_ledger_meta *m,
    const char ***lost, size_t *n)
{
	for (size_t f = 0; f < m->nfragments; f++) {
		if (!bk_fragment_needed(m, f))
			continue;
		for (int i = 0; i < m->ensemble_size; i++) {
			const char *id = m->fragments[f].bookies[i];

			if (!is_lost(a, id) || bk_is_among(id, *lost, *n))
				continue;
			XARRAY_GROW(*lost, *n);
			(*lost)[(*n)++] = id;
		}
	}
}

static enum bk_status
mark_if_needed(struct audit *a, int64_t id, const struct bk_ledger_meta *m)
{
	const char **lost = NULL;
	size_t n = 0;
	enum bk_status status = BK_OK;

	find_lost(a, m, &lost, &n);
	if (n > 0) {
		status =
		    bk_underrep_mark(a->tree, id, lost, n, a->options->now_ms);
		/* A corrupt or oversized mark counts too, and is left for the
		 * operator to inspect. */
		if (status == BK_EBADMETA || status == BK_ETOOBIG)
			status = BK_OK;
		a->result->marked += status == BK_OK;
	}
	free(lost);
	return (status);
}

static enum bk_status
scan_ledger(void *arg, size_t i)
{
	struct audit *a = arg;
	int64_t id = a->ledgers[i];
	struct bk_ledger_meta m;
	enum bk_status status =
	    bk_ledger_read(a->tree, id, BK_NO_WATCH, &m, NULL);

	a->result->ledgers += status != BK_ENOLEDGER;
	if (status == BK_EBADMETA && a->options->unreadable != NULL)
		a->options->unreadable(a->options->arg, id);
	if (status == BK_OK)
		status = mark_if_needed(a, id, &m);
	bk_ledger_meta_fini(&m);
	return (
	    status == BK_ENOLEDGER || status == BK_EBADMETA ? BK_OK : status);
}

static enum bk_status
list_bookies(struct audit *a)
{
	struct bk_meta *meta = a->tree->meta;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_tree_path(a->tree, path, "/available");
	if ((status = bk_node_sync(meta, a->tree->root)) != BK_OK ||
	    (status = bk_node_children(meta, path, BK_NO_WATCH,
		 &a->writable)) != BK_OK)
		return (status);
	bk_tree_path(a->tree, path, "/available/readonly");
	status = bk_node_children(meta, path, BK_NO_WATCH, &a->readonly);
	if (status != BK_OK && status != BK_ENONODE)
		return (status);
	return (bk_retiring_list(a->tree, &a->retiring));
}

enum bk_status
audit_run(struct bk_client *c, const struct audit_options *options,
    struct audit_result *result)
{
	struct audit a = {.tree = c->tree,
	    .options = options,
	    .result = result};
	enum bk_status status;
	size_t n;

	*result = (struct audit_result){0};
	if ((status = list_bookies(&a)) == BK_OK &&
	    (status = bk_all_ledgers(c->tree, &a.ledgers, &n)) == BK_OK)
		status = bk_fiber_each(c->env, n, WINDOW, scan_ledger, &a);
	free(a.ledgers);
	bk_node_fini(&a.writable);
	bk_node_fini(&a.readonly);
	bk_node_fini(&a.retiring);
	return (status);
}
