/*
 * locate.c - finds the file that holds each known generation.
 *
 * A generation first keeps its file if that still has its content. The others
 * then take the files that match their marks best. A generation that is still
 * missing may have been shortened or edited, so likely files are compared with
 * the stored lines. Only if that fails is the generation reported as lost.
 */
#include "bk-add/source/source_impl.h"

#include "base/clock.h"
#include "base/log.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

/* A copy may seem older than its original by this much, because some programs
 * round times and the original may be written after it was copied. */
#define COPY_SLACK (2 * BK_SECOND)
/* Before a generation counts as lost, the directories must be unchanged for
 * DIRECTORY_QUIET, and new compressed files for COMPRESSED_QUIET. */
#define DIRECTORY_QUIET (250 * BK_MS)
#define COMPRESSED_QUIET BK_SECOND
/* The number of rotated files that are compared with the log. */
#define SUSPECTS_MAX 2

static bool
is_same_file(const struct generation *g, const struct candidate *c)
{
	return (file_info_is(&c->file->info, g->p.inode, g->p.birth));
}

static bool
has_related_name(const struct candidate *c)
{
	return (c->relation != RELATION_NONE || c->shaped || c->trusted ||
	    c->held || c->live);
}

/* Return whether the name alone suggests a rotated version of the file. The first
 * rotation may choose any possible name that is new. */
static bool
has_likely_name(const struct source *s, const struct candidate *c)
{
	const char *name = path_name(c->file->path), *base = path_name(s->path);
	int64_t birth = c->file->info.birth;

	return (c->relation >= RELATION_LIKELY || c->shaped || c->trusted ||
	    c->held ||
	    (c->relation == RELATION_POSSIBLE &&
		names_plain_length(name) == strlen(base) &&
		strncmp(name, base, strlen(base)) == 0) ||
	    (c->relation == RELATION_POSSIBLE &&
		!names_is_series(s->horizon.shape) &&
		(birth == 0 || birth > s->horizon.created)));
}

