/*
 * missing.c - decides about the generations that no file matches.
 *
 * Such a generation may have been shortened or edited, so likely files are compared
 * with the stored lines. Only if that fails is the generation reported as lost.
 */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "bk-add/bk-ship/content/progress_mark.h"
#include "bk-add/writer/loss/loss.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

/* Before a generation counts as lost, the directories must be unchanged for
 * DIRECTORY_QUIET, and new compressed files for COMPRESSED_QUIET. */
#define DIRECTORY_QUIET (250 * BK_MS)
#define COMPRESSED_QUIET BK_SECOND
/* The number of rotated files that are compared with the log. */
#define SUSPECTS_MAX 2

static bool
is_rotator_active(struct scan *scan)
{
	const struct watcher *w = &scan->s->watcher;
	int64_t now = bk_wall_ms() * BK_MS;

	for (size_t i = 0; i < w->ndirectories; i++)
		if (llabs(now - w->directories[i]->info.ctime) <
		    DIRECTORY_QUIET)
			return (true);
	CANDIDATES_FOREACH(c, scan)
		if (!c->taken && content_is_compressed(c->file) &&
		    llabs(now - c->file->info.ctime) < COMPRESSED_QUIET)
			return (true);
	return (false);
}

/* Return whether `c` is a rotated file without a generation that starts as `p` does. */
static bool
has_first_line(const struct scan *scan, const struct progress *p,
    const struct candidate *c)
{
	return (candidate_is_spare(c) &&
	    source_has_first_line(scan->s, p, c->file));
}

/* Return whether `c` is the file of `g`, or seems to have replaced it when the live file
 * was compressed. */
static bool
is_own_file(const struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	return (candidate_has_inode_of(c, g) ||
	    (!g->p.rotated && c->file->info.mtime >= g->p.mtime - COPY_SLACK &&
		names_is_compressed(candidate_name(c),
		    path_name(scan->s->path)) &&
		!candidate_is_copy_of_live(scan, c)));
}

/* Return the next file to compare with the stored lines of `g`, or NULL. Its own file
 * comes first. */
static struct candidate *
next_suspect(struct scan *scan, const struct generation *g)
{
	const struct progress *p = &g->p;
	struct candidate *c;
	size_t n = 0;

	if (progress_is_empty(p) || !progress_has_stored(p))
		return (NULL);
	for (c = scan->files; c < scan->files + scan->n; c++)
		if (is_own_file(scan, g, c) && has_first_line(scan, p, c) &&
		    n++ == g->suspects)
			return (c);
	for (c = scan->files;
	     c < scan->files + scan->n && n < SUSPECTS_MAX && !p->rotated; c++)
		if (!is_own_file(scan, g, c) &&
		    candidate_has_likely_name(scan->s, c) &&
		    c->file->info.mtime >= p->mtime - COPY_SLACK &&
		    has_first_line(scan, p, c) &&
		    !candidate_is_copy_of_live(scan, c) && n++ == g->suspects)
			return (c);
	c = scan->live;
	return (n == g->suspects && !p->rotated && c != NULL && !c->taken &&
		    c->file->info.size > 0 ?
		c :
		NULL);
}

/* Return the length of the header that the rotated file `c` shares with the next
 * one, or 0. Skip files that never differ from `c`, because they may be copies. */
static int64_t
shared_header(const struct scan *scan, const struct candidate *c)
{
	int64_t end = -1;

	for (const struct candidate *next = c + 1;
	     next < scan->files + scan->n && end == -1; next++) {
		if (next->taken || next->live ||
		    !(candidate_has_likely_name(scan->s, next) ||
			candidate_is_related_match(next)))
			continue;
		if (content_open(next->file) == 0 &&
		    next->file->encoding != ENCODING_UNSUPPORTED)
			end = mark_first_difference(c->file, next->file);
		candidate_close(next);
	}
	return (MAX(end, 0));
}

