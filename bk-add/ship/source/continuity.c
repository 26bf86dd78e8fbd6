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
 * There is no warning either if one rotation of an empty file, or one reuse of a dormant
 * file, explains what is on disk.
 */
#include "bk-add/ship/source/source_impl.h"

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
	a->has_write |= (mask & IN_MODIFY) != 0 && !a->seen;
	if ((mask & IN_MODIFY) != 0 && a->occupant != OCCUPANT_KNOWN)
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
	const char *base = path_name(scan->s->path);
	long n;

	for (size_t i = 0; i < scan->n; i++)
		if (!scan->files[i].live &&
		    (n = names_counter(path_name(scan->files[i].file->path),
			 base)) >= 0)
			exists[n] = true;
}

/* Return whether an earlier run has stored lines of the live file. That run has then
 * examined the last rotation. */
static bool
has_stored_live(const struct source *s)
{
	const struct generation *g = s->generations[s->n - 1];

	return (g->live && !g->fresh && g->guessed == 0 &&
	    g->p.offset > progress_start(&g->p));
}

/* Count the numbers that no file has between those of the last started
 * generation and the newer ones, as when app.log.2 is missing between app.log.3
 * and app.log.1. */
static long
count_gaps(const struct scan *scan)
{
	const struct source *s = scan->s;
	const char *base = path_name(s->path);
	long low = -1, high = -1, first = -1, missing = 0, n;
	bool exists[COUNTERS] = {false};

	list_counters(scan, exists);
	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];

		if (g->live || g->p.head.len == 0)
			continue;
		n = g->named ? names_counter(path_name(g->file->path), base) :
			       -1;
		if (g->started)
			first = low = high = n;
		else if (n < 0 || first < 0)
			return (0);
		low = MIN(low, n);
		high = MAX(high, n);
	}
	/* A first rotation is numbered 1, whichever way the numbers run. */
	if (low == 2 && high == 2 && !has_stored_live(s) &&
	    (s->group == NULL || s->generations[s->n - 1]->live))
		low = 0;
	for (n = low + 1; n < high; n++)
		missing += !exists[n];
	return (missing);
}

bool
scan_may_be_shifting(const struct scan *scan)
{
	const struct watcher *w = &scan->s->watcher;

	for (size_t i = 0; i < w->ndirectories && scan->may_retry; i++)
		if (llabs(bk_wall_ms() * BK_MS -
			w->directories[i]->info.ctime) < SHIFT_PAUSE)
			return (true);
	return (scan->may_retry && !scan_is_current(scan));
}

/* Return whether other generations share the bytes that identified the file of `g`. */
static bool
was_guessed_by_header(const struct source *s, const struct generation *g)
{
	if (g->guessed <= g->p.head.end && generation_has_header(s, g))
		return (true);
	for (size_t i = 0; i < s->n; i++)
		if (s->generations[i] != g && s->generations[i]->file != NULL &&
		    mark_is_prefix(g->file, g->guessed,
			s->generations[i]->file))
			return (true);
	return (false);
}

/* Return whether inotify has watched the directory since the last complete scan, and
 * neither it nor this scan shows more than one rotation. */
static bool
has_rotated_once(const struct source *s)
{
	for (size_t i = 0; i < s->n; i++)
		if (s->generations[i]->fresh && !s->generations[i]->live)
			return (false);
	return (!s->after_downtime && !s->arrivals.incomplete &&
	    s->arrivals.copies <= 1);
}

/* Return whether the known generation `g` is certainly in a rotated file, and older than
 * all unread ones. */
static bool
is_anchor(const struct scan *scan, const struct generation *g)
{
	const struct source *s = scan->s;

	if (g->may_follow_unread || generation_may_precede_gap(s, g))
		return (false);
	for (struct candidate *c = scan->files; c < scan->files + scan->n; c++)
		if (c->file->encoding == ENCODING_UNSUPPORTED &&
		    c->file->info.mtime == g->p.mtime)
			return (true);
	/* The file that was seen empty may have been truncated more than once. */
	if (g->was_empty && (g->copied || s->recycles))
		return (false);
	if (g->shape == 0 || g->guessed == 0 || g->file == NULL)
		return (g->shape != 0);
	/* After several rotations, a later copy may also have had only the header. */
	if (has_rotated_once(s) && content_size(g->file) <= g->guessed)
		return (true);
	return (!was_guessed_by_header(s, g));
}

/* Return whether `c` is named after the source, has been renamed since the last position, and
 * is stored in another log. The source learns no shape from the rotations of such files. */
static bool
is_shifted_archive(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;

	return (s->horizon.shape == 0 && c->relation == RELATION_POSSIBLE &&
	    info->birth <= s->horizon.created &&
	    info->ctime > s->horizon.created && group_reads_elsewhere(s, info));
}

/* Return whether a rotated file that was last modified between the time `deleted` and
 * the horizon is still on disk. If its name has a counter, that must follow those of the
 * newer files, because a rotator leaves a file behind when it is told to keep fewer.
 * A file such as app.1.log counts even if it has its own log. */