static void
set_place(struct source *s, struct generation *g, const struct candidate *c)
{
	bool live = c != NULL && c->live;

	if (g->live && !live)
		g->changed = bk_clock_now();
	/* The unread lines of a deleted file would not survive a crash. */
	if (g->named && c == NULL)
		g->due = 0;
	g->live = live;
	g->named = c != NULL && c->named;
	if (g->named && !live)
		g->shape = source_learn_shape(s, path_name(c->file->path));
	if (!s->single && !g->lost)
		g->p.rotated = !live;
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

/* Return the number of bytes by which the generation can be recognized. */
static int64_t
known_length(const struct progress *p)
{
	return (MAX(p->offset, p->seen.len > 0 ? p->seen.end : 0));
}

void
scan_assign(struct scan *scan, struct generation *g, struct candidate *c)
{
	struct source *s = scan->s;
	struct horizon *h = &s->horizon;

	if (is_same_file(g, c) && !g->p.rotated) {
		/* The clock was set back. */
		if (c->file->info.mtime < g->p.mtime)
			h->modified = MIN(h->modified, c->file->info.mtime);
		if (h->created == 0)
			h->created = c->file->info.birth;
	}
	if (!is_same_file(g, c) && c->file->info.mtime != g->p.mtime &&
	    g->guessed == 0)
		g->guessed = known_length(&g->p);
	/* Other files may have been at the path in between. */
	h->pending |= c->live && g->p.inode != 0 && !is_same_file(g, c);
	c->taken = c->given = true;
	g->lost = false;
	set_place(s, g, c);
	if (g->file != NULL)
		take_back_file(scan, g);
	c->fate = FATE_READ;
	generation_attach(s, g, c->file);
}

/* Follow a rename of the generation's file. */
static void
keep_file(struct scan *scan, struct generation *g)
{
	struct candidate *c = scan_find(scan, g->p.inode, g->p.birth);
	char *path;

	if (c != NULL && (path = strdup(c->file->path)) != NULL) {
		free(g->file->path);
		g->file->path = path;
	}
	if (content_stat(g->file) == -1 ||
	    ((g->file->fd != -1 || g->file->info.mtime != g->p.mtime) &&
		!source_verify(scan->s, g))) {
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
	} else if (!g->p.rotated && g->file->info.nlinks == 0) {
		g->lost = g->replaced = true;
	}
	set_place(scan->s, g, c);
	/* Update the marks to cover the last writes before the rotation, because
	 * copies are recognized by them. */
	if (g->file != NULL && !g->live)
		(void)generation_update(scan->s, g);
}

/* Return whether a file without a rotated name can be a copy of `p`. It must be
 * new, and have more in common with `p` than a header. */
static bool
may_be_renamed_copy(const struct scan *scan, const struct progress *p,
    const struct candidate *c, bool uniform)
{
	const struct source *s = scan->s;
	int64_t birth = c->file->info.birth;

	if (!p->rotated && birth != 0 && birth <= s->horizon.created &&
	    p->offset < 4 * SAMPLE_MAX)
		return (false);

	return (!uniform &&
	    (scan->live == NULL ||
		!mark_is_prefix(c->file, p->offset, scan->live->file)) &&
	    (c->relation != RELATION_NONE || !belongs_to_other(s, c)));
}

/* Return whether the generation may have moved to another inode, the candidate
 * `c`, whose content matches. A short match is weak evidence, because generations
 * and the files of other programs may start alike. */
static bool
may_be_copy(const struct scan *scan, const struct generation *g,
    const struct candidate *c, bool seen)
{
	const struct source *s = scan->s;
	const struct progress *p = &g->p;
	int64_t mtime = c->file->info.mtime;
	int64_t end =
	    seen && p->seen.len > 0 ? MAX(p->seen.end, p->offset) : p->offset;
	bool repeated = mark_is_repeated(&p->head, c->file, end);
	bool uniform = repeated;

	if (s->single)
		return (true);
	/* Only a power cut or a late write to a truncated file can explain a
	 * copy without the bytes that were seen. */
	if (!seen && p->seen.len > 0 &&
	    (p->rotated || g->file != NULL ||
		(uniform && content_size(c->file) >= p->seen.end)))
		return (false);
	if (p->seen.end == SIZE_UNKNOWN && mtime != p->mtime &&
	    p->offset < 4 * SAMPLE_MAX)
		return (false);
	uniform &=
	    !p->rotated || c->live || content_size(c->file) != p->seen.end;
	if (c->live)
		return (!uniform ||
		    (end <= p->head.end && !p->rotated &&
			(g->file != NULL ? g->file->info.nlinks == 0 :
					   mtime == p->mtime)));
	if (!has_likely_name(scan->s, c) &&
	    !may_be_renamed_copy(scan, p, c, uniform))
		return (false);
	/* logrotate gives a compressed copy the time of the original. */
	if (p->rotated && seen && p->seen.len > 0 &&
	    p->seen.end <= HEADER_MAX && content_is_compressed(c->file) &&
	    (!repeated || mtime >= s->horizon.modified) &&
	    content_size(c->file) == p->seen.end)
		return (true);
	return (mtime >= p->mtime ||
	    (uniform ?
		    mtime == p->mtime - p->mtime % BK_SECOND :
		    mtime >= p->mtime - COPY_SLACK || p->offset >= SAMPLE_MAX ||
			p->mtime > bk_wall_ms() * BK_MS));
}

static bool
has_seen_bytes(const struct source *s, const struct generation *g,
    struct content *c)
{
	return ((content_is_compressed(c) && c->info.mtime == g->p.mtime) ||
	    mark_matches(&g->p.seen, c, source_key(s, &g->p)));
}

/* Return 0 if `c` does not hold the generation, and otherwise a score. Each
 * criterion of the score outweighs all the later ones together. */
static int
score_file(const struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	const struct progress *p = &g->p;
	bool same = is_same_file(g, c), newer = c->file->info.mtime >= p->mtime;
	bool seen;

	if (c->taken)
		return (0);
	if (!c->live && has_likely_name(scan->s, c) &&
	    generation_has_outgrown(g, c->file))
		return (1);
	/* Without content, only the inode identifies the file. It may have been
	 * reused, unless the birth time confirms it. */
	if (p->head.len == 0 &&
	    (!same ||
		(p->birth == 0 && !scan->s->single &&
		    (!has_related_name(c) || (c->live && p->rotated)))))
		return (0);
	if (!same && !scan->s->single && p->rotated &&
	    (c->live ? g != scan->s->generations[scan->s->n - 1] :
		       !g->lost && c->file->info.mtime < p->mtime - COPY_SLACK))
		return (0);
	if (!generation_matches(scan->s, p, c->file))
		return (0);
	seen = has_seen_bytes(scan->s, g, c->file);
	if (!same && !may_be_copy(scan, g, c, seen))
		return (0);
	return (1 + 16 * seen + 8 * same + 4 * !c->live +
	    2 * has_likely_name(scan->s, c) + newer);
}

/* Return whether `g` may be known only by a header, and `c` has more than that of
 * another generation. */
static bool
has_better_claim(const struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	const struct source *s = scan->s;
	int64_t length = known_length(&g->p);

	if (is_same_file(g, c) || length > HEADER_MAX)
		return (false);
	for (size_t i = 0; i < s->n; i++) {
		const struct generation *other = s->generations[i];

		if (!other->named && known_length(&other->p) > length &&
		    score_file(scan, other, c) > 1 &&
		    !mark_is_repeated(&other->p.head, c->file,
			known_length(&other->p)))
			return (true);
	}
	return (false);
}

/* Return whether the rotated file `c` shows that the live file was copied,
 * truncated and filled again, although it still matches the generation. */
static bool
shows_truncation(const struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	int64_t size;

	if (c->taken || c->live || !has_likely_name(scan->s, c) ||
	    info->mtime < g->p.mtime || info->mtime > scan->s->live.mtime ||
	    (info->birth != 0 && info->birth <= scan->s->horizon.created &&
		!scan->s->recycles) ||
	    !generation_matches(scan->s, &g->p, c->file))
		return (false);
	size = content_size(c->file);
	/* Only a modified file can have been given the same header again. */
	return ((scan->s->live.mtime != g->p.mtime &&
		    mark_is_repeated(&g->p.head, c->file, size) &&
		    !mark_starts_series(&g->p.head, scan->live->file)) ||
	    !mark_is_prefix(c->file, size, scan->live->file));
}

/* Give `g` the best file, if there is one. With `same`, accept only its own file
 * with all the content that was seen in it. */
static void
find_file(struct scan *scan, struct generation *g, bool same)
{
	struct candidate *best = NULL;
	int best_score = 0, score;

	for (struct candidate *c = scan->files; c < scan->files + scan->n;
	     c++) {
		if (same && !is_same_file(g, c))
			continue;
		if ((score = score_file(scan, g, c)) > best_score &&
		    !has_better_claim(scan, g, c)) {
			best = c;
			best_score = score;
		}
		if (c != best && !c->given && !c->live && c->named)
			content_close(c->file);
	}
	if (same && best == NULL && g->p.rotated && g->p.birth != 0)
		for (size_t i = 0; i < scan->n; i++)
			scan->s->recycles |= is_same_file(g, &scan->files[i]) &&
			    g->p.head.len > 0 && progress_left(&g->p) <= 0 &&
			    g->lost &&
			    scan->files[i].file->encoding == ENCODING_PLAIN &&
			    g->p.inode != scan->s->horizon.inode;
	if (best == NULL || (same && !has_seen_bytes(scan->s, g, best->file)))
		return;
	/* An application may still write to a deleted file that is open, so
	 * prefer it to a copy that has nothing more. */
	if (g->file != NULL && !best->live && source_verify(scan->s, g) &&
	    (best->file->info.mtime == g->p.mtime ||
		content_size(best->file) <= g->p.seen.end)) {
		best->taken = true;
		g->lost = g->replaced = false;
		g->p.rotated = true;
		if (best->named)
			g->shape = source_learn_shape(scan->s,
			    path_name(best->file->path));
	} else if (g->busy) {
		g->lost = best->taken = true;
	} else {
		scan_assign(scan, g, best);
	}
}

/* Move a live generation to its copy if the file was truncated unnoticed. That
 * happens if the new content starts like all the old content. */
static void
check_live(struct scan *scan, struct generation *g, struct progress before)
{
	struct generation old = {.p = before};

	if (scan->s->single || before.head.len == 0)
		return;
	for (struct candidate *c = scan->files; c < scan->files + scan->n;
	     c++) {
		if (!shows_truncation(scan, &old, c))
			continue;
		if (!(g->lost = g->busy)) {
			scan->live->taken = false;
			/* The marks of `g` already describe the new content. A line
			 * that is repeated is not a header. */
			if (c->file->info.mtime != before.mtime &&
			    (before.offset <= before.head.end ||
				!generation_is_uniform(&before, c->file)))
				g->guessed = known_length(&before);
			scan_assign(scan, g, c);
		}
		return;
	}
}

/* The functions below decide about generations that no file matches. */

static bool
is_rotator_active(struct scan *scan)
{
	const struct watcher *w = &scan->s->watcher;
	int64_t now = bk_wall_ms() * BK_MS;

	for (size_t i = 0; i < w->ndirectories; i++)
		if (llabs(now - w->directories[i]->info.ctime) <
		    DIRECTORY_QUIET)
			return (true);
	for (struct candidate *c = scan->files; c < scan->files + scan->n; c++)
		if (!c->taken && content_is_compressed(c->file) &&
		    llabs(now - c->file->info.ctime) < COMPRESSED_QUIET)
			return (true);
	return (false);
}

/* Return whether `c` is a copy of the live file, which was not truncated. */
static bool
is_copy_of_live(const struct scan *scan, const struct candidate *c)
{
	return (scan->live != NULL &&
	    mark_is_prefix(c->file, content_size(c->file), scan->live->file));
}

/* Return the next file to compare with the stored lines of `g`, or NULL. */
static struct candidate *
next_suspect(struct scan *scan, const struct generation *g)
{
	const struct progress *p = &g->p;
	struct candidate *c;
	size_t n = 0;

	if (p->head.len == 0 || p->offset <= progress_start(p))
		return (NULL);
	for (c = scan->files; c < scan->files + scan->n && n < SUSPECTS_MAX;
	     c++)
		if (!c->taken && !c->live &&
		    (is_same_file(g, c) ||
			(!p->rotated && has_likely_name(scan->s, c) &&
			    c->file->info.mtime >= p->mtime - COPY_SLACK)) &&
		    mark_matches(&p->head, c->file, source_key(scan->s, p)) &&
		    (is_same_file(g, c) || !is_copy_of_live(scan, c)) &&
		    n++ == g->suspects)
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
		    !has_likely_name(scan->s, next))
			continue;
		if (content_open(next->file) == 0 &&
		    next->file->encoding != ENCODING_UNSUPPORTED)
			end = mark_first_difference(c->file, next->file);
		if (next->named)
			content_close(next->file);
	}
	return (MAX(end, 0));
}