bool
source_may_be_rotated_name(const struct source *s)
{
	const struct directory *d = s->watcher.directories[0];
	const char *own = path_name(s->path);

	for (size_t i = 0; i < d->n; i++)
		if (names_relation(own, d->entries[i].name) != RELATION_NONE ||
		    names_are_siblings(own, d->entries[i].name))
			return (true);
	return (false);
}

/* Return the length of the start that `live` shares with `other`, or 0 if that may be
 * a copy. */
static int64_t
common_start(struct content *live, struct content *other)
{
	bool is_prefix = other->info.size > live->info.size &&
	    mark_is_prefix(live, live->info.size, other);

	return (is_prefix ? live->info.size :
			    MAX(0, mark_first_difference(live, other)));
}

/* Return the length of the header that the live file shares with the files of other matching
 * paths, or 0. Those files are not compared with the log. */
static int64_t
header_of_live(const struct scan *scan, const struct generation *g)
{
	const struct source *s = scan->s, *original;
	struct content *live = scan->live->file;
	bool has_moved_here = !candidate_has_inode_of(scan->live, g) &&
	    (file_was_moved(&live->info) || content_is_compressed(live));
	int64_t length = 0;

	if (s->group == NULL || s->watcher.ndirectories == 0)
		return (0);
	/* All files at such a path may be versions of one file with a banner. */
	if (has_moved_here && source_may_be_rotated_name(s))
		return (HEADER_MAX);
	original = s->group->ops->find_original(s->group->arg, s);
	for (size_t i = 0; original != NULL && i < original->n; i++) {
		struct generation *other = original->generations[i];

		if (other->file == NULL || content_is_compressed(other->file))
			continue;
		length = MAX(length, mark_first_difference(live, other->file));
		generation_rest(other);
	}
	CANDIDATES_FOREACH(c, scan) {
		bool is_other_path = (candidate_is_related_match(c) &&
					 !candidate_has_likely_name(s, c)) ||
		    source_is_compressed_sibling(s, candidate_name(c));

		if (!is_other_path || c->file->info.mtime < g->p.mtime ||
		    !has_first_line(scan, &g->p, c))
			continue;
		length = MAX(length, common_start(live, c->file));
		candidate_close(c);
	}
	return (length);
}

/* Return whether lines may have passed through a file that was empty when it
 * was last seen, and of which there is no trace. */
static bool
vanished_empty(const struct scan *scan, const struct progress *p)
{
	CANDIDATES_FOREACH(c, scan)
		if (!c->live && candidate_has_related_name(c) &&
		    (c->file->info.size > 0 || scan->live != NULL) &&
		    c->file->info.mtime >= p->mtime - COPY_SLACK)
			return (false);
	return (p->birth != 0);
}

static void
report_lost(struct scan *scan, const struct generation *g)
{
	const struct progress *p = &g->p;
	struct source *s = scan->s;

	if (p->rotated ? !progress_has_unread(p) :
			 progress_is_empty(p) && !vanished_empty(scan, p))
		return;
	if (dormancy_explains_loss(scan, g)) {
		s->retired = s->modified = true;
		bk_log(BK_LOG_INFO,
		    "%s: the dormant file was reused or removed", s->path);
		return;
	}
	if (!source_note_loss(s))
		return;
	loss_warn(
	    "%s: lines may be missing from the log or repeated: cannot resume "
	    "at byte %" PRId64 " of the input file, which was edited, "
	    "truncated, deleted or moved (see --rotated); storing its newer "
	    "versions from the beginning",
	    s->path, p->offset + (p->before_delim ? p->delim_len : 0));
}

/* Read the bytes before `end`. Return false if `c` is compressed or ends earlier. */
static bool
read_before(struct sample *s, struct content *c, int64_t start, int64_t end)
{
	return (!content_is_compressed(c) && sample_read(s, c, start, end) &&
	    s->len > 0);
}

