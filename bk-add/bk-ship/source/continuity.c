/*
 * continuity.c - warns unless it is proven that no generation was missed.
 *
 * missing.c reports a known generation that is gone with unread lines. This file
 * deals with generations that came and went without ever being seen. Each of the
 * following proves that there were none:
 *
 * - The file at the path still has the generation that it had before.
 * - A known generation, or an older file of the same series, is still on disk.
 *   Rotators delete the oldest file first, so all newer ones are there too, unless
 *   a newer one is known to be gone.
 * - inotify has reported every file that came to the path, and each was found.
 *
 * There is no warning either if one rotation of a file that is empty or has only its header,
 * or one reuse of a dormant file, explains what is on disk. recognition.h defines the terms.
 */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "bk-add/writer/loss/loss.h"

#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/param.h>

/* names_counter() returns a number below this one. */
#define COUNTERS 1000
/* A rotator may pause for this long between two renames. */
#define SHIFT_PAUSE BK_SECOND

void
arrivals_note(struct arrivals *a, uint32_t mask)
{
	bool is_write = (mask & IN_MODIFY) != 0;

	a->has_write |= is_write && !a->seen;
	if (is_write && a->occupant != OCCUPANT_KNOWN)
		a->occupant = OCCUPANT_WRITTEN;
	if ((mask & (IN_CREATE | IN_DELETE | IN_MOVE)) == 0)
		return;
	a->has_deletion |= mask == IN_DELETE && !a->seen;
	a->seen = true;
	a->written += a->occupant == OCCUPANT_WRITTEN;
	a->moved += a->occupant == OCCUPANT_MOVED;
	a->occupant = (mask & IN_CREATE) != 0 ? OCCUPANT_CREATED :
	    (mask & IN_MOVED_TO) != 0         ? OCCUPANT_MOVED :
						OCCUPANT_KNOWN;
}

/* Mark the numbers N for which the source has a file BASE.N. */
static void
list_counters(const struct scan *scan, bool exists[COUNTERS])
{
	CANDIDATES_FOREACH(c, scan) {
		long n =
		    c->live ? -1 : source_counter(scan->s, candidate_name(c));

		if (n >= 0)
			exists[n] = true;
	}
}

/* Return whether the last rotation may have made a file with the number 1. */
static bool
expects_first_number(const struct source *s)
{
	const struct generation *g = s->generations[s->n - 1];
	/* A run that has stored lines of the live file has examined the last rotation. */
	bool was_examined = g->live && !g->fresh && g->guessed == 0 &&
	    progress_has_stored(&g->p);
	bool may_have_successor = s->group != NULL && !g->live;

	return (!was_examined && !may_have_successor);
}

/* Count the numbers that no file has between those of the last started
 * generation and the newer ones, as when app.log.2 is missing between app.log.3
 * and app.log.1. */
static long
count_gaps(const struct scan *scan)
{
	const struct source *s = scan->s;
	long low = -1, high = -1, first = -1, missing = 0, n;
	bool exists[COUNTERS] = {false};
	bool has_only_second;

	list_counters(scan, exists);
	GENERATIONS_FOREACH(g, s) {
		bool has_rotated_lines = !g->live && !progress_is_empty(&g->p);
		bool is_numbered;

		if (!has_rotated_lines)
			continue;
		n = g->named ? source_counter(s, generation_name(g)) : -1;
		is_numbered = n >= 0 && first >= 0;
		if (g->started)
			first = low = high = n;
		else if (!is_numbered)
			return (0);
		low = MIN(low, n);
		high = MAX(high, n);
	}
	/* A first rotation is numbered 1, whichever way the numbers run. */
	has_only_second = low == 2 && high == 2;
	if (has_only_second && expects_first_number(s))
		low = 0;
	for (n = low + 1; n < high; n++)
		missing += !exists[n];
	return (missing);
}

bool
scan_may_be_shifting(const struct scan *scan)
{
	const struct watcher *w = &scan->s->watcher;

	if (!scan->may_retry)
		return (false);
	for (size_t i = 0; i < w->ndirectories; i++)
		if (llabs(bk_wall_ms() * BK_MS -
			w->directories[i]->info.ctime) < SHIFT_PAUSE)
			return (true);
	return (!scan_is_current(scan));
}

/* Return whether other generations share the bytes that identified the file of `g`. */
static bool
was_guessed_by_header(const struct source *s, const struct generation *g)
{
	bool is_only_first_line = g->guessed <= g->p.head.end;

	if (is_only_first_line && generation_has_header(s, g))
		return (true);
	GENERATIONS_FOREACH(other, s) {
		bool starts_alike = other != g && other->file != NULL &&
		    mark_is_prefix(g->file, g->guessed, other->file);

		if (starts_alike)
			return (true);
	}
	return (false);
}

