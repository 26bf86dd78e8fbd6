/*
 * fileset_former.c - finds the earlier sources that a run needs, although none of its
 * files has their path.
 *
 * The position in such a source's log shows whether one of its files has moved to a path
 * of this run. If the shell has expanded the pattern, the position also shows which absent
 * files earlier runs have shipped.
 */
#include "bk-add/bk-ship/files/fileset_impl.h"

#include "bk-add/bk-ship/files/exclude.h"
#include "bk-add/bk-ship/files/unfinished.h"
#include "bk-add/bk-ship/source/names.h"

#include "base/file/path.h"
#include "bk-add/bk-ship/content/progress_mark.h"

#include <limits.h>
#include <stdio.h>

/* A run with more files compares only those numbered files whose times are equal. */
#define FEW_FILES 16

/* A log's position, and the path that its file would have beside a file of this run. */
struct former {
	const struct options *o;
	const struct position *p;
	const char *base;
	char path[PATH_MAX + NAME_MAX];
	/* The last file whose siblings were examined. */
	const struct file *searched;
	/* True if a generation is in a sibling with a higher number. The rotations have then
	 * passed the name of that file. */
	bool has_passed;
};

static bool
has_content(const struct former *former, const struct progress *g,
    const char *path)
{
	const struct bk_encrypt_key *key =
	    progress_key(former->o->params.keyring, g);
	struct file_info info;
	struct content *c;
	bool result;

	if (g->head.len == 0 || progress_is_blind(g) ||
	    fs_stat(path, FS_FILE, &info) != 0 ||
	    info.mtime < g->mtime - g->mtime % BK_SECOND)
		return (false);
	c = content_new(path, &info);
	result = mark_matches(&g->head, c, key) &&
	    mark_matches(&g->seen, c, key) && mark_matches(&g->last, c, key);
	content_free(c);
	return (result);
}

/* Return the generation that has left the former path and is now in `f`, or NULL. */
static const struct progress *
find_generation(const struct former *former, const struct file *f)
{
	bool is_related =
	    names_relation(f->base, former->base) != RELATION_NONE;
	bool is_compressed_sibling =
	    f->base[names_plain_length(f->base)] != '\0' &&
	    names_are_siblings(f->base, former->base);

	for (size_t i = former->p->n; i-- > 0;) {
		const struct progress *g = &former->p->generations[i];
		bool may_be_copy = is_related ||
		    (is_compressed_sibling &&
			(f->info.mtime == g->mtime ||
			    f->set->numbers <= FEW_FILES));

		if (file_info_is(&f->info, g->inode, g->birth) &&
		    g->birth != 0 && f->info.nlinks == 1 && !f->is_link)
			return (g);
		if (may_be_copy && has_content(former, g, f->path) &&
		    !has_content(former, g, former->path))
			return (g);
	}
	return (NULL);
}

/* A position with another key or delimiter belongs to another command. */
static bool
has_same_format(const struct options *o, const struct position *p)
{
	const struct progress *g = &p->generations[p->n - 1];
	const struct bk_keyring *keyring = o->params.keyring;

	return (g->delim_len == (int64_t)o->feed.input.framing.delim_len &&
	    (keyring != NULL ? progress_key(keyring, g) != NULL :
			       g->key_id == -1));
}

struct sibling_search {
	struct former *former;
	const struct file *f;
	bool has_found;
};

static void
try_sibling(void *arg, const struct directory *d,
    const struct directory_entry *e)
{
	struct sibling_search *search = arg;
	const struct file *f = search->f;
	char path[PATH_MAX + NAME_MAX];
	struct file sibling = {.set = f->set,
	    .path = path,
	    .base = path + (f->base - f->path)};

	(void)d;
	if (search->former->has_passed || !names_are_siblings(e->name, f->base))
		return;
	(void)snprintf(path, sizeof(path), "%.*s%s", (int)(f->base - f->path),
	    f->path, e->name);
	if (file_find(f->set, path) != NULL ||
	    fs_stat(path, FS_FILE, &sibling.info) != 0 ||
	    find_generation(search->former, &sibling) == NULL)
		return;
	search->has_found = true;
	search->former->has_passed = strverscmp(e->name, f->base) > 0;
}

/* Return whether a numbered sibling of `f` outside this run holds a generation of the former
 * source. The source of app.1.log would otherwise store app.2.log again. */
static bool
has_sibling_of(struct former *former, const struct file *f)
{
	struct sibling_search search = {former, f, false};
	bool is_series_searched = former->searched != NULL &&
	    file_is_beside(f, former->searched) &&
	    names_are_siblings(f->base, former->searched->base);
	/* An unknown file from the former path is younger than the newest known generation. */
	bool may_be_successor = f->info.birth == 0 ||
	    f->info.birth > former->p->generations[former->p->n - 1].birth;
	struct watch *watch = f->set->all->watch;
	char parent[PATH_MAX + 1];
	struct directory *d;

	if (is_series_searched || !may_be_successor ||
	    !fileset_has_log(f->set, f->log) ||
	    !has_same_format(former->o, former->p) ||
	    names_relation(f->base, former->base) == RELATION_NONE)
		return (false);
	former->searched = f;
	(void)snprintf(parent, sizeof(parent), "%.*s.",
	    (int)(f->base - f->path), f->path);
	d = directory_acquire(watch, parent);
	if (directory_list(watch, d) == 0)
		directory_find_related(d, former->base, try_sibling, &search);
	directory_release(watch, d);
	return (search.has_found);
}

