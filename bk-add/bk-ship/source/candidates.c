/* candidates.c - lists the files that may hold generations of a source. */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/xalloc.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

/* The functions below keep the list of candidates. */

void
candidate_close(const struct candidate *c)
{
	bool can_reopen = !c->given && c->named;

	if (!can_reopen)
		return;
	if (c->held)
		content_close_if_scarce(c->file);
	else
		content_close(c->file);
}

/* The table ignores the low 20 bits of a hash, and reserves the hash 0. */
static uint64_t
hash_of(uint64_t inode)
{
	return (inode * 0x9e3779b97f4a7c15U >> 12 | 1);
}

struct candidate *
scan_find(const struct scan *scan, uint64_t inode, int64_t birth)
{
	const struct bk_hash_slot *slot = nullptr;
	size_t first = scan->n;

	/* An unknown birth time matches every file that has had the inode. */
	while ((slot = bk_hash_table_find(&scan->by_inode, hash_of(inode),
		    slot)) != nullptr)
		if (file_info_is(&scan->files[slot->value].file->info, inode,
			birth))
			first = MIN(first, (size_t)slot->value);
	return (first < scan->n ? &scan->files[first] : nullptr);
}

static void
index_file(struct scan *scan, size_t i)
{
	struct bk_hash_slot *slot = xnonnull(bk_hash_table_add(&scan->by_inode,
	    hash_of(scan->files[i].file->info.inode)));

	slot->value = i;
}

static void
index_files(struct scan *scan)
{
	bk_hash_table_fini(&scan->by_inode);
	for (size_t i = 0; i < scan->n; i++)
		index_file(scan, i);
}

/* Append `c`, whose file the scan then owns. */
static struct candidate *
append(struct scan *scan, struct candidate c)
{
	XARRAY_GROW(scan->files, scan->n);
	scan->files[scan->n] = c;
	index_file(scan, scan->n);
	return (&scan->files[scan->n++]);
}

/* Add the file at `path` unless it is listed. Return its entry, or NULL. */
static struct candidate *
add_file(struct scan *scan, const char *path)
{
	struct file_info info;
	struct candidate *c;

	if (fs_stat(path, FS_FILE, &info) == -1)
		return (NULL);
	if ((c = scan_find(scan, info.inode, info.birth)) != NULL)
		return (c);
	return (append(scan,
	    (struct candidate){.file = content_new(path, &info),
		.relation = source_relation(scan->s, path_name(path)),
		.named = true}));
}

static struct candidate *
add_entry(struct scan *scan, const struct directory *d, const char *name)
{
	char path[PATH_MAX + NAME_MAX + 1];
	struct candidate *c;
	bool is_beside_live;

	(void)snprintf(path, sizeof(path), "%s/%s", d->path, name);
	if ((c = add_file(scan, path)) == NULL)
		return (NULL);
	is_beside_live = !c->live && d == scan->s->watcher.directories[0];
	if (!is_beside_live)
		return (c);
	c->membership = source_membership(scan->s, name);
	c->has_log = c->membership == MEMBER_SOURCE;
	if (c->has_log && claims_is_vacated(scan->s, c))
		c->membership = MEMBER_MATCH;
	return (c);
}

void
source_hold(struct source *s, struct content *c)
{
	XARRAY_GROW(s->held, s->nheld);
	s->held[s->nheld++] = c;
}

/* Pass the held files to the scan. */
static void
add_held(struct scan *scan)
{
	struct source *s = scan->s;

	while (s->nheld > 0 && !scan->failed) {
		struct content *file = s->held[--s->nheld];
		struct candidate *c =
		    scan_find(scan, file->info.inode, file->info.birth);

		if (c != NULL) {
			c->held = true;
			content_take_descriptor(c->file, file);
		}
		if (c == NULL && content_stat(file) == 0)
			(void)append(scan,
			    (struct candidate){.file = file, .held = true});
		else
			content_free(file);
	}
}

/* The functions below choose the files. */

static void
add_directory(struct scan *scan, const char *path)
{
	struct watcher *w = &scan->s->watcher;
	struct directory *d = directory_acquire(scan->s->watch, path);

	for (size_t i = 0; i < w->ndirectories; i++)
		if (w->directories[i] == d) {
			directory_release(scan->s->watch, d);
			return;
		}
	XARRAY_GROW(w->directories, w->ndirectories);
	w->directories[w->ndirectories++] = d;
	if (directory_list(scan->s->watch, d) == -1) {
		source_cannot_read(scan->s, path);
		d->quiet = true;
		d->info.ctime--; /* The next scan tries again. */
		scan->s->blocked = 0;
	}
}

