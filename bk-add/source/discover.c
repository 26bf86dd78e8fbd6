/*
 * discover.c - finds the generations that are not known yet: a new file at the
 * source's path, and the files that were rotated between two scans.
 */
#include "bk-add/source/source_impl.h"

#include "base/log.h"

#include <errno.h>
#include <sys/param.h>

/* A new file is compared with this many recent generations. */
#define COMPARED_MAX 8
#define COUNTERS 1000

void
scan_discover_live(struct scan *scan)
{
	struct source *s = scan->s;
	struct candidate *c = scan->live;
	struct generation *g;

	if (c == NULL || c->taken)
		return;
	if (s->scanned && c->file->info.birth != 0 &&
	    c->file->info.birth <= s->horizon.created &&
	    c->file->info.inode != s->horizon.inode)
		s->recycles = true;
	if ((g = generation_insert(s, s->n)) == NULL) {
		scan->failed = true;
		return;
	}
	scan_assign(scan, g, c);
	s->horizon.pending |= s->scanned;
}

/* Return whether `c` was written after everything that is accounted for. */
static bool
is_new(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;

	if (c->taken || c->live || info->size == 0 ||
	    info->mtime < s->horizon.modified)
		return (false);
	return (c->held ||
	    (info->mtime != s->skipped &&
		(info->birth == 0 || info->birth > s->horizon.created ||
		    info->inode == s->horizon.inode || s->recycles)));
}

static bool
has_rotated_name(const struct source *s, const struct candidate *c)
{
	return (c->held || c->shaped || c->trusted ||
	    c->relation >= (names_is_series(s->horizon.shape) ?
				   RELATION_EVIDENT :
				   RELATION_LIKELY));
}

/* Return whether the file was renamed after its last write, or had its attributes
 * changed. */
static bool
was_moved(const struct file_info *info)
{
	return (info->ctime > info->mtime);
}

static bool
seems_compressed(const struct candidate *c)
{
	const char *name = path_name(c->file->path);

	return (name[names_plain_length(name)] != '\0' ||
	    content_is_compressed(c->file));
}

/* Return whether the owner or the times of `c` show that it was never the live
 * file. A file that a rotator has renamed was created after its predecessor had
 * left the path and before its successor came, and was renamed in between. */
static bool
is_foreign(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool renames = s->live.birth > s->horizon.created && !s->recycles &&
	    !seems_compressed(c);
	bool other_owner =
	    s->live.inode != 0 && info->uid != s->live.uid && info->uid != 0;
	bool out_of_order = MIN(info->birth, info->mtime) > s->live.birth ||
	    (info->birth != 0 && info->birth <= MIN(s->listed, info->mtime));

	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];

		if (g->file == NULL)
			continue;
		renames &= !g->copied || content_is_compressed(g->file);
		other_owner &= info->uid != g->file->info.uid;
		out_of_order |= !g->fresh && g->named && !g->live &&
		    !g->copied && g->file->info.mtime >= s->horizon.modified &&
		    was_moved(&g->file->info) && !was_moved(info) &&
		    info->ctime < g->file->info.ctime;
	}
	/* A copy is younger, but the truncation that follows it modifies the live
	 * file. */
	renames &=
	    c->relation != RELATION_EVIDENT || info->mtime > s->live.mtime;
	return (!c->held && !c->trusted &&
	    (other_owner || (renames && out_of_order)));
}

/* Return whether `c` is being made by compressing a file that still exists. The
 * former name of a deleted file proves nothing, because rotators reuse names. */
static bool
has_original(const struct scan *scan, const struct candidate *c)
{
	const char *name = path_name(c->file->path);
	size_t len = names_plain_length(name);

	for (size_t i = 0; i < scan->n && name[len] != '\0'; i++) {
		const struct content *other = scan->files[i].file;
		const char *original;

		if (!scan->files[i].named)
			continue;
		original = path_name(other->path);
		if (other != c->file && strncmp(original, name, len) == 0 &&
		    (original[len] == '\0' ||
			strcmp(original + len, ".u") == 0) &&
		    other->info.mtime <= c->file->info.ctime)
			return (true);
	}
	return (false);
}

/* Return whether `c` has no lines besides those of the generation `g`. Short
 * files with the same content can also be distinct generations. */
