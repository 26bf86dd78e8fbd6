/*
 * locate.c - finds the file that holds each known generation. recognition.h defines
 * the terms.
 *
 * A generation first keeps its file if that still has its content. The others
 * then take the files that score.c rates best. missing.c deals with the rest.
 */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-add/writer/loss/loss.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

/* Record where the file of `g` is. `c` is NULL if the scan has not listed it. */
static void
set_place(struct source *s, struct generation *g, const struct candidate *c)
{
	bool live = c != NULL && c->live;
	bool has_left_path = g->live && !live;
	bool has_lost_name = g->named && c == NULL;
	bool shows_rotation = !s->single && !g->lost;

	if (has_left_path)
		g->changed = bk_clock_now();
	/* The unread lines of a deleted file would not survive a crash. */
	if (has_lost_name)
		g->due = 0;
	g->live = live;
	g->named = c != NULL && c->named;
	if (g->named && !live)
		g->shape = source_learn_shape(s, candidate_name(c));
	if (shows_rotation)
		g->p.rotated = !live;
}

/* Record that only the bytes known to `p` identify the file of `g`. The first guess
 * stays. */
static void
note_guess(struct generation *g, const struct progress *p)
{
	if (g->guessed == 0)
		g->guessed = progress_known_length(p);
}

/* If this scan gave the generation its file, make the scan the owner again. The
 * list of candidates still points to the file, so it must not be freed yet. */
static void
take_back_file(struct scan *scan, struct generation *g)
{
	struct candidate *c = scan_find(scan, g->p.inode, g->p.birth);

	if (c == NULL)
		return;
	c->fate = FATE_NONE;
	if (c->file == g->file) {
		c->given = false;
		g->file = NULL;
	}
}

void
scan_assign(struct scan *scan, struct generation *g, struct candidate *c)
{
	struct source *s = scan->s;
	struct horizon *h = &s->horizon;
	const struct file_info *info = &c->file->info;
	bool is_same_inode = candidate_has_inode_of(c, g);
	bool was_live_file = is_same_inode && !g->p.rotated;
	bool was_clock_set_back = was_live_file && info->mtime < g->p.mtime;
	bool has_only_content = !is_same_inode && info->mtime != g->p.mtime;
	bool has_replaced_live = c->live && g->p.inode != 0 && !is_same_inode;

	if (was_clock_set_back)
		h->modified = MIN(h->modified, info->mtime);
	if (was_live_file && h->created == 0)
		h->created = info->birth;
	if (has_only_content)
		note_guess(g, &g->p);
	/* Other files may have been at the path in between. */
	h->pending |= has_replaced_live;
	c->taken = c->given = true;
	g->lost = false;
	set_place(s, g, c);
	if (g->file != NULL)
		take_back_file(scan, g);
	c->fate = FATE_READ;
	generation_attach(s, g, c->file);
}

/* Return whether the file of `g` still has its content. A closed one is not opened for that
 * unless it has been modified. */
static bool
is_intact(struct source *s, struct generation *g)
{
	bool is_at_rest;

	if (content_stat(g->file) == -1)
		return (false);
	is_at_rest = g->file->fd == -1 && g->file->info.mtime == g->p.mtime;
	return (is_at_rest || source_verify(s, g));
}

/* Follow a rename of the generation's file. */
static void
keep_file(struct scan *scan, struct generation *g)
{
	struct candidate *c = scan_find(scan, g->p.inode, g->p.birth);
	char *path = c != NULL ? xstrdup(c->file->path) : NULL;
	bool needs_new_marks;

	if (path != NULL) {
		free(g->file->path);
		g->file->path = path;
	}
	if (!is_intact(scan->s, g)) {
		if (g->live)
			note_guess(g, &g->p);
		g->lost = true;
		if (!g->busy) {
			content_free(g->file);
			g->file = NULL;
		}
		c = NULL;
	} else if (c != NULL) {
		c->taken = true;
		c->fate = FATE_READ;
		g->lost = false;
	} else if (!g->p.rotated && generation_is_deleted(g)) {
		g->lost = g->replaced = true;
	}
	set_place(scan->s, g, c);
	/* Copies are recognized by the marks, so those must cover the last writes before the
	 * rotation, and the first line of the live file. */
	needs_new_marks = !g->live || progress_is_empty(&g->p);
	if (g->file != NULL && needs_new_marks)
		(void)generation_update(scan->s, g);
}

