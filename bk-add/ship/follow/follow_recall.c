/* follow_recall.c - finds out after a restart whether the stored lines formed records. */
#include "bk-add/ship/follow/follow_impl.h"

#include <sys/param.h>

#define RECALL_SIZE 32768

static bool
recall_range(struct reader *r, struct generation *g, int64_t start)
{
	static uint8_t text[RECALL_SIZE];
	ssize_t n = content_read(g->file, text,
	    (size_t)MIN(g->p.offset - start, RECALL_SIZE), start);

	return (n > 0 &&
	    bk_splitter_recall(r->splitter, (struct bk_bytes){text, (size_t)n},
		start == 0));
}

/* Examine both ends of the stored part, except where that would need a slow seek. */
static bool
recall_generation(struct reader *r, struct generation *g)
{
	if (!content_is_compressed(g->file) && g->p.offset > RECALL_SIZE &&
	    recall_range(r, g, g->p.offset - RECALL_SIZE))
		return (true);
	if (!content_is_compressed(g->file) || g != r->g)
		return (recall_range(r, g, 0));
	return (bk_splitter_recall(r->splitter,
	    (struct bk_bytes){r->stored.data, r->stored.len},
	    r->stored.end == (int64_t)r->stored.len));
}

void
follow_recall_records(struct follow *f)
{
	/* The current file may have nothing but a crash, so its predecessor counts too. */
	int files_left = 2;

	for (size_t i = f->source.n; i-- > 0 && files_left > 0;) {
		struct generation *g = f->source.generations[i];

		if (g->p.offset == 0 || g->file == NULL ||
		    content_open(g->file) == -1)
			continue;
		files_left =
		    recall_generation(f->reader, g) ? 0 : files_left - 1;
		if (g == f->reader->g)
			continue;
		bk_line_dater_suspend_records(&f->dater);
		content_drop_decoder(g->file);
		generation_rest(g);
	}
}
