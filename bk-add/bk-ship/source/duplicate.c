/* duplicate.c - decides whether a new file only repeats lines that another file has. */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/os/clock.h"

#include <stdlib.h>

/* A new file is compared with this many of the newest generations. A compressed one is also
 * compared with those whose files have lost their names. */
#define COMPARED_MAX 8
/* A rotator that has not touched its copy for this long has finished its work. */
#define COPY_PAUSE BK_SECOND

static bool
differs_at_start(const struct candidate *c, const struct candidate *original)
{
	bool is_readable = content_open(c->file) == 0 &&
	    c->file->encoding != ENCODING_UNSUPPORTED;
	bool differs =
	    is_readable && mark_differs(c->file, original->file, SAMPLE_MAX);

	if (!original->live)
		candidate_close(original);
	return (differs);
}

/* Return whether `name` is the first `len` bytes of `compressed`, with or without the
 * suffix that svlogd gives to a file until it is processed. */
static bool
is_plain_name(const char *name, const char *compressed, size_t len)
{
	return (strncmp(name, compressed, len) == 0 &&
	    (name[len] == '\0' || strcmp(name + len, ".u") == 0));
}

bool
scan_has_original(const struct scan *scan, const struct candidate *c)
{
	const char *name = candidate_name(c);
	size_t len = names_plain_length(name);

	if (name[len] == '\0')
		return (false);
	CANDIDATES_FOREACH(other, scan) {
		/* The former name of a deleted file proves nothing, because rotators reuse
		 * names. */
		bool is_named_as_original = other->named && other != c &&
		    is_plain_name(candidate_name(other), name, len);
		bool may_be_original = is_named_as_original &&
		    other->file->info.mtime <= c->file->info.ctime;

		if (may_be_original && !differs_at_start(c, other))
			return (true);
	}
	return (false);
}

/* Return whether `g` is live, and was last written before `c`. A truncation after a copy
 * would have modified the live file. */
static bool
is_untruncated_since(const struct generation *g, const struct candidate *c)
{
	return (g->live && c->file->info.mtime > g->file->info.mtime);
}

/* Return whether a mirror has delivered `c`, the rotated form of the live generation `g`,
 * before the new live file. */
static bool
is_mirrored_early(const struct generation *g, const struct candidate *c)
{
	/* After a possible truncation, a newer time may come from a compressor instead. */
	bool is_time_doubtful =
	    g->guessed != 0 && candidate_has_renewed_time(c);

	return (is_untruncated_since(g, c) && !is_time_doubtful &&
	    !generation_is_uniform(&g->p, c->file) &&
	    mark_is_prefix(g->file, g->p.seen.end, c->file));
}

/* Return whether `c`, which has `size` bytes, may be a later file that has only the header
 * so far, and is still being written. */
static bool
may_be_later_header(const struct source *s, const struct generation *g,
    const struct candidate *c, int64_t size)
{
	bool is_only_header =
	    size == g->p.head.end && generation_has_header(s, g);
	bool was_begun_later =
	    !g->live && c->file->info.birth > g->file->info.mtime;

	return (is_only_header && was_begun_later &&
	    !candidate_seems_compressed(c));
}

/* Return whether the names fit an original and its copy, and not two files of one series.
 * A rotator deletes an original, compresses it, or gives it a temporary name. */
static bool
are_named_as_copies(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	const char *known = generation_name(g), *name = candidate_name(c);
	bool is_one_deleted = !g->named || !c->named;

	return (is_one_deleted || names_is_compressed(known, name) ||
	    source_shape(s, name) != source_shape(s, known));
}

/* Return whether the `size` bytes of `c`, with which `g` starts, are too distinctive for a
 * coincidence. Short files with the same content can be distinct generations. */
static bool
is_distinctive(const struct generation *g, const struct candidate *c,
    int64_t size)
{
	bool may_be_header = mark_is_repeated(&g->p.head, c->file, size) &&
	    !mark_starts_series(&g->p.head, g->file);
	bool was_written_while_live =
	    g->live && c->file->info.mtime > g->file->info.birth;

	return (
	    !may_be_header && (size >= SAMPLE_MAX || was_written_while_live));
}

/* Return whether the live file has been replaced since the last position, which a rotator
 * that takes copies never does. */
static bool
was_live_replaced(const struct source *s)
{
	return (s->live.inode == 0 || file_is_young(s, &s->live));
}

/* Return whether `c`, which has `size` bytes, was finished before the new live generation `g`
 * had as many. It then cannot be a copy of `g`. */