/* The functions below give a file to a generation that has none. */

/* Return whether the rotator has used the file of `g`, which no longer matches, for other
 * lines. A file that was at the path may just have been truncated, unless the path is a
 * link to one of the rotator's files. */
static bool
was_recycled(const struct scan *scan, const struct generation *g)
{
	const struct progress *p = &g->p;
	const struct candidate *c = scan_find(scan, p->inode, p->birth);
	bool still_exists =
	    c != NULL && c->file->encoding == ENCODING_PLAIN && p->birth != 0;
	bool has_lost_lines = g->lost && !progress_is_empty(p);
	bool was_finished = p->rotated && !progress_has_unread(p) &&
	    p->inode != scan->s->horizon.inode;

	return (
	    still_exists && has_lost_lines && (was_finished || scan->has_link));
}

static bool
may_recycle(const struct scan *scan)
{
	return (scan->s->recycles || scan->has_link);
}

/* Return whether a rotation may have made `c` since the horizon, with the first line
 * of `g`. */
static bool
is_rotated_alike(const struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	const struct source *s = scan->s;
	bool may_be_new = may_recycle(scan) || file_is_young(s, &c->file->info);

	return (candidate_is_spare(c) && may_be_new &&
	    candidate_has_likely_name(s, c) &&
	    source_has_first_line(s, &g->p, c->file));
}

/* Return whether `c` may be a later generation that only shares a header with `g`. If `c`
 * is the generation's own file, this requires evidence of a rotation: a new rotated file,
 * or a rotator that recycles its files. */
static bool
may_share_header(const struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	bool may_be_recycled = g->p.rotated && (c->live || may_recycle(scan));
	bool may_be_later = !candidate_has_inode_of(c, g) || may_be_recycled;

	CANDIDATES_FOREACH(other, scan)
		if (other != c && is_rotated_alike(scan, g, other))
			return (true);
	return (may_be_later && generation_has_header(scan->s, g));
}

/* Return whether `c` certainly lacks bytes of `g` that were seen but not stored. */
static bool
lacks_unread_bytes(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	bool has_key = g->p.key_id == -1 || source_key(s, &g->p) != NULL;

	return (progress_has_unread(&g->p) && has_key &&
	    !candidate_has_seen_bytes(s, g, c));
}

/* Warn if `c` lacks unread bytes of `g`, and may only share a header with it. Return false
 * instead if the listing may have missed a better file, or if `c` has just been truncated. */
static bool
accept_shorter(struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	struct source *s = scan->s;
	const struct progress *p = &g->p;

	if (!lacks_unread_bytes(s, g, c))
		return (true);
	if (scan_must_retry(scan))
		return (false);
	if (scan->may_retry && !generation_matches(s, p, c->file))
		return (false);
	if (!may_share_header(scan, g, c))
		return (true);
	s->horizon.pending = true;
	if (source_note_loss(s))
		loss_warn(
		    "%s: lines may be missing from the log: cannot resume at byte %" PRId64
		    " of the input file, whose next lines are gone; continuing in %s",
		    s->path, p->offset + (p->before_delim ? p->delim_len : 0),
		    c->file->path);
	return (true);
}

/* An application may still write to a deleted file that is open. Return whether `g` has
 * such a file, and `copy` has nothing more. */
static bool
prefers_open_file(struct source *s, struct generation *g,
    const struct candidate *copy)
{
	bool has_choice = g->file != NULL && !copy->live && source_verify(s, g);

	return (has_choice &&
	    (copy->file->info.mtime == g->p.mtime ||
		content_size(copy->file) <= g->p.seen.end));
}

/* Pending lines allow a change of the file only from a released one to its full copy. */
static bool
must_await_log(const struct generation *g)
{
	return (g->busy && (g->file != NULL || g->p.seen.len == 0));
}

