/* operands.c - tells patterns from files, and groups the files by directory. */
#include "bk-add/bk-ship/operands.h"

#include "base/file/path.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/files/exclude.h"
#include "bk-add/bk-ship/source/names.h"
#include "bk-add/writer/fs/fs.h"
#include "config/opt/opt.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

static bool
exists(const char *path)
{
	struct file_info info;

	return (fs_stat(path, FS_NOT_LINK, &info) == 0 || errno == EINVAL);
}

/* The name of an existing file is not a pattern. But a stray file named "*.log" must not
 * hide the other files that this pattern matches. */
static bool
is_pattern(const char *word, bool may_be_many)
{
	return (strpbrk(word, "*?[") != NULL &&
	    (!exists(word) || (may_be_many && fnmatch(word, word, 0) == 0)));
}

static int
by_text(const void *a, const void *b)
{
	return (strcmp(*(char *const *)a, *(char *const *)b));
}

/* Return the part of `path` before its base name, without repeated slashes. */
static char *
directory_of(const char *path)
{
	char *directory = xcalloc(strlen(path) + 1, 1), *to = directory;

	for (const char *at = path; at < bk_base_name(path); at++)
		if (at[0] != '/' || at[1] != '/')
			*to++ = *at;
	return (directory);
}

static bool
is_same_directory(const char *a, const char *b)
{
	struct file_info x, y;

	return (strcmp(a, b) == 0 ||
	    (fs_stat(*a != '\0' ? a : ".", FS_DIRECTORY, &x) == 0 &&
		fs_stat(*b != '\0' ? b : ".", FS_DIRECTORY, &y) == 0 &&
		x.inode == y.inode && x.device == y.device));
}

/* The functions below handle a log name with %f. */

static struct selection *
add_selection(struct selection **list, const char *text, bool is_directory)
{
	struct selection *s = xcalloc(1, sizeof(*s));
	char *to = s->pattern = xcalloc(strlen(text) + 1, 2);

	for (const char *at = text; *at != '\0'; *to++ = *at++)
		if (is_directory && strchr("*?[\\", *at) != NULL)
			*to++ = '\\';
	if (is_directory) {
		*to = '*';
		s->directory = xstrdup(text);
	}
	while (*list != NULL)
		list = &(*list)->next;
	return (*list = s);
}

static void
add_file(struct operands *o, struct selection **last, const char *path)
{
	char *directory = directory_of(path);
	struct selection *s = *last;

	if (s == NULL || strcmp(s->directory, directory) != 0)
		for (s = o->selections; s != NULL; s = s->next)
			if (s->directory != NULL &&
			    is_same_directory(s->directory, directory))
				break;
	if (s == NULL)
		s = add_selection(&o->selections, directory, true);
	free(directory);
	XARRAY_GROW(s->names, s->nnames);
	s->names[s->nnames++] = bk_base_name(path);
	*last = s;
}

static void
sort_names(struct selection *s)
{
	size_t n = 1;

	qsort(s->names, s->nnames, sizeof(*s->names), by_text);
	for (size_t i = 1; i < s->nnames; i++)
		if (strcmp(s->names[i], s->names[n - 1]) != 0)
			s->names[n++] = s->names[i];
	s->nnames = n;
}

static void
select_files(struct operands *o, char **words, size_t n)
{
	struct selection *last = NULL;

	qsort(words, n, sizeof(*words), by_text);
	for (size_t i = 0; i < n; i++)
		if (is_pattern(words[i], true))
			(void)add_selection(&o->selections, words[i], false);
	for (size_t i = 0; i < n; i++)
		if (!is_pattern(words[i], true))
			add_file(o, &last, words[i]);
	for (struct selection *s = o->selections; s != NULL; s = s->next) {
		if (s->directory != NULL)
			sort_names(s);
		o->has_many |= s->nnames != 1 || s->next != NULL;
	}
	o->first = xstrdup(words[0]);
}

/* The functions below handle a log name without %f. */

/* Return whether all files are `original` or certainly its rotated versions. */
static bool
are_versions(const char *original, char **files, size_t n)
{
	char *directory = directory_of(original);
	const char *base = bk_base_name(original);
	bool result = true;

	for (size_t i = 0; i < n && result; i++) {
		const char *name = bk_base_name(files[i]);
		char *own = directory_of(files[i]);

		result = is_same_directory(own, directory) &&
		    (strcmp(name, base) == 0 ||
			names_is_compressed(name, base) ||
			names_relation(name, base) >= RELATION_LIKELY);
		free(own);
	}
	free(directory);
	return (result);
}

/* Return the file that all are versions of, or NULL. It may be absent after a rotation. */
static char *
find_original(char **files, size_t n)
{
	char *path;

	for (size_t i = 0; i < n; i++)
		if (are_versions(files[i], files, n))
			return (xstrdup(files[i]));
	for (const char *at = bk_base_name(*files) + 1; *at != '\0'; at++) {
		path = xstrndup(*files, (size_t)(at - *files));
		if (are_versions(path, files, n) && !exists(path))
			return (path);
		free(path);
	}
	return (NULL);
}

static void
select_original(struct operands *o, const struct ship_options *in,
    const char *name, char **words, size_t n)
{
	size_t nkept = 0;

	for (size_t i = 0; i < n; i++) {
		if (is_pattern(words[i], false))
			bk_usage(
			    "%s: with a pattern, the log name needs %%f, so that each file has its own log",
			    words[i]);
		if (!exclude_names(in, words[i]))
			words[nkept++] = words[i];
	}
	if (nkept == 0)
		bk_usage("--exclude leaves no file to ship");
	if ((o->first = find_original(words, nkept)) == NULL)
		bk_usage(
		    "the operands are not one file and its rotated versions, so the log name '%s' needs %%f, which gives each file its own log",
		    name);
}

void
operands_check_pattern(const char *what, const char *pattern)
{
	if (strstr(pattern, "**") != NULL)
		bk_usage("%s does not support '**'; write '*/' for each "
			 "level of directories",
		    what);
	if (fnmatch("*{*,*}*", pattern, 0) == 0)
		bk_usage("%s does not support '{a,b}'; use *, ? and []", what);
}

void
operands_read(struct operands *o, const struct ship_options *in,
    const char *name, char **words)
{
	size_t n;

	for (n = 0; words[n] != NULL; n++) {
		if (strcmp(words[n], "-") == 0)
			bk_usage(
			    "cannot ship standard input; to store a stream, use bk-add");
		if (*words[n] == '\0')
			bk_usage(
			    "an operand is empty; expected a file or a pattern");
		if (*bk_base_name(words[n]) == '\0')
			bk_usage(
			    "%s: expected a file; for the files of a directory, write '%s*'",
			    words[n], words[n]);
		if (!exists(words[n]))
			operands_check_pattern("a pattern", words[n]);
	}
	if (strstr(name, "%f") != NULL)
		select_files(o, words, n);
	else
		select_original(o, in, name, words, n);
}

void
operands_fini(struct operands *o)
{
	for (struct selection *s = o->selections, *next; s != NULL; s = next) {
		next = s->next;
		free(s->pattern);
		free(s->directory);
		free(s->names);
		free(s);
	}
	free(o->first);
}
