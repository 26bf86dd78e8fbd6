/*
 * copies.c - recognizes an imported file that a compressor has given a new time.
 *
 * The source tracks only the newest files of a large import, and takes such a copy of any
 * other for a rotation that it has missed.
 */
#include "bk-add/bk-ship/history/history_impl.h"

#include "base/xalloc.h"
#include "bk-add/bk-ship/content/progress_mark.h"
#include "bk-add/bk-ship/history/versions.h"
#include "bk-add/bk-ship/source/names.h"
#include "bk-add/writer/append/backward.h"

struct recall {
	struct history *h;
	bool is_needed, is_complete;
};

void
copies_remember(struct history *h, const struct progress *p)
{
	for (size_t i = 0; i < h->nimported; i++)
		if (h->imported[i].id == p->id) {
			if (p->offset > h->imported[i].offset)
				h->imported[i] = *p;
			return;
		}
	XARRAY_GROW(h->imported, h->nimported);
	h->imported[h->nimported++] = *p;
}

static bool
may_be_copy(const struct generation *g)
{
	return (g->p.offset == 0 && g->file != NULL && !g->live && !g->busy &&
	    content_is_compressed(g->file) &&
	    g->file->info.birth <= g->file->info.mtime);
}

static void
note_uncompressed(void *arg, const char *path, const struct file_info *info,
    bool is_certain)
{
	(void)info;
	((struct recall *)arg)->is_needed |=
	    is_certain && path[names_plain_length(path)] == '\0';
}

/* The last ledger of an import has all its pages, and later ledgers have only page 0. */
static bool
remember_page(void *arg, const char *key, const struct position *p)
{
	struct recall *r = arg;
	long page = record_page(r->h, key);

	for (size_t i = 0; page >= 0 && i < p->n; i++)
		copies_remember(r->h, &p->generations[i]);
	r->is_complete |=
	    page > 0 || (page == 0 && p->n < POSITION_GENERATIONS);
	return (false);
}

enum bk_status
history_recall(struct history *h, struct bk_runtime *runtime, const char *log,
    bool follows)
{
	struct past *past = &h->s->horizon.past;
	struct recall r = {.h = h};
	enum bk_status status;
	struct backward b;

	if (h->nimported > 0 || !past->is_imported ||
	    past->oldest >= past->first_run)
		return (BK_OK);
	for (size_t i = 0; i < h->s->n; i++)
		r.is_needed |= may_be_copy(h->s->generations[i]);
	if (follows) {
		/* The listing would otherwise omit the imported files. */
		past->is_imported = false;
		(void)versions_each_older(h->s, note_uncompressed, &r);
		past->is_imported = true;
	}
	if (!r.is_needed)
		return (BK_OK);
	backward_open(&b, runtime, log, DELETED_IS_SKIPPED);
	while (!r.is_complete && backward_next(&b))
		(void)position_find(&b.meta, false, remember_page, &r);
	if ((status = backward_close(&b)) != BK_OK)
		h->nimported = 0;
	return (status == BK_ENONAME ? BK_OK : status);
}

void
history_skip_copy(struct history *h, struct generation *g)
{
	const struct progress *original = NULL;
	int64_t size = -1;

	if (h->nimported < TRACKED_MAX || !may_be_copy(g))
		return;
	for (const struct progress *p = h->imported;
	     p < h->imported + h->nimported; p++) {
		if (p->key_id != g->p.key_id || progress_heads_differ(p, &g->p))
			continue;
		if (size == -1)
			size = content_size(g->file);
		if (p->offset != size ||
		    !match_has_whole_content(h->s, p, g->file))
			continue;
		/* If the application has repeated a file before, it may have done so again. */
		if (original != NULL || match_is_in_source(h->s, p->id))
			return;
		original = p;
	}
	if (original != NULL)
		match_skip_stored(h->s, g, original);
}