static bool
is_copy_of(const struct source *s, const struct generation *g,
    const struct candidate *candidate)
{
	struct content *c = candidate->file;
	const struct file_info *info = &g->file->info;
	int64_t size;

	if (generation_has_outgrown(g, c))
		return (true);
	if (!mark_is_prefix(g->file, g->p.head.end, c))
		return (false);
	/* A mirror can deliver the rotated file before the new live file. */
	if (g->live && c->info.mtime > info->mtime &&
	    !generation_is_uniform(&g->p, c) &&
	    mark_is_prefix(g->file, g->p.seen.end, c))
		return (true);
	size = content_size(c);
	if (!mark_is_prefix(c, size, g->file))
		return (false);
	if (c->info.mtime == info->mtime)
		return (true);
	/* A rotator deletes an original, or gives it a temporary name. */
	if (!g->live && size == content_size(g->file) &&
	    (!g->named || !candidate->named ||
		source_shape(s, path_name(c->path)) !=
		    source_shape(s, path_name(g->file->path))))
		return (true);
	return (!mark_is_repeated(&g->p.head, c, size) &&
	    (size >= SAMPLE_MAX || (g->live && c->info.mtime > info->birth)));
}

/* Return whether `c` holds a known generation. If it has more of that than the
 * generation's file, it replaces that file. */
static bool
is_known(struct scan *scan, struct candidate *c)
{
	struct source *s = scan->s;

	for (size_t i = s->n; i > 0 && i + COMPARED_MAX > s->n; i--) {
		struct generation *g = s->generations[i - 1];

		if (g->file == NULL || g->busy || g->p.head.len == 0) {
			if (g->busy && g->p.offset >= SAMPLE_MAX &&
			    generation_matches(s, &g->p, c->file))
				return (true);
			if (!g->busy || content_is_compressed(g->file))
				continue;
		}
		if (is_copy_of(s, g, c)) {
			/* The new file is already deleted, so record the shape of
			 * its copy. check_gaps() needs it to detect the
			 * rotation. */
			if (g->fresh && !g->named && c->named)
				g->shape = source_learn_shape(s,
				    path_name(c->file->path));
			return (true);
		}
		/* A rotation during the comparison invalidates it. */
		if (g->live ? !source_verify(s, g) :
			      content_stat(g->file) == -1)
			return (scan->failed = true);
		if (!g->live && !g->busy && g->file->info.size >= SAMPLE_MAX &&
		    mark_is_prefix(g->file, g->p.head.end, c->file) &&
		    !mark_is_repeated(&g->p.head, c->file,
			content_size(g->file)) &&
		    mark_is_prefix(g->file, content_size(g->file), c->file)) {
			scan_assign(scan, g, c);
			return (true);
		}
	}
	return (false);
}

/* Return whether a file that cannot be decompressed probably holds a generation
 * that was read before it was compressed. Each generation explains one file. */
static bool
is_explained(const struct scan *scan, const struct candidate *c)
{
	const struct source *s = scan->s;
	int64_t oldest = s->horizon.modified - BK_SECOND;
	size_t files = 0, generations = 0;

	for (const struct candidate *at = scan->files; at <= c; at++)
		files += at->file->encoding == ENCODING_UNSUPPORTED &&
		    at->file->info.mtime >= s->horizon.modified;
	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];

		generations += !g->named && g->p.mtime >= oldest &&
		    g->p.mtime <= c->file->info.mtime + BK_SECOND;
	}
	return (files <= generations);
}

static void
skip(struct source *s, const struct candidate *c, bool foreign)
{
	if (!s->positioned || c->file->info.mtime <= s->skipped)
		return;
	s->skipped = c->file->info.mtime;
	s->modified = true;
	s->incomplete |= !foreign;
	if (foreign)
		bk_log(BK_LOG_WARNING,
		    "%s: ignoring %s, which seems to belong to another program; "
		    "if it is a rotated version, store it with bk-add",
		    s->path, c->file->path);
	else
		bk_log(BK_LOG_WARNING,
		    "%s: lines are missing from the log: the rotated file %s "
		    "was compressed in a format other than gzip or zstd",
		    s->path, c->file->path);
}

/* Add a generation after the started and the older ones. */
static void
add_generation(struct scan *scan, struct candidate *c)
{
	struct source *s = scan->s;
	struct generation *g;
	size_t at = s->n;

	while (at > 0 &&
	    (g = s->generations[at - 1],
		g->live || (!g->started && g->p.mtime > c->file->info.mtime)))
		at--;
	if ((g = generation_insert(s, at)) == NULL) {
		scan->failed = true;
		return;
	}
	scan_assign(scan, g, c);
	if (c->named)
		content_close(c->file);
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

	for (size_t i = 0; i < scan->n; i++)
		if (!scan->files[i].live &&
		    (n = names_counter(path_name(scan->files[i].file->path),
			 base)) >= 0)
			exists[n] = true;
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
	if (low == 2 && high == 2)
		low = 0;
	for (n = low + 1; n < high; n++)
		missing += !exists[n];
	return (missing);
}

/* Return whether the known generation `g` is certainly in a rotated file. A header
 * that other generations share identifies nothing. */