/* Return whether lines may have passed through a file that was empty when it
 * was last seen, and of which there is no trace. */
static bool
vanished_empty(const struct scan *scan, const struct progress *p)
{
	for (struct candidate *c = scan->files; c < scan->files + scan->n; c++)
		if (!c->live && has_related_name(c) &&
		    (c->file->info.size > 0 || scan->live != NULL) &&
		    c->file->info.mtime >= p->mtime - COPY_SLACK)
			return (false);
	return (p->birth != 0);
}

static void
report_lost(struct scan *scan, const struct progress *p)
{
	struct source *s = scan->s;

	if (p->rotated ? progress_left(p) <= 0 :
			 p->head.len == 0 && !vanished_empty(scan, p))
		return;
	if (!source_note_loss(s))
		return;
	bk_log(BK_LOG_WARNING,
	    "%s: lines may be missing from the log or repeated: cannot resume "
	    "at byte %" PRId64 " of the input file, which was edited, "
	    "truncated, deleted or moved (see --rotated); storing its newer "
	    "versions from the beginning",
	    s->path, p->offset + (p->before_delim ? p->delim_len : 0));
}

/* Stop searching for the lost generation `g` and return true, or return false
 * if a later scan or a comparison with the log may still find it. */
static bool
end_search(struct scan *scan, struct generation *g)
{
	struct source *s = scan->s;
	struct candidate *c;

	if (g->busy ||
	    (scan->may_retry && (!g->p.rotated || progress_left(&g->p) > 0) &&
		g->file == NULL && g->p.head.len > 0 &&
		is_rotator_active(scan)))
		return (false);
	if ((c = next_suspect(scan, g)) != NULL) {
		if (!c->live && !is_same_file(g, c))
			g->header = MAX(g->header, shared_header(scan, c));
		c->given = true;
		s->suspect = c->file;
		s->suspect_is_live = c->live;
		s->wanted = g;
		return (false);
	}
	if (g->file == NULL) {
		report_lost(scan, &g->p);
		/* An empty file may have been filled and compressed. */
		s->horizon.pending |= g->p.head.len == 0 && g->p.inode != 0;
		g->p.seen = (struct mark){.end = g->p.offset};
		g->started = true;
	}
	g->lost = false;
	g->p.rotated = true;
	return (true);
}

