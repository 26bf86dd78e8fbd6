/*
 * adddir.c - implements --add-dir, which adds a data directory to the cookies
 * in all directories and in the metadata store.
 *
 * The command accepts cookies both with and without the new directory, so
 * running it again completes an interrupted run.
 */
#include "bk-bookied/offline/offline.h"

#include "base/file/path.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/cluster/identity/cookie_paths.h"
#include "bk-bookied/cluster/identity/cookiefile.h"
#include "bk-bookied/cluster/identity/layout.h"
#include "bk-bookied/conf/options.h"
#include "bk-bookied/offline/locks.h"
#include "bk-bookied/offline/offline_meta.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

struct adding {
	const char *dir;
	const struct paths *paths;
	bool journals_too;    /* The journal shares the data directories. */
	struct bk_cookie old; /* The cookie without the new directory. */
	struct bk_cookie new;
};

/* Return a copy of a cookie's list of data directories with dir appended. */
static char *
append_dir(const char *list, const char *dir)
{
	const char *rest = strchr(list, '\t');
	char *text;

	if (rest == NULL)
		return (NULL);
	xasprintf(&text, "%ld\t%s\t%s", strtol(list, NULL, 10) + 1, rest + 1,
	    dir);
	return (text);
}

/* Return whether `c` lists the new directory after the configured ones. */
static bool
lists_new_dir(const struct adding *a, const struct bk_cookie *c)
{
	char last[PATH_MAX];

	return (cookie_paths_count(c) == a->paths->ndata + 1 &&
	    cookie_paths_data(c, a->paths->ndata, last) &&
	    bk_same_path(last, a->dir));
}

static int
refuse(const char *what, const char *why, int status)
{
	bk_log(BK_LOG_ERROR, "%s: %s", what, why);
	return (status);
}

/*
 * Find a cookie that does not list the new directory yet, and store it in
 * a->old. Fail if every cookie already lists the directory.
 */
static int
find_old(struct adding *a)
{
	struct cookiefile f;

	for (size_t i = 0;
	     !paths_is_data(a->paths, a->dir) && i < a->paths->ndata; i++) {
		if (cookiefile_read(a->paths->data[i], &f) != BK_OK)
			return (refuse(a->paths->data[i],
			    "cannot read the cookie in current/VERSION",
			    EX_CONFIG));
		if (!f.exists)
			return (refuse(a->paths->data[i],
			    "not a bookie directory (current/VERSION is "
			    "missing)",
			    EX_CONFIG));
		if (!lists_new_dir(a, &f.cookie)) {
			a->old = f.cookie;
			return (EX_OK);
		}
		cookiefile_fini(&f);
	}
	return (refuse(a->dir, "already a data directory of this bookie",
	    EX_CANTCREAT));
}

/* The new cookie has the configured paths, which may differ from the old ones. */
static void
make_new(struct adding *a)
{
	struct bk_cookie now = {0};

	cookie_paths_set(&now, a->paths);
	a->new.bookie_id = a->old.bookie_id;
	a->new.instance_id = a->old.instance_id;

	a->new.ledger_dirs = append_dir(now.ledger_dirs, a->dir);
	xasprintf(&a->new.journal_dirs, a->journals_too ? "%s,%s" : "%s",
	    now.journal_dirs, a->dir);
	bk_cookie_fini(&now);
}

static bool
is_old_or_new(const struct adding *a, const struct bk_cookie *c)
{
	return (bk_cookie_same_owner(c, &a->old) &&
	    (cookie_paths_count(c) == a->paths->ndata || lists_new_dir(a, c)));
}

static int
check_file(const struct adding *a, const char *dir, bool is_added)
{
	struct cookiefile f;
	int status = EX_OK;

	if (cookiefile_read(dir, &f) != BK_OK)
		return (refuse(dir, "cannot read the cookie in current/VERSION",
		    EX_CONFIG));
	if (f.exists ? !is_old_or_new(a, &f.cookie) :
		       !is_added && !layout_is_split_off(a->paths, dir))
		status = refuse(dir,
		    "the cookie is missing, belongs to another bookie or lists "
		    "another number of data directories",
		    EX_CONFIG);
	else if (is_added && f.has_data)
		status =
		    refuse(dir, "the directory is not empty", EX_CANTCREAT);
	cookiefile_fini(&f);
	return (status);
}

