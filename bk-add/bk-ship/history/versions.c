/* versions.c - selects the rotated files of a source by their names and times. */
#include "bk-add/bk-ship/history/versions.h"

#include "base/file/path.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/history/history_impl.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* The files with related names. */
struct survey {
	struct source *s;
	struct related {
		char *path;
		struct file_info info;
		bool is_certain;
		bool has_own_log;
	} * files;
	size_t n;
	enum listing result;
};

void
versions_note_first_run(struct source *s)
{
	s->horizon.past =
	    (struct past){.first_run = MAX(1, s->horizon.modified),
		.first_live = s->live.mtime};
}

/* The source learns the shape of names such as app-1.log.gz from a rotation. That must not
 * bring in the files that an import has left out, which would follow newer lines. */
static bool
trusts_shape(const struct horizon *h)
{
	if (h->past.left_out == LEFT_OUT_UNKNOWN)
		return (!h->past.is_imported);
	return (h->past.left_out == LEFT_OUT_NONE || h->past.shape == h->shape);
}

void
versions_note_left_out(struct source *s, bool has_any)
{
	struct past *past = &s->horizon.past;

	if (has_any && !past->is_imported && past->left_out != LEFT_OUT_SOME) {
		past->left_out = LEFT_OUT_SOME;
		past->shape = s->horizon.shape;
	} else if (!has_any && past->left_out == LEFT_OUT_UNKNOWN) {
		past->left_out = LEFT_OUT_NONE;
	}
}

static bool
is_version(const struct source *s, const char *name)
{
	if (names_is_compressed(name, bk_base_name(s->path)))
		return (true);
	/* A run that only finishes the source does not know the logs of numbered files. */
	return (trusts_shape(&s->horizon) && !s->only_finishes ?
		source_names_version(s, name) :
		source_relation(s, name) >= RELATION_LIKELY);
}

/* Return whether a file has come without a rotation, as an old one does if it is compressed
 * or copied by hand. The source has then listed it, and knows nothing of its content. */
static bool
was_added_by_hand(struct source *s, const char *path,
    const struct file_info *info)
{
	struct content *c;
	bool result;

	if (!s->settled || s->horizon.past.first_live == 0 ||
	    s->rotated != NULL ||
	    (info->birth != 0 ? info->birth : info->ctime) > s->listed)
		return (false);
	c = content_new(path, info);
	result = !content_is_undecodable(c);
	for (size_t i = 0; i < s->n && result; i++) {
		struct generation *g = s->generations[i];

		if (g->file == NULL || g->p.head.len == 0)
			continue;
		result =
		    mark_differs(c, g->file, SAMPLE_MAX) && source_verify(s, g);
		generation_rest(g);
	}
	content_free(c);
	return (result);
}

static bool
is_older(struct source *s, const struct related *r)
{
	const struct file_info *info = &r->info;
	const struct past *past = &s->horizon.past;

	if (past->is_imported &&
	    (info->mtime >= past->oldest || has_time(info, past->oldest)))
		return (false);
	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];

		if (g->file != NULL &&
		    file_info_is(info, g->p.inode, g->p.birth))
			return (false);
	}
	/* A new source reads no such file, even if it is newer than the pattern's first run. */
	if (!r->is_certain && !s->resumed)
		return (true);
	if (source_may_have_forgotten(s))
		return (info->mtime < past->first_run &&
		    !has_time(info, past->first_live));
	/* A file may have been written after its rotation, or by a clock that was fast. */
	return (info->mtime < past->first_run ||
	    (info->birth != 0 && info->birth < past->first_run) ||
	    was_added_by_hand(s, r->path, info));
}

/* Return whether a path that leads to no file exists as a symbolic link. */
static bool
is_link(const char *path)
{
	struct file_info info;

	return (fs_stat(path, FS_NOT_LINK, &info) == -1 && errno == EINVAL);
}

static void
add(struct survey *v, const char *path, struct related r)
{
	if (fs_stat(path, FS_FILE, &r.info) != 0) {
		if (errno != EINVAL && errno != ENOENT)
			v->result = LISTING_FAILED;
		else if (errno == ENOENT && !is_link(path))
			v->result = MAX(v->result, LISTING_CHANGED);
		return;
	}
	if (file_info_is(&r.info, v->s->live.inode, v->s->live.birth))
		return;
	XARRAY_GROW(v->files, v->n);
	r.path = xstrdup(path);
	v->files[v->n++] = r;
}

