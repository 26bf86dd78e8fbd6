/* exclude.c - matches paths against the patterns of --exclude. */
#include "bk-add/bk-ship/files/exclude.h"

#include "bk-add/bk-ship/source/names.h"
#include "bk-add/writer/fs/fs.h"

#include "base/file/path.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
is_named_by_exclude(const struct ship_options *in, const char *path)
{
	char absolute[2 * PATH_MAX];

	(void)snprintf(absolute, sizeof(absolute), "%s/%s",
	    in->cwd != NULL && strcmp(in->cwd, "/") != 0 ? in->cwd : "",
	    skip_dots(path));
	for (size_t i = 0; i < in->nexcluded; i++) {
		const char *pattern = skip_dots(in->excluded[i]);

		if (excludes(pattern,
			*pattern == '/' && *path != '/' ? absolute : path))
			return (true);
	}
	return (false);
}

/* Return whether `path` is a rotated version of an excluded file, whose name lacks the
 * bytes from `from` to `to` and the suffix of a compressor. */
static bool
has_excluded_original(const struct ship_options *in, const char *path,
    const char *from, const char *to)
{
	const char *name = bk_base_name(path),
		   *end = name + names_plain_length(name);
	bool is_counter =
	    *from == '.' && from + 1 + strspn(from + 1, "0123456789") == to;
	char original[PATH_MAX];
	struct file_info info;

	(void)snprintf(original, sizeof(original), "%.*s%.*s",
	    (int)(from - path), path, (int)(end - to), to);
	/* Without worker.log, worker.1.log is an independent file. */
	is_counter = is_counter && fs_stat(original, FS_FILE, &info) == 0;
	return (names_relation(name, bk_base_name(original)) >=
		(is_counter || from == end ? RELATION_POSSIBLE :
					     RELATION_LIKELY) &&
	    is_named_by_exclude(in, original));
}

bool
exclude_names(const struct ship_options *in, const char *path)
{
	const char *name = bk_base_name(path), *end, *extension;
	char current[PATH_MAX];

	if (in->nexcluded == 0)
		return (false);
	end = name + names_plain_length(name);
	extension = memrchr(name, '.', (size_t)(end - name));
	for (const char *at = name + 1; at <= end; at++)
		if (names_is_separator(*at) &&
		    (has_excluded_original(in, path, at, end) ||
			(extension != NULL && extension > at &&
			    has_excluded_original(in, path, at, extension))))
			return (true);
	(void)snprintf(current, sizeof(current), "%.*scurrent",
	    (int)(name - path), path);
	return (is_named_by_exclude(in, path) ||
	    (names_relation(name, "current") == RELATION_LIKELY &&
		is_named_by_exclude(in, current)));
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
is_excluded_or_backup(const struct ship_options *in, const char *path)
{
	const char *name = bk_base_name(path);
	char original[PATH_MAX];

	for (const char *at = name; *at != '\0'; at++) {
		if (at == name || !names_is_separator(*at))
			continue;
		(void)snprintf(original, sizeof(original), "%.*s",
		    (int)(at - path), path);
		/* web.log-1 is a version of web.log, but web-1 is independent of web. */
		if ((is_backup_suffix(at) ||
			(names_extension(name, (size_t)(at - name)) != 0 &&
			    names_relation(name, bk_base_name(original)) >=
				RELATION_POSSIBLE)) &&
		    exclude_names(in, original))
			return (true);
	}
	return (exclude_names(in, path));
}

/* Apply --exclude to the resolved path `real`. `top` is the pattern's fixed part, and `root`
 * its resolved form, whose directories only an absolute pattern may match. */
static bool
is_excluded_target(const struct ship_options *in, const char *real,
    const char *top, const char *root)
{
	char path[2 * PATH_MAX];
	size_t n = 0;

	for (size_t i = 0; i < in->nexcluded; i++)
		if (*in->excluded[i] == '/' && excludes(in->excluded[i], real))
			return (true);
	while (root[n] != '\0' && root[n] == real[n])
		n++;
	if (root[n] == '\0' && real[n] == '/') {
		(void)snprintf(path, sizeof(path), "%s%s", top, real + n + 1);
		return (is_excluded_or_backup(in, path));
	}
	while (n > 0 && real[n - 1] != '/')
		n--;
	return (is_excluded_or_backup(in, real + n));
}

bool
exclude_names_indirectly(const struct ship_options *in, const char *path,
    const char *variable)
{
	char top[PATH_MAX], *real, *root;
	bool result;

	if (in->nexcluded == 0)
		return (false);
	(void)snprintf(top, sizeof(top), "%.*s", (int)(variable - path), path);
	real = fs_resolve(path);
	root = fs_resolve(*top != '\0' ? top : ".");
	result = is_excluded_or_backup(in, path) ||
	    (real != NULL && root != NULL &&
		is_excluded_target(in, real, top, root));
	free(real);
	free(root);
	return (result);
}

bool
exclude_names_directory(const struct ship_options *in, const char *path)
{
	char prefix[PATH_MAX + 1];

	(void)snprintf(prefix, sizeof(prefix), "%s/", path);
	return (is_named_by_exclude(in, prefix));
}
