/* sequence.c - decides where a new rotated file belongs among the generations. */
#include "bk-add/bk-ship/source/source_impl.h"

/* Return whether `c` is compressed and has a higher number than the plain file of `g`, or
 * the same time. It is then the older one, even if the compressor has renewed its time. */
static bool
was_compressed_first(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	bool is_only_one_compressed =
	    g->named && generation_is_plain(g) && candidate_seems_compressed(c);
	long n;
	bool has_higher_number;

	if (!is_only_one_compressed)
		return (false);
	n = source_counter(s, generation_name(g));
	has_higher_number = n >= 0 && n < source_counter(s, candidate_name(c));
	return (has_higher_number || g->p.mtime == c->file->info.mtime);
}

/* Return whether the birth times show which of `g` and `c` was begun first. If the older
 * file was moved, it may have been truncated and filled again. */
static bool
are_births_reliable(const struct generation *g, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool are_plain =
	    generation_is_plain(g) && !candidate_seems_compressed(c);

	if (!are_plain || info->birth == g->p.birth)
		return (false);
	return (file_was_written_after_birth(&g->file->info) &&
	    file_was_written_after_birth(info) &&
	    !file_was_moved(g->p.birth < info->birth ? &g->file->info : info));
}

/* A late write changes the modification time, so prefer the birth times. */
static bool
was_begun_after(const struct generation *g, const struct candidate *c)
{
	if (are_births_reliable(g, c))
		return (g->p.birth > c->file->info.birth);
	return (g->p.mtime > c->file->info.mtime);
}

/* Return whether `c` continues the live generation `g`, even if that was written later. It
 * does if it was created beside `g`, and is neither a renamed file nor a copy of `g`. */
static bool
was_begun_beside(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	bool had_known_lines = s->resumed && !g->fresh && !g->was_empty;
	bool was_created_later =
	    g->p.birth != 0 && c->file->info.birth > g->p.birth;
	bool is_unrotated_duty =
	    candidate_is_duty(s, c) && !candidate_was_moved_or_compressed(c);

	return (had_known_lines && was_created_later && is_unrotated_duty &&
	    !source_has_first_line(s, &g->p, c->file));
}

/* Return whether the times show that `c` continues the live generation `g`. A renewed time
 * shows nothing. The generation's own time counts too, because the live file may have been
 * written since the scan listed it. */
static bool
was_written_next(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	bool is_newer =
	    c->file->info.mtime > g->p.mtime && !candidate_has_renewed_time(c);

	return (!g->fresh && is_newer && candidate_is_successor(s, c));
}

/* Return whether `g` is to be read after the new file `c`. */
static bool
belongs_after(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	if (g->live)
		return (
		    !was_begun_beside(s, g, c) && !was_written_next(s, g, c));
	if (g->started)
		return (false);
	return (was_begun_after(g, c) || was_compressed_first(s, g, c));
}

size_t
source_find_place(const struct source *s, const struct candidate *c)
{
	size_t at = s->n;

	while (at > 0 && belongs_after(s, s->generations[at - 1], c))
		at--;
	return (at);
}