/* Add the directory of `path`. `resolved` is a path without symbolic links, or NULL. */
static void
add_parent(struct scan *scan, const char *path, const char *resolved)
{
	char copy[PATH_MAX], *real = NULL;
	const char *parent;
	bool is_resolved = resolved != NULL && strcmp(path, resolved) == 0;

	(void)snprintf(copy, sizeof(copy), "%s", path);
	parent = dirname(copy);
	if (!is_resolved)
		real = fs_resolve(parent);
	add_directory(scan, real != NULL ? real : parent);
	free(real);
}

/* Set `has_link` if `path`, which leads to the live file, is a second hard link to it
 * rather than the source's own path or a symbolic link. */
static void
note_link(struct scan *scan, const char *path)
{
	const struct source *s = scan->s;
	char *real = s->live.nlinks > 1 ? fs_resolve(path) : NULL;

	scan->has_link |=
	    real != NULL && s->target != NULL && strcmp(real, s->target) != 0;
	free(real);
}

/* Add a directory or file that --rotated names. */
static void
add_rotated(void *arg, const char *path, int error)
{
	struct scan *scan = arg;
	struct file_info info;
	struct candidate *c;

	if (error != 0)
		return;
	if (fs_stat(path, FS_DIRECTORY, &info) == 0) {
		add_directory(scan, path);
	} else if ((c = add_file(scan, path)) != NULL) {
		c->trusted = true;
		if (c->live)
			note_link(scan, path);
	}
}

static int
oldest_first(const void *left, const void *right)
{
	const struct content *a = ((const struct candidate *)left)->file;
	const struct content *b = ((const struct candidate *)right)->file;

	if (a->info.mtime != b->info.mtime)
		return (a->info.mtime < b->info.mtime ? -1 : 1);
	if (a->info.birth != b->info.birth)
		return (a->info.birth < b->info.birth ? -1 : 1);
	return (strverscmp(a->path, b->path));
}

static void
sort_files(struct scan *scan)
{
	if (scan->n == 0)
		return;
	qsort(scan->files, scan->n, sizeof(*scan->files), oldest_first);
	index_files(scan);
	for (size_t i = 0; i < scan->n; i++)
		if (scan->files[i].live)
			scan->live = &scan->files[i];
}

/* Return whether `name` has the shape `shape`. The first of a fixed set of files
 * has no number, as in "app", "app.1" and "app.2". */
static bool
has_shape(const struct source *s, const char *name, uint64_t shape)
{
	char other[NAME_MAX + 3];
	const char *dot = strrchr(name, '.');

	if (source_shape(s, name) == shape)
		return (true);
	(void)snprintf(other, sizeof(other), "%.*s",
	    dot != NULL ? (int)(dot - name) : 0, name);
	if (names_counter(name, other) >= 0)
		return (source_shape(s, other) == shape);
	(void)snprintf(other, sizeof(other), "%s.1", name);
	return (s->recycles && source_shape(s, other) == shape);
}

/* A search of the listings. */
struct query {
	struct scan *scan;
	uint64_t shape;
	const struct generation *g;
};

static void
add_if_related(void *arg, const struct directory *d,
    const struct directory_entry *e)
{
	struct scan *scan = arg;

	if (source_relation(scan->s, e->name) != RELATION_NONE)
		(void)add_entry(scan, d, e->name);
}

static void
add_if_same(void *arg, const struct directory *d,
    const struct directory_entry *e)
{
	const struct query *q = arg;

	if (file_info_is(&e->info, q->g->p.inode, q->g->p.birth))
		(void)add_entry(q->scan, d, e->name);
}

static void
learn_from_link(void *arg, const struct directory *d,
    const struct directory_entry *e)
{
	struct scan *scan = arg;
	struct source *s = scan->s;
	char path[PATH_MAX + NAME_MAX + 1];
	bool is_own_name = strcmp(e->name, source_target_name(s)) == 0 ||
	    strcmp(e->name, path_name(s->path)) == 0;

	if (!file_is_live(s, &e->info))
		return;
	(void)snprintf(path, sizeof(path), "%s/%s", d->path, e->name);
	note_link(scan, path);
	if (s->horizon.shape == 0 && !is_own_name)
		(void)source_learn_shape(s, e->name);
}

