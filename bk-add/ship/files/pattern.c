/*
 * pattern.c - expands a pattern one component at a time. Each directory is
 * watched before it is read, so that no new file can be missed.
 */
#include "bk-add/ship/files/pattern.h"

#include "base/array.h"
#include "base/file/access_error.h"
#include "base/log/log.h"
#include "bk-add/ship/files/unseen.h"
#include "bk-add/ship/source/names.h"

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
	struct watch *watch;
	struct watcher watcher;
	char *text;        /* The pattern, without repeated slashes. */
	char *cwd;         /* The working directory, or NULL. */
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
	void (*missed)(void *arg, char *path);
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

static int
paths_add(struct paths *paths, const char *path)
{
	if (BK_ARRAY_GROW(paths->all, paths->n) == -1 ||
	    (paths->all[paths->n] = strdup(path)) == NULL)
		return (-1);
	paths->n++;
	return (0);
}

/* The functions below apply --exclude. */

static const char *
skip_dots(const char *path)
{
	while (strncmp(path, "./", 2) == 0)
		path += 2;
	return (path);
}

/* Return whether `pattern` matches `path` or its last components. A pattern
 * that ends with a slash matches everything below such a directory. */
static bool
excludes(const char *pattern, const char *path)
{
	char directory[PATH_MAX];
	int flags = FNM_PATHNAME;

	if (*pattern != '\0' && pattern[strlen(pattern) - 1] == '/') {
		(void)snprintf(directory, sizeof(directory), "%s*", pattern);
		pattern = directory;
		flags |= FNM_LEADING_DIR;
	}
	for (const char *at = path; *at != '\0'; at++)
		if ((at == path || at[-1] == '/') &&
		    fnmatch(pattern, at, flags) == 0)
			return (true);
	return (false);
}

static bool
is_named_by_exclude(const struct pattern *p, const char *path)
{
	char absolute[2 * PATH_MAX];

	(void)snprintf(absolute, sizeof(absolute), "%s/%s",
	    p->cwd != NULL && strcmp(p->cwd, "/") != 0 ? p->cwd : "",
	    skip_dots(path));
	for (size_t i = 0; i < p->o->input->nexcluded; i++) {
		const char *pattern = skip_dots(p->o->input->excluded[i]);

		if (excludes(pattern,
			*pattern == '/' && *path != '/' ? absolute : path))
			return (true);
	}
	return (false);
}

/* Return whether `path` is a rotated version of an excluded file, whose name lacks the
 * bytes from `from` to `to` and the suffix of a compressor. */
static bool
has_excluded_original(const struct pattern *p, const char *path,
    const char *from, const char *to)
{
	const char *name = basename(path),
		   *end = name + names_plain_length(name);
	bool is_counter =
	    *from == '.' && from + 1 + strspn(from + 1, "0123456789") == to;
	char original[PATH_MAX];
	struct file_info info;

	(void)snprintf(original, sizeof(original), "%.*s%.*s",
	    (int)(from - path), path, (int)(end - to), to);
	/* Without worker.log, worker.1.log is an independent file. */
	is_counter = is_counter && fs_stat(original, FS_FILE, &info) == 0;
	return (names_relation(name, basename(original)) >=
		(is_counter || from == end ? RELATION_POSSIBLE :
					     RELATION_LIKELY) &&
	    is_named_by_exclude(p, original));
}

bool
pattern_excludes(const struct pattern *p, const char *path)
{
	const char *name = basename(path), *end, *extension;
	char current[PATH_MAX];

	if (p->o->input->nexcluded == 0)
		return (false);
	end = name + names_plain_length(name);
	extension = memrchr(name, '.', (size_t)(end - name));
	for (const char *at = name + 1; at <= end; at++)
		if (names_is_separator(*at) &&
		    (has_excluded_original(p, path, at, end) ||
			(extension != NULL && extension > at &&
			    has_excluded_original(p, path, at, extension))))
			return (true);
	(void)snprintf(current, sizeof(current), "%.*scurrent",
	    (int)(name - path), path);
	return (is_named_by_exclude(p, path) ||
	    (names_relation(name, "current") == RELATION_LIKELY &&
		is_named_by_exclude(p, current)));
}

/* Return whether `suffix` is a word that marks an earlier version of a file. */
static bool
is_backup_suffix(const char *suffix)
{
	static const char *const words[] = {"old", "bak", "backup", "orig",
	    "prev", "previous", "save"};

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (names_is_compressed(suffix + 1, words[i]) ||
		    strcmp(suffix + 1, words[i]) == 0 ||
		    names_relation(suffix + 1, words[i]) >= RELATION_POSSIBLE)
			return (true);
	return (*suffix == '~');
}

