/*
 * pattern.c - expands a pattern one component at a time. Each directory is
 * watched before it is read, so that no new file can be missed.
 *
 * Each selection has its own struct pattern, and the public functions take the first of
 * the list. Named files are treated as the only matches of a pattern for their directory.
 */
#include "bk-add/bk-ship/files/pattern.h"

#include "base/file/access_error.h"
#include "base/file/path.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/files/exclude.h"
#include "bk-add/bk-ship/files/unseen.h"

#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/param.h>

/* The pause between two scans is at least SCAN_PAUSE, and PAUSE_FACTOR times as long
 * as the last scan. */
#define SCAN_PAUSE (100 * BK_MS)
#define PAUSE_FACTOR 4
/* How often the symbolic links that lead to no file are checked. */
#define LINK_POLL BK_SECOND

struct paths {
	char **all;
	size_t n;
};

struct pattern {
	const struct options *o;
	const struct selection *selection;
	struct pattern *next;
	/* For each named file, or else for the pattern, whether it has had a file. */
	bool *is_used;
	struct watch *watch;
	struct watcher watcher;
	char *text;        /* The pattern, without repeated slashes. */
	char *split;       /* The storage of `components`. */
	char **components; /* The first is empty if the pattern is absolute. */
	/* The number of components, and of those before the first wildcard or
	 * the last component. */
	size_t n, nfixed;
	/* The index of the first watched directory that can hold matching files. */
	size_t last_level;
	int64_t next_scan; /* The earliest monotonic time of the next scan. */
	/* The matching paths that lead to no file. inotify does not report when the
	 * target of such a link appears. */
	struct paths dangling;
	/* The numbers of errors in the current scan and in the previous one. */
	size_t nerrors, nreported;
	/* The path and the errno of the last error. */
	char error_path[PATH_MAX];
	int error;
	bool has_event, has_directory;
	struct unseen unseen;
	void (*changed)(void *arg);
	pattern_missed_cb *missed;
	void *arg;
};

static void
paths_clear(struct paths *paths)
{
	while (paths->n > 0)
		free(paths->all[--paths->n]);
	free(paths->all);
	paths->all = NULL;
}

static void
paths_add(struct paths *paths, const char *path)
{
	XARRAY_GROW(paths->all, paths->n);
	paths->all[paths->n] = xstrdup(path);
	paths->n++;
}

/* The functions below find the selection that a path belongs to. */

static int
by_name(const void *name, const void *member)
{
	return (strcmp(name, *(const char *const *)member));
}

/* Return the index in p->is_used of the operand that selects `path`, or -1. */
static ptrdiff_t
find_operand(const struct pattern *p, const char *path)
{
	const struct selection *s = p->selection;
	const char **name;

	if (s->directory == NULL)
		return (fnmatch(p->text, path, FNM_PATHNAME | FNM_PERIOD) == 0 ?
			0 :
			-1);
	if (strncmp(path, s->directory, strlen(s->directory)) != 0)
		return (-1);
	name = bsearch(path + strlen(s->directory), s->names, s->nnames,
	    sizeof(*s->names), by_name);
	return (name != NULL ? name - s->names : -1);
}

/* Return the first pattern that selects `path`, or else the first for its directory. */
static const struct pattern *
owner_of(const struct pattern *first, const char *path)
{
	const struct pattern *owner = NULL;
	char directory[PATH_MAX], own[PATH_MAX];

	if (first->next == NULL)
		return (first);
	for (const struct pattern *p = first; p != NULL; p = p->next)
		if (find_operand(p, path) != -1)
			return (p);
	(void)snprintf(directory, sizeof(directory), "%.*s",
	    (int)(bk_base_name(path) - path), path);
	for (const struct pattern *p = first; p != NULL && owner == NULL;
	     p = p->next) {
		(void)snprintf(own, sizeof(own), "%.*s",
		    (int)(bk_base_name(p->text) - p->text), p->text);
		if (fnmatch(own, directory, FNM_PATHNAME | FNM_PERIOD) == 0)
			owner = p;
	}
	return (owner != NULL ? owner : first);
}

static void
report_error(struct pattern *p, const char *path, const char *what, int error)
{
	(void)snprintf(p->error_path, sizeof(p->error_path), "%s", path);
	p->error = error;
	if (++p->nerrors > p->nreported)
		bk_log(BK_LOG_WARNING, "%s: %s: %s", path, what,
		    bk_access_error(path, error));
}

/* The functions below decide when to scan. */

