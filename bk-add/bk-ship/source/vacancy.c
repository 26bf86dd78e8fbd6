/* vacancy.c - decides whether the path of one source is a rotated name of another; see claims.c. */
#include "bk-add/bk-ship/source/source_impl.h"

bool
source_has_own_rotation(const struct source *s)
{
	GENERATIONS_FOREACH(g, s)
		if (g->named && !g->live && g->file != NULL &&
		    source_relation(s, generation_name(g)) >= RELATION_LIKELY)
			return (true);
	return (false);
}

bool
source_rotates_into(const struct source *s, const char *name)
{
	return (s->positioned && !s->single && !s->leaves_path &&
	    names_is_series(s->horizon.shape) &&
	    source_relation(s, name) != RELATION_NONE &&
	    source_shape(s, name) == s->horizon.shape);
}

bool
candidate_is_rotated_from(const struct source *s, const struct candidate *c,
    const char *name)
{
	bool has_passed = false;

	GENERATIONS_FOREACH(g, s)
		has_passed |= generation_has_path(g) &&
		    g->shape == s->horizon.shape &&
		    strverscmp(generation_name(g), name) > 0;
	return (source_rotates_into(s, name) &&
	    (has_passed || candidate_was_moved_or_compressed(c)));
}

bool
claims_is_vacated(const struct source *s, const struct candidate *c)
{
	const char *name = candidate_name(c);
	const struct source *other;

	if (!candidate_is_rotated_from(s, c, name) ||
	    group_reads_elsewhere(s, &c->file->info))
		return (false);
	other = s->group->ops->find(s->group->arg, s, name);
	return (other != NULL && other->positioned &&
	    !source_has_own_rotation(other));
}
