/*
 * fileset_paths.c - keeps a file one source, whatever paths lead to it.
 *
 * Of several paths at one time, one is shipped. If the path changes, the log of the new path
 * continues where that of the old one ends. A trail leads from the identity of the file, or
 * from its place (see origin.h), to that log.
 */
#include "bk-add/bk-ship/files/fileset_impl.h"

#include "base/xalloc.h"
#include "bk-add/bk-ship/source/names.h"

#include <stdlib.h>

struct trail {
	uint64_t key;
	uint64_t moves;   /* See struct origin. */
	const char *path; /* Empty if the trail comes from an earlier run. */
	RB_ENTRY(trail) link;
	char log[];
};

/* The functions below choose among simultaneous paths. */

/* Return whether the path has a symbolic link after the pattern's fixed part. */
static bool
is_indirect(const struct file *f)
{
	char *real = fs_resolve(f->path);
	bool result = f->is_link || real == NULL ||
	    strcmp(pattern_variable_part(f->set->pattern, real),
		pattern_variable_part(f->set->pattern, f->path)) != 0;

	free(real);
	return (result);
}

/* Return whether both paths lead to the same directory entry, unlike two hard links. */
static bool
is_same_entry(const struct file *f, const struct file *other)
{
	struct file_info a, b;
	char *x, *y;
	bool same;

	if (fs_stat(f->path, FS_FILE, &a) != 0 ||
	    fs_stat(other->path, FS_FILE, &b) != 0 ||
	    !file_info_is(&a, b.inode, b.birth))
		return (false);
	/* A bind mount does not show in the resolved path. */
	if (a.nlinks == 1 && strcmp(f->base, other->base) == 0)
		return (true);
	x = fs_resolve(f->path);
	y = fs_resolve(other->path);
	same = x != NULL && y != NULL && strcmp(x, y) == 0;
	free(x);
	free(y);
	return (same);
}

static bool
is_original(struct file *f, struct file *other)
{
	/* A path with a log yields only to the direct one. The target of a link to a file may
	 * instead be one of the link's versions. */
	if (fileset_has_log(f->set, f->log))
		return (!other->is_alias && is_same_entry(f, other) &&
		    is_indirect(f) && !is_indirect(other) &&
		    (!f->is_link || fileset_has_log(f->set, other->log)));
	return (!other->is_alias && is_same_entry(f, other) &&
	    (other->state != UNDECIDED ||
		(is_indirect(f) && !is_indirect(other))));
}

struct file *
file_find_original(struct file *f)
{
	return (file_find_same(f, is_original));
}

/* The functions below follow a change of the path. */

static int
compare_trails(const struct trail *a, const struct trail *b)
{
	return (ORDER(a->key, b->key));
}

RB_PROTOTYPE(trails, trail, link, compare_trails)
RB_GENERATE(trails, trail, link, compare_trails)

/* Return an even key, which cannot collide with the odd keys from origin_place(). */
static uint64_t
inode_key(uint64_t inode, int64_t birth)
{
	return (2 * (inode * 0x9e3779b97f4a7c15U + (uint64_t)birth));
}

static struct trail *
find_trail(struct fileset *set, uint64_t key)
{
	struct trail wanted = {.key = key};

	return (RB_FIND(trails, &set->trails, &wanted));
}

static void
remove_trail(struct fileset *set, struct trail *t)
{
	if (t != NULL)
		(void)RB_REMOVE(trails, &set->trails, t);
	free(t);
}

static void
add_trail(struct fileset *set, uint64_t key, uint64_t moves, const char *log,
    const char *path)
{
	struct trail *old = find_trail(set, key), *t;
	size_t log_size = strlen(log) + 1, path_size = strlen(path) + 1;

	if (key == 0 || (old != NULL && old->moves > moves))
		return;
	t = xcalloc(1, sizeof(*t) + log_size + path_size);
	t->key = key;
	t->moves = moves;
	memcpy(t->log, log, log_size);
	t->path = memcpy(t->log + log_size, path, path_size);
	remove_trail(set, old);
	(void)RB_INSERT(trails, &set->trails, t);
}

/* Note if the directory of a file is new, and the former one has another matching path. */
static void
check_ceded(struct fileset *set, const struct origin *origin)
{
	struct file *f = file_find(set, origin->path), *other;

	if (f == NULL || origin->place == 0 ||
	    origin_place(f->path) == origin->place)
		return;
	RB_FOREACH(other, file_paths, &set->paths)
		if (strcmp(other->base, f->base) == 0 &&
		    origin_place(other->path) == origin->place)
			f->predecessor.ceded = origin->place;
}

void
fileset_note_origin(struct fileset *set, const char *name,
    const struct origin *origin, const struct progress *g)
{
	if (g == NULL)
		check_ceded(set, origin);
	add_trail(set,
	    g != NULL ? inode_key(g->inode, g->birth) : origin->place,
	    origin->moves, name, "");
}

void
file_leave_trail(struct file *f)
{
	add_trail(f->set, origin_place(f->path), UINT64_MAX, f->log, f->path);
	add_trail(f->set, inode_key(f->info.inode, f->info.birth), UINT64_MAX,
	    f->log, f->path);
}

void
file_drop_trail(struct file *f)
{
	struct trail *t =
	    find_trail(f->set, inode_key(f->info.inode, f->info.birth));

	if (t != NULL && strcmp(t->log, f->log) == 0)
		remove_trail(f->set, t);
}

void
fileset_prune(struct fileset *set)
{
	struct trail *t, *next;

	RB_FOREACH_SAFE(t, trails, &set->trails, next)
		if (!fileset_has_log(set, t->log) &&
		    file_find(set, t->path) == NULL)
			remove_trail(set, t);
}

/* Return the trail of a path that no longer leads to the file, or NULL. */
static const struct trail *
find_former_path(struct file *f)
{
	const struct trail *t = find_trail(f->set, origin_place(f->path));
	struct file_info info;

	if (t != NULL && strcmp(t->log, f->log) != 0)
		return (origin_place(t->path) != t->key ? t : NULL);
	t = find_trail(f->set, inode_key(f->info.inode, f->info.birth));
	return (t != NULL && strcmp(t->log, f->log) != 0 &&
		    f->info.nlinks == 1 &&
		    fs_stat(t->path, FS_FILE, &info) != 0 ?
		t :
		NULL);
}

const char *
file_last_log(struct file *f)
{
	const struct trail *t = find_former_path(f);

	return (t != NULL ? t->log : NULL);
}

/* Return whether the file of `old` has moved to a rotated name that has its own log. */
static bool
is_rotation(const struct file *old, const struct file *f)
{
	return (fileset_has_log(f->set, f->log) && file_is_beside(f, old) &&
	    (names_relation(f->base, old->base) != RELATION_NONE ||
		names_are_siblings(f->base, old->base)));
}

struct file *
file_find_predecessor(struct file *f)
{
	const struct trail *t = find_former_path(f);
	struct file *old;

	if (t == NULL)
		return (NULL);
	old = file_find(f->set, t->path);
	if (old != NULL && old->shipper != NULL && old->state >= DUE) {
		if (is_rotation(old, f))
			return (NULL);
		follow_source(shipper_reader(old->shipper))->has_handed_over =
		    true;
		if (old->state < FINISHED) {
			follow_stop(shipper_reader(old->shipper));
			return (old);
		}
	}
	free(f->predecessor.log);
	f->predecessor.log = xstrdup(t->log);
	f->predecessor.place = t->key % 2 != 0 ? t->key : 0;
	return (NULL);
}