void
source_realigned(struct source *s, const struct alignment *a)
{
	struct generation *g = s->wanted;
	struct content *c = s->suspect;

	assert(g != NULL && c != NULL);
	s->suspect = NULL;
	s->rescan = true;
	if (a->result < ALIGN_FOUND) {
		if (a->result == ALIGN_SIMILAR && g->file != NULL)
			bk_log(BK_LOG_WARNING,
			    "%s: lines may be repeated in the log: the file was "
			    "edited; storing it again from the beginning",
			    s->path);
		g->suspects++;
		g->header = MAX(g->header, a->offset);
		content_free(c);
		return;
	}
	if (a->result == ALIGN_FOUND)
		bk_log(BK_LOG_WARNING,
		    "%s: the file was shortened or edited; continuing at byte "
		    "%" PRId64 ", after the lines that the log already has",
		    c->path, a->offset);
	s->modified = true;
	g->p.offset = a->offset;
	g->p.before_delim = false;
	g->p.mtime = 0;
	g->p.head = g->p.last = (struct mark){0};
	g->named = true;
	g->live = s->suspect_is_live;
	generation_attach(s, g, c);
}

bool
scan_locate(struct scan *scan)
{
	struct source *s = scan->s;
	struct progress before = {0};
	struct generation *live = NULL;
	size_t i;

	for (i = 0; i < s->n; i++) {
		s->generations[i]->shape = 0;
		if (s->generations[i]->file != NULL)
			keep_file(scan, s->generations[i]);
	}
	for (i = s->n; i-- > 0;) {
		struct generation *g = s->generations[i];
		struct progress p = g->p;

		if (g->file == NULL)
			find_file(scan, g, true);
		if (g->live) {
			live = g;
			before = p;
		}
	}
	/* If generations look alike, the last live one is the likeliest to
	 * still exist. */
	for (int rotated = 0; rotated <= 1; rotated++)
		for (i = 0; i < s->n; i++)
			if (!s->generations[i]->named &&
			    s->generations[i]->p.rotated == rotated)
				find_file(scan, s->generations[i], false);
	/* A copy can have any name, but a search of all files is slow. */
	for (i = 0; i < s->n; i++) {
		struct generation *g = s->generations[i];

		if (g->lost && !g->named && !g->p.rotated && !g->busy &&
		    g->p.head.len > 0) {
			scan_add_young(scan);
			find_file(scan, g, false);
		}
	}
	if (live != NULL)
		check_live(scan, live, before);
	/* The newest name shows how the rotator is configured now. */
	for (i = 0; i < s->n; i++)
		if (names_is_series(s->generations[i]->shape))
			s->horizon.shape = s->generations[i]->shape;
	for (i = 0; i < s->n; i++) {
		struct generation *g = s->generations[i];

		g->lost &= !s->single || g->busy;
		if (g->lost &&
		    ((scan->may_retry && !scan_is_current(scan)) ||
			!end_search(scan, g)))
			return (false);
	}
	return (true);
}
