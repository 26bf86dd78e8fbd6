/*
 * discover.c - finds the generations that are not known yet: a new file at the
 * source's path, and the files that were rotated between two scans. recognition.h
 * defines the terms.
 */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "bk-add/writer/loss/loss.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

static bool
is_stored_copy(const struct source *s, const struct file_info *info)
{
	const struct file_info *copy = &s->stored_copy;

	return (s->single && file_info_is(info, copy->inode, copy->birth) &&
	    info->mtime == copy->mtime && info->size == copy->size);
}

void
scan_discover_live(struct scan *scan)
{
	struct source *s = scan->s;
	struct candidate *c = scan->live;
	struct generation *g;
	bool has_old_file_returned;

	if (c == NULL || c->taken || is_stored_copy(s, &c->file->info))
		return;
	has_old_file_returned = !file_may_be_young(s, &c->file->info) &&
	    c->file->info.inode != s->horizon.inode;
	s->recycles |= s->scanned && has_old_file_returned;
	g = generation_insert(s, s->n);
	scan_assign(scan, g, c);
	s->horizon.pending |= s->scanned;
}

void
scan_include_successors(struct scan *scan)
{
	struct horizon *h = &scan->s->horizon;
	int64_t modified = h->modified;

	CANDIDATES_FOREACH(c, scan) {
		if (!candidate_is_successor(scan->s, c))
			continue;
		/* Such a logger would have compressed the live file first, so the
		 * times are those of a copied directory. */
		if (candidate_seems_compressed(c))
			return;
		modified = MIN(modified, c->file->info.mtime);
	}
	h->modified = modified;
}

/* The functions below choose the files that are examined. */

/* Return whether the empty file `c` may be about to receive the copy of a generation that
 * has a temporary name. */
static bool
may_await_copy(const struct source *s, const struct candidate *c)
{
	bool is_amid_rotation = s->live.inode == 0 && !c->held;

	if (!is_amid_rotation)
		return (false);
	GENERATIONS_FOREACH(g, s) {
		bool has_temporary_name =
		    g->named && g->shape != 0 && !names_is_series(g->shape);
		bool may_be_its_original = !g->copied &&
		    !progress_is_empty(&g->p) &&
		    g->p.birth < c->file->info.birth;

		if (has_temporary_name && may_be_its_original)
			return (true);
	}
	return (false);
}

/* Return whether the empty file `c` was renamed to make room for the live one. An
 * application may still write to it. */
static bool
was_live(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool has_sure_name = c->shaped || c->relation == RELATION_EVIDENT;
	bool was_renamed =
	    file_was_moved(info) && !candidate_seems_compressed(c);
	bool precedes_live = s->live.inode == 0 || info->birth <= s->live.birth;

	return (has_sure_name && was_renamed && info->birth != 0 &&
	    precedes_live && !may_await_copy(s, c));
}

/* Return whether the source's path and `c` are named like rotated files of one series. */
static bool
is_of_same_series(const struct source *s, const struct candidate *c)
{
	const char *own = path_name(s->path), *name = candidate_name(c);

	return (names_are_siblings(name, own) ||
	    (names_is_compressed(name, own) && source_may_be_rotated_name(s)));
}

/* Return whether `c` is a file of such a series that is not for this source to store. */
static bool
is_other_archive(const struct source *s, const struct candidate *c)
{
	bool is_live_rotated, is_later, needs_no_new_file, takes_only_selected,
	    is_unselected;

	if (s->group == NULL)
		return (false);
	is_live_rotated = s->live.size > 0 && file_was_moved(&s->live);
	is_later = is_live_rotated && c->file->info.mtime > s->live.mtime &&
	    !candidate_seems_compressed(c);
	/* A file that was last seen empty can be recognized only as a new one. */
	needs_no_new_file = s->only_finishes && s->n > 0 &&
	    !s->generations[s->n - 1]->was_empty;
	takes_only_selected = needs_no_new_file ||
	    names_has_compression_suffix(path_name(s->path));
	is_unselected = takes_only_selected && c->membership == MEMBER_NOT;
	return ((is_later || is_unselected) && is_of_same_series(s, c));
}

