/* tail.c - supplies deleted entries from the output of journalctl --follow. */
#include "bk-add/journal/tail.h"

/* If possible, the process also prints the entries that the matches omit, because only
 * an unbroken sequence shows that nothing is lost. */
void
tail_start(struct tail *t)
{
	int with = WITH_FILTER | WITH_LARGE_PIPE | MAY_FAIL;

	if (filter_uses_indexes(t->filter, false))
		with |= WITH_MATCHES;
	if (!journalctl_is_running(&t->child) &&
	    !journalctl_start(&t->child, with,
		(const char *[]){"--follow", "--lines=0", NULL}))
		tail_stop(t);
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

/* Get the first entry after t->passed, without waiting. */
static bool
peek(struct tail *t, struct bk_bytes *line, struct stamp *entry)
{
	while (journalctl_is_running(&t->child) &&
	    journalctl_peek(&t->child, line) == BK_INPUT_ITEM) {
		if (stamp_of_entry(entry, *line) && is_later(entry, &t->passed))
			return (true);
		journalctl_consume(&t->child, line->len + 1);
	}
	return (false);
}

void
tail_advance(struct tail *t, const char *cursor)
{
	struct stamp position, unused;
	struct bk_bytes line;

	(void)stamp_parse(&position, cursor);
	if (!is_later(&t->passed, &position)) {
		t->passed = position;
		t->has_gap = false;
	}
	(void)peek(t, &line, &unused);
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
	struct bk_bytes line;

	while (peek(t, &line, entry) && precedes_files(o, entry)) {
		t->has_gap |= entry->number != t->passed.number + 1;
		t->passed = *entry;
		if (filter_uses_indexes(t->filter, false) ||
		    filter_matches(t->filter, line))
			return (true);
		journalctl_consume(&t->child, line.len + 1);
	}
	return (false);
}

bool
tail_has_closed_gap(const struct tail *t, const struct outline *o)
{
	return (!t->has_gap && outline_has_successor(o, &t->passed));
}