static bool
is_excluded_or_backup(const struct pattern *p, const char *path)
{
	const char *name = basename(path);
	char original[PATH_MAX];

	for (const char *at = name; *at != '\0'; at++) {
		if (at == name || !names_is_separator(*at))
			continue;
		(void)snprintf(original, sizeof(original), "%.*s",
		    (int)(at - path), path);
		/* web.log-1 is a version of web.log, but web-1 is independent of web. */
		if ((is_backup_suffix(at) ||
			(names_extension(name, (size_t)(at - name)) != 0 &&
			    names_relation(name, basename(original)) >=
				RELATION_POSSIBLE)) &&
		    pattern_excludes(p, original))
			return (true);
	}
	return (pattern_excludes(p, path));
}

/* Apply --exclude to the resolved path `real`. `top` is the pattern's fixed part, and `root`
 * its resolved form, whose directories only an absolute pattern may match. */
static bool
is_excluded_target(const struct pattern *p, const char *real, const char *top,
    const char *root)
{
	char path[2 * PATH_MAX];
	size_t n = 0;

	for (size_t i = 0; i < p->o->input->nexcluded; i++)
		if (*p->o->input->excluded[i] == '/' &&
		    excludes(p->o->input->excluded[i], real))
			return (true);
	while (root[n] != '\0' && root[n] == real[n])
		n++;
	if (root[n] == '\0' && real[n] == '/') {
		(void)snprintf(path, sizeof(path), "%s%s", top, real + n + 1);
		return (is_excluded_or_backup(p, path));
	}
	while (n > 0 && real[n - 1] != '/')
		n--;
	return (is_excluded_or_backup(p, real + n));
}