static bool
is_guessed(const struct generation *g)
{
	return (g->file != NULL && g->guessed > 0);
}

static bool
is_fresh_rotated(const struct generation *g)
{
	return (g->fresh && !g->live);
}

/* Return whether inotify has watched the directory since the last complete scan, and
 * neither it nor this scan shows more than one rotation. */
static bool
has_rotated_once(const struct source *s)
{
	GENERATIONS_FOREACH(g, s)
		if (is_fresh_rotated(g))
			return (false);
	return (!s->after_downtime && !s->arrivals.incomplete &&
	    s->arrivals.copies <= 1);
}

/* Return whether a file in an unsupported format has the time of `g`, and thus holds it. */
static bool
has_unsupported_copy(const struct scan *scan, const struct generation *g)
{
	CANDIDATES_FOREACH(c, scan)
		if (c->file->encoding == ENCODING_UNSUPPORTED &&
		    c->file->info.mtime == g->p.mtime)
			return (true);
	return (false);
}

/* Return whether the known generation `g` is certainly in a rotated file, and older than
 * all unread ones. */
static bool
is_anchor(const struct scan *scan, const struct generation *g)
{
	const struct source *s = scan->s;
	bool may_border_gap =
	    g->may_follow_unread || generation_may_precede_gap(s, g);
	/* The file that was seen empty may have been truncated more than once. */
	bool may_be_later = g->was_empty && (g->copied || s->recycles);
	bool is_only_copy;

	if (may_border_gap)
		return (false);
	if (has_unsupported_copy(scan, g))
		return (true);
	if (may_be_later || g->shape == 0)
		return (false);
	if (!is_guessed(g))
		return (true);
	/* After several rotations, a later copy may also have had only the header. */
	is_only_copy =
	    has_rotated_once(s) && content_size(g->file) <= g->guessed;
	return (is_only_copy || !was_guessed_by_header(s, g));
}

/* Return whether `c` is named after the source, has been renamed since the last position, and
 * is stored in another log. The source learns no shape from the rotations of such files. */
static bool
is_shifted_archive(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool may_be_version =
	    s->horizon.shape == 0 && c->relation == RELATION_POSSIBLE;
	bool was_shifted =
	    !file_is_young(s, info) && info->ctime > s->horizon.created;

	return (
	    may_be_version && was_shifted && group_reads_elsewhere(s, info));
}

/* Return whether the rotator would have deleted `c` before any newer file of the source.
 * A file such as app.1.log counts even if it has its own log. */
static bool
is_in_series(const struct source *s, const struct candidate *c)
{
	const char *name = candidate_name(c);
	/* The scan may have learned the shape after it had listed the file. */
	bool is_shaped =
	    c->shaped || source_has_shape(s, name) || is_shifted_archive(s, c);
	bool is_of_other_source =
	    c->membership == MEMBER_SOURCE && c->relation != RELATION_POSSIBLE;

	return (
	    is_shaped && !is_of_other_source && !names_is_crash_remnant(name));
}

/* Return whether a rotated file that was last modified between the time `deleted` and
 * the horizon is still on disk. If its name has a counter, that must follow those of the
 * newer files, because a rotator leaves a file behind when it is told to keep fewer. */
static bool
has_older_file(const struct scan *scan, int64_t deleted)
{
	const struct source *s = scan->s;
	bool exists[COUNTERS] = {false};

	list_counters(scan, exists);
	CANDIDATES_FOREACH(c, scan) {
		const struct file_info *info = &c->file->info;
		long n = source_counter(s, candidate_name(c));
		bool is_older = !c->taken && !file_is_recent(s, info) &&
		    info->mtime > deleted;

		if (!is_older || !is_in_series(s, c))
			continue;
		while (n > 1 && exists[n - 1])
			n--;
		if (n <= 1)
			return (true);
	}
	return (false);
}

/* What has happened to the generations since the last complete scan. */
struct change {
	/* The modification time of the newest generation that is gone. */
	int64_t deleted;
	long found;     /* The number of new rotated generations. */
	bool rotated;   /* True if there is a new or a moved generation. */
	bool kept;      /* True if the path has a known generation. */
	bool had_file;  /* True if a generation was known before. */
	bool proven;    /* True if a known generation proves continuity. */
	bool moved;     /* True if one was moved to an unknown place. */
	bool had_lines; /* True if one had a first line. */
	/* True if only a header identifies the file of a known generation. */
	bool guessed;
	/* True if one is in a file that svlogd has kept from a crash. */
	bool has_remnant;
};

static bool
is_crash_remnant(const struct generation *g)
{
	return (generation_has_path(g) &&
	    names_is_crash_remnant(generation_name(g)));
}