/* Return whether `c` may have received a new generation although it is not young. */
static bool
may_be_refilled(const struct source *s, const struct candidate *c)
{
	bool was_last_live = c->file->info.inode == s->horizon.inode;

	if (was_last_live || s->recycles)
		return (true);
	return (candidate_is_duty(s, c) && !candidate_is_forgotten(s, c));
}

/* Return whether `c` was written after everything that is accounted for. */
static bool
is_new(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool may_have_lines, was_skipped;

	if (!candidate_is_spare(c) || !file_is_recent(s, info))
		return (false);
	may_have_lines = info->size != 0 || was_live(s, c);
	if (!may_have_lines || is_other_archive(s, c))
		return (false);
	if (c->held)
		return (!c->named || !candidate_is_forgotten(s, c));
	was_skipped = info->mtime == s->skipped;
	if (was_skipped || c->membership == MEMBER_SOURCE)
		return (false);
	return (file_may_be_young(s, info) || may_be_refilled(s, c));
}

static bool
is_undecided_match(const struct candidate *c)
{
	return (c->membership == MEMBER_MATCH && !c->taken);
}

/* Return whether `c` is a duty that was just created with an old modification time.
 * A compressor does that to files that are accounted for. */
static bool
is_backdated(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool has_just_appeared, is_among_stored, may_be_stored;

	if (!is_undecided_match(c))
		return (false);
	has_just_appeared = file_is_young(s, info) && info->birth > s->listed;
	is_among_stored = info->size > 0 && !file_is_recent(s, info) &&
	    info->mtime > s->group->first_run;
	may_be_stored =
	    candidate_seems_compressed(c) || source_may_have_forgotten(s);
	return (has_just_appeared && is_among_stored && !may_be_stored &&
	    candidate_is_duty(s, c));
}

/* Return whether the matching file `c` must be examined even if no rotation is pending. */
static bool
needs_examination(const struct source *s, const struct candidate *c)
{
	bool is_related_archive;

	if (!is_undecided_match(c))
		return (false);
	if (is_backdated(s, c))
		return (true);
	is_related_archive =
	    c->relation != RELATION_NONE && candidate_seems_compressed(c);
	return (
	    is_new(s, c) && (is_related_archive || candidate_is_duty(s, c)));
}

bool
scan_has_duties(const struct scan *scan)
{
	CANDIDATES_FOREACH(c, scan)
		if (needs_examination(scan->s, c))
			return (true);
	return (false);
}

static bool
has_rotated_name(const struct source *s, const struct candidate *c)
{
	const char *name = candidate_name(c);
	enum relation needed = names_is_series(s->horizon.shape) ?
	    RELATION_EVIDENT :
	    RELATION_LIKELY;
	/* A shipper may have been killed before it could record the uncompressed file. */
	bool knows_no_file =
	    !s->resumed && (s->n == 0 || s->generations[0]->fresh);
	bool is_compressed_live =
	    knows_no_file && names_is_compressed(name, path_name(s->path));

	/* The scan may have learned the shape after it had listed the file. */
	return (c->relation >= needed || candidate_is_vouched_for(c) ||
	    is_compressed_live || candidate_is_duty(s, c) ||
	    source_has_shape(s, name));
}

/* Return whether a rotated generation or the position shows how the rotator names
 * files. */
static bool
knows_naming(const struct source *s)
{
	GENERATIONS_FOREACH(g, s)
		if (g->shape != 0)
			return (true);
	return (names_is_series(s->horizon.shape));
}

/* Return whether the times allow that a rotation since the last scan has made `c`. */
static bool
fits_last_rotation(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool may_have_rotated =
	    s->after_downtime || s->live.inode != s->horizon.inode;
	bool may_have_appeared = info->birth == 0 || info->birth > s->listed;
	bool may_precede_live =
	    info->mtime <= s->live.mtime || candidate_seems_compressed(c);

	return (may_have_rotated && may_have_appeared && may_precede_live);
}

/* Return whether `c` may be a rotated file that has no known generation beside it
 * to confirm its name. */