/* Pass an event to the set of unseen files, and report such a file if it leaves. */
static void
track_unseen(struct pattern *p, const char *name, uint32_t mask)
{
	char path[PATH_MAX + NAME_MAX];

	if (!p->o->follow || (mask != IN_CREATE && RB_EMPTY(&p->unseen)))
		return;
	(void)snprintf(path, sizeof(path), "%s%s",
	    p->n > 1 ? p->watcher.event_directory->path : "", name);
	if (find_operand(p, path) != -1 && !exclude_names(p->o->ship, path) &&
	    unseen_note(&p->unseen, path, mask))
		p->missed(p->arg, path, mask == IN_MOVED_FROM);
}

static bool
concerns(void *arg, const char *name, uint32_t mask)
{
	struct pattern *p = arg;

	if (name == NULL)
		return (true);
	track_unseen(p, name, mask);
	for (size_t i = 0; (mask & IN_MODIFY) == 0 && i < p->n; i++)
		if (fnmatch(p->components[i], name,
			p->selection->directory == NULL ? FNM_PERIOD : 0) == 0)
			return (p->has_event = true);
	return (false);
}

/* Even with inotify, only polling shows that the top directory was renamed. */
static void
schedule_poll(struct pattern *p)
{
	watch_poll(p->watch, &p->watcher, p->watcher.ndirectories == 0);
	if (p->dangling.n > 0)
		watch_schedule(p->watch, &p->watcher,
		    bk_clock_now() + LINK_POLL);
}

static void
wake(void *arg)
{
	struct pattern *p = arg;
	struct file_info info;

	if (bk_clock_now() < p->next_scan) {
		watch_schedule(p->watch, &p->watcher, p->next_scan);
		return;
	}
	for (size_t i = 0; i < p->watcher.ndirectories; i++)
		p->has_event |=
		    !directory_is_current(p->watcher.directories[i]);
	for (size_t i = 0; i < p->dangling.n; i++)
		p->has_event |=
		    fs_stat(p->dangling.all[i], FS_FILE, &info) == 0;
	if (p->has_event || p->watcher.ndirectories == 0)
		p->changed(p->arg);
	else
		schedule_poll(p);
}

static void
watch_directory(void *arg, const char *path, int error)
{
	struct pattern *p = arg;
	struct watcher *w = &p->watcher;
	struct directory *d;

	/* The scan for files reports a directory that is unreadable. */
	if (error != 0)
		return;
	XARRAY_GROW(w->directories, w->ndirectories);
	d = directory_acquire(p->watch, path);
	w->directories[w->ndirectories++] = d;
	(void)directory_list(p->watch, d);
}

/* Watch the directories that match the first `depth` components. Return their
 * number. */
static size_t
watch_level(struct pattern *p, size_t depth)
{
	size_t len = (size_t)(p->components[depth] - p->split);
	char *prefix = depth == 0 ? xstrdup(".") : xstrndup(p->text, len);

	p->last_level = p->watcher.ndirectories;
	/* The prefix ends with a slash, so it matches only directories. */
	if (prefix != NULL)
		fs_glob(prefix, watch_directory, p);
	free(prefix);
	return (p->watcher.ndirectories - p->last_level);
}

/* Report the directories of the last level in which the component `name` cannot be
 * looked up. glob(3) reports only those that it must list. */
static void
check_access(struct pattern *p, const char *name)
{
	char path[2 * PATH_MAX];
	struct file_info info;

	for (size_t i = p->last_level; i < p->watcher.ndirectories; i++) {
		(void)snprintf(path, sizeof(path), "%s%s",
		    p->watcher.directories[i]->path, name);
		if (!exclude_names(p->o->ship, path) &&
		    fs_stat(path, FS_NOT_LINK, &info) == -1 && errno == EACCES)
			report_error(p, path, "cannot examine this file",
			    EACCES);
	}
}

static void
release(struct pattern *p, struct directory **directories, size_t n)
{
	while (n > 0)
		directory_release(p->watch, directories[--n]);
	free(directories);
}

/* Watch every directory in which a change can affect the result. If the pattern's
 * fixed part does not exist, watch the nearest directory above it. */
static void
watch_directories(struct pattern *p)
{
	struct watcher old = p->watcher;
	size_t top = *p->text == '/' ? 1 : 0, depth = p->nfixed;

	p->watcher.directories = NULL;
	p->watcher.ndirectories = 0;
	while (watch_level(p, depth) == 0 && depth > top)
		depth--;
	p->has_directory = depth == p->nfixed;
	while (++depth < p->n)
		if (watch_level(p, depth) > 0 &&
		    strpbrk(p->components[depth], "*?[") == NULL)
			check_access(p, p->components[depth]);
	watch_unsubscribe(p->watch, &p->watcher);
	watch_subscribe(p->watch, &p->watcher, "", 0);
	release(p, old.directories, old.ndirectories);
}

