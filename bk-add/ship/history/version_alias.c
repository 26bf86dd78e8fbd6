/* version_alias.c - compares a position with the names and times of rotated files. */
#include "bk-add/ship/history/version_alias.h"

#include "bk-add/ship/history/history_impl.h"

#include "base/file/path.h"

struct name_search {
	const char *base;
	uint64_t hash;
	bool found;
};

static void
compare_name(void *arg, const struct directory *d,
    const struct directory_entry *e)
{
	struct name_search *search = arg;
	struct bk_bytes name = bk_text_bytes(e->name);
	struct bk_bytes plain = {name.data, names_plain_length(e->name)};

	(void)d;
	search->found |=
	    names_relation(e->name, search->base) >= RELATION_LIKELY &&
	    (mark_hash(name, NULL) == search->hash ||
		mark_hash(plain, NULL) == search->hash);
}

/* Return whether `p` was stored under the name of one of the source's rotated files. */
static bool
is_position_of_version(const struct source *s, const struct position *p)
{
	/* The position of a symbolic link may have the name of a former target, which is a
	 * version of the link's name. */
	struct name_search search = {bk_base_name(s->target != NULL ?
					     s->target :
					     s->path),
	    p->horizon.name, false};

	for (size_t i = 0; i < p->n; i++)
		if (file_info_is(&s->live, p->generations[i].inode,
			p->generations[i].birth))
			return (false);
	for (size_t i = 0; i < s->watcher.ndirectories; i++)
		directory_find_related(s->watcher.directories[i], search.base,
		    compare_name, &search);
	return (search.found);
}

enum alias
version_alias(struct source *s, const struct position *p)
{
	enum alias alias = source_alias(s, p);
	struct position nameless;

	if (p->horizon.name == s->horizon.name)
		return (alias);
	if (alias == ALIAS_SAME && is_position_of_version(s, p))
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