/* Return the candidate with the best score for `g`, or NULL. */
static struct candidate *
find_best(struct scan *scan, const struct generation *g, bool only_own_inode)
{
	struct candidate *best = NULL;
	int best_score = 0;

	CANDIDATES_FOREACH(c, scan) {
		int score;

		if (only_own_inode && !candidate_has_inode_of(c, g))
			continue;
		score = scan_score(scan, g, c);
		if (score > best_score && !scan_has_better_claim(scan, g, c)) {
			best = c;
			best_score = score;
		} else if (!c->live) {
			candidate_close(c);
		}
	}
	return (best);
}

/* Account for `c` as the file of `g`, or as a copy of that file. */
static void
take_file(struct scan *scan, struct generation *g, struct candidate *c)
{
	if (prefers_open_file(scan->s, g, c)) {
		if (c->file->info.mtime != g->p.mtime)
			note_guess(g, &g->p);
		c->taken = true;
		g->lost = g->replaced = false;
		g->p.rotated = true;
		if (c->named)
			g->shape =
			    source_learn_shape(scan->s, candidate_name(c));
	} else if (must_await_log(g)) {
		g->lost = c->taken = true;
	} else if (accept_shorter(scan, g, c)) {
		scan_assign(scan, g, c);
	}
}

/* Give `g` its own file if that has all the content that was seen in it. */
static void
find_own_file(struct scan *scan, struct generation *g)
{
	struct candidate *c = find_best(scan, g, true);

	if (c == NULL)
		scan->s->recycles |= was_recycled(scan, g);
	else if (candidate_has_seen_bytes(scan->s, g, c))
		take_file(scan, g, c);
}

static void
find_any_file(struct scan *scan, struct generation *g)
{
	struct candidate *c = find_best(scan, g, false);

	if (c != NULL)
		take_file(scan, g, c);
}

/* Search for the generations whose files have no name. */
static void
find_copies(struct scan *scan)
{
	const struct source *s = scan->s;

	/* If generations look alike, the last live one is the likeliest to still exist. */
	for (int rotated = 0; rotated <= 1; rotated++)
		GENERATIONS_FOREACH(g, s)
			if (!g->named && g->p.rotated == rotated)
				find_any_file(scan, g);
	/* A copy can have any name, but a search of all files is slow. */
	GENERATIONS_FOREACH(g, s) {
		bool is_lost_live = g->lost && !g->named && !g->p.rotated;
		bool is_searchable = !g->busy && !progress_is_empty(&g->p);

		if (is_lost_live && is_searchable) {
			scan_add_young(scan);
			find_any_file(scan, g);
		}
	}
}

/* The functions below notice a truncation after which the live file matches again. */

/* Return whether a rotator may have written `c` since `g` was last seen at the path. */
static bool
has_times_of_new_copy(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool was_created_since =
	    file_is_young(s, info) && info->birth >= s->live.birth;
	bool is_birth_useless = info->birth == 0 || s->recycles;

	return (info->mtime >= g->p.mtime &&
	    (was_created_since || is_birth_useless));
}

/* Return whether the rotated file `c` is new, and starts as the live generation does. */
static bool
may_be_copy_of_live(const struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	const struct source *s = scan->s;
	bool is_new_version = candidate_is_spare(c) &&
	    candidate_has_likely_name(s, c) && has_times_of_new_copy(s, g, c);
	bool does_live_match_better;

	if (!is_new_version || !generation_matches(s, &g->p, c->file))
		return (false);
	does_live_match_better = !candidate_has_seen_bytes(s, g, c) &&
	    candidate_has_seen_bytes(s, g, scan->live);
	return (!does_live_match_better && !scan_has_better_claim(scan, g, c));
}

/* Return whether such a file shows that the live file was copied, truncated and filled
 * again, although it still matches the generation. */
static bool
shows_truncation(const struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	struct content *live = scan->live->file;
	const struct file_info *info = &c->file->info;
	int64_t size;
	bool is_earlier_archive, was_written_after_copy, has_header_again;

	if (info->mtime > live->info.mtime)
		return (false);
	size = content_size(c->file);
	/* A copy that was compressed later still has its earlier time. */
	is_earlier_archive =
	    candidate_seems_compressed(c) && info->mtime < live->info.mtime;
	was_written_after_copy = live->info.mtime != g->p.mtime &&
	    (info->birth <= live->info.mtime || is_earlier_archive);
	has_header_again = was_written_after_copy &&
	    mark_is_repeated(&g->p.head, c->file, size) &&
	    !mark_starts_series(&g->p.head, live);
	return (has_header_again || !mark_is_prefix(c->file, size, live));
}

