/*
 * cookie.c - validates cookies at startup, and creates those of a new bookie.
 *
 * A new bookie first writes its cookie to the file VERSION in every directory,
 * and then to the metadata store. A crash in between leaves directories that
 * contain only VERSION, and such a bookie still counts as new.
 *
 * A bookie that was renamed (see meta/bookie/renamed.h) finds its old id in its
 * directories and replaces it.
 */
#include "bk-bookied/cluster/identity/cookie.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/cluster/history/generation.h"
#include "bk-bookied/cluster/history/history.h"
#include "bk-bookied/cluster/identity/cookie_paths.h"
#include "bk-bookied/cluster/identity/cookiefile.h"
#include "bk-bookied/cluster/identity/layout.h"
#include "bk-bookied/conf/paths.h"
#include "meta/bookie/renamed.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

struct check {
	const struct bk_tree *tree;
	const struct cookie_subject *subject;
	struct bk_cookie expected;
	bool stored; /* The metadata store has this bookie's cookie. */
	size_t ndirs;
	size_t nwith;        /* Number of directories with a cookie. */
	const char *without; /* One directory that has no cookie, or NULL. */
	const char *problem; /* What is wrong with that directory. */
	const char *data;    /* A directory that holds data, or NULL. */
	/* The greatest difference between a cookie's paths and the configured ones,
	 * and the last cookie that differs that much. */
	enum paths_change change;
	struct bk_cookie former;
};

/* Return directory number i, counting the journal directories first. */
static const char *
dir_at(const struct cookie_subject *s, size_t i)
{
	const struct paths *p = s->paths;

	return (i < p->njournal ? p->journal[i] : p->data[i - p->njournal]);
}

static void
build_expected(struct check *k)
{
	const struct cookie_subject *s = k->subject;

	k->expected.layout_version = 5;
	k->expected.bookie_id = xstrdup(s->bookie_id);
	if (s->instance_id != NULL)
		k->expected.instance_id = xstrdup(s->instance_id);
	cookie_paths_set(&k->expected, s->paths);
}

static bool
matches(const struct check *k, const struct bk_cookie *c)
{
	return (bk_cookie_same_owner(c, &k->expected) &&
	    cookie_paths_count(c) == k->subject->paths->ndata);
}

/* Compare the paths of a matching cookie. This may take over the contents of
 * `c`, which the caller must still free. */
static void
note_paths(struct check *k, struct bk_cookie *c)
{
	enum paths_change change = cookie_paths_compare(c, k->subject->paths);

	if (change < k->change)
		return;
	k->change = change;
	bk_cookie_fini(&k->former);
	k->former = *c;
	*c = (struct bk_cookie){0};
}

static const char *
or_none(const char *text)
{
	return (text != NULL ? text : "none");
}

/* Return a directory whose cookie names this bookie, or NULL. */
static const char *
find_own_dir(const struct check *k)
{
	const char *own = NULL;
	struct cookiefile f;

	for (size_t i = 0; own == NULL && i < k->ndirs; i++) {
		const char *dir = dir_at(k->subject, i);

		if (cookiefile_read(dir, &f) == BK_OK && f.exists &&
		    bk_cookie_same_owner(&f.cookie, &k->expected))
			own = dir;
		cookiefile_fini(&f);
	}
	return (own);
}

/* Suggest --id only if none of the directories has the bookie's current id. */
static void
report_other_bookie(const struct check *k, const char *where, const char *owner)
{
	const char *own = find_own_dir(k);

	if (own != NULL)
		bk_log(BK_LOG_ERROR,
		    "%s: belongs to bookie %s, but this bookie's id is %s, and "
		    "%s has that id; check the paths and the mounts",
		    where, owner, k->expected.bookie_id, own);
	else
		bk_log(BK_LOG_ERROR,
		    "%s: belongs to bookie %s, but this bookie's id is %s; "
		    "if its address has changed, start it with --id %s",
		    where, owner, k->expected.bookie_id, owner);
}

/* Log why cookie `c` does not match: it names another cluster, another bookie
 * or another number of data directories. */
