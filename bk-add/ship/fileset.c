/*
 * fileset.c - decides which files are shipped, and starts their shippers.
 *
 * A matching file whose log exists is a source. Any other file is a source
 * unless a shipper recognizes it as a rotated version of its own file. A shipper
 * knows those only once it has found its stored position, so the decision waits
 * for the shippers that it may depend on.
 */
#include "bk-add/ship/fileset.h"

#include "base/backoff.h"
#include "base/clock.h"
#include "base/log.h"
#include "bk-add/conf/log_name.h"
#include "bk-add/ship/pattern.h"
#include "bk-add/source/names.h"

#include <bsd/string.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

/* The most logs that are being opened at a time. More would only queue up in
 * the metadata store, and time out. */
#define STARTING_MAX 16
/* How long a new file with a name like that of a source is left alone, so that
 * a rotation by copying can complete. */
#define COPY_DELAY BK_SECOND
/* How long a decision is postponed while a source is being rotated. */
#define ROTATION_DELAY (50 * BK_MS)
/* Bounds of the pause after which -F starts a failed shipper again. */
#define RETRY_MIN (10 * BK_SECOND)
#define RETRY_MAX (3600 * BK_SECOND)

struct file {
	char *path;
	const char *base; /* The last component of `path`. */
	char log[BK_NAME_MAX + 1];
	enum {
		UNDECIDED,
		IGNORED, /* Another source covers this file. */
		DUE,     /* The file is a source, and its shipper must start. */
		SHIPPING,
		FINISHED,
	} state;
	struct shipper *shipper;
	struct stat st; /* The inode is 0 if the file was never seen. */
	/* The numbers of the first and the last scan that found the file. */
	uint64_t first_scan, last_scan;
	bool had_log; /* True if the log existed before this shipper. */
	/* The source whose shipper the decision about this file waits for. */
	const struct file *awaited;
	int64_t not_before; /* Monotonic time of the next decision or start. */
	int64_t pause;      /* The last pause before a retry, or 0. */
	int status;         /* The exit status of the last shipper. */
	TAILQ_ENTRY(file) link;
};

struct fileset {
	struct shipping *all;
	struct pattern *pattern;  /* NULL without --match. */
	TAILQ_HEAD(, file) files; /* In the order of their discovery. */
	void *by_path, *logs;     /* Trees for tsearch(3). */
	uint64_t scan;            /* The number of scans so far. */
	bool started, stopping;
	int status; /* The exit status of a failure that concerns no shipper. */
};

static int
compare_paths(const void *a, const void *b)
{
	return (strcmp(((const struct file *)a)->path,
	    ((const struct file *)b)->path));
}

static int
compare_names(const void *a, const void *b)
{
	return (strcmp(a, b));
}

static struct file *
find_file(const struct fileset *set, const char *path)
{
	struct file key = {.path = (char *)path};
	struct file **found = tfind(&key, &set->by_path, compare_paths);

	return (found != NULL ? *found : NULL);
}

static bool
log_exists(const struct fileset *set, const char *name)
{
	return (tfind(name, &set->logs, compare_names) != NULL);
}

int
fileset_note_log(struct fileset *set, const char *name)
{
	char *copy;

	if (log_exists(set, name))
		return (0);
	if ((copy = strdup(name)) != NULL &&
	    tsearch(copy, &set->logs, compare_names) != NULL)
		return (0);
	free(copy);
	return (-1);
}

static void
name_log(const struct fileset *set, const char *path,
    char name[BK_NAME_MAX + 1])
{
	/* options_parse() has checked the format. */
	if (set->pattern != NULL)
		(void)log_name_expand(set->all->o->name_format,
		    pattern_variable_part(set->pattern, path), name);
	else
		(void)strlcpy(name, set->all->o->target, BK_NAME_MAX + 1);
}

static struct file *
add_file(struct fileset *set, const char *path)
{
	struct file *f = calloc(1, sizeof(*f));

	if (f == NULL || (f->path = strdup(path)) == NULL ||
	    tsearch(f, &set->by_path, compare_paths) == NULL) {
		set->status = bk_runtime_fail(BK_ENOMEM, "%s", path);
		free(f != NULL ? f->path : NULL);
		free(f);
		return (NULL);
	}
	f->base = basename(f->path);
	f->first_scan = set->scan;
	name_log(set, path, f->log);
	TAILQ_INSERT_TAIL(&set->files, f, link);
	return (f);
}

static void
open_file(struct fileset *set, struct file *f)
{
	if (f->shipper == NULL)
		f->shipper = shipper_new(set->all, f->path, f->log);
}

static void
close_file(struct file *f)
{
	shipper_free(f->shipper);
	f->shipper = NULL;
}

