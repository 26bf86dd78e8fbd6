/* evidence.c - says what the name and the times of a file suggest; see recognition.h. */
#include "bk-add/bk-ship/source/source_impl.h"

const char *
source_target_name(const struct source *s)
{
	return (path_name(s->target != NULL ? s->target : s->path));
}

enum relation
source_relation(const struct source *s, const char *name)
{
	enum relation link = names_relation(name, path_name(s->path));
	enum relation target = names_relation(name, source_target_name(s));

	return (link > target ? link : target);
}

uint64_t
source_shape(const struct source *s, const char *name)
{
	const char *const bases[2] = {path_name(s->path),
	    source_target_name(s)};

	return (names_shape(name, bases));
}

uint64_t
source_learn_shape(struct source *s, const char *name)
{
	uint64_t shape = source_shape(s, name), known = s->horizon.shape;
	/* A rotator may use a temporary name before the final one. */
	bool is_temporary = !names_is_series(shape) && names_is_series(known);
	bool is_new_kind =
	    known == 0 || names_is_series(shape) != names_is_series(known);

	if (shape == known || is_temporary)
		return (shape);
	s->modified |=
	    is_new_kind && source_relation(s, name) < RELATION_LIKELY;
	s->horizon.shape = shape;
	return (shape);
}

bool
source_has_shape(const struct source *s, const char *name)
{
	return (
	    s->horizon.shape != 0 && source_shape(s, name) == s->horizon.shape);
}

bool
source_names_version(const struct source *s, const char *name)
{
	return (source_relation(s, name) >= RELATION_LIKELY ||
	    source_has_shape(s, name));
}

enum membership
source_membership(const struct source *s, const char *name)
{
	bool uses_pattern = s->group != NULL && s->positioned && !s->single;

	return (uses_pattern ?
		s->group->ops->classify(s->group->arg, s->path, name) :
		MEMBER_NOT);
}

bool
source_is_compressed_sibling(const struct source *s, const char *name)
{
	return (s->group != NULL && names_has_compression_suffix(name) &&
	    names_are_siblings(name, path_name(s->path)));
}

bool
source_may_have_forgotten(const struct source *s)
{
	return (s->n >= POSITION_GENERATIONS - 1 && !s->single && !s->recycles);
}

bool
candidate_is_forgotten(const struct source *s, const struct candidate *c)
{
	struct generation *const *oldest = s->generations;

	if (!source_may_have_forgotten(s) || c->file->info.birth == 0)
		return (false);
	while ((*oldest)->live || generation_may_precede_gap(s, *oldest))
		oldest++;
	return (c->file->info.birth < (*oldest)->p.birth);
}

bool
candidate_has_related_name(const struct candidate *c)
{
	return (c->relation != RELATION_NONE || candidate_is_vouched_for(c) ||
	    c->live);
}

bool
candidate_is_related_match(const struct candidate *c)
{
	return (c->membership != MEMBER_NOT && c->relation != RELATION_NONE);
}

/* The first rotation may choose any possible name that is new, unless that could be the
 * matching file of another program. */
static bool
may_be_first_rotation(const struct source *s, const struct candidate *c)
{
	bool is_name_possible = c->relation == RELATION_POSSIBLE &&
	    !names_is_series(s->horizon.shape);
	bool may_be_other_log =
	    c->membership != MEMBER_NOT && !candidate_seems_compressed(c);

	return (is_name_possible && !may_be_other_log &&
	    file_may_be_young(s, &c->file->info));
}

bool
candidate_has_likely_name(const struct source *s, const struct candidate *c)
{
	return (c->relation >= RELATION_LIKELY || candidate_is_vouched_for(c) ||
	    names_is_compressed(candidate_name(c), path_name(s->path)) ||
	    may_be_first_rotation(s, c));
}