/* The functions below find the matching files. */

struct expansion {
	struct pattern *p;
	struct paths paths;
};

static void
on_match(void *arg, const char *path, int error)
{
	struct expansion *e = arg;

	if (error == 0 ? exclude_names(e->p->o->ship, path) :
			 exclude_names_directory(e->p->o->ship, path))
		bk_log(e->p->next_scan == 0 ? BK_LOG_INFO : BK_LOG_DEBUG,
		    "%s: left out by --exclude, unless a shipped file was rotated into it",
		    path);
	else if (error != 0)
		report_error(e->p, path,
		    "cannot look for matching files in this directory", error);
	else
		paths_add(&e->paths, path);
}

/* Account for a matching path for which fs_stat() has just failed. */
static void
skip_path(struct pattern *p, const char *path)
{
	int error = errno;

	if (error == EINVAL || error == ENOENT || error == ENOTDIR ||
	    error == ELOOP)
		bk_log(p->next_scan == 0 ? BK_LOG_INFO : BK_LOG_DEBUG,
		    "%s: not a regular file", path);
	else
		report_error(p, path, "cannot examine this file", error);
	if (error != EINVAL)
		paths_add(&p->dangling, path);
}

static int
by_length(const void *a, const void *b)
{
	const char *x = *(char *const *)a, *y = *(char *const *)b;

	if (strlen(x) != strlen(y))
		return (strlen(x) < strlen(y) ? -1 : 1);
	return (strcmp(x, y));
}

static void
expand(struct expansion *e)
{
	const struct selection *s = e->p->selection;
	char path[PATH_MAX + NAME_MAX];
	struct file_info info;

	if (s->directory == NULL)
		fs_glob(e->p->text, on_match, e);
	for (size_t i = 0; i < s->nnames; i++) {
		(void)snprintf(path, sizeof(path), "%s%s", s->directory,
		    s->names[i]);
		if (fs_stat(path, FS_NOT_LINK, &info) == 0 || errno != ENOENT)
			on_match(e, path, 0);
	}
}

static void
scan(struct pattern *p, pattern_found_cb *found)
{
	struct expansion e = {.p = p};
	int64_t began = bk_clock_now(), now;
	struct file_info info;

	p->has_event = false;
	p->nreported = p->nerrors;
	p->nerrors = 0;
	watch_directories(p);
	paths_clear(&p->dangling);
	expand(&e);
	if (e.paths.n > 0)
		qsort(e.paths.all, e.paths.n, sizeof(*e.paths.all), by_length);
	for (size_t i = 0; i < e.paths.n; i++) {
		const char *path = e.paths.all[i];
		bool is_link = fs_stat(path, FS_NOT_LINK, &info) != 0;

		if (is_link && fs_stat(path, FS_FILE, &info) != 0) {
			skip_path(p, path);
			continue;
		}
		unseen_remove(&p->unseen, path);
		found(p->arg, path, &info, is_link);
	}
	paths_clear(&e.paths);
	now = bk_clock_now();
	p->next_scan = now +
	    MAX(SCAN_PAUSE,
		p->next_scan != 0 ? PAUSE_FACTOR * (now - began) : 0);
	schedule_poll(p);
}

bool
pattern_scan(struct pattern *first, pattern_found_cb *found)
{
	for (struct pattern *p = first; p != NULL; p = p->next)
		scan(p, found);
	return (pattern_count_errors(first) == 0);
}

size_t
pattern_count_errors(const struct pattern *p)
{
	size_t n = 0;

	for (; p != NULL; p = p->next)
		n += p->nerrors;
	return (n);
}

const char *
pattern_error(const struct pattern *p, const char **path)
{
	while (p != NULL && p->nerrors == 0)
		p = p->next;
	if (p == NULL)
		return (NULL);
	*path = p->error_path;
	return (bk_access_error(p->error_path, p->error));
}

bool
pattern_has_directory(const struct pattern *p)
{
	while (p != NULL && p->has_directory)
		p = p->next;
	return (p == NULL);
}

void
pattern_each_directory(const struct pattern *p,
    void (*each)(void *arg, const char *prefix, struct directory *d), void *arg)
{
	for (; p != NULL; p = p->next)
		for (size_t i = p->last_level; i < p->watcher.ndirectories;
		     i++) {
			struct directory *d = p->watcher.directories[i];

			each(arg, p->n > 1 ? d->path : "", d);
		}
}

