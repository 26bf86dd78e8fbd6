/*
 * alias.c - recognizes a file in a position that was stored under another path
 * or host name.
 */
#include "bk-add/bk-ship/source/source_impl.h"

#include <limits.h>
#include <stdio.h>
#include <sys/param.h>

/* Return whether the file is a rotated version of another one in its directory,
 * whose name has the hash `owner` unless that is 0. */
static bool
has_owner(const struct source *s, uint64_t owner, enum relation needed)
{
	const struct directory *d = s->watcher.directories[0];

	for (size_t i = 0; i < d->n; i++) {
		const char *name = d->entries[i].name;

		if (names_relation(path_name(s->path), name) >= needed &&
		    (owner == 0 ||
			mark_hash(bk_text_bytes(name), NULL) == owner))
			return (true);
	}
	return (false);
}

/* Like has_owner(), but the owner need not exist, as between a rotation and the next line.
 * Its name is that of the file without a stamp or a compressor's suffix. */
static bool
is_named_after(const struct source *s, uint64_t owner, enum relation needed)
{
	const char *name = path_name(s->path);
	size_t len = names_plain_length(name);
	char base[NAME_MAX + 1];

	for (size_t from = 1; from <= len; from++)
		for (size_t to = from; to <= len; to++) {
			if (to < len && name[to] != '.')
				continue;
			(void)snprintf(base, sizeof(base), "%.*s%.*s",
			    (int)from, name, (int)(len - to), name + to);
			if (mark_hash(bk_text_bytes(base), NULL) == owner)
				return (names_is_compressed(name, base) ||
				    names_relation(name, base) >= needed);
		}
	return (false);
}

/* Return whether the matching file `c` is the archive of `g`. If little of `g` was read, the
 * common bytes may be only a header, so the names must be more closely related. */
static bool
is_archive(const struct source *s, uint64_t owner, const struct progress *g,
    struct content *c)
{
	return (content_is_compressed(c) &&
	    c->info.mtime >= g->mtime - COPY_SLACK &&
	    is_named_after(s, owner,
		g->offset >= SAMPLE_MAX ? RELATION_POSSIBLE : RELATION_LIKELY));
}

/* Return whether later generations may begin with the stored part of `g`, which `c` has. */
static bool
may_be_header(const struct progress *g, struct content *c)
{
	return (
	    generation_is_uniform(g, c) && !mark_starts_series(&g->head, c));
}

/* Return whether the matching file `c` is `g` after a rotation. `same` is true if it has the
 * inode of `g`. */
static bool
is_rotated(const struct source *s, uint64_t owner, const struct progress *g,
    struct content *c, bool same)
{
	if (same)
		return (has_owner(s, owner,
			    owner != 0 ? RELATION_NONE : RELATION_REMOTE) ||
		    is_named_after(s, owner, RELATION_LIKELY));
	return ((has_owner(s, owner, RELATION_LIKELY) ||
		    is_archive(s, owner, g, c)) &&
	    !may_be_header(g, c));
}

static enum alias
live_alias(struct source *s, const struct position *p, const struct progress *g,
    struct content *c)
{
	bool same = file_info_is(&c->info, g->inode, g->birth);
	uint64_t owner = p->horizon.name;

	if ((g->head.len == 0 && !same) || !generation_matches(s, g, c))
		return (ALIAS_NONE);
	if (owner != s->horizon.name && is_rotated(s, owner, g, c, same))
		return (ALIAS_ROTATED);
	return (same && g->head.len > 0 ? ALIAS_SAME : ALIAS_NONE);
}

struct rotation_search {
	const struct source *s;
	const struct progress *g;
	struct content *live;
	/* True if the position is that of a file with this name. */
	bool has_same_name;
	bool found;
};

/* Return whether the content alone shows that the matching file `c` holds the generation.
 * The files of other hosts may have the same header. */
static bool
is_distinctive(const struct rotation_search *search, struct content *c)
{
	const struct progress *g = search->g;

	return (c->info.mtime >= g->mtime - COPY_SLACK &&
	    !generation_is_uniform(g, c) &&
	    mark_matches(&g->seen, c, source_key(search->s, g)) &&
	    !generation_matches(search->s, g, search->live));
}

static void
try_rotated(void *arg, const struct directory *d,
    const struct directory_entry *e)
{
	struct rotation_search *search = arg;
	const struct progress *g = search->g;
	char path[PATH_MAX + NAME_MAX + 1];
	bool has_inode = file_info_is(&search->s->live, g->inode, g->birth) ||
	    file_info_is(&e->info, g->inode, g->birth);
	struct content *c;

	if (search->found || !(has_inode || search->has_same_name) ||
	    source_relation(search->s, e->name) < RELATION_LIKELY)
		return;
	(void)snprintf(path, sizeof(path), "%s/%s", d->path, e->name);
	c = content_new(path, &e->info);
	search->found = generation_matches(search->s, g, c) &&
	    (has_inode || is_distinctive(search, c));
	content_free(c);
}

