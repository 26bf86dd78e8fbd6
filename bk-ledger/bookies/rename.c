/*
 * rename.c - changes the id of a bookie in the metadata store.
 *
 * The steps are:
 *
 * - Check that no ledger needs an earlier bookie with the new id. The renamed
 *   bookie would report that the earlier bookie's entries do not exist.
 * - Write a rename record that maps the old id to the new id.
 * - Create a cookie for the new id and delete the old cookie, so that the
 *   bookie can no longer start under its old id.
 * - Replace the id in every ledger. The writer of an open ledger sees this as
 *   an ordinary ensemble change.
 *
 * A run that finds the rename record resumes an interrupted rename.
 */
#include "bk-ledger/bookies/rename.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "meta/bookie/renamed.h"
#include "meta/ledger/all_ledgers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

struct renaming {
	struct bk_runtime *runtime;
	const char *old, *new;
	bool is_dry;
	int64_t ledger_id; /* The ledger that is being changed, or -1. */
	int corrupt_code;  /* The exit status for a ledger that was left out. */
};

/* Store a copy of the old cookie under the new id. */
static enum bk_status
copy_cookie(struct renaming *r, struct bk_bytes cookie)
{
	struct bk_cookie c;
	enum bk_status status = bk_cookie_decode(cookie, &c);
	struct bk_buf b;

	if (status != BK_OK)
		return (status);
	free(c.bookie_id);
	c.bookie_id = xstrdup(r->new);
	bk_buf_init(&b);
	xcheck(bk_cookie_encode(&c, &b));
	status =
	    bk_cookie_create(&r->runtime->tree, r->new, bk_buf_content(&b));
	bk_buf_fini(&b);
	bk_cookie_fini(&c);
	return (status);
}

/* Store the record that maps the old bookie id to the new id, unless an
 * interrupted rename has already done so (`resumed`). Then create the cookie
 * for the new id and delete the old cookie. */
static enum bk_status
move_cookie(struct renaming *r, struct bk_bytes cookie, bool resumed)
{
	const struct bk_tree *tree = &r->runtime->tree;
	enum bk_status status =
	    resumed ? BK_OK : bk_renamed_create(tree, r->old, r->new);

	if (status == BK_OK)
		status = copy_cookie(r, cookie);
	if (status == BK_EEXIST && !resumed) {
		(void)bk_renamed_remove(tree, r->old);
		return (BK_EEXIST);
	}
	if (status != BK_OK && status != BK_EEXIST)
		return (status);
	return (bk_cookie_remove(tree, r->old));
}

static bool
is_renamed_to(const struct renaming *r, const char *old, const char *new)
{
	struct bk_node node;
	bool is = bk_renamed_read(&r->runtime->tree, old, &node) == BK_OK &&
	    bk_bytes_equal(node.data, bk_text_bytes(new));

	bk_node_fini(&node);
	return (is);
}

static enum bk_status
check_ledger(void *arg, struct bk_visit *v)
{
	struct renaming *r = arg;

	if (v->status != BK_OK ||
	    !bk_ledger_meta_needs_bookie(&v->meta, r->new))
		return (BK_OK);
	r->ledger_id = v->id;
	return (BK_EEXIST);
}

/* Return BK_EEXIST and set r->ledger_id if a ledger needs another bookie with the new
 * id. After an interrupted rename in either direction, both ids mean this bookie. */
static enum bk_status
check_unused(struct renaming *r)
{
	if (is_renamed_to(r, r->old, r->new) ||
	    is_renamed_to(r, r->new, r->old))
		return (BK_OK);
	return (bk_all_ledgers_visit(&r->runtime->tree, check_ledger, r));
}

/* Move the bookie's cookie to the new id. Return BK_EEXIST if that id is in use
 * or the bookie was already renamed to a different id. */
static enum bk_status
change_identity(struct renaming *r)
{
	struct bk_node node;
	enum bk_status status =
	    bk_renamed_read(&r->runtime->tree, r->old, &node);
	bool resumed =
	    status == BK_OK && bk_bytes_equal(node.data, bk_text_bytes(r->new));

	bk_node_fini(&node);
	if (!resumed && status != BK_ENONODE)
		return (status == BK_OK ? BK_EEXIST : status);
	status = bk_cookie_read(&r->runtime->tree, r->old, &node);
	if (status == BK_OK)
		status = move_cookie(r, node.data, resumed);
	else if (status == BK_ENONODE && resumed)
		status = BK_OK;
	bk_node_fini(&node);
	return (status);
}

/* Replace the old id with the new id in every ensemble of a ledger. */
static enum bk_update
replace_id(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct renaming *r = arg;
	enum bk_update what = BK_UPDATE_DONE;
	size_t i;
	int p;

	for (i = 0; i < m->nfragments; i++) {
		for (p = 0; p < m->ensemble_size; p++) {
			if (strcmp(m->fragments[i].bookies[p], r->old) != 0)
				continue;
			*status = BK_ENOMEM;
			if (bk_ledger_meta_replace(m, i, p, r->new) != 0)
				return (BK_UPDATE_STOP);
			what = BK_UPDATE_WRITE;
		}
	}
	return (what);
}

static enum bk_status
change_ledger(void *arg, struct bk_visit *v)
{
	struct renaming *r = arg;
	enum bk_status status = v->status;

	r->ledger_id = v->id;
	if (status == BK_EBADMETA)
		r->corrupt_code =
		    bk_runtime_fail(status, "ledger %" PRId64, v->id);
	if (status != BK_OK || !bk_ledger_meta_has_bookie(&v->meta, r->old))
		return (BK_OK);
	if (r->is_dry)
		(void)printf("%" PRId64 "\n", v->id);
	else
		status = bk_ledger_update(&r->runtime->tree, v->id, replace_id,
		    r, &v->meta, &v->version);
	return (status == BK_ENOLEDGER ? BK_OK : status);
}

static int
change_ledgers(struct renaming *r)
{
	enum bk_status status =
	    bk_all_ledgers_visit(&r->runtime->tree, change_ledger, r);

	return (status == BK_OK ?
		r->corrupt_code :
		bk_runtime_fail(status, "ledger %" PRId64, r->ledger_id));
}

int
rename_bookie(struct bk_runtime *s, const char *old, const char *new, bool dry)
{
	struct renaming r = {s, old, new, dry, -1, EX_OK};
	const char *const ids[] = {old, new};
	enum bk_status status;

	for (int i = 0; i < 2 && !dry; i++) {
		if (bk_registry_find(s->registry, ids[i]) == NULL)
			continue;
		bk_log(BK_LOG_ERROR,
		    "bookie %s: running; stop it before renaming", ids[i]);
		return (EX_NOPERM);
	}
	if (dry)
		return (change_ledgers(&r));
	if ((status = check_unused(&r)) == BK_OK)
		status = change_identity(&r);
	if (status == BK_EEXIST && r.ledger_id >= 0)
		bk_log(BK_LOG_ERROR,
		    "bookie %s: cannot rename it to %s: that id is in use by "
		    "ledger %" PRId64 "; choose another id, or first run "
		    "'bk-ledger bookie --retire --wait %s'",
		    old, new, r.ledger_id, new);
	else if (status == BK_EEXIST)
		bk_log(BK_LOG_ERROR,
		    "bookie %s: cannot rename it to %s: that id is in "
		    "use, or the bookie was already renamed to another id",
		    old, new);
	else if (status != BK_OK)
		return (bk_runtime_fail(status, "bookie %s", old));
	return (status == BK_OK ? change_ledgers(&r) : EX_CANTCREAT);
}