/* Move the live generation `g` to its copy `c`, unless the reader prevents that. The marks
 * of `g` already describe the new content, and `before` has the earlier ones. */
static void
move_to_copy(struct scan *scan, struct generation *g,
    const struct progress *before, struct candidate *c)
{
	bool has_other_time = c->file->info.mtime != before->mtime;
	bool may_be_header;

	g->lost = g->busy;
	if (g->busy)
		return;
	scan->live->taken = false;
	/* A line that is repeated is not a header. */
	may_be_header = has_other_time &&
	    (before->offset <= before->head.end ||
		!generation_is_uniform(before, c->file));
	if (may_be_header)
		g->guessed = progress_known_length(before);
	scan_assign(scan, g, c);
}

/* Move a live generation to its copy if the file was truncated unnoticed. That
 * happens if the new content starts like all the old content. `before` is the
 * generation's progress at the start of the scan. */
static void
check_live(struct scan *scan, struct generation *g, struct progress before)
{
	struct source *s = scan->s;
	struct generation old = {.p = before};
	bool may_have_copy = !s->single && !progress_is_empty(&before);
	bool is_doubtful = false;

	if (!may_have_copy || content_stat(scan->live->file) == -1)
		return;
	CANDIDATES_FOREACH(c, scan) {
		if (!may_be_copy_of_live(scan, &old, c))
			continue;
		if (shows_truncation(scan, &old, c)) {
			move_to_copy(scan, g, &before, c);
			return;
		}
		/* A compressor may have renewed the time. */
		is_doubtful |= candidate_seems_compressed(c) &&
		    !candidate_is_copy_of_live(scan, c);
	}
	/* The listing may lack the copy if a rotator has been at work since. */
	watch_read_events(s->watch);
	is_doubtful |= s->events != scan->events;
	if (is_doubtful && g->p.mtime != before.mtime) {
		s->horizon.pending = true;
		note_guess(g, &before);
	}
}

/* Give each known generation the best file that there is. */
static void
find_files(struct scan *scan)
{
	struct source *s = scan->s;
	struct generation *at_path = NULL;
	struct progress before = {0};

	GENERATIONS_FOREACH(g, s) {
		g->shape = 0;
		if (g->file != NULL)
			keep_file(scan, g);
	}
	for (size_t i = s->n; i-- > 0;) {
		struct generation *g = s->generations[i];
		bool has_live_inode =
		    scan->live != NULL && candidate_has_inode_of(scan->live, g);

		if (has_live_inode && at_path == NULL) {
			at_path = g;
			before = g->p;
		}
		if (g->file == NULL)
			find_own_file(scan, g);
	}
	find_copies(scan);
	if (at_path != NULL && at_path->live)
		check_live(scan, at_path, before);
}

/* Give up the lost generations. Return false if one of them may still be found. */
static bool
end_searches(struct scan *scan)
{
	const struct source *s = scan->s;

	GENERATIONS_FOREACH(g, s) {
		g->lost &= !s->single || g->busy;
		if (!g->lost)
			continue;
		if (scan_must_retry(scan) || !scan_end_search(scan, g))
			return (false);
	}
	return (true);
}

bool
scan_locate(struct scan *scan)
{
	struct source *s = scan->s;
	struct generation *newest = s->n > 0 ? s->generations[s->n - 1] : NULL;
	struct progress known =
	    newest != NULL ? newest->p : (struct progress){0};
	bool may_be_refilled;

	find_files(scan);
	/* A rotator that recycles its files may have given one the same header again. */
	may_be_refilled = s->recycles && newest != NULL && !newest->live &&
	    newest->p.mtime != known.mtime;
	if (may_be_refilled)
		note_guess(newest, &known);
	/* The newest name shows how the rotator is configured now. */
	GENERATIONS_FOREACH(g, s)
		if (names_is_series(g->shape))
			s->horizon.shape = g->shape;
	return (scan_settle_claims(scan) && end_searches(scan));
}