static bool
is_anchor(const struct scan *scan, const struct generation *g)
{
	const struct source *s = scan->s;

	for (struct candidate *c = scan->files; c < scan->files + scan->n; c++)
		if (c->file->encoding == ENCODING_UNSUPPORTED &&
		    c->file->info.mtime == g->p.mtime)
			return (true);
	if (g->shape == 0 || g->guessed == 0 || g->file == NULL)
		return (g->shape != 0);
	if (!s->after_downtime && content_size(g->file) <= g->guessed)
		return (true);
	for (size_t i = 0; i < s->n; i++)
		if (s->generations[i] != g && s->generations[i]->file != NULL &&
		    mark_is_prefix(g->file, g->guessed,
			s->generations[i]->file))
			return (false);
	return (true);
}

/* Warn if generations may have been rotated and deleted since the last complete
 * scan. `skipped` is true if a file that may be a newer one was not added. */
static void
check_gaps(struct scan *scan, bool skipped)
{
	struct source *s = scan->s;
	long missing = s->after_downtime ? count_gaps(scan) : 0;
	bool rotated = skipped, deleted = false;

	if (missing > 0 && source_note_loss(s))
		bk_log(BK_LOG_WARNING,
		    "%s: lines may be missing from the log: rotated files were "
		    "deleted before they were read: %ld",
		    s->path, missing);
	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];

		rotated |= g->shape != 0 && (g->fresh || g->guessed > 0);
		deleted |= g->shape == 0 && !g->live && g->p.head.len > 0;
	}
	if (!rotated || !deleted || s->reported)
		return;
	for (size_t i = s->n; i-- > 0;)
		if (!s->generations[i]->fresh &&
		    is_anchor(scan, s->generations[i]))
			return;
	if (source_note_loss(s))
		bk_log(BK_LOG_WARNING,
		    "%s: lines may be missing from the log: the last known "
		    "rotated file is deleted, and newer ones may be too; keep "
		    "more rotated files",
		    s->path);
}

/* Return whether `c` may be a rotated file that has no known generation beside it
 * to confirm its name. */
static bool
is_unconfirmed(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;

	for (size_t i = 0; i < s->n; i++)
		if (s->generations[i]->shape != 0)
			return (false);
	return (c->relation == RELATION_POSSIBLE && !has_rotated_name(s, c) &&
	    !names_is_series(s->horizon.shape) && is_new(s, c) &&
	    (s->after_downtime || s->live.inode != s->horizon.inode) &&
	    (info->birth == 0 || info->birth > s->listed) &&
	    (info->mtime <= s->live.mtime || seems_compressed(c)) &&
	    !is_foreign(s, c) && !belongs_to_other(s, c));
}

void
scan_check_forgotten(struct scan *scan)
{
	struct source *s = scan->s;

	for (struct candidate *c = scan->files; c < scan->files + scan->n;
	     c++) {
		const struct file_info *info = &c->file->info;

		if (c->taken || c->live || info->birth == 0 ||
		    info->birth >= s->generations[0]->p.birth ||
		    info->mtime < s->horizon.modified ||
		    info->mtime <= s->skipped ||
		    !source_names_version(s, path_name(c->file->path)))
			continue;
		s->skipped = info->mtime;
		if (info->inode != s->forgotten && source_note_loss(s))
			bk_log(BK_LOG_WARNING,
			    "%s: lines may be missing from the log: %s is still "
			    "being written after more than %d rotations; make "
			    "the application reopen its log file",
			    s->path, c->file->path, POSITION_GENERATIONS - 1);
		s->forgotten = info->inode;
	}
}

void
scan_discover_rotated(struct scan *scan)
{
	struct source *s = scan->s;
	bool skipped = false;

	/* A renamed or compressed file shows the shape well enough. */
	for (struct candidate *c = scan->files; c < scan->files + scan->n; c++)
		if (is_unconfirmed(s, c) &&
		    (was_moved(&c->file->info) || seems_compressed(c)))
			(void)source_learn_shape(s, path_name(c->file->path));
	scan_add_shaped(scan);
	for (struct candidate *c = scan->files; c < scan->files + scan->n;
	     c++) {
		if (is_unconfirmed(s, c)) {
			skip(s, c, true);
			skipped = true;
			continue;
		}
		if (!is_new(s, c) || !has_rotated_name(s, c) ||
		    has_original(scan, c))
			continue;
		if (content_open(c->file) == -1) {
			scan->failed |= errno == ESTALE;
			source_cannot_read(s, c->file->path);
			s->blocked = MIN(s->blocked,
			    MIN(c->file->info.mtime, c->file->info.birth));
		} else if (c->file->encoding == ENCODING_UNSUPPORTED) {
			if (!is_explained(scan, c))
				skip(s, c, false);
		} else if (!is_known(scan, c)) {
			if (is_foreign(s, c))
				skip(s, c, true);
			else
				add_generation(scan, c);
		}
		if (!c->given && c->named)
			content_close(c->file);
	}
	if (!scan->failed)
		check_gaps(scan, skipped);
}