static bool
is_unconfirmed(const struct source *s, const struct candidate *c)
{
	bool has_doubtful_name = c->relation == RELATION_POSSIBLE &&
	    !knows_naming(s) && !has_rotated_name(s, c);
	bool may_be_rotated =
	    has_doubtful_name && is_new(s, c) && fits_last_rotation(s, c);

	return (may_be_rotated && !candidate_is_foreign(s, c) &&
	    !candidate_belongs_to_other(s, c));
}

/* A held file was at the source's own path, so only a claim takes it away. */
static bool
has_other_reader(const struct source *s, const struct candidate *c)
{
	return (c->held ? group_next_claimant(s, &c->file->info, NULL) != NULL :
			  group_reads_elsewhere(s, &c->file->info));
}

/* The functions below decide the fate of a new file. */

/* Leave out `c` with a warning. `loss` says why it cannot be read, and is NULL if
 * the file seems to belong to another program. */
static void
skip(struct source *s, struct candidate *c, const char *loss)
{
	bool needs_warning = s->positioned && c->file->info.mtime > s->skipped;

	c->fate = FATE_WARNED;
	if (!needs_warning)
		return;
	s->modified = true;
	if (loss == NULL)
		bk_log(BK_LOG_WARNING,
		    "%s: ignoring %s, which seems to belong to another program; "
		    "if it is a rotated version, store it with bk-add",
		    s->path, c->file->path);
	else if (source_note_loss(s))
		loss_warn(
		    "%s: lines are missing from the log: the rotated file %s %s",
		    s->path, c->file->path, loss);
}

/* Handle a compressed file whose start cannot be decompressed. */
static void
skip_undecodable(struct scan *scan, struct candidate *c)
{
	if (c->file->encoding == ENCODING_UNSUPPORTED) {
		if (scan_explains_unsupported(scan, c))
			c->fate = FATE_COPY;
		else
			skip(scan->s, c,
			    "was compressed in a format other than gzip, zstd, xz or bzip2");
	} else if (llabs(bk_wall_ms() * BK_MS - c->file->info.ctime) <
	    SOURCE_GRACE) {
		scan->failed = true; /* It may still be being written. */
	} else {
		skip(scan->s, c,
		    "cannot be decompressed; it is corrupt or incomplete, or "
		    "needs too much memory");
	}
}

static void
add_generation(struct scan *scan, struct candidate *c)
{
	struct source *s = scan->s;
	size_t at = source_find_place(s, c);
	struct generation *g = generation_insert(s, at);

	if (c->may_repeat && s->positioned)
		bk_log(BK_LOG_WARNING,
		    "%s: lines may be repeated in the log: %s begins like "
		    "another version of the file, but may not be a copy",
		    s->path, c->file->path);
	g->follows_gap = true;
	while (at-- > 0)
		g->follows_gap &= !s->generations[at]->named;
	scan_assign(scan, g, c);
	/* The rotator may delete the file before this scan ends, so it stays open if possible. */
	if (c->named && s->n > OPEN_MAX)
		content_close(c->file);
	generation_rest(g);
}

/* Decide the fate of a new file that is named like a rotated one. */
static void
examine(struct scan *scan, struct candidate *c)
{
	struct source *s = scan->s;

	if (content_open(c->file) == -1) {
		scan->failed |= errno == ESTALE;
		source_cannot_read(s, c->file->path);
		s->blocked = MIN(s->blocked,
		    MIN(c->file->info.mtime, c->file->info.birth));
		c->fate = FATE_WARNED;
	} else if (content_is_undecodable(c->file)) {
		skip_undecodable(scan, c);
	} else if (scan_match_known(scan, c)) {
		c->fate = c->given ? FATE_READ : FATE_COPY;
	} else if (is_backdated(s, c)) {
		skip(s, c,
		    "has appeared with a modification time before that of "
		    "stored lines; store it with bk-add");
	} else if (!candidate_is_foreign(s, c)) {
		add_generation(scan, c);
	} else if (scan_may_be_shifting(scan)) {
		scan->failed = true; /* The renames are not in order yet. */
	} else {
		skip(s, c, NULL);
	}
}

