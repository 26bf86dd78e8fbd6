/*
 * image.c - the file names and directories of a disk image, and the effect of a
 * power failure on them.
 */
#include "t/sim/image_impl.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct image *
image_new(struct sim *s, uint64_t capacity)
{
	struct image *d = sim_checked(calloc(1, sizeof(*d)));

	d->sim = s;
	d->capacity = capacity;
	return (d);
}

/* Names. */

static bool
is_in(const char *path, const char *dir)
{
	size_t len = strlen(dir);

	return (strncmp(path, dir, len) == 0 && path[len] == '/' &&
	    strchr(path + len + 1, '/') == NULL);
}

static const struct dir *
dir_of(const struct image *d, const char *path)
{
	const struct dir *dir;

	LIST_FOREACH(dir, &d->dirs, link)
		if (strcmp(dir->path, path) == 0)
			break;
	return (dir);
}

static uint32_t
hash_of(const char *path)
{
	uint32_t hash = 2166136261;

	for (; *path != '\0'; path++)
		hash = (hash ^ (uint8_t)*path) * 16777619;
	return (hash);
}

static struct name *
name_of(const struct image *d, const char *path)
{
	uint32_t hash = hash_of(path);
	struct name *n;

	LIST_FOREACH(n, &d->names, link)
		if (n->hash == hash && strcmp(n->path, path) == 0)
			return (n);
	return (NULL);
}

static struct name *
name_new(struct image *d, const char *path)
{
	struct name *n = sim_checked(calloc(1, sizeof(*n)));

	n->path = sim_checked(strdup(path));
	n->hash = hash_of(path);
	LIST_FOREACH(n->dir, &d->dirs, link)
		if (is_in(path, n->dir->path))
			break;
	LIST_INSERT_HEAD(&d->names, n, link);
	return (n);
}

static void
name_free(struct image *d, struct name *n)
{
	LIST_REMOVE(n, link);
	image_file_unref(d, n->file);
	image_file_unref(d, n->durable);
	free(n->path);
	free(n);
}

/* Point a name at file f, or at no file if f is NULL. This is not yet
 * durable. */
static void
name_set(struct image *d, struct name *n, struct file *f)
{
	if (f != NULL)
		f->users++;
	image_file_unref(d, n->file);
	n->file = f;
	n->changed = true;
	n->when = d->now++;
}

struct file *
image_open(struct image *d, const char *path, bool create, bool truncate)
{
	struct name *n = name_of(d, path);
	struct file *f;

	if (n != NULL && n->file != NULL && !truncate) {
		n->file->users++;
		return (n->file);
	}
	if (!create && (n == NULL || n->file == NULL)) {
		errno = ENOENT;
		return (NULL);
	}
	if (n == NULL)
		n = name_new(d, path);
	f = sim_checked(calloc(1, sizeof(*f)));
	TAILQ_INIT(&f->changes);
	name_set(d, n, f);
	f->users++;
	return (f);
}

int
image_rename(struct image *d, const char *from, const char *to)
{
	struct name *n = name_of(d, from), *m = name_of(d, to);

	if (n == NULL || n->file == NULL) {
		errno = ENOENT;
		return (-1);
	}
	if (m == NULL)
		m = name_new(d, to);
	if (!n->changed || n->group == 0)
		n->group = ++d->groups;
	m->group = n->group;
	name_set(d, m, n->file);
	name_set(d, n, NULL);
	return (0);
}

int
image_unlink(struct image *d, const char *path)
{
	struct name *n = name_of(d, path);

	if (n == NULL || n->file == NULL) {
		errno = ENOENT;
		return (-1);
	}
	name_set(d, n, NULL);
	return (0);
}

static void
name_settle(struct image *d, struct name *n)
{
	if (n->file != NULL)
		n->file->users++;
	image_file_unref(d, n->durable);
	n->durable = n->file;
	n->changed = false;
	n->group = 0;
	if (n->file == NULL)
		name_free(d, n);
}

void
image_sync_dir(struct image *d, const char *dir, uint64_t mark)
{
	const struct dir *here = dir_of(d, dir);
	struct name *n, *next;
	struct dir *sub;

	LIST_FOREACH_SAFE(n, &d->names, link, next)
		if (n->changed && n->when < mark && n->dir == here)
			name_settle(d, n);
	LIST_FOREACH(sub, &d->dirs, link)
		if (sub->when < mark && is_in(sub->path, dir))
			sub->durable = true;
}

const char *
image_next(const struct image *d, const char *dir, const char *after)
{
	const struct dir *here = dir_of(d, dir);
	const struct name *n;
	const char *best = NULL, *own;

	LIST_FOREACH(n, &d->names, link) {
		if (n->file == NULL || n->dir != here)
			continue;
		own = n->path + strlen(dir) + 1;
		if ((after == NULL || strcmp(own, after) > 0) &&
		    (best == NULL || strcmp(own, best) < 0))
			best = own;
	}
	return (best);
}

