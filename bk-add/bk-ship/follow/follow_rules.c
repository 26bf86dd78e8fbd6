/* follow_rules.c - applies the rules to a reader, which may begin inside a line that was cut. */
#include "bk-add/bk-ship/follow/follow_impl.h"

#include "format/split/splitter_parts.h"

#include <sys/param.h>

/* This covers the largest part that a container runtime writes, with all bytes escaped. */
#define ENVELOPES_SIZE (128 * 1024)

/* Return the generation whose stored part precedes the reader's first line, or NULL. */
static struct generation *
find_preceding(const struct follow *f)
{
	struct generation *g = f->reader->g, *previous = NULL;

	if (g->p.offset > progress_start(&g->p))
		return (g);
	for (size_t i = 0; i < f->source.n; i++) {
		if (f->source.generations[i] == g)
			return (previous);
		if (f->source.generations[i]->p.offset > 0)
			previous = f->source.generations[i];
	}
	return (NULL);
}

/* Return false if the file cannot be read. A position does not say whether a delimiter
 * follows its last entry, so this reads that far. */
static bool
recall_from_file(struct follow *f, struct generation *g)
{
	static uint8_t text[ENVELOPES_SIZE];
	int64_t delim_len = g->p.before_delim ? g->p.delim_len : 0;
	int64_t len = MIN(g->p.offset - progress_start(&g->p),
	    ENVELOPES_SIZE - delim_len);
	ssize_t n;

	if (g->file == NULL || content_open(g->file) != 0)
		return (false);
	n = content_read(g->file, text, (size_t)(len + delim_len),
	    g->p.offset - len);
	if (n < len)
		return (false);
	rules_recall(&f->rules, (struct bk_bytes){text, (size_t)n});
	return (true);
}

/* Return whether the file was seen to end where its last entry does. */
static bool
has_ended_inside_line(const struct progress *p)
{
	return (p->before_delim && p->seen.len > 0 && p->seen.end == p->offset);
}

static void
recall_cuts(struct follow *f, struct generation *g)
{
	bool is_current = g == f->reader->g;
	bool needs_file = f->source.framing->container || !is_current;

	f->rules = (struct rules_input){0};
	if (!needs_file || !recall_from_file(f, g)) {
		if (is_current)
			rules_recall(&f->rules,
			    (struct bk_bytes){f->reader->stored.data,
				f->reader->stored.len});
		else if (has_ended_inside_line(&g->p))
			rules_note_cut(&f->rules);
	}
	if (is_current || g->file == NULL)
		return;
	content_drop_decoder(g->file);
	generation_rest(g);
}

void
follow_prepare_rules(struct follow *f)
{
	struct generation *g = f->reader->g, *preceding;
	bool is_start = g->p.offset == progress_start(&g->p);
	bool continues =
	    f->ruled_generation == g->p.id && f->ruled_offset == g->p.offset;

	if (!rules_have_any())
		return;
	bk_splitter_await_parts(f->reader->splitter);
	if (continues)
		return;
	/* The file before a new one may be gone, so use what was read of it. */
	if (!is_start || f->ruled_generation == 0) {
		if ((preceding = find_preceding(f)) != NULL)
			recall_cuts(f, preceding);
	}
	if (is_start)
		rules_begin_file(&f->rules);
}

bool
follow_apply_rules(struct follow *f, struct bk_split_entry *cut)
{
	struct reader *r = f->reader;

	cut->file_offset = r->next_entry;
	r->next_entry = follow_end_of(f, cut);
	r->has_delim = cut->ended;
	f->ruled_generation = r->g->p.id;
	f->ruled_offset = r->next_entry;
	if (!rules_apply(&f->rules, r->splitter, cut))
		return (false);
	r->kept_end = r->next_entry;
	return (true);
}
