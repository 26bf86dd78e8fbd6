/* tail.c - supplies entries from the output of journalctl --follow. */
#include "bk-add/bk-journal/read/tail.h"

void
tail_start(struct tail *t)
{
	t->filters |= t->filter->is_unknown;
	if (t->child.child == 0 &&
	    !journalctl_start(&t->child,
		WITH_FILTER | WITH_LARGE_PIPE | MAY_FAIL |
		    (t->filters ? WITH_MATCHES : 0),
		(const char *[]){"--follow", "--lines=0", NULL}))
		tail_stop(t);
}

void
tail_renew(struct tail *t)
{
	uint64_t n =
	    t->filters ? t->passed.number - t->renewed_at : t->nomitted;
	bool filters = n > TAIL_FLOOD || t->filter->is_unknown;

	if (t->child.child != 0 && (t->missed != 0 || filters != t->filters)) {
		t->filters = filters;
		journalctl_stop(&t->child);
		tail_start(t);
	}
	if (t->nomitted <= TAIL_FLOOD)
		t->renewed_at = t->passed.number;
	t->missed = t->nomitted = 0;
}

void
tail_stop(struct tail *t)
{
	journalctl_stop(&t->child);
	t->passed = (struct stamp){0};
}

/* A flush renumbers entries, so equal times in two sequences may be one entry. */
static bool
is_later(const struct stamp *a, const struct stamp *b)
{
	return (stamp_same_boot(a, b) &&
	    (stamp_same_sequence(a, b) ? a->number > b->number :
					 stamp_is_older(b, a)));
}

bool
tail_peek(struct tail *t, struct stamp *entry)
{
	for (struct bk_bytes line;
	     journalctl_peek(&t->child, &line) == BK_INPUT_ITEM;) {
		bool is_entry = stamp_of_entry(entry, line);

		if (is_entry && entry->number == t->missed)
			t->missed = 0;
		t->omits =
		    is_entry && !t->filters && !filter_matches(t->filter, line);
		if (is_entry && is_later(entry, &t->passed))
			return (true);
		if (t->omits && !is_later(&t->omitted, entry))
			t->omitted = *entry;
		t->nomitted += t->omits;
		journalctl_consume(&t->child, line.len + 1);
	}
	return (false);
}

void
tail_advance(struct tail *t, const char *cursor)
{
	struct stamp position, unused;

	(void)stamp_parse(&position, cursor);
	if (!is_later(&t->passed, &position)) {
		t->passed = position;
		t->has_gap = false;
	}
	(void)tail_peek(t, &unused);
}

static bool
precedes_files(const struct outline *o, const struct stamp *entry)
{
	for (size_t i = 0; i < o->nspans; i++)
		if (stamp_same_boot(&o->spans[i].first, entry) &&
		    !is_later(&o->spans[i].first, entry))
			return (false);
	return (true);
}

bool
tail_next(struct tail *t, const struct outline *o, struct stamp *entry)
{
	while (tail_peek(t, entry) && precedes_files(o, entry)) {
		t->has_gap |= entry->number != t->passed.number + 1;
		t->passed = *entry;
		if (!t->omits)
			return (true);
	}
	return (false);
}
