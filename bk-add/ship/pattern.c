/*
 * pattern.c - expands a pattern one component at a time. Each directory is
 * watched before it is read, so that no new file can be missed.
 */
#include "bk-add/ship/pattern.h"

#include "base/array.h"
#include "base/log.h"

#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/param.h>

/* The least time between two scans. */
#define SCAN_PAUSE (100 * BK_MS)

struct pattern {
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
	int64_t scanned; /* Monotonic time of the last scan. */
	bool has_event;
	void (*changed)(void *arg);
	void *arg;
};

/* glob(3) passes no argument to its error callback. These are the numbers of
 * unreadable directories in the current scan and in the previous one. */
static size_t nerrors, nreported;

static int
on_glob_error(const char *path, int error)
{
	if (error != ENOENT && error != ENOTDIR && ++nerrors > nreported)
		bk_log(BK_LOG_WARNING,
		    "%s: cannot look for matching files in this directory: %s",
		    path, strerror(error));
	return (0);
}

static bool
concerns(void *arg, const char *name, uint32_t mask)
{
	struct pattern *p = arg;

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
}

static void
wake(void *arg)
{
	struct pattern *p = arg;

	if (bk_clock_now() < p->scanned + SCAN_PAUSE) {
		watch_schedule(p->watch, &p->watcher, p->scanned + SCAN_PAUSE);
		return;
	}
	for (size_t i = 0; i < p->watcher.ndirectories; i++)
		p->has_event |=
		    !directory_is_current(p->watcher.directories[i]);
	if (p->has_event || p->watcher.ndirectories == 0)
		p->changed(p->arg);
	else
		schedule_poll(p);
}

/* Watch the directories that match the first `depth` components. Return their
 * number. */
static size_t
watch_level(struct pattern *p, size_t depth)
{
	struct watcher *w = &p->watcher;
	size_t len = (size_t)(p->components[depth] - p->split), n = 0;
	char *prefix = depth == 0 ? strdup(".") : strndup(p->text, len);
	struct directory *d;
	glob_t g = {0};

	p->last_level = w->ndirectories;
	/* The prefix ends with a slash, so it matches only directories. */
	if (prefix != NULL)
		(void)glob(prefix, GLOB_NOSORT, NULL, &g);
	for (; n < g.gl_pathc; n++) {
		if (BK_ARRAY_GROW(w->directories, w->ndirectories) == -1 ||
		    (d = directory_acquire(p->watch, g.gl_pathv[n])) == NULL)
			break;
		w->directories[w->ndirectories++] = d;
		/* The scan for files reports a directory that is unreadable. */
		(void)directory_list(p->watch, d);
	}
	globfree(&g);
	free(prefix);
	return (n);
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
	while (++depth < p->n)
		(void)watch_level(p, depth);
	release(p, old.directories, old.ndirectories);
	schedule_poll(p);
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
    void (*found)(void *arg, const char *path, const struct stat *st))
{
	glob_t g = {0};
	struct stat st;

	p->has_event = false;
	watch_directories(p);
	nreported = nerrors;
	nerrors = 0;
	if (glob(p->text, GLOB_NOSORT, on_glob_error, &g) == GLOB_NOSPACE)
		(void)on_glob_error(p->text, ENOMEM);
	if (g.gl_pathc > 0)
		qsort(g.gl_pathv, g.gl_pathc, sizeof(*g.gl_pathv), by_length);
	for (size_t i = 0; i < g.gl_pathc; i++)
		if (stat(g.gl_pathv[i], &st) == 0 && S_ISREG(st.st_mode))
			found(p->arg, g.gl_pathv[i], &st);
	globfree(&g);
	p->scanned = bk_clock_now();
	return (nerrors == 0);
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
pattern_fits_name(const struct pattern *p, const char *name)
{
	return (fnmatch(p->components[p->n - 1], name, FNM_PERIOD) == 0);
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
pattern_new(struct watch *w, const char *text, void (*changed)(void *arg),
    void *arg)
{
	struct pattern *p = malloc(sizeof(*p));

	if (p == NULL)
		return (NULL);
	*p = (struct pattern){.watch = w,
	    .watcher = {.concerns = concerns, .wake = wake, .arg = p},
	    .changed = changed,
	    .arg = arg};
	watch_add(w, &p->watcher);
	if (parse(p, text))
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
	free(p->components);
	free(p->split);
	free(p->text);
	free(p);
}