/* Return whether `c` has been written since the horizon, and no source accounts for it. */
static bool
is_unaccounted(const struct source *s, const struct candidate *c)
{
	return (candidate_is_spare(c) && c->membership != MEMBER_SOURCE &&
	    file_is_recent(s, &c->file->info));
}

/* Return whether a file that the scan has left out has grown since it was examined. A
 * rotator may have completed this copy, and then emptied the live file. */
static bool
has_growing_copy(const struct scan *scan)
{
	const struct source *s = scan->s;
	struct file_info now;

	CANDIDATES_FOREACH(c, scan) {
		bool was_left_out =
		    c->named && is_unaccounted(s, c) && has_rotated_name(s, c);
		bool has_grown = was_left_out &&
		    fs_stat(c->file->path, FS_FILE, &now) == 0 &&
		    now.size != c->file->info.size;

		if (has_grown)
			return (true);
	}
	return (false);
}

/* A moved or compressed file shows the shape well enough, even if it is unconfirmed. */
static void
learn_unconfirmed_shapes(struct scan *scan)
{
	CANDIDATES_FOREACH(c, scan) {
		bool shows_shape = is_unconfirmed(scan->s, c) &&
		    candidate_was_moved_or_compressed(c);

		if (shows_shape)
			(void)source_learn_shape(scan->s, candidate_name(c));
	}
}

bool
scan_discover_rotated(struct scan *scan)
{
	struct source *s = scan->s;
	bool is_rotation_pending = s->horizon.pending, has_unconfirmed = false;
	int64_t newest_skipped = s->skipped;

	if (is_rotation_pending)
		learn_unconfirmed_shapes(scan);
	scan_add_shaped(scan);
	for (struct candidate *c = scan->files;
	     c < scan->files + scan->n && !scan->failed; c++) {
		bool needs_fate, is_skipped_for_good;

		/* Check again, because an older file in this scan may have shown that the
		 * source rotates into this name. */
		if (c->membership == MEMBER_SOURCE && claims_is_vacated(s, c))
			c->membership = MEMBER_MATCH;
		needs_fate = needs_examination(s, c) ||
		    (is_rotation_pending && is_new(s, c));
		if (!needs_fate || has_other_reader(s, c))
			continue;
		if (is_rotation_pending && is_unconfirmed(s, c)) {
			/* A matching file gets a log of its own. */
			if (c->membership != MEMBER_MATCH)
				skip(s, c, NULL);
			has_unconfirmed = true;
		} else if (scan_has_original(scan, c)) {
			c->fate = FATE_COPY;
		} else if (has_rotated_name(s, c)) {
			examine(scan, c);
		}
		is_skipped_for_good = c->fate == FATE_WARNED && s->positioned &&
		    c->file->info.mtime < s->blocked;
		if (is_skipped_for_good)
			newest_skipped =
			    MAX(newest_skipped, c->file->info.mtime);
		candidate_close(c);
	}
	s->skipped = newest_skipped;
	scan->failed |= scan->may_retry && has_growing_copy(scan);
	return (has_unconfirmed);
}

/* Return whether `c` is a forgotten version that has been written since the last
 * warning. */
static bool
was_written_too_late(const struct source *s, const struct candidate *c)
{
	return (is_unaccounted(s, c) && candidate_is_forgotten(s, c) &&
	    c->file->info.mtime > s->skipped &&
	    source_names_version(s, candidate_name(c)));
}

void
scan_check_forgotten(struct scan *scan)
{
	struct source *s = scan->s;

	CANDIDATES_FOREACH(c, scan) {
		const struct file_info *info = &c->file->info;

		if (!was_written_too_late(s, c))
			continue;
		s->skipped = info->mtime;
		if (info->inode != s->forgotten && source_note_loss(s))
			loss_warn(
			    "%s: lines may be missing from the log: %s is still "
			    "being written after more than %d rotations; make "
			    "the application reopen its log file",
			    s->path, c->file->path, POSITION_GENERATIONS - 1);
		s->forgotten = info->inode;
	}
}
