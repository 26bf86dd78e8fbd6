/* version_alias.c - compares a position with the names and times of rotated files. */
#include "bk-add/bk-ship/history/version_alias.h"

#include "bk-add/bk-ship/history/history_impl.h"

#include "base/file/path.h"
#include "base/xalloc.h"

struct version_search {
	const char *base;
	const struct position *p;
	bool has_name, has_file;
};

static bool
has_generation(const struct position *p, const struct file_info *info)
{
	for (size_t i = 0; i < p->n; i++)
		if (file_info_is(info, p->generations[i].inode,
			p->generations[i].birth))
			return (true);
	return (false);
}

static void
compare_version(void *arg, const struct directory *d,
    const struct directory_entry *e)
{
	struct version_search *search = arg;
	struct bk_bytes name = bk_text_bytes(e->name);
	struct bk_bytes plain = {name.data, names_plain_length(e->name)};
	const struct position *p = search->p;

	(void)d;
	if (names_relation(e->name, search->base) < RELATION_LIKELY &&
	    !names_is_compressed(e->name, search->base))
		return;
	search->has_name |= mark_hash(name, NULL) == p->horizon.name ||
	    mark_hash(plain, NULL) == p->horizon.name;
	search->has_file |= has_generation(p, &e->info);
}

/* Find out whether one of the source's rotated files has the name under which `p` was stored,
 * or is a file of `p`. */
static struct version_search
search_versions(const struct source *s, const struct position *p)
{
	/* The position of a symbolic link may have the name of a former target, which is a
	 * version of the link's name. */
	struct version_search search = {.base = bk_base_name(s->target != NULL ?
						s->target :
						s->path),
	    .p = p};

	if (has_generation(p, &s->live))
		return (search);
	for (size_t i = 0; i < s->watcher.ndirectories; i++)
		directory_find_related(s->watcher.directories[i], search.base,
		    compare_version, &search);
	return (search);
}

enum alias
version_alias(struct source *s, const struct position *p)
{
	enum alias alias = source_alias(s, p);
	struct position nameless;

	if (p->horizon.name == s->horizon.name)
		return (alias);
	if (alias == ALIAS_SAME && search_versions(s, p).has_name)
		return (ALIAS_NONE);
	/* Such a file may have been renamed and compressed since, but has kept its time. */
	for (size_t i = 0; i < p->n && alias == ALIAS_NONE; i++) {
		if (!has_time(&s->live, p->generations[i].mtime))
			continue;
		nameless = (struct position){.generations = {p->generations[i]},
		    .n = 1};
		if (source_alias(s, &nameless) == ALIAS_ROTATED)
			alias = ALIAS_ROTATED;
	}
	return (alias);
}

void
version_remember(struct source *s, const struct position *own,
    const struct position *p)
{
	struct version_search search;

	if (p->horizon.name == s->horizon.name)
		return;
	search = search_versions(s, p);
	if (!search.has_name && !search.has_file)
		return;
	for (size_t i = 0; i < p->n; i++) {
		const struct progress *g = &p->generations[i];

		if (own != NULL && g->mtime < own->horizon.modified)
			continue;
		XARRAY_GROW(s->versions, s->nversions);
		s->versions[s->nversions++] = *g;
	}
}

/* The content alone is not enough, because `p` may have marked only a header. */
static bool
holds_version(const struct source *s, const struct progress *p,
    struct content *c)
{
	bool has_grown =
	    file_info_is(&c->info, p->inode, p->birth) && p->seen.len > 0;

	return ((has_time(&c->info, p->mtime) || has_grown) &&
	    generation_matches_seen(s, p, c));
}

void
version_skip_stored(struct source *s, struct generation *g)
{
	if (g->file == NULL || g->busy || g->p.head.len == 0)
		return;
	for (size_t i = 0; i < s->nversions; i++) {
		const struct progress *p = &s->versions[i];

		if (p->offset > g->p.offset && holds_version(s, p, g->file))
			match_skip_stored(s, g, p);
	}
}