static void
remove_file(struct fileset *set, struct file *f)
{
	struct file *other;

	TAILQ_REMOVE(&set->files, f, link);
	TAILQ_FOREACH(other, &set->files, link)
		if (other->awaited == f)
			other->awaited = NULL;
	(void)tdelete(f, &set->by_path, compare_paths);
	close_file(f);
	free(f->path);
	free(f);
}

/* The functions below tell sources from rotated files. */

static bool
is_source(const struct file *f)
{
	return (f->state >= DUE);
}

/* Return whether the name of `f` could be that of a rotated `source`. */
static bool
is_named_after(const struct file *f, const struct file *source)
{
	size_t len = (size_t)(f->base - f->path);

	return (f != source && (size_t)(source->base - source->path) == len &&
	    memcmp(f->path, source->path, len) == 0 &&
	    names_relation(f->base, source->base) != RELATION_NONE);
}

/* Return whether the source has yet to reach `state`. */
static bool
is_before(const struct file *source, enum shipper_state state)
{
	return (source->state == DUE ||
	    (source->state == SHIPPING &&
		shipper_state(source->shipper) < state));
}

/* Return whether the decision about `f` must wait for `source`. Only a similar
 * name justifies waiting for a shipper that cannot get its log. */
static bool
must_await(const struct file *f, const struct file *source)
{
	return ((source->had_log && is_before(source, SHIPPER_WAITING)) ||
	    (is_before(source, SHIPPER_RUNNING) && is_named_after(f, source)));
}

/* Ask the sources with a similar name first. Any other source can own `f` only
 * if it has an earlier history, and is not waited for. */
static enum ownership
find_owner(const struct fileset *set, const struct file *f)
{
	enum ownership result = OWNS_NOT, answer;
	const struct file *source;
	struct file_info info;

	TAILQ_FOREACH(source, &set->files, link) {
		if (!is_source(source) || source->shipper == NULL ||
		    !is_named_after(f, source))
			continue;
		answer = shipper_owns(source->shipper, f->path);
		/* A rotator may rename a file, copy it and then delete it. */
		if (answer == OWNS ||
		    file_info_get(AT_FDCWD, f->path, 0, false, &info) == -1)
			return (OWNS);
		if ((answer == OWNS_UNDECIDED && source->state == SHIPPING) ||
		    (info.ctime > info.mtime &&
			llabs(bk_wall_ms() * BK_MS - info.ctime) < COPY_DELAY))
			result = OWNS_UNDECIDED;
	}
	TAILQ_FOREACH(source, &set->files, link)
		if (is_source(source) && source->shipper != NULL &&
		    (source->had_log || source->first_scan < f->first_scan) &&
		    !is_named_after(f, source) &&
		    shipper_owns(source->shipper, f->path) == OWNS)
			return (OWNS);
	return (result);
}

static bool
is_link(const char *path)
{
	struct stat st;

	return (lstat(path, &st) == 0 && S_ISLNK(st.st_mode));
}

/* Return whether `f` is a symbolic link to another matching file. */
static bool
is_alias(const struct fileset *set, const struct file *f)
{
	const struct file *other;

	TAILQ_FOREACH(other, &set->files, link)
		if (other != f && other->st.st_ino == f->st.st_ino &&
		    other->st.st_dev == f->st.st_dev && is_link(f->path) &&
		    !is_link(other->path))
			return (true);
	return (false);
}

/* Add `path` as the source of the file `rotated`, and return it, if the names fit
 * and its log exists. Otherwise return NULL. */
static struct file *
try_absent_source(struct fileset *set, const char *path, const char *rotated)
{
	char name[BK_NAME_MAX + 1];
	struct file *source;

	if (!pattern_fits_name(set->pattern, basename(path)) ||
	    names_relation(rotated, basename(path)) == RELATION_NONE ||
	    find_file(set, path) != NULL)
		return (NULL);
	name_log(set, path, name);
	if (!log_exists(set, name) || (source = add_file(set, path)) == NULL)
		return (NULL);
	source->had_log = true;
	source->state = DUE;
	return (source);
}

/* A source has no file between its rotation and the next line, or after it was
 * compressed in place. Look for such a source of the file `rotated`: its name is
 * that name without the suffix of a compressor, and perhaps without a part between
 * separators. Add it, with the first `dir_len` bytes of `dir` as its directory,
 * and return it. Return NULL if there is none. */