static void
note_fresh(const struct source *s, const struct generation *g,
    struct change *change)
{
	bool has_data = !progress_is_empty(&g->p) || g->blank > 0;
	/* Only its time identifies an empty file that has been compressed. */
	bool is_known_empty_file = g->shape != 0 && progress_is_empty(&g->p) &&
	    g->p.mtime == s->horizon.modified;

	/* A successor of the live file was never at the path. */
	if (change->kept)
		return;
	change->rotated = true;
	change->found += !g->live && has_data;
	change->proven |= is_known_empty_file && g->p.mtime > change->deleted;
}

/* Return whether the live generation `g` is certainly the one that was known. After a
 * truncation, the file may only have the same header. */
static bool
is_still_live(const struct source *s, const struct generation *g,
    const struct change *change)
{
	bool may_be_truncated = g->guessed != 0 && change->found != 0;

	if (g->was_empty)
		return (false);
	return (!may_be_truncated || !was_guessed_by_header(s, g));
}

static void
note_known(const struct scan *scan, const struct generation *g,
    struct change *change)
{
	/* A deleted file that is open may have a copy that is not matched yet. */
	bool is_gone = g->file == NULL && !progress_is_empty(&g->p);

	change->rotated |= g->shape != 0 && g->guessed > 0;
	change->kept |= g->live;
	if (g->p.inode == 0)
		return;
	change->had_file = true;
	change->had_lines |= !g->was_empty;
	if (g->live) {
		change->proven |= is_still_live(scan->s, g, change);
	} else if (is_crash_remnant(g)) {
		change->has_remnant = true;
	} else if (is_anchor(scan, g)) {
		change->proven = true;
	} else if (is_gone && !change->kept) {
		/* A file that has outlived a newer one proves nothing. */
		change->proven = change->has_remnant = false;
		change->deleted = g->p.mtime;
	} else if (is_guessed(g)) {
		change->guessed = true;
	}
	change->moved |= generation_is_linked(g) && !g->named && g->shape == 0;
}

static struct change
find_change(const struct scan *scan)
{
	const struct source *s = scan->s;
	struct change change = {0};

	GENERATIONS_FOREACH(g, s)
		if (g->fresh)
			note_fresh(s, g, &change);
		else
			note_known(scan, g, &change);
	/* svlogd always keeps its newest rotated file. */
	change.proven |= change.has_remnant && change.found == 0;
	return (change);
}

/* Return whether a rotation may have replaced the last file that proves anything. */
static bool
has_lost_track(const struct scan *scan, const struct change *change)
{
	const struct source *s = scan->s;
	const struct arrivals *a = &s->arrivals;
	bool are_arrivals_known = a->seen && !a->incomplete && !change->kept;
	bool are_arrivals_found =
	    are_arrivals_known && a->written + a->moved == change->found;
	bool is_proven = change->proven || s->witnessed || are_arrivals_found;

	return (change->had_file && !s->reported && !is_proven &&
	    !has_older_file(scan, change->deleted));
}

/* Return whether a logger that counts upwards has moved on to a new path. */
static bool
has_moved_on(const struct scan *scan)
{
	CANDIDATES_FOREACH(c, scan)
		if (candidate_is_duty(scan->s, c) &&
		    !candidate_seems_compressed(c))
			return (scan->live == NULL);
	return (false);
}

/* Return whether `g` has moved to a first plain copy that has only the known header. */
static bool
is_copy_of_header(const struct source *s, const struct generation *g)
{
	bool is_plain_copy =
	    g->copied && generation_has_path(g) && generation_is_plain(g);

	return (is_plain_copy && is_guessed(g) &&
	    content_size(g->file) <= g->guessed &&
	    source_counter(s, generation_name(g)) <= 1);
}

/* Return whether the only known generation was a header, which one copy and truncation would
 * have left as it is now. Such a file has as little to identify it as an empty one. */
static bool
was_header_copied(const struct source *s)
{
	/* A file that was created just before the last run may still count as young. */
	bool existed =
	    !file_is_young(s, &s->live) || s->live.birth <= s->horizon.modified;

	return (s->n == 2 && s->generations[1]->live &&
	    s->live.inode == s->horizon.inode && existed &&
	    is_copy_of_header(s, s->generations[0]));
}

/* Return whether one rotation of an empty file or one reuse of a dormant file explains the
 * change. A file that was only renamed would have kept its inode. */