bool
pattern_accepts(const struct pattern *first, const char *path)
{
	const struct pattern *p = owner_of(first, path);

	return ((p->selection->directory != NULL ?
			find_operand(p, path) != -1 :
			fnmatch(p->components[p->n - 1], bk_base_name(path),
			    FNM_PERIOD) == 0) &&
	    !exclude_names(p->o->ship, path));
}

const struct selection *
pattern_selection(const struct pattern *first, const char *path)
{
	return (owner_of(first, path)->selection);
}

const char *
pattern_variable_part(const struct pattern *first, const char *path)
{
	const struct pattern *p = owner_of(first, path);
	const char *at = path + strlen(path);
	size_t left = p->n - p->nfixed;

	while (at > path && (at[-1] != '/' || --left > 0))
		at--;
	return (at);
}

/* The functions below find the operands that give no file. */

void
pattern_note_use(struct pattern *p, const char *path)
{
	ptrdiff_t i;

	for (; p != NULL; p = p->next)
		if ((i = find_operand(p, path)) != -1)
			p->is_used[i] = true;
}

/* The shell's expansion of a wildcard includes directories and dangling links, so these are
 * ignored beside a regular file, as a pattern ignores them. */
static void
each_unused_name(const struct pattern *p, pattern_unused_cb *each, void *arg)
{
	const struct selection *s = p->selection;
	bool has_file = false;
	char path[PATH_MAX + NAME_MAX];
	struct file_info info;

	for (size_t i = 0; i < s->nnames; i++)
		has_file = has_file || p->is_used[i];
	for (size_t i = 0; i < s->nnames; i++) {
		(void)snprintf(path, sizeof(path), "%s%s", s->directory,
		    s->names[i]);
		if (p->is_used[i] || exclude_names(p->o->ship, path) ||
		    fs_stat(path, FS_NOT_LINK, &info) == 0)
			continue;
		if (errno == ENOENT || errno == ENOTDIR)
			each(arg, path, strerror(errno));
		else if (errno == EINVAL && !has_file)
			each(arg, path,
			    "not a regular file; for the files of a directory, write 'DIR/*'");
	}
}

void
pattern_each_unused(const struct pattern *p, pattern_unused_cb *each, void *arg)
{
	bool has_several = p->next != NULL;

	for (; p != NULL; p = p->next)
		if (p->selection->directory != NULL)
			each_unused_name(p, each, arg);
		else if (has_several && !*p->is_used)
			each(arg, p->text, "no file matches this pattern");
}

static void
parse(struct pattern *p, const char *text)
{
	char *to, *rest, *component;

	to = p->text = xstrdup(text);
	for (; *text != '\0'; text++)
		if (text[0] != '/' || text[1] != '/')
			*to++ = *text;
	*to = '\0';
	rest = p->split = xstrdup(p->text);
	while ((component = strsep(&rest, "/")) != NULL) {
		XARRAY_GROW(p->components, p->n);
		if (p->nfixed == p->n && rest != NULL &&
		    strpbrk(component, "*?[") == NULL)
			p->nfixed++;
		p->components[p->n++] = component;
	}
}

struct pattern *
pattern_new(struct watch *w, const struct options *o,
    void (*changed)(void *arg), pattern_missed_cb *missed, void *arg)
{
	struct pattern *first = NULL, **last = &first, *p;

	for (const struct selection *s = o->ship->match; s != NULL;
	     s = s->next) {
		p = xmalloc(sizeof(*p));
		*p = (struct pattern){.o = o,
		    .selection = s,
		    .is_used = xcalloc(s->nnames + 1, sizeof(*p->is_used)),
		    .watch = w,
		    .watcher = {.concerns = concerns, .wake = wake, .arg = p},
		    .changed = changed,
		    .missed = missed,
		    .arg = arg};
		*last = p;
		last = &p->next;
		watch_add(w, &p->watcher);
		parse(p, s->pattern);
		/* The name of the directory may have escaped wildcards. */
		if (s->directory != NULL)
			p->nfixed = p->n - 1;
	}
	return (first);
}

void
pattern_free(struct pattern *p)
{
	for (struct pattern *next; p != NULL; p = next) {
		next = p->next;
		watch_remove(p->watch, &p->watcher);
		release(p, p->watcher.directories, p->watcher.ndirectories);
		paths_clear(&p->dangling);
		unseen_clear(&p->unseen);
		free(p->components);
		free(p->split);
		free(p->is_used);
		free(p->text);
		free(p);
	}
}
