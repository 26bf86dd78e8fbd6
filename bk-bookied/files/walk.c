/*
 * walk.c - reads several index files at once and merges their sorted contents.
 */
#include "bk-bookied/files/walk.h"

#include "base/xalloc.h"

#include <stdlib.h>

/* One input file and its next item. */
struct source {
	struct index_cursor *cursor;
	/* The file's next index entry or ledger state has been read from the
	 * cursor into this struct, but not yet returned to the caller. */
	bool is_read;
	bool at_end;
	struct index_entry location;
	struct ledger_state state;
	struct bk_bytes encoded;
};

struct walk {
	enum index_kind kind;
	size_t n;
	/* One source for each index file, newest file first. */
	struct source sources[];
};

struct walk *
walk_new(struct index *const *files, size_t n, enum index_kind kind)
{
	struct walk *w = xcalloc(1, sizeof(*w) + n * sizeof(struct source));

	w->kind = kind;
	for (; w->n < n; w->n++)
		w->sources[w->n].cursor = index_cursor_new(files[w->n], kind);
	return (w);
}

void
walk_free(struct walk *w)
{
	if (w == NULL)
		return;
	for (size_t i = 0; i < w->n; i++)
		index_cursor_free(w->sources[i].cursor);
	free(w);
}

/*
 * Return whether a's next item sorts before b's. Ledger states are sorted by
 * unsigned ledger id, so the record with the special id STATE_ALL (-1) comes
 * last.
 */
static bool
is_before(const struct walk *w, const struct source *a, const struct source *b)
{
	if (w->kind == INDEX_ENTRIES)
		return (index_entry_compare(&a->location, &b->location) < 0);
	return ((uint64_t)a->state.ledger_id < (uint64_t)b->state.ledger_id);
}

/*
 * Set *least to the source whose next item sorts first. Return 1 on success, 0
 * if all sources are exhausted, or -1 on error.
 */
static int
find_least(struct walk *w, struct source **least)
{
	*least = NULL;
	for (struct source *s = w->sources; s < w->sources + w->n; s++) {
		if (!s->is_read) {
			int r = w->kind == INDEX_ENTRIES ?
			    index_cursor_entry(s->cursor, &s->location) :
			    index_cursor_state(s->cursor, &s->state,
				&s->encoded);

			if (r == -1)
				return (-1);
			s->is_read = true;
			s->at_end = r == 0;
		}
		if (!s->at_end && (*least == NULL || is_before(w, s, *least)))
			*least = s;
	}
	return (*least != NULL);
}

int
walk_entry(struct walk *w, struct index_entry *location)
{
	struct source *least;
	int r = find_least(w, &least);

	if (r != 1)
		return (r);
	*location = least->location;
	least->is_read = false;
	return (1);
}

int
walk_state(struct walk *w, struct ledger_state *state, struct bk_bytes *encoded)
{
	struct source *least;
	int r = find_least(w, &least);

	if (r != 1)
		return (r);
	*state = least->state;
	*encoded = least->encoded;
	for (size_t i = 0; i < w->n; i++)
		if (!w->sources[i].at_end &&
		    w->sources[i].state.ledger_id == state->ledger_id)
			w->sources[i].is_read = false;
	return (1);
}
