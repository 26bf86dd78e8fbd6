/* follow_recall.c - restores the state of record joining from lines that are already stored. */
#include "bk-add/bk-ship/follow/follow_impl.h"

#include <sys/param.h>

#define RECALL_SIZE 32768
/* A compressed file can be read backwards this far without a slow seek. */
#define NEARBY_SIZE 12288

static uint8_t text[RECALL_SIZE];

static bool
recall_range(struct reader *r, struct generation *g, int64_t start)
{
	ssize_t n = content_read(g->file, text,
	    (size_t)MIN(g->p.offset - start, RECALL_SIZE), start);

	return (n > 0 &&
	    bk_splitter_recall(r->splitter, (struct bk_bytes){text, (size_t)n},
		start == 0));
}

/* Examine both ends of the stored part, but make a slow seek only if `may_seek`. */
static bool
recall_generation(struct reader *r, struct generation *g, bool may_seek)
{
	if (!content_is_compressed(g->file) && g->p.offset > RECALL_SIZE &&
	    recall_range(r, g, g->p.offset - RECALL_SIZE))
		return (true);
	if (!content_is_compressed(g->file) || g != r->g)
		return (recall_range(r, g, 0));
	if (bk_splitter_recall(r->splitter,
		(struct bk_bytes){r->stored.data, r->stored.len},
		r->stored.end == (int64_t)r->stored.len))
		return (true);
	return (may_seek && recall_range(r, g, 0));
}

static bool
has_indented_line(const struct sample *s)
{
	return (memmem(s->data, s->len, "\n\t", 2) != NULL ||
	    memmem(s->data, s->len, "\n ", 2) != NULL);
}

void
follow_recall_records(struct follow *f)
{
	/* The current file may have nothing but a crash, so its predecessor counts too. */
	int files_left = 2;
	/* The last lines of a long trace have no time, but some are indented. */
	bool may_seek = bk_framing_joins_traces(f->source.framing) &&
	    has_indented_line(&f->reader->stored);

	for (size_t i = f->source.n; i-- > 0 && files_left > 0;) {
		struct generation *g = f->source.generations[i];

		if (g->p.offset == 0 || g->file == NULL ||
		    content_open(g->file) == -1)
			continue;
		files_left = recall_generation(f->reader, g, may_seek) ?
		    0 :
		    files_left - 1;
		if (g == f->reader->g)
			continue;
		bk_line_dater_suspend_records(&f->dater);
		content_drop_decoder(g->file);
		generation_rest(g);
	}
}

void
follow_recall_trace(struct follow *f)
{
	struct generation *g = f->reader->g;
	int64_t size =
	    content_is_compressed(g->file) ? NEARBY_SIZE : RECALL_SIZE;
	int64_t start = MAX(0, g->p.offset - size);
	ssize_t n;

	if (!f->dater.has_records || g->p.offset == 0)
		return;
	n = content_read(g->file, text, (size_t)(g->p.offset - start), start);
	if (n > 0)
		bk_splitter_resume(f->reader->splitter,
		    (struct bk_bytes){text, (size_t)n}, start == 0);
}