static enum bk_status
mismatch(const struct check *k, const char *where, const struct bk_cookie *c)
{
	const struct bk_cookie *expected = &k->expected;

	if (strcmp(or_none(c->instance_id), or_none(expected->instance_id)) !=
	    0)
		bk_log(BK_LOG_ERROR,
		    "%s: belongs to another cluster (found instance %s, "
		    "expected %s)",
		    where, or_none(c->instance_id),
		    or_none(expected->instance_id));
	else if (strcmp(c->bookie_id, expected->bookie_id) != 0)
		report_other_bookie(k, where, c->bookie_id);
	else
		bk_log(BK_LOG_ERROR,
		    "%s: the cookie does not match the configured "
		    "directories (found %zu data directories, expected %zu); "
		    "it lists %s",
		    where, k->subject->paths->ndata, cookie_paths_count(c),
		    cookie_paths_text(c));
	return (BK_ECONFIG);
}

/* Return whether this bookie's id used to be `before`, according to the
 * metadata store. */
static bool
was_renamed(const struct check *k, const char *before)
{
	struct bk_node now;
	bool is = bk_renamed_read(k->tree, before, &now) == BK_OK &&
	    bk_bytes_equal(now.data, bk_text_bytes(k->subject->bookie_id));

	bk_node_fini(&now);
	return (is);
}

static enum bk_status
write_file(const char *dir, const struct bk_cookie *c)
{
	enum bk_status status = BK_OK;
	struct bk_buf b;

	bk_buf_init(&b);
	xcheck(bk_cookie_encode(c, &b));
	if (cookiefile_write(dir,
		(struct bk_bytes){bk_buf_head(&b), bk_buf_len(&b)}) == -1) {
		status = errno == ENOSPC ? BK_ENOSPACE : BK_ESYS;
		bk_log(BK_LOG_ERROR, "%s: %s", dir, strerror(errno));
	}
	bk_buf_fini(&b);
	return (status);
}

/* Handle a directory whose cookie does not match. Rewrite the cookie if the
 * bookie was renamed, and otherwise report the mismatch. */
static enum bk_status
handle_mismatch(const struct check *k, const char *dir,
    const struct bk_cookie *c)
{
	struct bk_cookie renamed = *c;
	enum bk_status status;
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/current/VERSION", dir);
	renamed.bookie_id = k->expected.bookie_id;
	if (!matches(k, &renamed) || !was_renamed(k, c->bookie_id))
		return (mismatch(k, path, c));
	bk_log(BK_LOG_INFO,
	    "%s: bookie %s was renamed to %s; updating the cookie", dir,
	    c->bookie_id, k->expected.bookie_id);
	status =
	    generation_rename(k->tree, c->bookie_id, k->expected.bookie_id);
	if (status == BK_OK)
		status = history_rename(k->tree, c->bookie_id,
		    k->expected.bookie_id);
	return (status == BK_OK ? write_file(dir, &renamed) : status);
}

static enum bk_status
check_file(struct check *k, const char *dir)
{
	const struct paths *p = k->subject->paths;
	struct cookiefile f;
	enum bk_status status = cookiefile_read(dir, &f);
	bool is_invalid = status == BK_ECONFIG;

	if (is_invalid)
		status = BK_OK;
	else if (status != BK_OK)
		bk_log(BK_LOG_ERROR, "%s: %s", dir, strerror(errno));
	else if (f.exists && !matches(k, &f.cookie))
		status = handle_mismatch(k, dir, &f.cookie);
	if (status == BK_OK && f.exists && dir == p->data[0])
		status = layout_check_unshared(p, &f.cookie);
	if (f.exists)
		note_paths(k, &f.cookie);
	if (f.exists || (f.has_data && layout_is_split_off(p, dir)))
		k->nwith++;
	else if (k->without == NULL) {
		k->without = dir;
		k->problem = is_invalid ?
		    "not a valid cookie" :
		    f.has_data ?
		    "the cookie is missing" :
		    "the cookie is missing, and the directory has no data";
	}
	if ((f.has_data || is_invalid) && k->data == NULL)
		k->data = dir;
	cookiefile_fini(&f);
	return (status);
}

