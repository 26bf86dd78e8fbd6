/* layout.c - recognizes a bookie's directories by the files in them. */
#include "bk-bookied/cluster/identity/layout.h"

#include "base/file/dir.h"
#include "base/file/path.h"
#include "base/log/log.h"
#include "bk-bookied/cluster/identity/cookie_paths.h"
#include "bk-bookied/cluster/identity/cookiefile.h"
#include "bk-bookied/conf/paths.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/jobs/verify.h"
#include "bk-bookied/journal/segment.h"

#include <bsd/string.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static bool
has_segments(const char *dir)
{
	DIR *d = opendir(dir);
	bool found = false;
	const char *name;
	uint64_t epoch;

	if (d == NULL)
		return (false);
	while (!found && bk_dir_next(d, &name) == 1)
		found = segment_is_name(name, &epoch);
	(void)closedir(d);
	return (found);
}

static struct verify
verifier_of(const struct paths *p)
{
	return ((struct verify){.data = p->data_current,
	    .ndata = p->ndata,
	    .journal = p->journal_current,
	    .njournal = p->njournal});
}

/* Return a data directory that holds segments which the bookie would not read. */
static const char *
find_unread_journal(const struct paths *p)
{
	for (size_t i = 0; i < p->ndata; i++)
		if (!paths_is_journal(p, p->data[i]) &&
		    has_segments(p->data_current[i]))
			return (p->data_current[i]);
	return (NULL);
}

static bool
has_moved(const struct paths *p)
{
	struct cookiefile f;
	bool has = cookiefile_read(p->data[0], &f) == BK_OK && f.exists &&
	    cookie_paths_compare(&f.cookie, p) == PATHS_MOVED;

	cookiefile_fini(&f);
	return (has);
}

bool
layout_is_split_off(const struct paths *p, const char *dir)
{
	struct verify v = verifier_of(p);
	struct manifest_file f = {0};
	char current[PATH_MAX], name[FILENAME_SIZE];
	bool has_one = false, has_all = true;
	struct manifest *m;

	if (paths_is_data(p, dir) || !has_moved(p) ||
	    find_unread_journal(p) != NULL ||
	    disk_path(current, dir, "current") == -1 ||
	    paths_has_file(current, FILENAME_COOKIE) ||
	    verify_open(&v, &m) != BK_OK)
		return (false);
	while (has_all && manifest_next(m, &f)) {
		if (f.kind != MANIFEST_SEGMENT || f.is_damaged)
			continue;
		verify_name(&f, name);
		has_one = has_one || paths_has_file(current, name);
		has_all = verify_file(&v, &f) == BK_OK;
	}
	manifest_close(m);
	return (has_one && has_all);
}

enum bk_status
layout_check_original(const struct paths *p, const struct bk_cookie *stored)
{
	char dir[PATH_MAX];
	struct cookiefile f;
	bool is_copy;

	if (!cookie_paths_data(stored, 0, dir) || paths_is_data(p, dir))
		return (BK_OK);
	is_copy = cookiefile_read(dir, &f) == BK_OK && f.exists && f.has_data &&
	    bk_cookie_same_owner(&f.cookie, stored);
	cookiefile_fini(&f);
	if (!is_copy)
		return (BK_OK);
	bk_log(BK_LOG_ERROR,
	    "%s: may be a copy, because bookie %s last ran in %s, which still "
	    "has its files; use that directory, or first start the bookie in "
	    "the new one",
	    p->data[0], stored->bookie_id, dir);
	return (BK_ECONFIG);
}

/* Check that at most one of the directories has a file of this name. */
static enum bk_status
check_once(char *const *dirs, size_t n, const char *name)
{
	const char *first = NULL;

	for (size_t i = 0; n > 1 && i < n; i++) {
		if (!paths_has_file(dirs[i], name))
			continue;
		if (first != NULL && strcmp(first, dirs[i]) != 0) {
			bk_log(BK_LOG_ERROR,
			    "%s exists in both %s and %s; check for a copied or "
			    "repeated directory",
			    name, first, dirs[i]);
			return (BK_ECONFIG);
		}
		first = dirs[i];
	}
	return (BK_OK);
}

static enum bk_status
refuse_repeated(const char *dir, const char *earlier)
{
	bk_log(BK_LOG_ERROR,
	    "%s: the same directory as %s; give each data directory once", dir,
	    earlier);
	return (BK_ECONFIG);
}

/* An existing cookie may repeat a path, so that is allowed unless the directories
 * have moved. */
static enum bk_status
check_repeated(const struct paths *p, bool is_moved)
{
	for (size_t i = 0; i < p->ndata; i++)
		for (size_t j = 0; j < i; j++)
			if ((is_moved || strcmp(p->data[i], p->data[j]) != 0) &&
			    bk_same_path(p->data_current[i],
				p->data_current[j]))
				return (
				    refuse_repeated(p->data[i], p->data[j]));
	return (BK_OK);
}

