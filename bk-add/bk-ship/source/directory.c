/* directory.c - lists a directory, and searches the listing. */
#include "bk-add/bk-ship/source/directory.h"

#include "base/lower_bound.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/source/names.h"
#include "env/env.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Two changes within this time can leave the same time stamp. */
#define STAMP_RESOLUTION (20 * BK_MS)

/* An index is sorted by value, and then by name. */
struct index_row {
	uint64_t value;
	const struct directory_entry *entry;
};

void
directory_clear(struct directory *d)
{
	for (size_t i = 0; i < NKEYS; i++) {
		free(d->indexes[i]);
		d->indexes[i] = NULL;
	}
	while (d->n > 0)
		free(d->entries[--d->n].name);
	free(d->entries);
	d->entries = NULL;
	d->quiet = false;
}

static int
add_entry(void *arg, const char *name, const struct file_info *info)
{
	struct directory *d = arg;
	struct directory_entry e = {.info = *info};

	XARRAY_GROW(d->entries, d->n);
	e.name = xstrdup(name);
	d->entries[d->n++] = e;
	return (0);
}

int
directory_read(struct directory *d)
{
	int64_t now = bk_wall_ms() * BK_MS;

	directory_clear(d);
	d->info = (struct file_info){0};
	(void)fs_stat(d->path, FS_DIRECTORY, &d->info);
	if (fs_list(d->path, add_entry, d) == -1) {
		d->quiet = errno == ENOENT;
		return (d->quiet ? 0 : -1);
	}
	/* Some file systems record only whole seconds. */
	d->quiet = llabs(now - d->info.ctime) >
	    STAMP_RESOLUTION + (d->info.ctime % BK_SECOND == 0 ? BK_SECOND : 0);
	return (0);
}

bool
directory_is_current(const struct directory *d)
{
	struct file_info now = {0};

	(void)fs_stat(d->path, FS_DIRECTORY, &now);
	return (d->quiet && now.inode == d->info.inode &&
	    now.ctime == d->info.ctime);
}

/* The functions below build and search the indexes. */

static uint64_t
value_of(const struct directory_entry *e, enum directory_key key)
{
	static const char *const no_bases[2] = {"", ""};
	char stem[NAME_MAX + 1];

	switch (key) {
	case KEY_INODE:
		return (e->info.inode);
	case KEY_EXTENSION:
		return (names_extension(e->name, names_plain_length(e->name)));
	case KEY_SHAPE:
		return (names_shape(e->name, no_bases));
	case KEY_STEM_SHAPE:
		(void)snprintf(stem, sizeof(stem), "%.*s",
		    (int)names_stem_length(e->name), e->name);
		return (names_shape(stem, no_bases));
	default:
		return (0);
	}
}

static int
compare_to(const struct index_row *row, uint64_t value, const char *prefix,
    size_t len)
{
	if (row->value != value)
		return (row->value < value ? -1 : 1);
	return (strncmp(row->entry->name, prefix, len));
}

static int
compare_rows(const void *left, const void *right)
{
	const struct index_row *b = right;

	return (compare_to(left, b->value, b->entry->name, NAME_MAX));
}
static const struct index_row *
get_index(struct directory *d, enum directory_key key)
{
	struct index_row *rows = d->indexes[key];

	if (rows != NULL)
		return (rows);
	rows = xcalloc(d->n + 1, sizeof(*rows));
	for (size_t i = 0; i < d->n; i++)
		rows[i] = (struct index_row){value_of(&d->entries[i], key),
		    &d->entries[i]};
	qsort(rows, d->n, sizeof(*rows), compare_rows);
	return (d->indexes[key] = rows);
}

void
directory_find(struct directory *d, enum directory_key key, uint64_t value,
    const char *prefix, size_t len, directory_cb *each, void *arg)
{
	const struct index_row *rows = get_index(d, key);
	size_t at;

	at = BK_LOWER_BOUND(i, 0, d->n,
	    compare_to(&rows[i], value, prefix, len) < 0);
	while (at < d->n && compare_to(&rows[at], value, prefix, len) == 0)
		each(arg, d, rows[at++].entry);
}

void
directory_find_related(struct directory *d, const char *base,
    directory_cb *each, void *arg)
{
	size_t whole = strlen(base), stem = names_stem_length(base);
	uint64_t extension = names_extension(base, whole);

	directory_find(d, KEY_NONE, 0, base, whole, each, arg);
	if (strcmp(base, "current") == 0)
		directory_find(d, KEY_NONE, 0, "@", 1, each, arg);
	if (extension == 0)
		return;
	directory_find(d, KEY_EXTENSION, extension, base, stem, each, arg);
	directory_find(d, KEY_EXTENSION, 0, base, stem, each, arg);
}