bool
pattern_excludes_indirectly(const struct pattern *p, const char *path)
{
	char top[PATH_MAX], *real, *root;
	bool result;

	if (p->o->input->nexcluded == 0)
		return (false);
	(void)snprintf(top, sizeof(top), "%.*s",
	    (int)(pattern_variable_part(p, path) - path), path);
	real = fs_resolve(path);
	root = fs_resolve(*top != '\0' ? top : ".");
	result = is_excluded_or_backup(p, path) ||
	    (real != NULL && root != NULL &&
		is_excluded_target(p, real, top, root));
	free(real);
	free(root);
	return (result);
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

/* Pass an event to the set of unseen files, and report the loss of such a file. */
static void
track_unseen(struct pattern *p, const char *name, uint32_t mask)
{
	char path[PATH_MAX + NAME_MAX];

	if (!p->o->follow || (mask != IN_CREATE && RB_EMPTY(&p->unseen)))
		return;
	(void)snprintf(path, sizeof(path), "%s%s",
	    p->n > 1 ? p->watcher.event_directory->path : "", name);
	if (fnmatch(p->text, path, FNM_PATHNAME | FNM_PERIOD) == 0 &&
	    !pattern_excludes(p, path) && unseen_note(&p->unseen, path, mask))
		p->missed(p->arg, path);
}

static bool
concerns(void *arg, const char *name, uint32_t mask)
{
	struct pattern *p = arg;

	if (name == NULL)
		return (true);
	track_unseen(p, name, mask);
	for (size_t i = 0; (mask & IN_MODIFY) == 0 && i < p->n; i++)
		if (fnmatch(p->components[i], name, FNM_PERIOD) == 0)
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
	if (error != 0 ||
	    BK_ARRAY_GROW(w->directories, w->ndirectories) == -1 ||
	    (d = directory_acquire(p->watch, path)) == NULL)
		return;
	w->directories[w->ndirectories++] = d;
	(void)directory_list(p->watch, d);
}

/* Watch the directories that match the first `depth` components. Return their
 * number. */
static size_t
watch_level(struct pattern *p, size_t depth)
{
	size_t len = (size_t)(p->components[depth] - p->split);
	char *prefix = depth == 0 ? strdup(".") : strndup(p->text, len);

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
		if (!pattern_excludes(p, path) &&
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
	/* Without a subscription, polling still finds the files. */
	(void)watch_subscribe(p->watch, &p->watcher, "", 0);
	release(p, old.directories, old.ndirectories);
}

/* The functions below find the matching files. */

struct expansion {
	struct pattern *p;
	struct paths paths;
};

static bool
excludes_directory(const struct pattern *p, const char *path)
{
	char prefix[PATH_MAX + 1];

	(void)snprintf(prefix, sizeof(prefix), "%s/", path);
	return (is_named_by_exclude(p, prefix));
}

static void
on_match(void *arg, const char *path, int error)
{
	struct expansion *e = arg;

	if (error == 0 ? pattern_excludes(e->p, path) :
			 excludes_directory(e->p, path))
		bk_log(e->p->next_scan == 0 ? BK_LOG_INFO : BK_LOG_DEBUG,
		    "%s: left out by --exclude, unless a shipped file was rotated into it",
		    path);
	else if (error != 0 || paths_add(&e->paths, path) == -1)
		report_error(e->p, path,
		    "cannot look for matching files in this directory",
		    error != 0 ? error : ENOMEM);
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
	if (error != EINVAL && paths_add(&p->dangling, path) == -1)
		report_error(p, path, "cannot examine this file", ENOMEM);
}

static int
by_length(const void *a, const void *b)
{
	const char *x = *(char *const *)a, *y = *(char *const *)b;

	if (strlen(x) != strlen(y))
		return (strlen(x) < strlen(y) ? -1 : 1);
	return (strcmp(x, y));
}

bool
pattern_scan(struct pattern *p,
    void (*found)(void *arg, const char *path, const struct file_info *info,
	bool is_link))
{
	struct expansion e = {.p = p};
	int64_t began = bk_clock_now(), now;
	struct file_info info;

	p->has_event = false;
	p->nreported = p->nerrors;
	p->nerrors = 0;
	watch_directories(p);
	paths_clear(&p->dangling);
	fs_glob(p->text, on_match, &e);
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
	return (p->nerrors == 0);
}

size_t
pattern_count_errors(const struct pattern *p)
{
	return (p->nerrors);
}

const char *
pattern_error(const struct pattern *p, const char **path)
{
	if (p->nerrors == 0)
		return (NULL);
	*path = p->error_path;
	return (bk_access_error(p->error_path, p->error));
}

bool
pattern_has_directory(const struct pattern *p)
{
	return (p->has_directory);
}

void
pattern_each_directory(const struct pattern *p,
    void (*each)(void *arg, const char *prefix, const struct directory *d),
    void *arg)
{
	for (size_t i = p->last_level; i < p->watcher.ndirectories; i++) {
		const struct directory *d = p->watcher.directories[i];

		each(arg, p->n > 1 ? d->path : "", d);
	}
}

bool
pattern_accepts(const struct pattern *p, const char *path)
{
	return (
	    fnmatch(p->components[p->n - 1], basename(path), FNM_PERIOD) == 0 &&
	    !pattern_excludes(p, path));
}

const char *
pattern_variable_part(const struct pattern *p, const char *path)
{
	const char *at = path + strlen(path);
	size_t left = p->n - p->nfixed;

	while (at > path && (at[-1] != '/' || --left > 0))
		at--;
	return (at);
}

static bool
parse(struct pattern *p, const char *text)
{
	char *to, *rest, *component;

	if ((to = p->text = strdup(text)) == NULL)
		return (false);
	for (; *text != '\0'; text++)
		if (text[0] != '/' || text[1] != '/')
			*to++ = *text;
	*to = '\0';
	if ((rest = p->split = strdup(p->text)) == NULL)
		return (false);
	while ((component = strsep(&rest, "/")) != NULL) {
		if (BK_ARRAY_GROW(p->components, p->n) == -1)
			return (false);
		if (p->nfixed == p->n && rest != NULL &&
		    strpbrk(component, "*?[") == NULL)
			p->nfixed++;
		p->components[p->n++] = component;
	}
	return (true);
}

struct pattern *
pattern_new(struct watch *w, const struct options *o,
    void (*changed)(void *arg), void (*missed)(void *arg, char *path),
    void *arg)
{
	struct pattern *p = malloc(sizeof(*p));

	if (p == NULL)
		return (NULL);
	*p = (struct pattern){.o = o,
	    .watch = w,
	    .cwd = fs_resolve("."),
	    .watcher = {.concerns = concerns, .wake = wake, .arg = p},
	    .changed = changed,
	    .missed = missed,
	    .arg = arg};
	watch_add(w, &p->watcher);
	if (parse(p, o->input->match))
		return (p);
	pattern_free(p);
	return (NULL);
}

void
pattern_free(struct pattern *p)
{
	if (p == NULL)
		return;
	watch_remove(p->watch, &p->watcher);
	release(p, p->watcher.directories, p->watcher.ndirectories);
	paths_clear(&p->dangling);
	unseen_clear(&p->unseen);
	free(p->components);
	free(p->split);
	free(p->cwd);
	free(p->text);
	free(p);
}
