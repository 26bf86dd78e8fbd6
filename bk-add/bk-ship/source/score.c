/*
 * score.c - rates how likely a file is to hold a known generation. recognition.h
 * defines the terms.
 */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/os/clock.h"

#include <sys/param.h>

/* Fewer stored bytes than this do not identify a file if its times speak against it. */
#define CONVINCING_LENGTH (4 * SAMPLE_MAX)

/* A score is a sum of these. Each criterion outweighs all the earlier ones together. */
enum {
	SCORE_MATCH = 1, /* Every file that may hold the generation has this. */
	SCORE_NOT_OLDER = 1,
	SCORE_LIKELY_NAME = 2,
	SCORE_NOT_LIVE = 4,
	SCORE_SAME_INODE = 8,
	SCORE_SEEN_BYTES = 16,
};

/* A file whose content matches a generation, but which has another inode. */
struct match {
	const struct scan *scan;
	const struct generation *g;
	const struct candidate *c;
	/* True if the generation has seen bytes, and the file has them too. */
	bool has_seen;
	int64_t end;      /* The end of the matching bytes. */
	bool is_repeated; /* True if those are only copies of the first line. */
	/* The same, unless the file has exactly the size of the rotated generation. */
	bool is_uniform;
};

bool
candidate_has_seen_bytes(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	bool is_compressed_form =
	    content_is_compressed(c->file) && c->file->info.mtime == g->p.mtime;

	return (is_compressed_form ||
	    mark_matches(&g->p.seen, c->file, source_key(s, &g->p)));
}

/* Only a power cut or a late write to a truncated file can explain a copy without the
 * seen bytes. Both affect only a live file that is gone. */
static bool
may_lack_seen_bytes(const struct match *m)
{
	const struct progress *p = &m->g->p;

	if (p->rotated || m->g->file != NULL)
		return (false);
	return (!m->is_repeated || content_size(m->c->file) < p->seen.end);
}

/* Return whether too little of a compressed generation is known to accept another time. */
static bool
is_barely_known(const struct match *m)
{
	const struct progress *p = &m->g->p;

	return (p->seen.end == SIZE_UNKNOWN && p->offset < CONVINCING_LENGTH &&
	    m->c->file->info.mtime != p->mtime);
}

/* A finished file may have had only the header, with which later ones start too. Return
 * whether the file seems to be such a later one, because it is longer. */
static bool
outgrows_header(const struct match *m)
{
	const struct generation *g = m->g;
	bool is_compressed_rival = g->file != NULL && !g->replaced &&
	    content_is_compressed(m->c->file);
	bool is_weak_match = m->is_uniform || is_compressed_rival;

	return (g->p.rotated && is_weak_match &&
	    generation_has_header(m->scan->s, g) &&
	    content_size(m->c->file) > g->p.seen.end);
}

/* A rotator creates its copy before it deletes the original. Return whether the file came
 * later, and shares only a header with the generation. */
static bool
follows_deletion(const struct match *m)
{
	const struct generation *g = m->g;
	const struct file_info *info = &m->c->file->info;
	/* A mirror may first replace the live file. */
	bool may_be_mirrored =
	    !g->p.rotated && !content_is_compressed(m->c->file);
	bool came_later = generation_is_deleted(g) &&
	    info->birth > g->file->info.ctime && info->mtime != g->p.mtime;

	return (m->is_repeated && came_later && !may_be_mirrored &&
	    generation_has_header(m->scan->s, g));
}

/* Return whether the live file may have replaced that of the generation, as a mirror's does. */
static bool
may_be_replacement(const struct match *m)
{
	const struct generation *g = m->g;
	bool is_one_live_line = m->end <= g->p.head.end && !g->p.rotated;
	bool shows_replacement = g->file != NULL ?
	    generation_is_deleted(g) :
	    m->c->file->info.mtime == g->p.mtime;

	return (!m->is_uniform || (is_one_live_line && shows_replacement));
}

/* Return whether a file without a likely name can be a copy. It must be new, and have more
 * in common with the generation than a header. */