static bool
predates(const struct generation *g, const struct candidate *c, int64_t size)
{
	const struct file_info *live = &g->file->info;
	int64_t mtime = c->file->info.mtime;
	bool was_created_later =
	    file_was_written_after_birth(live) && mtime < live->birth;
	/* Some programs round the time of a copy down. */
	bool may_be_rounded = mtime % BK_SECOND == 0;
	bool was_rewritten =
	    g->fresh && size == live->size && mtime + BK_MS <= live->mtime;

	return (g->live && !progress_has_stored(&g->p) && !may_be_rounded &&
	    (was_created_later || was_rewritten));
}

/* Return whether `c` is a later file of the series that holds the rotated generation `g`,
 * and a rotation may have made it, because no line of the live file is stored. */
static bool
follows_in_series(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	const struct generation *live = source_live_generation(s);
	const char *known = generation_name(g), *name = candidate_name(c);
	bool may_be_other_form = g->named ? names_is_compressed(name, known) ||
		names_is_compressed(known, name) :
					    !candidate_seems_compressed(c);

	if (g->live || (live != NULL && progress_has_stored(&live->p)))
		return (false);
	return (c->named && source_shape(s, name) == g->shape &&
	    !may_be_other_form && c->file->info.mtime > g->file->info.mtime);
}

/* Return whether `c` has no lines besides those of the generation `g`. */
static bool
is_copy_of(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	int64_t size;
	bool has_time_of_copy, is_rotators_copy;

	if (generation_has_outgrown(g, c->file))
		return (true);
	if (!mark_is_prefix(g->file, g->p.head.end, c->file))
		return (false);
	if (is_mirrored_early(g, c))
		return (true);
	size = content_size(c->file);
	if (!mark_is_prefix(c->file, size, g->file))
		return (false);
	has_time_of_copy = c->file->info.mtime == g->file->info.mtime ||
	    is_untruncated_since(g, c);
	if (has_time_of_copy)
		return (true);
	if (may_be_later_header(s, g, c, size) || predates(g, c, size) ||
	    follows_in_series(s, g, c))
		return (false);
	is_rotators_copy = !g->live && size == content_size(g->file) &&
	    are_named_as_copies(s, g, c);
	return (is_rotators_copy || is_distinctive(g, c, size));
}

/* Return whether `c` starts with all of the rotated generation `g`, and can replace its file. */
static bool
is_longer_version(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	bool is_replaceable = !g->live && !g->busy;
	/* "gzip -k" gives this name to a copy of a live file, which then keeps growing. */
	bool is_snapshot = is_replaceable && g->named &&
	    names_is_compressed(generation_name(g), path_name(s->path));
	int64_t size = is_snapshot ? content_size(g->file) : g->file->info.size;

	if (!is_replaceable || size < SAMPLE_MAX)
		return (false);
	return (mark_is_prefix(g->file, g->p.head.end, c->file) &&
	    !mark_is_repeated(&g->p.head, c->file, content_size(g->file)) &&
	    mark_is_prefix(g->file, content_size(g->file), c->file));
}

/* Return whether `c`, which starts with all of `g`, is nevertheless a generation of its own,
 * as when a job repeats its output. Otherwise `g` may be in an early or partial copy. */
static bool
is_repetition(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	bool is_complete = was_live_replaced(s) &&
	    (!g->fresh || content_is_compressed(g->file));

	return (follows_in_series(s, g, c) &&
	    (is_complete || content_size(c->file) == content_size(g->file)));
}

/* Return whether the live generation `g` has begun with a truncation, and no earlier run has
 * seen any of its lines. */
static bool
follows_truncation(const struct source *s, const struct generation *g)
{
	bool is_unseen = g->live && (g->fresh || g->was_empty);

	if (!is_unseen || !s->after_downtime ||
	    s->live.inode != s->horizon.inode)
		return (false);
	/* The file must have existed during an older generation, because inodes are reused. */
	GENERATIONS_FOREACH(older, s)
		if (older != g && !older->fresh &&
		    older->p.mtime >= s->live.birth)
			return (true);
	return (false);
}

/* Return whether `c`, with which `g` starts, may instead precede another truncation. The
 * application would then have repeated its lines. */
static bool
may_precede_truncation(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	return (follows_truncation(s, g) &&
	    c->file->info.mtime < g->file->info.mtime &&
	    content_size(c->file) < g->file->info.size);
}

