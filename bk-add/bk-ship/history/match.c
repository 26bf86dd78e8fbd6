/*
 * match.c - pairs the files of an import with the generations that the log knows.
 *
 * The content must always match. Distinct files can have the same content, so each
 * generation accounts for only one file, and the pairs with more evidence are made first.
 */
#include "bk-add/bk-ship/history/history_impl.h"

#include "bk-add/bk-ship/content/progress_mark.h"

#include "base/xalloc.h"
#include "bk-add/writer/loss/loss.h"

enum evidence { SAME_INODE, SAME_TIME, SAME_CONTENT, NEVIDENCE };

void
match_add_known(struct history *h, const struct known *k)
{
	if (k->p.head.len == 0)
		return;
	for (size_t i = h->nknown; i-- > 0;) {
		struct known *old = &h->known[i];

		if (old->p.id != k->p.id)
			continue;
		if (k->p.offset > old->p.offset ||
		    (k->p.offset == old->p.offset &&
			old->p.seen.end == SIZE_UNKNOWN))
			old->p = k->p;
		old->is_own |= k->is_own;
		old->is_imported |= k->is_imported;
		return;
	}
	XARRAY_GROW(h->known, h->nknown);
	h->known[h->nknown++] = *k;
}

bool
match_has_whole_content(const struct source *s, const struct progress *p,
    struct content *c)
{
	return (generation_matches_seen(s, p, c) && p->seen.end > p->head.end);
}

static bool
fits(const struct source *s, const struct known *k, struct generation *g,
    enum evidence evidence)
{
	const struct progress *p = &k->p;
	struct content *c = g->file;

	if (k->has_file || progress_heads_differ(p, &g->p))
		return (false);
	if (evidence == SAME_INODE)
		return (file_info_is(&c->info, p->inode, p->birth) &&
		    generation_matches(s, p, c));
	if (evidence == SAME_TIME)
		return (has_time(&c->info, p->mtime) &&
		    generation_matches(s, p, c) &&
		    (p->last.len > 0 ||
			mark_matches(&p->seen, c, source_key(s, p))));
	/* A compressed file that was stored in one ledger has only its first line marked. */
	return ((k->is_own || content_is_compressed(c)) &&
	    c->info.mtime >= p->mtime && p->last.len + p->seen.len > 0 &&
	    match_has_whole_content(s, p, c));
}

static void
find_known(struct history *h, struct generation *g, enum evidence evidence)
{
	struct known *best = NULL;

	for (size_t i = 0; i < h->nknown; i++)
		if ((best == NULL || h->known[i].p.offset > best->p.offset) &&
		    fits(h->s, &h->known[i], g, evidence))
			best = &h->known[i];
	if (best != NULL) {
		g->p = best->p;
		g->p.rotated = true;
		files_examine(h, g);
		g->started = best->has_file = true;
		/* The last run may have stopped before it could record the end of the file. */
		if (h->inherits ||
		    (best->is_imported && progress_left(&best->p) > 0 &&
			progress_left(&g->p) <= 0))
			record_progress(h, &g->p);
	}
	/* Reading continues where the decoder has arrived. */
	if (best == NULL || progress_left(&g->p) <= 0)
		files_release_buffers(g);
}

void
match_skip_stored(struct source *s, struct generation *g,
    const struct progress *p)
{
	g->p.offset = p->offset;
	g->p.before_delim = p->before_delim;
	g->p.last = p->key_id == g->p.key_id ? p->last : (struct mark){0};
	/* The file's own marks may cover what an earlier run has masked. */
	if (p->is_masked) {
		g->p.is_masked = true;
		g->p.inherited = p->inherited;
		g->p.key_id = p->key_id;
		g->p.head = p->head;
		g->p.last = p->last;
		g->p.seen = p->seen;
	}
	g->started = s->modified = true;
}

bool
match_in_source(struct history *h, const struct progress *p)
{
	for (size_t i = 0; i < h->s->n; i++) {
		struct generation *g = h->s->generations[i];

		if (g->file == NULL || g->live ||
		    !content_is_compressed(g->file) ||
		    g->p.key_id != p->key_id ||
		    progress_heads_differ(p, &g->p) ||
		    !match_has_whole_content(h->s, p, g->file))
			continue;
		if (g->p.offset < p->offset)
			match_skip_stored(h->s, g, p);
		return (true);
	}
	return (false);
}

bool
match_is_stored(const struct history *h, const struct file_info *info)
{
	for (size_t i = 0; i < h->nknown; i++) {
		const struct progress *p = &h->known[i].p;

		if (file_info_is(info, p->inode, p->birth) &&
		    info->mtime == p->mtime && progress_left(p) <= 0)
			return (true);
	}
	return (false);
}

bool
match_is_in_source(const struct source *s, uint64_t id)
{
	for (size_t i = 0; i < s->n; i++)
		if (s->generations[i]->p.id == id)
			return (s->generations[i]->file != NULL);
	return (false);
}

void
match_files(struct history *h)
{
	for (size_t i = 0; i < h->nknown; i++)
		h->known[i].has_file =
		    match_is_in_source(h->s, h->known[i].p.id);
	for (enum evidence evidence = SAME_INODE; evidence < NEVIDENCE;
	     evidence++)
		for (size_t i = 0; i < h->n; i++)
			if (!h->files[i].started)
				find_known(h, &h->files[i], evidence);
	for (size_t i = 0; i < h->nknown; i++) {
		struct known *k = &h->known[i];

		if (!k->is_imported || k->has_file ||
		    omissions_has_warned(h, k->p.inode, k->p.birth) ||
		    match_in_source(h, &k->p) || progress_left(&k->p) <= 0)
			continue;
		k->is_imported = false;
		h->s->incomplete = h->s->modified = true;
		loss_warn(
		    "%s: lines may be missing from the log: an older file was deleted before all of it was stored",
		    h->s->path);
	}
}