/* Add the listed files that have a related name or the inode of a generation. */
static void
add_related(struct scan *scan, struct directory *d)
{
	const struct source *s = scan->s;

	directory_find_related(d, path_name(s->path), add_if_related, scan);
	if (strcmp(path_name(s->path), source_target_name(s)) != 0)
		directory_find_related(d, source_target_name(s), add_if_related,
		    scan);
	/* rotatelogs makes the path a hard link to its newest file, whose own name then
	 * shows how the others are named. */
	if (s->live.nlinks > 1)
		directory_find(d, KEY_INODE, s->live.inode, "", 0,
		    learn_from_link, scan);
	GENERATIONS_FOREACH(g, s) {
		struct query q = {.scan = scan, .g = g};

		directory_find(d, KEY_INODE, q.g->p.inode, "", 0, add_if_same,
		    &q);
	}
}

static void
add_path(void *scan, const char *path)
{
	(void)add_file(scan, path);
}

/* Add the generations that a rotator has moved to another directory of the pattern. */
static void
add_moved(struct scan *scan)
{
	const struct source *s = scan->s;

	if (s->group == NULL || s->single)
		return;
	GENERATIONS_FOREACH(g, s) {
		bool is_unlisted = g->p.birth != 0 &&
		    scan_find(scan, g->p.inode, g->p.birth) == NULL;

		if (is_unlisted)
			s->group->ops->each_moved(s->group->arg, s, g->p.inode,
			    generation_is_linked(g), add_path, scan);
	}
}

static void
add_if_shaped(void *arg, const struct directory *d,
    const struct directory_entry *e)
{
	const struct query *q = arg;
	const struct source *s = q->scan->s;
	bool is_named_alike = q->g != NULL && q->g->named &&
	    names_differ_in_numbers(e->name, generation_name(q->g),
		source_target_name(s));
	bool fits = is_named_alike || has_shape(s, e->name, q->shape);
	struct candidate *c = fits ? add_entry(q->scan, d, e->name) : NULL;

	if (c != NULL)
		c->shaped = true;
}

/* Add the listed files that have the shape `shape`, or that are named like the file
 * of `g`, which may be NULL. */
static void
add_shaped(struct scan *scan, uint64_t shape, const struct generation *g)
{
	const struct source *s = scan->s;
	const char *link = path_name(s->path), *target = source_target_name(s);
	struct query q = {scan, shape, g};

	if (s->single)
		return;
	for (size_t i = 0; i < s->watcher.ndirectories; i++) {
		struct directory *d = s->watcher.directories[i];

		directory_find(d, KEY_NONE, 0, link,
		    s->recycles ? 0 : names_stem_length(link), add_if_shaped,
		    &q);
		if (strcmp(link, target) != 0)
			directory_find(d, KEY_NONE, 0, target,
			    names_stem_length(target), add_if_shaped, &q);
		directory_find(d, KEY_SHAPE, shape, "", 0, add_if_shaped, &q);
		directory_find(d, KEY_STEM_SHAPE, shape, "", 0, add_if_shaped,
		    &q);
	}
}

/* Return whether a file beside the source has its own log, and cannot be the source's. The
 * listing keeps the membership, which every source needs if many files are deleted at once. */
static bool
is_other_source(const struct source *s, struct directory_entry *e)
{
	if (!e->is_source)
		e->is_source = source_membership(s, e->name) == MEMBER_SOURCE;
	return (e->is_source && !source_is_compressed_sibling(s, e->name));
}

void
scan_add_young(struct scan *scan)
{
	const struct source *s = scan->s;

	if (scan->widened || s->single)
		return;
	for (size_t i = 0; i < s->watcher.ndirectories; i++) {
		const struct directory *d = s->watcher.directories[i];

		for (size_t j = 0; j < d->n; j++) {
			struct directory_entry *e = &d->entries[j];

			if (!file_may_be_young(s, &e->info))
				continue;
			/* Only the first directory is the source's own. */
			if (i > 0 || !is_other_source(s, e))
				(void)add_entry(scan, d, e->name);
		}
	}
	sort_files(scan);
	scan->widened = true;
}

void
scan_add_shaped(struct scan *scan)
{
	const struct source *s = scan->s;
	uint64_t added = 0;
	bool has_usual = s->horizon.shape == 0;

	for (size_t i = s->n; i-- > 0;) {
		const struct generation *g = s->generations[i];
		bool is_further_shape = g->shape != 0 && g->shape != added;

		if (is_further_shape)
			add_shaped(scan, added = g->shape, g);
		has_usual |= added == s->horizon.shape;
	}
	if (!has_usual)
		add_shaped(scan, s->horizon.shape, NULL);
	sort_files(scan);
}