bool
candidate_belongs_to_other(const struct source *s, const struct candidate *c)
{
	size_t own =
	    c->relation != RELATION_NONE ? strlen(source_target_name(s)) : 0;

	for (size_t i = 0; i < s->watcher.ndirectories; i++) {
		const struct directory *d = s->watcher.directories[i];

		for (size_t j = 0; j < d->n; j++) {
			const char *rival = d->entries[j].name;
			bool fits_better = strlen(rival) > own &&
			    names_relation(candidate_name(c), rival) !=
				RELATION_NONE;

			if (fits_better)
				return (true);
		}
	}
	return (false);
}

bool
candidate_is_duty(const struct source *s, const struct candidate *c)
{
	return (c->membership == MEMBER_MATCH &&
	    source_names_version(s, candidate_name(c)));
}

bool
candidate_is_successor(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool is_live_comparable = s->live.size > 0 && s->live.birth != 0;
	bool follows_live =
	    info->birth >= s->live.birth && info->mtime > s->live.mtime;

	return (is_live_comparable && follows_live && candidate_is_duty(s, c));
}

bool
candidate_seems_compressed(const struct candidate *c)
{
	return (names_has_compression_suffix(candidate_name(c)) ||
	    content_is_compressed(c->file));
}

bool
candidate_was_moved_or_compressed(const struct candidate *c)
{
	return (
	    file_was_moved(&c->file->info) || candidate_seems_compressed(c));
}

bool
candidate_has_renewed_time(const struct candidate *c)
{
	return (candidate_seems_compressed(c) &&
	    c->file->info.birth <= c->file->info.mtime);
}

/* The functions below decide whether a file is foreign. */

/* Return whether the file belongs neither to root nor to the owner of a known file. */
static bool
has_other_owner(const struct source *s, const struct file_info *info)
{
	GENERATIONS_FOREACH(g, s) {
		const struct content *known = g->file;

		if (known != NULL && known->info.uid == info->uid)
			return (false);
	}
	return (
	    s->live.inode != 0 && info->uid != s->live.uid && info->uid != 0);
}

/* Return whether only a rename can have made `c` a rotated file. */
static bool
requires_rename(const struct source *s, const struct candidate *c)
{
	bool was_live_replaced = file_is_young(s, &s->live) && !s->recycles;
	/* A copy is younger, but the truncation that follows it modifies the live file. */
	bool may_be_copy = c->relation == RELATION_EVIDENT &&
	    c->file->info.mtime <= s->live.mtime;

	GENERATIONS_FOREACH(g, s) {
		bool shows_copying = g->copied && generation_is_plain(g);

		if (shows_copying)
			return (false);
	}
	return (was_live_replaced && !may_be_copy &&
	    !candidate_seems_compressed(c));
}

/* Return whether the known generation `g` is in a recent file that a rotator has renamed. */
static bool
was_renamed_recently(const struct source *s, const struct generation *g)
{
	bool is_in_rotated_original =
	    generation_has_path(g) && !g->live && !g->copied;

	return (!g->fresh && is_in_rotated_original &&
	    file_is_recent(s, &g->file->info) &&
	    file_was_moved(&g->file->info));
}

/* A file that a rotator has renamed was created after its predecessor had left the path
 * and before its successor came, and was renamed in between. Return whether the times
 * of the file contradict that. */
static bool
is_out_of_order(const struct source *s, const struct file_info *info)
{
	bool came_after_live =
	    info->birth > s->live.birth && info->mtime > s->live.birth;
	bool predates_last_scan =
	    file_was_written_after_birth(info) && info->birth <= s->listed;

	GENERATIONS_FOREACH(g, s) {
		bool missed_rotation = was_renamed_recently(s, g) &&
		    !file_was_moved(info) && info->ctime < g->file->info.ctime;

		if (missed_rotation)
			return (true);
	}
	return (came_after_live || predates_last_scan);
}

bool
candidate_is_foreign(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool was_live =
	    info->inode == s->horizon.inode && !file_is_young(s, info);
	bool is_own =
	    was_live || c->held || c->trusted || candidate_is_duty(s, c);
	bool has_impossible_times =
	    requires_rename(s, c) && is_out_of_order(s, info);

	return (!is_own && (has_other_owner(s, info) || has_impossible_times));
}