/* Check this bookie's cookie in the metadata store, if there is one. */
static enum bk_status
check_stored(struct check *k)
{
	const char *id = k->subject->bookie_id;
	char where[320];
	struct bk_cookie stored;
	struct bk_node node;
	enum bk_status status = bk_cookie_read(k->tree, id, &node);

	if (status == BK_OK) {
		k->stored = true;
		status = bk_cookie_decode(node.data, &stored);
		if (status == BK_OK) {
			(void)snprintf(where, sizeof(where),
			    "cookie of bookie %s in the metadata store", id);
			if (!matches(k, &stored))
				status = mismatch(k, where, &stored);
			note_paths(k, &stored);
			bk_cookie_fini(&stored);
		} else
			bk_log(BK_LOG_ERROR,
			    "cannot decode the cookie of bookie %s in "
			    "the metadata store: %s",
			    id, bk_status_text(status));
	} else if (status == BK_ENONODE)
		status = BK_OK;
	else
		bk_log(BK_LOG_ERROR,
		    "cannot access the cookie of bookie %s in the "
		    "metadata store: %s",
		    id, bk_status_text(status));
	bk_node_fini(&node);
	return (status);
}

/* An earlier bookie with the same id may have been renamed. Remove the record
 * of that rename from the metadata store. */
static enum bk_status
forget_renamed(struct check *k)
{
	enum bk_status status =
	    bk_renamed_remove(k->tree, k->subject->bookie_id);

	if (status == BK_OK || status == BK_ENONODE)
		return (BK_OK);
	bk_log(BK_LOG_ERROR,
	    "bookie %s: cannot clear old rename records for this id from the "
	    "metadata store: %s",
	    k->subject->bookie_id, bk_status_text(status));
	return (status);
}

static enum bk_status
create_stored(struct check *k, struct bk_bytes text)
{
	const char *id = k->subject->bookie_id;
	enum bk_status status = bk_cookie_create(k->tree, id, text);

	if (status == BK_EEXIST)
		bk_log(BK_LOG_ERROR,
		    "bookie %s: another process created a bookie with "
		    "this id at the same time",
		    id);
	else if (status != BK_OK)
		bk_log(BK_LOG_ERROR,
		    "cannot access the cookie of bookie %s in the "
		    "metadata store: %s",
		    id, bk_status_text(status));
	return (status == BK_EEXIST ? BK_ECONFIG : status);
}

/* Write the cookie to every directory, and then to the metadata store. */
static enum bk_status
write_cookies(struct check *k)
{
	enum bk_status status = BK_OK;
	struct bk_buf b = {0};

	for (size_t i = 0; status == BK_OK && i < k->ndirs; i++)
		status = write_file(dir_at(k->subject, i), &k->expected);
	if (status == BK_OK && !k->stored) {
		xcheck(bk_cookie_encode(&k->expected, &b));
		status = create_stored(k, bk_buf_content(&b));
	}
	bk_buf_fini(&b);
	return (status);
}

static enum bk_status
create_cookies(struct check *k)
{
	enum bk_status status = forget_renamed(k);

	/* Without a generation record, the bookie looks for the ledgers of an
	 * earlier bookie with this id; see limbo_search.h. */
	if (status == BK_OK)
		status = generation_set_aside(k->tree, k->subject->bookie_id);
	if (status == BK_OK)
		status = write_cookies(k);
	if (status == BK_OK)
		bk_log(BK_LOG_INFO, "initialized new bookie %s",
		    k->subject->bookie_id);
	return (status);
}

/* Check that no cookie is missing. The caller has already verified the cookies
 * that exist. If the bookie is new, create its cookies. */
static enum bk_status
check_complete(struct check *k, const char **lost)
{
	const char *id = k->subject->bookie_id;
	bool is_known;

	if (k->nwith == k->ndirs && k->stored) {
		if (!k->subject->must_be_new)
			return (BK_OK);
		bk_log(BK_LOG_ERROR, "bookie %s already exists", id);
		return (BK_EEXIST);
	}
	if (!k->stored && k->data == NULL)
		return (create_cookies(k));
	if (k->subject->accepts_damage && (k->stored || k->nwith > 0)) {
		*lost = k->without != NULL ? k->without : k->data;
		return (BK_OK);
	}
	/* A retired bookie can return, with what its other disks still hold. */
	is_known = k->stored ||
	    (k->nwith > 0 && bk_bookie_has_run(k->tree, id) == BK_OK);
	if (k->without != NULL && is_known && k->change == PATHS_MOVED)
		bk_log(BK_LOG_ERROR,
		    "%s/current/VERSION: %s, but bookie %s is not new, and last "
		    "ran with %s; check that the disk is mounted and that the files "
		    "were moved to %s/current; if they are lost, run 'bk-ledger "
		    "bookie --accept-damage %s'",
		    k->without, k->problem, id, cookie_paths_text(&k->former),
		    k->without, id);
	else if (k->without != NULL && is_known)
		bk_log(BK_LOG_ERROR,
		    "%s/current/VERSION: %s, but bookie %s is not new; check "
		    "that the disk is mounted; if it was replaced or is damaged, "
		    "run 'bk-ledger bookie --accept-damage %s'",
		    k->without, k->problem, id, id);
	else if (k->nwith == 0)
		bk_log(BK_LOG_ERROR,
		    "%s: the directory is not empty and has no bookie "
		    "cookie; use an empty directory",
		    k->data);
	else
		bk_log(BK_LOG_ERROR,
		    "bookie %s has data, but no cookie in the metadata "
		    "store: the bookie was retired, or the metadata is from a "
		    "backup; run this command once with --accept-damage to keep "
		    "the data, or with --wipe to delete it",
		    id);
	return (BK_ECONFIG);
}