static bool
has_older_file(const struct scan *scan, int64_t deleted)
{
	const struct source *s = scan->s;
	bool exists[COUNTERS] = {false};

	list_counters(scan, exists);
	for (struct candidate *c = scan->files; c < scan->files + scan->n;
	     c++) {
		const char *name = path_name(c->file->path);
		long n = names_counter(name, path_name(s->path));
		/* The scan may have learned the shape after it had listed the file. */
		bool is_shaped = c->shaped ||
		    source_shape(s, name) == s->horizon.shape ||
		    is_shifted_archive(s, c);

		if (c->taken || !is_shaped || names_is_crash_remnant(name) ||
		    (c->membership == MEMBER_SOURCE &&
			c->relation != RELATION_POSSIBLE) ||
		    c->file->info.mtime >= s->horizon.modified ||
		    c->file->info.mtime <= deleted)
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
};

static struct change
find_change(const struct scan *scan)
{
	const struct source *s = scan->s;
	struct change change = {0};
	bool has_remnant = false;

	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];

		/* A file that continues the live one was never at the path. */
		if (g->fresh && change.kept)
			continue;
		change.found +=
		    g->fresh && !g->live && (g->p.head.len > 0 || g->blank > 0);
		change.rotated |= g->fresh || (g->shape != 0 && g->guessed > 0);
		change.kept |= !g->fresh && g->live;
		/* Only its time identifies an empty file that has been compressed. */
		change.proven |= g->fresh && g->shape != 0 &&
		    g->p.head.len == 0 && g->p.mtime == s->horizon.modified &&
		    g->p.mtime > change.deleted;
		if (g->fresh || g->p.inode == 0)
			continue;
		change.had_file = true;
		change.had_lines |= !g->was_empty;
		if (g->live) {
			/* After a truncation, it may only have the same header. */
			change.proven |= !g->was_empty &&
			    (g->guessed == 0 || change.found == 0 ||
				!was_guessed_by_header(s, g));
		} else if (g->named && g->file != NULL &&
		    names_is_crash_remnant(path_name(g->file->path))) {
			has_remnant = true;
		} else if (is_anchor(scan, g)) {
			change.proven = true;
		} else if (g->file == NULL && g->p.head.len > 0 &&
		    !change.kept) {
			/* A file that has outlived a newer one proves nothing. A deleted
			 * file that is open may have a copy that is not matched yet. */
			change.proven = has_remnant = false;
			change.deleted = g->p.mtime;
		} else if (g->file != NULL && g->guessed > 0) {
			change.guessed = true;
		}
		change.moved |= g->file != NULL && !g->named && g->shape == 0 &&
		    g->file->info.nlinks > 0;
	}
	/* svlogd always keeps its newest rotated file. */
	change.proven |= has_remnant && change.found == 0;
	return (change);
}

/* Return whether a rotation may have replaced the last file that proves anything. */
static bool
has_lost_track(const struct scan *scan, const struct change *change)
{
	const struct source *s = scan->s;
	const struct arrivals *a = &s->arrivals;

	return (change->had_file && !change->proven && !s->reported &&
	    !s->witnessed &&
	    !(a->seen && !a->incomplete && !change->kept &&
		a->written + a->moved == change->found) &&
	    !has_older_file(scan, change->deleted));
}

/* Return whether one rotation of an empty file or one reuse of a dormant file explains the
 * change. A file that was only renamed would have kept its inode. */
static bool
is_single_step(const struct scan *scan, const struct change *change)
{
	const struct source *s = scan->s;
	const struct generation *rotated = NULL;

	if (s->arrivals.written + s->arrivals.moved > 0 ||
	    s->arrivals.copies > 1)
		return (false);
	for (size_t i = 0; i < s->n; i++) {
		if (!s->generations[i]->fresh || s->generations[i]->live)
			continue;
		if (rotated != NULL)
			return (false);
		rotated = s->generations[i];
	}
	if (rotated == NULL)
		return (s->retired);
	/* A logger that numbers its files upwards has moved on to a new path. */
	for (struct candidate *c = scan->files; c < scan->files + scan->n; c++)
		if (scan->live == NULL && candidate_is_duty(s, c) &&
		    !candidate_seems_compressed(c))
			return (false);
	return (!change->had_lines && !change->moved && rotated->named &&
	    rotated->file != NULL &&
	    (change->kept || content_is_compressed(rotated->file)) &&
	    names_counter(path_name(rotated->file->path), path_name(s->path)) <=
		1);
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

		if (!g->fresh || !g->named || next->live || !s->positioned ||
		    !names_is_crash_remnant(path_name(g->file->path)))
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

		if (g->fresh && g->follows_gap && g->file != NULL &&
		    s->generations[i - 1]->fresh)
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
		bool are_empty = g->p.head.len == 0 && next->p.head.len == 0;

		if (are_empty && next->shape != 0 &&
		    next->p.mtime == g->p.mtime)
			g->replaced = false;
	}
}

void
scan_check_continuity(struct scan *scan, bool skipped)
{
	struct source *s = scan->s;
	struct change change = find_change(scan);
	long missing = s->after_downtime ? count_gaps(scan) : 0;

	if (missing > 0 && scan_may_be_shifting(scan)) {
		scan->failed = true;
		return;
	}
	recognize_empty_copies(s);
	if (change.deleted != 0 && !change.proven && s->after_downtime)
		report_remnants(s);

	if (missing == 0 && (change.rotated || skipped) &&
	    has_lost_track(scan, &change)) {
		if (!skipped && is_single_step(scan, &change)) {
			s->modified = true;
			bk_log(BK_LOG_INFO,
			    "%s: assuming that the empty or dormant file was rotated only once",
			    s->path);
			return;
		}
		if (!source_note_loss(s))
			return;
		loss_warn("%s: lines may be missing from the log: %s", s->path,
		    cause_of_doubt(&change));
		report_later_gaps(s, &change);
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