static void
add_entry(void *arg, const struct directory *d, const struct directory_entry *e)
{
	struct survey *v = arg;
	const struct source *s = v->s;
	char path[PATH_MAX + NAME_MAX + 1];
	struct related r = {.is_certain = is_version(s, e->name)};

	if (!r.is_certain && source_relation(s, e->name) == RELATION_NONE)
		return;
	r.has_own_log = d == s->watcher.directories[0] &&
	    source_membership(s, e->name) >=
		(r.is_certain ? MEMBER_SOURCE : MEMBER_MATCH);
	(void)snprintf(path, sizeof(path), "%s/%s", d->path, e->name);
	add(v, path, r);
}

/* Add a file that --rotated names. With a selection, its name must show whose version
 * it is. */
static void
add_rotated(void *arg, const char *path, int error)
{
	struct survey *v = arg;

	if (error != 0 && error != ENOENT)
		v->result = LISTING_FAILED;
	if (error == 0 &&
	    (v->s->group == NULL ||
		source_relation(v->s, bk_base_name(path)) != RELATION_NONE))
		add(v, path, (struct related){.is_certain = true});
}

static void
add_directory(struct survey *v, struct directory *d)
{
	const struct source *s = v->s;

	if (directory_list(s->watch, d) != 0) {
		v->result = LISTING_FAILED;
		return;
	}
	directory_find_related(d, bk_base_name(s->path), add_entry, v);
	if (s->target != NULL &&
	    strcmp(bk_base_name(s->target), bk_base_name(s->path)) != 0)
		directory_find_related(d, bk_base_name(s->target), add_entry,
		    v);
	if (s->horizon.shape != 0)
		directory_find(d, KEY_SHAPE, s->horizon.shape, "", 0, add_entry,
		    v);
}

/* Among the names of one file, the one that decides comes first. */
static int
by_inode(const void *left, const void *right)
{
	const struct related *a = left, *b = right;

	if (a->info.inode != b->info.inode)
		return (a->info.inode < b->info.inode ? -1 : 1);
	if (a->info.device != b->info.device)
		return (a->info.device < b->info.device ? -1 : 1);
	return (2 * (b->has_own_log - a->has_own_log) + b->is_certain -
	    a->is_certain);
}

/* Return whether `name` is evidently a version of a file beside the source, as app.log.2 is of
 * app.log, although it may also be one of app.log.err. */
static bool
is_version_of_neighbour(const struct source *s, const char *name)
{
	int directory_len = (int)(bk_base_name(s->path) - s->path);
	char path[PATH_MAX + NAME_MAX + 1];
	struct file_info info;

	for (int len = 1; name[len] != '\0'; len++) {
		if (!names_is_separator(name[len]))
			continue;
		(void)snprintf(path, sizeof(path), "%.*s%.*s", directory_len,
		    s->path, len, name);
		if (names_relation(name, path + directory_len) ==
			RELATION_EVIDENT &&
		    fs_stat(path, FS_FILE, &info) == 0)
			return (true);
	}
	return (false);
}

/* Return whether `r` is a version of another file, as app-2-20261225.log is of
 * app-2.log. */
static bool
has_other_owner(const struct survey *v, const struct related *r)
{
	for (size_t i = 0; i < v->n; i++)
		if (!v->files[i].is_certain &&
		    names_relation(bk_base_name(r->path),
			bk_base_name(v->files[i].path)) >= RELATION_LIKELY)
			return (true);
	return (!r->is_certain &&
	    is_version_of_neighbour(v->s, bk_base_name(r->path)));
}

enum listing
versions_each_older(struct source *s, versions_cb *each, void *arg)
{
	struct survey v = {.s = s};

	for (size_t i = 0; i < s->watcher.ndirectories; i++)
		add_directory(&v, s->watcher.directories[i]);
	if (s->rotated != NULL)
		fs_glob(s->rotated, add_rotated, &v);
	if (v.n > 0)
		qsort(v.files, v.n, sizeof(*v.files), by_inode);
	for (size_t i = 0; i < v.n; i++) {
		const struct related *r = &v.files[i];

		if (i > 0 && r[-1].info.inode == r->info.inode &&
		    r[-1].info.device == r->info.device)
			continue;
		if (!r->has_own_log && r->info.size > 0 &&
		    !group_reads_elsewhere(s, &r->info) && is_older(s, r) &&
		    !has_other_owner(&v, r))
			each(arg, r->path, &r->info, r->is_certain);
	}
	for (size_t i = 0; i < s->watcher.ndirectories; i++)
		if (!directory_is_current(s->watcher.directories[i]))
			v.result = MAX(v.result, LISTING_CHANGED);
	while (v.n > 0)
		free(v.files[--v.n].path);
	free(v.files);
	return (v.result);
}