static bool
is_single_step(const struct scan *scan, const struct change *change)
{
	const struct source *s = scan->s;
	const struct generation *rotated = NULL;
	bool saw_several_steps = s->arrivals.written + s->arrivals.moved > 0 ||
	    s->arrivals.copies > 1;
	bool was_empty_file, is_copy;

	if (saw_several_steps)
		return (false);
	GENERATIONS_FOREACH(g, s) {
		if (!is_fresh_rotated(g))
			continue;
		if (rotated != NULL)
			return (false);
		rotated = g;
	}
	if (rotated == NULL)
		return (s->retired || was_header_copied(s));
	if (has_moved_on(scan) || !generation_has_path(rotated))
		return (false);
	was_empty_file = !change->had_lines && !change->moved;
	is_copy = change->kept || content_is_compressed(rotated->file);
	return (was_empty_file && is_copy &&
	    source_counter(s, generation_name(rotated)) <= 1);
}

static const char *
cause_of_doubt(const struct change *change)
{
	if (change->moved)
		return ("the last known rotated file was moved elsewhere, and "
			"newer ones may be there too; see --rotated");
	if (!change->had_lines)
		return ("the file was empty when it was last seen, so nothing "
			"shows whether all its rotated versions still exist");
	if (change->guessed && change->deleted == 0)
		return (
		    "only a header identifies the last known file, so nothing "
		    "shows whether all its rotated versions still exist; keep "
		    "more rotated files");
	return ("the last known rotated file is deleted, and newer ones may be "
		"too; keep more rotated files");
}

/* Each new file that svlogd has kept from a crash may be followed by a further gap. */
static void
report_remnants(struct source *s)
{
	for (size_t i = 0; i + 1 < s->n; i++) {
		const struct generation *g = s->generations[i],
					*next = s->generations[i + 1];
		bool may_precede_gap =
		    g->fresh && is_crash_remnant(g) && !next->live;

		if (!may_precede_gap || !s->positioned)
			continue;
		s->incomplete = true;
		loss_warn(
		    "%s: lines may be missing from the log: svlogd may have "
		    "deleted the files that followed %s",
		    s->path, g->file->path);
	}
}

/* Files can come and go between the scans that precede a complete one. */
static void
report_later_gaps(const struct source *s, const struct change *change)
{
	for (size_t i = 1; i < s->n; i++) {
		const struct generation *g = s->generations[i];
		bool are_both_fresh = g->fresh && s->generations[i - 1]->fresh;
		bool follows_later_gap =
		    are_both_fresh && g->follows_gap && g->file != NULL;

		if (follows_later_gap)
			loss_warn(
			    "%s: lines may be missing from the log before %s too: %s",
			    s->path, g->file->path, cause_of_doubt(change));
	}
}

/* An empty file that is compressed before a scan sees its new name seems to have been replaced
 * without a rotation, which would hold the horizon back. Only its time identifies its copy. */
static void
recognize_empty_copies(struct source *s)
{
	for (size_t i = 1; i < s->n; i++) {
		struct generation *g = s->generations[i - 1];
		const struct generation *next = s->generations[i];
		bool are_empty =
		    progress_is_empty(&g->p) && progress_is_empty(&next->p);
		bool is_next_a_copy =
		    next->shape != 0 && next->p.mtime == g->p.mtime;

		if (are_empty && is_next_a_copy)
			g->replaced = false;
	}
}

/* Warn that nothing proves continuity, unless one harmless step explains the change. */
static void
report_doubt(struct scan *scan, const struct change *change, bool skipped)
{
	struct source *s = scan->s;

	if (!skipped && is_single_step(scan, change)) {
		s->modified = true;
		bk_log(BK_LOG_INFO,
		    "%s: assuming that the empty or dormant file was rotated only once",
		    s->path);
	} else if (source_note_loss(s)) {
		loss_warn("%s: lines may be missing from the log: %s", s->path,
		    cause_of_doubt(change));
		report_later_gaps(s, change);
	}
}

void
scan_check_continuity(struct scan *scan, bool skipped)
{
	struct source *s = scan->s;
	struct change change = find_change(scan);
	long missing = s->after_downtime ? count_gaps(scan) : 0;
	bool has_lost_anchor = change.deleted != 0 && !change.proven;
	bool needs_proof = missing == 0 && (change.rotated || skipped);

	if (missing > 0 && scan_may_be_shifting(scan)) {
		scan->failed = true;
		return;
	}
	recognize_empty_copies(s);
	if (has_lost_anchor && s->after_downtime)
		report_remnants(s);
	if (needs_proof && has_lost_track(scan, &change)) {
		report_doubt(scan, &change, skipped);
		return;
	}
	if (s->reported && s->positioned)
		report_later_gaps(s, &change);
	if (s->blocked == BK_FOREVER)
		missing = MAX(missing, s->arrivals.written - change.found);
	if (missing > 0 && source_note_loss(s))
		loss_warn(
		    "%s: lines may be missing from the log: rotated files were "
		    "deleted before they were read: %ld",
		    s->path, missing);
}