static struct file *
add_absent_source(struct fileset *set, const char *dir, size_t dir_len,
    const char *rotated)
{
	size_t len = names_plain_length(rotated);
	char path[PATH_MAX];
	struct file *source = NULL;

	if (dir_len >= PATH_MAX)
		return (NULL);
	(void)snprintf(path, sizeof(path), "%.*s%.*s", (int)dir_len, dir,
	    (int)len, rotated);
	if (rotated[len] != '\0')
		source = try_absent_source(set, path, rotated);
	for (size_t from = 1; from < len && source == NULL; from++)
		for (size_t to = len; to > from && source == NULL &&
		     strchr("._-", rotated[from]) != NULL;
		     to--) {
			if (to < len && rotated[to] != '.')
				continue;
			(void)snprintf(path, sizeof(path), "%.*s%.*s%.*s",
			    (int)dir_len, dir, (int)from, rotated,
			    (int)(len - to), rotated + to);
			source = try_absent_source(set, path, rotated);
		}
	return (source);
}

/* Add the absent sources of the directory `dir`. Their rotated files need not
 * match the pattern. */
static void
add_absent_sources(void *arg, const char *dir, const struct directory *d)
{
	struct fileset *set = arg;
	const char *rotated = set->all->o->rotated;
	char below[PATH_MAX];
	glob_t g = {0};

	for (size_t i = 0; i < d->n; i++)
		(void)add_absent_source(set, dir, strlen(dir),
		    d->entries[i].name);
	if (rotated == NULL)
		return;
	(void)snprintf(below, sizeof(below), "%s/*", rotated);
	(void)glob(rotated, GLOB_NOSORT, NULL, &g);
	(void)glob(below, GLOB_NOSORT | GLOB_APPEND, NULL, &g);
	for (size_t i = 0; i < g.gl_pathc; i++)
		(void)add_absent_source(set, dir, strlen(dir),
		    basename(g.gl_pathv[i]));
	globfree(&g);
}

static void
decide(struct fileset *set, struct file *f)
{
	const struct file *other;
	enum ownership owner;

	if (f->awaited != NULL && must_await(f, f->awaited))
		return;
	TAILQ_FOREACH(other, &set->files, link)
		if (must_await(f, other) ||
		    (other->state == UNDECIDED &&
			strlen(other->base) < strlen(f->base) &&
			is_named_after(f, other))) {
			f->awaited = other;
			return;
		}
	owner = is_alias(set, f) ? OWNS : find_owner(set, f);
	if (owner == OWNS_NOT) {
		f->awaited = add_absent_source(set, f->path,
		    (size_t)(f->base - f->path), f->base);
		f->state = f->awaited == NULL ? DUE : UNDECIDED;
		return;
	}
	if (owner == OWNS) {
		bk_log(BK_LOG_INFO, "%s: belongs to another matching file",
		    f->path);
		close_file(f);
		f->state = IGNORED;
	} else {
		f->not_before = bk_clock_now() + ROTATION_DELAY;
	}
	bk_timer_set(set->all->changed, 0);
}

/* The functions below keep the list of files up to date. */

static void
on_found(void *arg, const char *path, const struct stat *st)
{
	struct fileset *set = arg;
	struct file *f = find_file(set, path), *other;

	if (f != NULL && !is_source(f) && f->st.st_ino != st->st_ino &&
	    f->shipper == NULL) {
		remove_file(set, f);
		f = NULL;
	}
	if (f == NULL) {
		if ((f = add_file(set, path)) == NULL)
			return;
		TAILQ_FOREACH(other, &set->files, link)
			if (is_named_after(f, other))
				break;
		/* Open a probable source at once, before it can be rotated. */
		if (other == NULL)
			open_file(set, f);
		else if (set->scan > 1)
			f->not_before = bk_clock_now() + COPY_DELAY;
	} else if (f->state == FINISHED &&
	    (f->st.st_ino != st->st_ino || f->st.st_mode != st->st_mode ||
		f->st.st_uid != st->st_uid || f->st.st_gid != st->st_gid)) {
		f->not_before = 0;
	}
	f->st = *st;
	f->last_scan = set->scan;
}

static void
scan(void *arg)
{
	struct fileset *set = arg;

	if (set->stopping || (set->scan > 0 && !set->all->o->follow))
		return;
	set->scan++;
	if (!pattern_scan(set->pattern, on_found) && !set->all->o->follow)
		set->status = EX_NOINPUT;
	if (set->all->changed != NULL)
		bk_timer_set(set->all->changed, 0);
}

/* The functions below start and finish the shippers. */

static bool
is_endless(const struct fileset *set)
{
	return (set->pattern != NULL && set->all->o->follow && !set->stopping);
}

static void
finish(struct file *f, int status)
{
	f->state = FINISHED;
	f->status = status;
	f->pause =
	    status == EX_OK ? 0 : bk_backoff(&f->pause, RETRY_MIN, RETRY_MAX);
	f->not_before = bk_clock_now() + MAX(f->pause, COPY_DELAY);
}