bool
scan_end_search(struct scan *scan, struct generation *g)
{
	struct source *s = scan->s;
	struct candidate *c;

	if (g->busy ||
	    (scan->may_retry && (!g->p.rotated || progress_has_unread(&g->p)) &&
		g->file == NULL && !progress_is_empty(&g->p) &&
		is_rotator_active(scan)))
		return (false);
	c = next_suspect(scan, g);
	/* The search may have missed a file that was renamed meanwhile, so scan again. */
	if (scan_must_retry(scan))
		return (false);
	if (c != NULL) {
		s->suspect_end = (struct mark){0};
		if (scan->may_retry && !content_is_compressed(c->file)) {
			struct sample end;

			/* The file has been truncated since it was listed. */
			if (!read_before(&end, c->file, 0, c->file->info.size))
				return (false);
			s->suspect_end = mark_of(&end, NULL);
		}
		if (c->live)
			g->header = MAX(g->header, header_of_live(scan, g));
		else if (!candidate_has_inode_of(c, g))
			g->header = MAX(g->header, shared_header(scan, c));
		c->given = true;
		s->suspect = c->file;
		s->suspect_is_live = c->live;
		s->wanted = g;
		return (false);
	}
	if (g->file == NULL) {
		report_lost(scan, g);
		/* A file that was empty, or had only the header, may have been filled and
		 * compressed. */
		s->horizon.pending |= g->p.inode != 0 &&
		    (progress_is_empty(&g->p) ||
			(g->p.seen.len > 0 && g->p.seen.end <= g->p.head.end &&
			    generation_has_header(s, g)));
		g->p.seen = (struct mark){.end = g->p.offset};
		g->started = true;
	}
	g->lost = false;
	g->p.rotated = true;
	return (true);
}

/* Dispose of a compared file. A deleted one may hold another generation, and cannot be
 * found again. */
static void
release_suspect(struct source *s, struct content *c)
{
	if (s->nheld > 0)
		(void)content_stat(c);
	if (c->info.nlinks > 0)
		content_free(c);
	else
		source_hold(s, c);
}

void
source_realigned(struct source *s, const struct alignment *a)
{
	struct generation *g = s->wanted;
	struct content *c = s->suspect;
	const struct bk_encrypt_key *key;
	struct sample last;
	struct mark head;
	bool has_last;

	assert(g != NULL && c != NULL);
	s->suspect = NULL;
	s->rescan = true;
	key = source_key(s, &g->p);
	head = mark_matches(&g->p.head, c, key) ? g->p.head : (struct mark){0};
	has_last = head.len > 0 && a->result >= ALIGN_FOUND &&
	    read_before(&last, c, progress_start(&g->p), a->offset);
	/* The result and the marks are void if the file was truncated in the meantime. */
	if (!mark_matches(&s->suspect_end, c, NULL)) {
		release_suspect(s, c);
		return;
	}
	if (a->result < ALIGN_FOUND) {
		if (a->result == ALIGN_SIMILAR && g->file != NULL)
			bk_log(BK_LOG_WARNING,
			    "%s: lines may be repeated in the log: the file was "
			    "edited; storing it again from the beginning",
			    s->path);
		g->suspects++;
		g->header = MAX(g->header, a->offset);
		release_suspect(s, c);
		return;
	}
	if (a->result == ALIGN_FOUND)
		bk_log(BK_LOG_WARNING,
		    "%s: the file was shortened or edited; continuing at byte "
		    "%" PRId64 ", after the lines that the log already has",
		    c->path, a->offset);
	if (a->is_doubtful && source_note_loss(s))
		loss_warn(
		    "%s: lines may be missing from the log: %s may instead be a newer "
		    "version with the same header",
		    s->path, c->path);
	s->modified = true;
	g->p.offset = a->offset;
	g->p.before_delim = false;
	g->p.mtime = 0;
	g->p.head = head;
	g->p.last = (struct mark){0};
	/* The edit may have moved the secrets of earlier runs. */
	if (g->p.inherited.stored_end > 0)
		g->p.inherited =
		    (struct inherited){.stored_end = a->offset, .head = head};
	if (has_last)
		progress_mark_last(&g->p, &last, c, key);
	g->named = true;
	g->live = s->suspect_is_live;
	generation_attach(s, g, c);
}