/* Directories. */

bool
image_is_dir(const struct image *d, const char *path, uint64_t *number)
{
	const struct dir *dir = dir_of(d, path);

	if (dir != NULL)
		*number = dir->number;
	return (dir != NULL);
}

int
image_make_dir(struct image *d, const char *path)
{
	struct dir *dir;
	uint64_t number;

	if (image_is_dir(d, path, &number)) {
		errno = EEXIST;
		return (-1);
	}
	dir = sim_checked(calloc(1, sizeof(*dir)));
	dir->path = sim_checked(strdup(path));
	dir->number = ++d->numbers;
	dir->when = d->now++;
	LIST_INSERT_HEAD(&d->dirs, dir, link);
	return (0);
}

void
image_usage(const struct image *d, uint64_t *total, uint64_t *avail)
{
	*total = d->capacity;
	*avail = d->full ? 0 : d->capacity - d->used;
}

void
image_full(struct image *d, bool full)
{
	d->full = full;
}

/* Power failure. */

/* Decide whether an unsynced name change is lost. The changes of one rename are
 * kept or lost together. */
static bool
is_lost(struct image *d, const struct name *n, enum image_loss loss,
    uint64_t rename_bits)
{
	if (!n->changed)
		return (false);
	if (loss == IMAGE_LOSE_ALL)
		return (true);
	if (n->group == 0)
		return (sim_chance(d->sim, 500));
	return ((rename_bits >> n->group % 64 & 1) != 0);
}

static void
dir_free(struct image *d, struct dir *dir)
{
	size_t len = strlen(dir->path);
	struct name *n, *next;

	LIST_FOREACH_SAFE(n, &d->names, link, next)
		if (strncmp(n->path, dir->path, len) == 0 &&
		    n->path[len] == '/')
			name_free(d, n);
	LIST_REMOVE(dir, link);
	free(dir->path);
	free(dir);
}

static bool
has_parent(const struct image *d, const struct dir *dir)
{
	const struct dir *up;

	if (strrchr(dir->path, '/') == dir->path)
		return (true);
	LIST_FOREACH(up, &d->dirs, link)
		if (is_in(dir->path, up->path))
			return (true);
	return (false);
}

/* Apply a power failure to the directories. A new directory may be lost, with
 * all its contents, if its parent has not been synced since its creation. */
static void
cut_dirs(struct image *d, enum image_loss loss)
{
	struct dir *dir, *next;
	bool again;

	LIST_FOREACH_SAFE(dir, &d->dirs, link, next) {
		if (!dir->durable &&
		    (loss == IMAGE_LOSE_ALL || sim_chance(d->sim, 500)))
			dir_free(d, dir);
		else
			dir->durable = true;
	}
	do {
		again = false;
		LIST_FOREACH_SAFE(dir, &d->dirs, link, next) {
			if (has_parent(d, dir))
				continue;
			dir_free(d, dir);
			again = true;
		}
	} while (again);
}

void
image_cut(struct image *d, enum image_loss loss)
{
	uint64_t rename_bits = sim_random(d->sim, UINT64_MAX);
	struct name *n, *next;

	LIST_FOREACH(n, &d->names, link) {
		image_file_cut(d, n->file, loss);
		image_file_cut(d, n->durable, loss);
	}
	LIST_FOREACH_SAFE(n, &d->names, link, next) {
		if (is_lost(d, n, loss, rename_bits))
			name_set(d, n, n->durable);
		name_settle(d, n);
	}
	cut_dirs(d, loss);
}

void
image_each(const struct image *d,
    void (*fn)(void *arg, const char *path, struct file *f), void *arg)
{
	const struct name *n;

	LIST_FOREACH(n, &d->names, link)
		if (n->file != NULL)
			fn(arg, n->path, n->file);
}

void
image_each_dir(const struct image *d, void (*fn)(void *arg, const char *path),
    void *arg)
{
	const struct dir *dir;
	uint64_t i;

	for (i = 1; i <= d->numbers; i++)
		LIST_FOREACH(dir, &d->dirs, link)
			if (dir->number == i)
				fn(arg, dir->path);
}

void
image_wipe(struct image *d)
{
	struct name *n;

	while ((n = LIST_FIRST(&d->names)) != NULL)
		name_free(d, n);
}

void
image_free(struct image *d)
{
	struct dir *dir;

	image_wipe(d);
	while ((dir = LIST_FIRST(&d->dirs)) != NULL) {
		LIST_REMOVE(dir, link);
		free(dir->path);
		free(dir);
	}
	free(d);
}