/* Return whether `f` is a rotated file that the former source has imported or would read. Its
 * name must have a date, or be like those to which that source has seen its files move. */
static bool
is_version(const struct former *former, const struct file *f)
{
	const char *const bases[2] = {former->base, former->base};
	const struct horizon *h = &former->p->horizon;
	enum relation relation = names_relation(f->base, former->base);
	bool has_shape = relation != RELATION_NONE &&
	    names_is_series(h->shape) &&
	    names_shape(f->base, bases) == h->shape;
	bool was_rotated = file_was_moved(&f->info) ||
	    f->base[names_plain_length(f->base)] != '\0';

	if (!was_rotated)
		return (false);
	if (f->info.mtime >= h->past.first_run)
		return (has_shape || relation >= RELATION_LIKELY);
	return (relation >= RELATION_LIKELY && h->past.is_imported &&
	    f->info.mtime >= h->past.oldest);
}

/* Return whether the log of `f` takes the generation over; see fileset_paths.c. */
static bool
is_inherited(const struct former *former, const struct origin *origin,
    const struct progress *g, const struct file *f)
{
	struct file_info info;

	return (g == &former->p->generations[former->p->n - 1] &&
	    file_info_is(&f->info, g->inode, g->birth) &&
	    fs_stat(former->path, FS_FILE, &info) != 0 &&
	    (!fileset_has_log(f->set, f->log) || origin->moves > 0));
}

/* Return whether `path` is not a file of this run yet, and has this log and key. */
static bool
has_position(struct fileset *set, const char *path, const char *log,
    const char *key)
{
	char own_key[POSITION_KEY_SIZE], own_log[BK_NAME_MAX + 1];

	position_key(path, own_key);
	if (strcmp(own_key, key) != 0)
		return (false);
	fileset_name_log(set, path, own_log);
	return (strcmp(own_log, log) == 0 && file_find(set, path) == NULL);
}

/* Set former->path. Return whether the position is that of this path, and no option leaves
 * the path out. */
static bool
locate(struct former *former, const struct file *f, const char *log,
    const char *key)
{
	struct fileset *set = f->set;

	(void)snprintf(former->path, sizeof(former->path), "%.*s%s",
	    (int)(f->base - f->path), f->path, former->base);
	return (has_position(set, former->path, log, key) &&
	    (pattern_accepts(set->pattern, former->path) ||
		!exclude_names(former->o->ship, former->path)));
}

/* Return whether the first run of `f` may import the file at the former path. */
static bool
may_import(const struct former *former, const struct file *f)
{
	return (names_relation(former->base, f->base) == RELATION_EVIDENT &&
	    !fileset_has_log(f->set, f->log));
}

/* Return whether the operand that selects `f` may stand for the former path too. A pattern
 * does so only if it matches that path, or would import its file. */
static bool
may_select(const struct former *former, const struct file *f)
{
	struct pattern *pattern = f->set->pattern;

	return (pattern_selection(pattern, f->path)->directory != NULL ||
	    may_import(former, f) || pattern_accepts(pattern, former->path));
}

/* Return whether the former source has a compressed file that is named after `f`, or a rotated
 * one that the first run of `f` may import. The source of `f` would store that file again. */
static bool
has_archive_of(const struct former *former, const struct file *f)
{
	enum relation relation = names_relation(former->base, f->base);
	struct file_info info;

	if (relation == RELATION_NONE || !has_same_format(former->o, former->p))
		return (false);
	if (fs_stat(former->path, FS_FILE, &info) == 0)
		return (may_import(former, f) ||
		    former->base[names_plain_length(former->base)] != '\0');
	return (fileset_was_compressed(f->set, former->path));
}

bool
fileset_add_former(struct fileset *set, const char *log,
    const struct origin *origin, const char *key, const struct position *p)
{
	struct former former = {.o = set->all->o,
	    .p = p,
	    .base = bk_base_name(origin->path)};
	const struct file *previous = NULL;
	const struct progress *g;
	struct file *f, *source;
	bool is_located = false;

	RB_FOREACH(f, file_paths, &set->paths) {
		if (previous == NULL || !file_is_beside(f, previous))
			is_located = locate(&former, f, log, key);
		previous = f;
		if (!is_located || f->info.inode == 0 ||
		    !may_select(&former, f))
			continue;
		if (has_archive_of(&former, f))
			return (file_add_absent(set, former.path) != NULL);
		if (!is_version(&former, f) &&
		    ((g = find_generation(&former, f)) == NULL ||
			is_inherited(&former, origin, g, f)) &&
		    !has_sibling_of(&former, f))
			continue;
		if ((source = file_add_absent(set, former.path)) != NULL)
			source->only_finishes =
			    !pattern_accepts(set->pattern, former.path) &&
			    !is_version(&former, f) && !former.has_passed;
		return (source != NULL);
	}
	return (false);
}

void
fileset_add_unfinished(struct fileset *set, const char *log,
    const struct origin *origin, const char *key, const struct position *p)
{
	const struct options *o = set->all->o;
	/* Without a record of the options, storing the lines is safer than leaving them. */
	bool is_other_command =
	    origin->settings != 0 && origin->settings != unfinished_settings(o);
	struct file *source;

	if (!is_other_command && has_position(set, origin->path, log, key) &&
	    has_same_format(o, p) &&
	    unfinished_has_lines(set->all->watch, o->ship, origin, p) &&
	    (source = file_add_absent(set, origin->path)) != NULL)
		source->only_finishes = true;
}