static int
check_files(const struct adding *a)
{
	const struct paths *p = a->paths;
	int status = check_file(a, a->dir, true);

	for (size_t i = 0; status == EX_OK && i < p->ndata; i++)
		status = check_file(a, p->data[i], false);
	for (size_t i = 0; status == EX_OK && i < p->njournal; i++)
		status = check_file(a, p->journal[i], false);
	if (status == EX_OK &&
	    cookie_paths_compare(&a->old, p) == PATHS_MOVED &&
	    (layout_check_distinct(p, true) != BK_OK ||
		layout_check_files(p, &a->old) != BK_OK))
		status = EX_CONFIG;
	return (status);
}

static int
write_file(const char *dir, struct bk_bytes text)
{
	if (cookiefile_write(dir, text) == 0)
		return (EX_OK);
	return (refuse(dir, strerror(errno), EX_CANTCREAT));
}

/* Write the new directory's cookie before the cookies that refer to it. */
static int
write_files(const struct adding *a, struct bk_bytes text)
{
	const struct paths *p = a->paths;
	int status = write_file(a->dir, text);

	for (size_t i = 0; status == EX_OK && i < p->njournal; i++)
		status = write_file(p->journal[i], text);
	for (size_t i = 0; status == EX_OK && i < p->ndata; i++)
		status = write_file(p->data[i], text);
	return (status);
}

static int
write_all(const struct adding *a, struct offline_meta *m)
{
	struct bk_buf b;
	struct bk_bytes text;
	int status;

	bk_buf_init(&b);
	xcheck(bk_cookie_encode(&a->new, &b));
	text = (struct bk_bytes){bk_buf_head(&b), bk_buf_len(&b)};
	/* Update the metadata store first and the data directories last. If the
	 * command is interrupted, a data directory then still has the old
	 * cookie, which find_old() needs to complete the change in a second
	 * run. */
	status = offline_meta_set_cookie(m, a->old.bookie_id, text);
	if (status == EX_OK)
		status = write_files(a, text);
	bk_buf_fini(&b);
	return (status);
}

static int
check_stored(const struct adding *a, struct offline_meta *m)
{
	struct bk_cookie stored;
	int status = offline_meta_cookie(m, a->old.bookie_id, &stored);

	if (status == EX_NOINPUT)
		bk_log(BK_LOG_ERROR,
		    "cannot add the directory: bookie %s has no cookie in the "
		    "metadata store; check that --cluster is right and that "
		    "the bookie was not retired",
		    a->old.bookie_id);
	if (status != EX_OK)
		return (status);
	if (!is_old_or_new(a, &stored))
		status = refuse(a->old.bookie_id,
		    "cannot add the directory: the bookie's cookie in the "
		    "metadata store does not match its directories; give the "
		    "same --data and --journal options that the bookie runs "
		    "with",
		    EX_CONFIG);
	else
		status =
		    bk_status_exit(layout_check_original(a->paths, &stored));
	bk_cookie_fini(&stored);
	return (status);
}

static int
add(struct adding *a, const struct options *o)
{
	struct offline_meta m;
	int status;

	make_new(a);
	status = check_files(a);
	if (status != EX_OK || o->dry_run)
		return (status);
	status = offline_meta_open(&m, a->paths, o);
	if (status == EX_OK)
		status = check_stored(a, &m);
	if (status == EX_OK)
		status = write_all(a, &m);
	offline_meta_close(&m);
	return (status);
}

int
adddir_run(const struct options *o, const struct paths *p)
{
	struct adding a = {.dir = o->add_dir,
	    .paths = p,
	    .journals_too = o->journal.n == 0};
	struct offline_locks locks;
	int status = offline_lock(p, &locks);

	if (status != EX_OK)
		return (status);
	status = find_old(&a);
	if (status == EX_OK) {
		status = add(&a, o);
		free(a.new.ledger_dirs);
		free(a.new.journal_dirs);
		bk_cookie_fini(&a.old);
	}
	offline_unlock(&locks);
	return (status);
}
