/* unfinished.c - compares the position of an absent named file with its rotated
 * versions. */
#include "bk-add/bk-ship/files/unfinished.h"

#include "bk-add/bk-ship/files/exclude.h"
#include "bk-add/bk-ship/source/source.h"

#include "base/file/path.h"

#include <errno.h>
#include <stdio.h>
#include <sys/param.h>

/* Return whether two directories, which end in a slash, differ in at most one
 * component. */
static bool
fit_one_wildcard(const char *a, const char *b)
{
	int differences = 0;

	while (*a != '\0' && *b != '\0') {
		size_t m = strcspn(a, "/") + 1, n = strcspn(b, "/") + 1;

		differences += m != n || memcmp(a, b, m) != 0;
		a += m;
		b += n;
	}
	return (*a == *b && differences <= 1);
}

static bool
may_be_operand(const struct ship_options *in, const struct origin *origin,
    const char *directory)
{
	char pattern[PATH_MAX + 1];
	bool is_named, is_near = false;

	(void)snprintf(pattern, sizeof(pattern), "%s*", directory);
	is_named = origin->owner == origin_owner(pattern);
	for (const struct selection *s = in->match; s != NULL; s = s->next)
		if (s->directory != NULL)
			is_near |= origin->owner == origin_owner(s->pattern) ||
			    (is_named &&
				fit_one_wildcard(s->directory, directory));
	return (is_near && !exclude_names(in, origin->path));
}

/* Return the earliest modification time of a version that may have unread lines. */
static int64_t
unread_since(const struct position *p)
{
	int64_t since = 0;

	for (size_t i = 0; i < p->n; i++) {
		const struct progress *g = &p->generations[i];

		if (!g->rotated || progress_left(g) > 0)
			return (0);
		since = MAX(since, g->mtime + 1);
	}
	return (since);
}

struct search {
	struct watch *watch;
	const char *base;
	int64_t since;
	bool found;
};

static void
try_file(struct search *search, const char *path)
{
	struct file_info info;

	search->found |=
	    names_relation(bk_base_name(path), search->base) != RELATION_NONE &&
	    fs_stat(path, FS_FILE, &info) == 0 && info.mtime >= search->since;
}

static void
try_entry(void *search, const struct directory *d,
    const struct directory_entry *e)
{
	char path[PATH_MAX + NAME_MAX + 1];

	(void)snprintf(path, sizeof(path), "%s/%s", d->path, e->name);
	try_file(search, path);
}

/* Search a directory, or a file that --rotated names. */
static void
try_path(void *arg, const char *path, int error)
{
	struct search *search = arg;
	struct file_info info;
	struct directory *d;

	if (error != 0 || fs_stat(path, FS_DIRECTORY, &info) != 0) {
		try_file(search, path);
	} else {
		d = directory_acquire(search->watch, path);
		if (directory_list(search->watch, d) == 0)
			directory_find_related(d, search->base, try_entry,
			    search);
		directory_release(search->watch, d);
	}
}

bool
unfinished_has_lines(struct watch *w, const struct ship_options *in,
    const struct origin *origin, const struct position *p)
{
	struct search search = {w, bk_base_name(origin->path), unread_since(p),
	    false};
	char directory[PATH_MAX];
	struct file_info info;

	(void)snprintf(directory, sizeof(directory), "%.*s",
	    (int)(search.base - origin->path), origin->path);
	if (!may_be_operand(in, origin, directory) ||
	    fs_stat(origin->path, FS_FILE, &info) == 0 || errno != ENOENT)
		return (false);
	try_path(&search, *directory != '\0' ? directory : ".", 0);
	if (in->rotated != NULL)
		fs_glob(in->rotated, try_path, &search);
	return (search.found);
}

uint64_t
unfinished_settings(const struct options *o)
{
	const struct bk_framing_spec *f = &o->feed.input.framing;
	const uint8_t flags[] = {f->container, f->line_time, f->multiline,
	    f->implies_records, f->skip_empty};
	uint64_t hash =
	    mark_hash((struct bk_bytes){flags, sizeof(flags)}, NULL);

	if (o->ship->record_start != NULL)
		hash +=
		    3 * mark_hash(bk_text_bytes(o->ship->record_start), NULL);
	if (f->time_format != NULL)
		hash += 5 * mark_hash(bk_text_bytes(f->time_format), NULL);
	return (hash | 2);
}