static void
check_init(struct check *k, const struct bk_tree *tree,
    const struct cookie_subject *subject)
{
	*k = (struct check){
	    .tree = tree,
	    .subject = subject,
	    .ndirs = subject->paths->njournal + subject->paths->ndata,
	};
	build_expected(k);
}

static void
check_fini(struct check *k)
{
	bk_cookie_fini(&k->expected);
	bk_cookie_fini(&k->former);
}

/* If the operator accepts damage, the ledger storage handles missing files. */
static enum bk_status
check_move(const struct check *k)
{
	const struct cookie_subject *s = k->subject;
	enum bk_status status = s->accepts_damage ?
	    BK_OK :
	    layout_check_files(s->paths, &k->former);

	if (status == BK_OK)
		bk_log(BK_LOG_INFO,
		    "bookie %s: its directories have changed; it last ran with %s",
		    s->bookie_id, cookie_paths_text(&k->former));
	return (status);
}

enum bk_status
cookie_check(const struct bk_tree *tree, const struct cookie_subject *subject,
    struct cookie_findings *found)
{
	struct check k;
	enum bk_status status = BK_OK;

	check_init(&k, tree, subject);
	*found = (struct cookie_findings){0};
	for (size_t i = 0; status == BK_OK && i < k.ndirs; i++)
		status = check_file(&k, dir_at(subject, i));
	if (status == BK_OK)
		status = check_stored(&k);
	if (status == BK_OK)
		status = layout_check_distinct(subject->paths,
		    k.change == PATHS_MOVED);
	if (status == BK_OK)
		status = check_complete(&k, &found->lost_dir);
	if (status == BK_OK && k.change == PATHS_MOVED)
		status = check_move(&k);
	found->has_old_paths = k.change != PATHS_SAME;
	check_fini(&k);
	return (status);
}

enum bk_status
cookie_restore(const struct bk_tree *tree, const struct cookie_subject *subject)
{
	struct check k;
	enum bk_status status;

	check_init(&k, tree, subject);
	status = check_stored(&k);
	if (status == BK_OK)
		status = write_cookies(&k);
	check_fini(&k);
	return (status);
}

/* The journal directories come first, because one that has no cookie yet is
 * accepted only while the data directory's cookie has the old paths. */
void
cookie_update_paths(const struct bk_tree *tree,
    const struct cookie_subject *subject)
{
	struct check k;
	struct bk_buf b = {0};
	enum bk_status status = BK_OK;

	check_init(&k, tree, subject);
	xcheck(bk_cookie_encode(&k.expected, &b));
	for (size_t i = 0; status == BK_OK && i < k.ndirs; i++)
		if (cookiefile_write(dir_at(subject, i), bk_buf_content(&b)) ==
		    -1)
			status = errno == ENOSPC ? BK_ENOSPACE : BK_ESYS;
	if (status == BK_OK)
		status =
		    bk_cookie_set(tree, subject->bookie_id, bk_buf_content(&b));
	if (status != BK_OK && status != BK_ECANCELED)
		bk_log(BK_LOG_WARNING,
		    "bookie %s: cannot record the new paths of its directories in "
		    "its cookies: %s; the next start tries again",
		    subject->bookie_id, bk_status_text(status));
	bk_buf_fini(&b);
	check_fini(&k);
}