static void
open_live(struct scan *scan)
{
	struct source *s = scan->s;
	struct candidate *c = add_file(scan, s->path);
	bool is_open;

	s->live = c != NULL ? c->file->info : (struct file_info){0};
	is_open = c != NULL && content_open(c->file) == 0;
	s->error = is_open ? 0 : errno;
	if (s->error == ESTALE)
		s->error = ENOENT;
	if (source_is_unreadable(s) && s->positioned)
		source_cannot_read(s, s->path);
	if (c == NULL)
		return;
	c->live = true;
	c->taken = s->error != 0;
	/* The file is read as it is, unless it can be decompressed. */
	if (c->file->encoding == ENCODING_UNSUPPORTED)
		c->file->encoding = ENCODING_PLAIN;
}

/* Subscribe to the events about the file, and about all names that are related to
 * it or hold a generation. */
static void
subscribe(struct scan *scan)
{
	struct source *s = scan->s;
	const char *const bases[2] = {path_name(s->path),
	    source_target_name(s)};

	for (size_t i = 0; i < 2; i++) {
		size_t len = strlen(bases[i]);

		if (names_extension(bases[i], len) != 0)
			len = names_stem_length(bases[i]);
		watch_subscribe(s->watch, &s->watcher, bases[i],
		    strcmp(bases[i], "current") == 0 ? 0 : len);
	}
	GENERATIONS_FOREACH(g, s) {
		bool has_unrelated_name = generation_has_path(g) && !g->live &&
		    source_relation(s, generation_name(g)) == RELATION_NONE;

		if (has_unrelated_name)
			watch_subscribe(s->watch, &s->watcher,
			    generation_name(g), strlen(generation_name(g)));
	}
}

void
scan_init(struct scan *scan, struct source *s)
{
	struct watcher old = s->watcher;
	char *target = fs_resolve(s->path);

	*scan = (struct scan){.s = s};
	if (target != NULL) {
		/* The events were counted for another name. */
		s->arrivals.incomplete |=
		    strcmp(path_name(target), source_target_name(s)) != 0;
		free(s->target);
		s->target = target;
	}
	s->blocked = BK_FOREVER;
	s->watcher.directories = NULL;
	s->watcher.ndirectories = 0;
	open_live(scan);
	add_parent(scan, s->path, target);
	if (s->target != NULL)
		add_parent(scan, s->target, target);
	if (s->rotated != NULL && !s->single)
		fs_glob(s->rotated, add_rotated, scan);
	/* A link may have pointed to another directory before. */
	GENERATIONS_FOREACH(g, s)
		if (g->named)
			(void)add_file(scan, g->file->path);
	if (!s->single)
		for (size_t i = 0; i < s->watcher.ndirectories; i++)
			add_related(scan, s->watcher.directories[i]);
	if (s->horizon.shape != 0)
		add_shaped(scan, s->horizon.shape, NULL);
	add_moved(scan);
	add_held(scan);
	sort_files(scan);
	watch_unsubscribe(s->watch, &s->watcher);
	subscribe(scan);
	while (old.ndirectories > 0)
		directory_release(s->watch,
		    old.directories[--old.ndirectories]);
	free(old.directories);
}

bool
source_has_same_file(const struct source *s)
{
	struct file_info live = {0};

	(void)fs_stat(s->path, FS_FILE, &live);
	return (file_is_live(s, &live));
}

bool
scan_is_current(const struct scan *scan)
{
	const struct source *s = scan->s;
	bool has_listings = s->blocked != 0;

	for (size_t i = 0; has_listings && i < s->watcher.ndirectories; i++)
		if (!directory_is_current(s->watcher.directories[i]))
			return (false);
	return (source_has_same_file(s));
}

bool
scan_must_retry(const struct scan *scan)
{
	return (scan->may_retry && !scan_is_current(scan));
}

/* Keep a file open for the next scan if it was at the path, and may be deleted before
 * it is accounted for. Return whether the source now owns it. */
static bool
hold_undecided(struct source *s, const struct candidate *c)
{
	bool was_at_path = c->held || c->live;
	bool is_undecided = !s->settled && !c->taken;

	if (!was_at_path || !is_undecided || content_open(c->file) != 0)
		return (false);
	source_hold(s, c->file);
	if (c->named)
		content_close_if_scarce(c->file);
	return (true);
}

void
scan_fini(struct scan *scan)
{
	struct source *s = scan->s;

	subscribe(scan);
	s->settled &= !scan->failed;
	CANDIDATES_FOREACH(c, scan)
		if (!c->given && !hold_undecided(s, c))
			content_free(c->file);
	free(scan->files);
	bk_hash_table_fini(&scan->by_inode);
}