static bool
may_be_renamed_copy(const struct match *m)
{
	const struct source *s = m->scan->s;
	const struct progress *p = &m->g->p;
	const struct candidate *c = m->c, *live = m->scan->live;
	bool is_old = !file_may_be_young(s, &c->file->info);
	bool is_sibling = source_is_compressed_sibling(s, candidate_name(c));
	bool starts_like_live, may_be_overwritten, is_matching_copy,
	    is_unconvincing;

	if (is_sibling && c->file->info.mtime == p->mtime)
		return (true);
	starts_like_live =
	    live != NULL && mark_is_prefix(c->file, p->offset, live->file);
	may_be_overwritten = c->has_log && !m->is_uniform;
	/* The live file has been copied to a matching name, and then begun again. */
	is_matching_copy = live != NULL && candidate_is_related_match(c) &&
	    (!is_old || may_be_overwritten);
	is_unconvincing =
	    is_old && !p->rotated && p->offset < CONVINCING_LENGTH;
	if (starts_like_live)
		return (false);
	if (is_matching_copy)
		return (true);
	if (is_unconvincing || m->is_uniform)
		return (false);
	return (c->relation != RELATION_NONE || is_sibling ||
	    !candidate_belongs_to_other(s, c));
}

/* logrotate gives a compressed copy the time of the original, which may precede that of a
 * plain copy. Return whether the file is such a copy, and has exactly the seen size. */
static bool
is_backdated_copy(const struct match *m)
{
	const struct progress *p = &m->g->p;
	struct content *file = m->c->file;
	bool is_short = p->seen.end <= HEADER_MAX || p->offset < SAMPLE_MAX;
	bool is_distinctive = p->rotated && !m->is_repeated;
	bool is_plausible =
	    is_distinctive || file_is_recent(m->scan->s, &file->info);

	return (m->has_seen && is_short && is_plausible &&
	    content_is_compressed(file) && content_size(file) == p->seen.end);
}

/* Return whether the modification time allows that the file is a copy. */
static bool
has_time_of_copy(const struct match *m)
{
	const struct progress *p = &m->g->p;
	int64_t mtime = m->c->file->info.mtime;
	bool is_rounded = mtime == p->mtime - p->mtime % BK_SECOND;
	bool is_close = mtime >= p->mtime - COPY_SLACK;
	bool was_clock_set_back;

	if (mtime >= p->mtime || is_backdated_copy(m))
		return (true);
	if (m->is_uniform)
		return (is_rounded);
	was_clock_set_back = p->mtime > bk_wall_ms() * BK_MS;
	return (is_close || p->offset >= SAMPLE_MAX || was_clock_set_back);
}

/* Return whether the generation may have moved to another inode, the candidate `c`, whose
 * content matches. `seen` is the result of candidate_has_seen_bytes(). */
static bool
may_be_copy(const struct scan *scan, const struct generation *g,
    const struct candidate *c, bool seen)
{
	const struct progress *p = &g->p;
	struct match m = {.scan = scan, .g = g, .c = c};
	bool lacks_seen = !seen && p->seen.len > 0;
	bool has_final_size, has_name_of_copy;

	m.has_seen = seen && p->seen.len > 0;
	m.end = m.has_seen ? MAX(p->seen.end, p->offset) : p->offset;
	m.is_repeated = mark_is_repeated(&p->head, c->file, m.end);
	if (scan->s->single)
		return (true);
	if (lacks_seen && !may_lack_seen_bytes(&m))
		return (false);
	if (is_barely_known(&m))
		return (false);
	has_final_size =
	    p->rotated && !c->live && content_size(c->file) == p->seen.end;
	m.is_uniform = m.is_repeated && !has_final_size;
	if (outgrows_header(&m) || follows_deletion(&m))
		return (false);
	if (c->live)
		return (may_be_replacement(&m));
	has_name_of_copy =
	    candidate_has_likely_name(scan->s, c) || may_be_renamed_copy(&m);
	return (has_name_of_copy && has_time_of_copy(&m));
}

/* Only the inode identifies the file of an empty generation. It may have been reused, unless
 * the birth time or the name confirms it. */
static bool
may_hold_empty(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	bool is_back_at_path = c->live && g->p.rotated;
	bool has_fitting_name =
	    candidate_has_related_name(c) && !is_back_at_path;
	bool is_confirmed = g->p.birth != 0 || s->single || has_fitting_name;

	return (candidate_has_inode_of(c, g) && is_confirmed);
}

/* Return whether `g` is rotated, and a newer generation is known. */
static bool
is_superseded(const struct source *s, const struct generation *g)
{
	return (!s->single && g->p.rotated && g != s->generations[s->n - 1]);
}

/* Return whether the place or the time of `c` shows, without reading it, that it is not a
 * copy of the rotated generation `g`. */