static void
start(struct fileset *set, struct file *f)
{
	open_file(set, f);
	if (f->shipper == NULL || fileset_note_log(set, f->log) == -1) {
		finish(f, bk_runtime_fail(BK_ENOMEM, "%s", f->path));
		return;
	}
	f->state = SHIPPING;
	shipper_start(f->shipper, f->status == EX_OK);
}

/* Take the steps that depend on no other file. This may free `f`. */
static void
update(struct fileset *set, struct file *f, int64_t now)
{
	if (f->state == SHIPPING && shipper_state(f->shipper) == SHIPPER_ENDED)
		finish(f, shipper_finish(f->shipper));
	if (f->state == FINISHED && is_endless(set) && now >= f->not_before) {
		close_file(f);
		f->state = UNDECIDED;
	}
	if (!is_source(f) && f->shipper == NULL && f->last_scan != set->scan) {
		remove_file(set, f);
	} else if (f->state == UNDECIDED && log_exists(set, f->log)) {
		f->had_log = true;
		f->state = DUE;
	}
}

bool
fileset_advance(struct fileset *set)
{
	int64_t now = bk_clock_now(), due = BK_FOREVER;
	size_t starting = 0;
	bool busy = is_endless(set);
	struct file *f, *next;

	if (!set->started && set->pattern != NULL)
		pattern_each_directory(set->pattern, add_absent_sources, set);
	set->started = true;
	TAILQ_FOREACH_SAFE(f, &set->files, link, next)
		update(set, f, now);
	TAILQ_FOREACH(f, &set->files, link) {
		starting +=
		    f->state == SHIPPING && is_before(f, SHIPPER_WAITING);
		if (f->not_before > now &&
		    (is_endless(set) || f->state == UNDECIDED))
			due = MIN(due, f->not_before);
	}
	if (due != BK_FOREVER)
		bk_timer_set(set->all->changed, due - now);
	TAILQ_FOREACH(f, &set->files, link) {
		bool may_start = !set->stopping && starting < STARTING_MAX;

		if (may_start && f->state == UNDECIDED && now >= f->not_before)
			decide(set, f);
		if (may_start && f->state == DUE) {
			start(set, f);
			starting++;
		}
		busy |= f->state == SHIPPING ||
		    (f->state == UNDECIDED && f->not_before > now &&
			!set->stopping);
	}
	return (busy);
}

void
fileset_stop(struct fileset *set)
{
	set->stopping = true;
}

void
fileset_store_failed(struct fileset *set, enum bk_status status)
{
	struct file *f;

	set->stopping = true;
	set->status = bk_status_exit(status);
	TAILQ_FOREACH(f, &set->files, link)
		if (f->state == SHIPPING)
			shipper_store_failed(f->shipper, status);
}

int
fileset_finish(struct fileset *set)
{
	const struct options *o = set->all->o;
	int status = EX_OK;
	struct file *f;

	if (TAILQ_EMPTY(&set->files) && !o->follow && set->status == EX_OK) {
		bk_log(BK_LOG_ERROR, "%s: no file matches this pattern",
		    o->resume);
		return (EX_NOINPUT);
	}
	TAILQ_FOREACH(f, &set->files, link) {
		if (f->state == SHIPPING)
			finish(f, shipper_finish(f->shipper));
		else if (f->state != FINISHED && f->state != IGNORED &&
		    !o->follow)
			f->status = EX_TEMPFAIL;
		/* A failure takes precedence over a loss of lines. */
		if (status <= EXIT_FAILURE)
			status = MAX(status, f->status);
	}
	return (status > EXIT_FAILURE ? status : MAX(status, set->status));
}

struct fileset *
fileset_new(struct shipping *all)
{
	struct fileset *set = calloc(1, sizeof(*set));
	struct file *f;

	if (set == NULL)
		return (NULL);
	set->all = all;
	TAILQ_INIT(&set->files);
	if (all->o->match != NULL) {
		set->pattern =
		    pattern_new(all->watch, all->o->match, scan, set);
		if (set->pattern != NULL) {
			scan(set);
			if (TAILQ_EMPTY(&set->files) && all->o->follow)
				bk_log(BK_LOG_WARNING,
				    "%s: no file matches this pattern yet; "
				    "waiting for one",
				    all->o->match);
			return (set);
		}
	} else if ((f = add_file(set, all->o->resume)) != NULL) {
		f->state = DUE;
		open_file(set, f);
		return (set);
	}
	free(set);
	return (NULL);
}

void
fileset_free(struct fileset *set)
{
	if (set == NULL)
		return;
	while (!TAILQ_EMPTY(&set->files))
		remove_file(set, TAILQ_FIRST(&set->files));
	tdestroy(set->logs, free);
	pattern_free(set->pattern);
	free(set);
}