enum bk_status
layout_check_distinct(const struct paths *p, bool is_moved)
{
	enum bk_status status = check_repeated(p, is_moved);

	return (status != BK_OK ?
		status :
		check_once(p->data_current, p->ndata, FILENAME_MANIFEST));
}

enum bk_status
layout_check_together(const struct paths *p)
{
	enum bk_status status = layout_check_distinct(p, false);
	struct cookiefile first = {0}, f;
	const char *first_dir = NULL;

	for (size_t i = 0; status == BK_OK && i < p->ndata + p->njournal; i++) {
		const char *dir = paths_dir(p, i);

		if (cookiefile_read(dir, &f) != BK_OK || !f.exists)
			continue;
		if (first_dir == NULL) {
			first = f;
			first_dir = dir;
			continue;
		}
		if (!bk_cookie_same_owner(&f.cookie, &first.cookie)) {
			bk_log(BK_LOG_ERROR,
			    "%s: belongs to another bookie or cluster than %s; "
			    "check --data and --journal",
			    dir, first_dir);
			status = BK_ECONFIG;
		}
		cookiefile_fini(&f);
	}
	cookiefile_fini(&first);
	return (status);
}

/* Set `store` to the path that a local cluster's metadata store has if `dir` is
 * one of its bookies. A link in the last component of `dir` is not followed. */
static bool
store_beside(const char *dir, char store[PATH_MAX])
{
	char copy[PATH_MAX];

	(void)strlcpy(copy, dir, sizeof(copy));
	return (disk_path(store, dirname(copy), "store") == 0 &&
	    paths_has_file(store, "data.mdb"));
}

enum bk_status
layout_check_unshared(const struct paths *p, const struct bk_cookie *c)
{
	char before[PATH_MAX], current[PATH_MAX], ours[PATH_MAX];
	char theirs[PATH_MAX];

	if (!p->is_local || !cookie_paths_data(c, 0, before) ||
	    disk_path(current, before, "current") == -1 ||
	    !bk_same_path(current, p->data_current[0]) ||
	    !store_beside(p->data[0], ours) ||
	    !bk_same_path(ours, paths_store_dir(p)) ||
	    !store_beside(before, theirs) || bk_same_path(ours, theirs))
		return (BK_OK);
	bk_log(BK_LOG_ERROR,
	    "%s: the same directory as %s, which belongs to the cluster in %s; "
	    "replace the link with a copy of the directory",
	    p->data[0], before, theirs);
	return (BK_ECONFIG);
}

static enum bk_status
check_listed(const struct paths *p, struct verify *v, struct manifest *m)
{
	enum bk_status status = BK_OK;
	struct manifest_file f = {0};
	char name[FILENAME_SIZE];

	while (status == BK_OK && manifest_next(m, &f)) {
		bool is_log = f.kind == MANIFEST_LOG;

		verify_name(&f, name);
		if (is_log || !f.is_damaged)
			status = verify_file(v, &f);
		if (status == BK_OK &&
		    check_once(is_log ? p->data_current : p->journal_current,
			is_log ? p->ndata : p->njournal, name) != BK_OK)
			return (BK_EEXIST);
	}
	return (status);
}

/* Directories have no manifest before the bookie's first start, or if they are
 * older than that file. Only the presence of a journal can be checked then. */
static enum bk_status
check_unlisted(const struct paths *p, struct verify *v)
{
	bool has_data = false;
	struct cookiefile f;

	for (size_t i = 0; i < p->ndata; i++) {
		has_data |=
		    cookiefile_read(p->data[i], &f) != BK_OK || f.has_data;
		cookiefile_fini(&f);
	}
	for (size_t i = 0; i < p->njournal; i++)
		if (has_segments(p->journal_current[i]) &&
		    find_unread_journal(p) == NULL)
			return (BK_OK);
	(void)snprintf(v->why, sizeof(v->why), "%.256s: the journal is missing",
	    p->journal_current[0]);
	return (has_data ? BK_EDAMAGE : BK_OK);
}

enum bk_status
layout_check_files(const struct paths *p, const struct bk_cookie *c)
{
	struct verify v = verifier_of(p);
	struct manifest *m;
	enum bk_status status = verify_open(&v, &m);

	if (status == BK_OK)
		status =
		    m != NULL ? check_listed(p, &v, m) : check_unlisted(p, &v);
	manifest_close(m);
	if (status == BK_EDAMAGE)
		bk_log(BK_LOG_ERROR,
		    "%s; the directories are incomplete or do not belong "
		    "together; bookie %s last ran with %s; correct the paths or "
		    "finish the move, or if the file is lost, run 'bk-ledger "
		    "bookie --accept-damage %s'",
		    v.why, c->bookie_id, cookie_paths_text(c), c->bookie_id);
	else if (status != BK_OK && status != BK_EEXIST)
		bk_log(BK_LOG_ERROR, "%s", v.why);
	return (
	    status == BK_EDAMAGE || status == BK_EEXIST ? BK_ECONFIG : status);
}