/* Return whether a rotated version of the file holds the last generation of `p` that
 * has a line. */
static bool
was_rotated(const struct source *s, const struct position *p,
    struct content *live)
{
	const struct progress *g = &p->generations[p->n - 1];
	struct rotation_search search = {.s = s,
	    .live = live,
	    .has_same_name = p->horizon.name == s->horizon.name};

	while (g > p->generations && g->head.len == 0)
		g--;
	search.g = g;

	for (size_t i = 0; i < s->watcher.ndirectories && g->head.len > 0;
	     i++) {
		struct directory *d = s->watcher.directories[i];

		directory_find_related(d, path_name(s->path), try_rotated,
		    &search);
		if (s->target != NULL)
			directory_find_related(d, path_name(s->target),
			    try_rotated, &search);
	}
	return (search.found);
}

enum alias
source_alias(struct source *s, const struct position *p)
{
	enum alias alias = ALIAS_NONE;
	struct content *live = content_new(s->path, &s->live);

	for (size_t i = 0;
	     i < p->n && alias == ALIAS_NONE && s->watcher.ndirectories > 0;
	     i++)
		alias = live_alias(s, p, &p->generations[i], live);
	if (alias == ALIAS_NONE && was_rotated(s, p, live))
		alias = ALIAS_SAME;
	content_free(live);
	return (alias);
}

/* Return the file at the path if it has the first line of `g`, or NULL. */
static struct content *
live_with_first_line(const struct source *s, const struct progress *g)
{
	const struct generation *live = source_live_generation(s);
	bool has_first_line = live != NULL && live->file != NULL &&
	    g->head.len > 0 && live->p.head.end == g->head.end &&
	    (live->p.key_id != g->key_id ||
			live->p.head.blind != g->head.blind ?
		    source_has_first_line(s, g, live->file) :
		    live->p.head.hash == g->head.hash);

	return (has_first_line ? live->file : NULL);
}

/* Return whether the source's path is named like a rotated version of the file of `p`. */
static bool
is_named_as_version(const struct source *s, const struct position *p)
{
	return (p->horizon.name != s->horizon.name &&
	    is_named_after(s, p->horizon.name, RELATION_LIKELY));
}

bool
source_may_be_partial_copy(const struct source *s, const struct position *p,
    const struct progress *g)
{
	struct content *c = live_with_first_line(s, g);
	int64_t earliest = MIN(g->birth, g->mtime) - COPY_SLACK;

	if (c == NULL || !content_is_compressed(c) || c->info.mtime < earliest)
		return (false);
	return (is_named_as_version(s, p) && content_size(c) < g->offset);
}

bool
source_repeats(const struct source *s, const struct position *p)
{
	for (size_t i = 0; i < p->n; i++) {
		const struct progress *g = &p->generations[i];
		struct content *c = live_with_first_line(s, g);
		bool is_long =
		    g->offset >= SAMPLE_MAX && g->last.len + g->seen.len > 0;
		bool may_be_copy;

		if (c == NULL || !progress_has_stored(g))
			continue;
		may_be_copy = (is_long && content_is_compressed(c)) ||
		    (!g->rotated && is_named_as_version(s, p));
		if (may_be_copy && generation_matches_seen(s, g, c))
			return (true);
	}
	return (false);
}

bool
source_was_truncated(const struct source *s, const struct progress *g)
{
	const struct directory *d =
	    s->watcher.ndirectories > 0 ? s->watcher.directories[0] : NULL;
	char path[PATH_MAX + NAME_MAX + 1];
	bool is_truncated = false;

	for (size_t i = 0; d != NULL && i < d->n; i++) {
		const struct directory_entry *e = &d->entries[i];
		struct content *c;

		if (!file_info_is(&e->info, g->inode, g->birth))
			continue;
		(void)snprintf(path, sizeof(path), "%s/%s", d->path, e->name);
		c = content_new(path, &e->info);
		is_truncated = !generation_matches(s, g, c);
		content_free(c);
	}
	return (is_truncated);
}

static void
try_newer(void *arg, const struct directory *d, const struct directory_entry *e)
{
	struct rotation_search *search = arg;
	bool is_version =
	    source_relation(search->s, e->name) >= RELATION_LIKELY ||
	    names_is_compressed(e->name, path_name(search->s->path));

	(void)d;
	search->found |= is_version && e->info.size > 0 &&
	    (search->g == NULL || e->info.mtime >= search->g->mtime);
}

bool
source_may_continue(const struct source *s, const struct position *p)
{
	struct rotation_search search = {.s = s,
	    .g = p != NULL ? &p->generations[p->n - 1] : NULL};

	for (size_t i = 0; i < s->watcher.ndirectories &&
	     (p == NULL || p->horizon.name == s->horizon.name);
	     i++)
		directory_find_related(s->watcher.directories[i],
		    path_name(s->path), try_newer, &search);
	return (search.found);
}