static bool
may_be_in_progress(const struct candidate *c)
{
	return (llabs(bk_wall_ms() * BK_MS - c->file->info.ctime) < COPY_PAUSE);
}

/* Return whether `c` starts with the stored part of a rotated file that is being read, or
 * is named like the original of that file. The stored part may be a header, and the reader
 * prevents a comparison with the rest or a change of the file. */
static bool
must_await_reader(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	bool is_being_read = g->busy && !g->live;
	bool is_named_as_original;

	if (!is_being_read)
		return (false);
	is_named_as_original = g->named &&
	    names_is_compressed(generation_name(g), candidate_name(c));
	if (is_named_as_original)
		return (true);
	return (g->p.offset >= SAMPLE_MAX &&
	    generation_matches_seen(s, &g->p, c->file));
}

/* Return whether `g` is live, and has been written since it was seen empty. It may then
 * have been copied too. */
static bool
was_filled_meanwhile(struct generation *g)
{
	return (g->live && progress_is_empty(&g->p) &&
	    content_stat(g->file) == 0 && g->file->info.mtime != g->p.mtime);
}

enum comparison {
	COMPARISON_DISTINCT,
	COMPARISON_KNOWN,
	COMPARISON_UNDECIDED, /* The scan must be repeated. */
};

static enum comparison
compare(struct scan *scan, struct generation *g, struct candidate *c)
{
	struct source *s = scan->s;
	bool is_being_decompressed, was_rotated_meanwhile;

	if (scan->may_retry && was_filled_meanwhile(g))
		return (COMPARISON_UNDECIDED);
	if (g->file == NULL || progress_is_empty(&g->p))
		return (COMPARISON_DISTINCT);
	if (must_await_reader(s, g, c))
		return (COMPARISON_UNDECIDED);
	is_being_decompressed = g->busy && content_is_compressed(g->file);
	if (is_being_decompressed)
		return (COMPARISON_DISTINCT);
	if (is_copy_of(s, g, c)) {
		/* If the original is deleted, its copy shows how the other files are named. */
		bool only_copy_has_name = g->fresh && !g->named && c->named;

		if (may_precede_truncation(s, g, c)) {
			c->may_repeat = !may_be_in_progress(c);
			if (c->may_repeat)
				return (COMPARISON_DISTINCT);
			if (scan->may_retry)
				return (COMPARISON_UNDECIDED);
		}
		if (only_copy_has_name)
			g->shape = source_learn_shape(s, candidate_name(c));
		return (COMPARISON_KNOWN);
	}
	was_rotated_meanwhile =
	    g->live ? !source_verify(s, g) : content_stat(g->file) == -1;
	if (was_rotated_meanwhile)
		return (COMPARISON_UNDECIDED);
	if (!is_longer_version(s, g, c))
		return (COMPARISON_DISTINCT);
	if (is_repetition(s, g, c)) {
		/* Successive copies of a file that is then begun again look the same. */
		bool may_be_copy = !was_live_replaced(s) || g->copied;

		c->may_repeat |= may_be_copy && !generation_has_header(s, g);
		return (COMPARISON_DISTINCT);
	}
	scan_assign(scan, g, c);
	return (COMPARISON_KNOWN);
}

bool
scan_match_known(struct scan *scan, struct candidate *c)
{
	struct source *s = scan->s;

	for (size_t i = s->n; i-- > 0;) {
		struct generation *g = s->generations[i];
		bool is_among_newest = s->n - i <= COMPARED_MAX;
		bool may_be_its_original =
		    !g->named && candidate_seems_compressed(c);
		enum comparison result;

		if (!is_among_newest && !may_be_its_original)
			continue;
		result = compare(scan, g, c);
		scan->failed |= result == COMPARISON_UNDECIDED;
		if (result != COMPARISON_DISTINCT)
			return (true);
	}
	return (false);
}

bool
scan_explains_unsupported(const struct scan *scan, const struct candidate *c)
{
	const struct source *s = scan->s;
	int64_t earliest = s->horizon.modified - BK_SECOND;
	int64_t latest = c->file->info.mtime + BK_SECOND;
	size_t files = 0, generations = 0;

	for (const struct candidate *at = scan->files; at <= c; at++)
		files += at->file->encoding == ENCODING_UNSUPPORTED &&
		    file_is_recent(s, &at->file->info);
	GENERATIONS_FOREACH(g, s) {
		bool may_be_its_original =
		    !g->named && g->p.mtime >= earliest && g->p.mtime <= latest;

		generations += may_be_its_original;
	}
	return (files <= generations);
}