static bool
cannot_be_copy(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool is_too_old, may_be_backdated;

	if (s->single || !g->p.rotated)
		return (false);
	if (c->live)
		return (is_superseded(s, g));
	is_too_old = info->mtime < g->p.mtime - COPY_SLACK;
	/* A compressed copy may keep the live file's time, which precedes a plain copy's. */
	may_be_backdated =
	    file_is_recent(s, info) && candidate_seems_compressed(c);
	return (!g->lost && is_too_old && !may_be_backdated);
}

int
scan_score(const struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	const struct source *s = scan->s;
	bool is_same_inode = candidate_has_inode_of(c, g);
	bool is_not_older = c->file->info.mtime >= g->p.mtime;
	bool is_outgrown_copy, seen, was_recycled;

	if (c->taken)
		return (0);
	is_outgrown_copy = !c->live && candidate_has_likely_name(s, c) &&
	    generation_has_outgrown(g, c->file);
	if (is_outgrown_copy)
		return (SCORE_MATCH);
	if (progress_is_empty(&g->p) && !may_hold_empty(s, g, c))
		return (0);
	if (!is_same_inode && cannot_be_copy(s, g, c))
		return (0);
	if (!generation_matches(s, &g->p, c->file))
		return (0);
	seen = candidate_has_seen_bytes(s, g, c);
	/* A rotated file is back at the path, but without the seen bytes. */
	was_recycled = c->live && is_superseded(s, g) && !seen;
	if (was_recycled)
		return (0);
	if (!is_same_inode && !may_be_copy(scan, g, c, seen))
		return (0);
	return (SCORE_MATCH + SCORE_SEEN_BYTES * seen +
	    SCORE_SAME_INODE * is_same_inode + SCORE_NOT_LIVE * !c->live +
	    SCORE_LIKELY_NAME * candidate_has_likely_name(s, c) +
	    SCORE_NOT_OLDER * is_not_older);
}

/* Return whether `c` is certainly the file in which `g` was last seen. */
static bool
is_sure_inode(const struct generation *g, const struct candidate *c)
{
	return (g->p.birth != 0 && candidate_has_inode_of(c, g));
}

/* Return whether `c` is the inode of a generation after `g` that was still being written
 * when it was last seen. The content is not compared, because a power cut may have
 * shortened that file. */
static bool
is_file_of_later(const struct source *s, const struct generation *g,
    const struct candidate *c)
{
	for (size_t i = s->n; i-- > 0;) {
		const struct generation *later = s->generations[i];

		if (later->p.id == g->p.id)
			break;
		if (!later->p.rotated && is_sure_inode(later, c))
			return (true);
	}
	return (false);
}

/* Return whether `c` evidently holds `g`, by its inode or by more than a repeated line. */
static bool
evidently_holds(const struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	/* A power cut may have shortened the generation's own file. Only a copy of the live
	 * file could have overwritten it, and there is no live file. */
	bool is_own_file = g->lost && is_sure_inode(g, c) && scan->live == NULL;
	/* A late write can give an older file the time of the next one. */
	bool has_only_time = c->file->info.mtime == g->p.mtime &&
	    content_is_compressed(c->file) &&
	    content_size(c->file) < progress_known_length(&g->p);

	if (is_own_file)
		return (true);
	return (!has_only_time && scan_score(scan, g, c) > SCORE_MATCH &&
	    !mark_is_repeated(&g->p.head, c->file,
		progress_known_length(&g->p)));
}

bool
scan_has_better_claim(const struct scan *scan, const struct generation *g,
    const struct candidate *c)
{
	const struct source *s = scan->s;
	int64_t length = progress_known_length(&g->p);

	if (length > HEADER_MAX)
		return (false);
	if (candidate_has_inode_of(c, g))
		return (g->p.rotated && is_file_of_later(s, g, c));
	if (!candidate_has_seen_bytes(s, g, c))
		length = MAX(g->p.offset, g->p.head.end);
	GENERATIONS_FOREACH(other, s) {
		bool is_longer_rival = other->p.id != g->p.id &&
		    progress_known_length(&other->p) > length;

		if (is_longer_rival && evidently_holds(scan, other, c))
			return (true);
	}
	return (false);
}

bool
candidate_is_copy_of_live(const struct scan *scan, const struct candidate *c)
{
	return (scan->live != NULL &&
	    mark_is_prefix(c->file, content_size(c->file), scan->live->file));
}
