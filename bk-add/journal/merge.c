/* merge.c - runs journalctl on the spans of a boot, and merges the output. */
#include "bk-add/journal/merge.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

struct span_reader {
	const struct span *span;
	struct table table;
	struct journalctl child;
	enum {
		UNSTARTED,
		/* Damage can mislead a seek, so the first line must confirm it. */
		SEEKING,
		READING,
		HAS_ENTRY,
		ENDED,
	} state;
	/* The next entry. Before HAS_ENTRY, no entry that is to come precedes it. */
	struct stamp next;
	bool uses_indexes;
};

/* The functions below read one span. Those that return BK_INPUT_ITEM have made
 * progress. */

static enum bk_input_result
end_reader(struct span_reader *r)
{
	journalctl_stop(&r->child);
	table_close(&r->table);
	r->state = ENDED;
	return (BK_INPUT_ITEM);
}

/* Start journalctl at r->next, or else at the start of the file. */
static enum bk_input_result
spawn(struct span_reader *r, int with, bool seeks)
{
	char cursor[BK_CURSOR_SIZE];

	(void)snprintf(cursor, sizeof(cursor), "--cursor=s=%s;i=%" PRIx64,
	    r->next.sequence, r->next.number);
	r->child.file = r->table.fd;
	return (journalctl_start(&r->child,
		    with | WITHOUT_SOURCE | WITH_FILE | MAY_FAIL,
		    (const char *[]){"--file=-", seeks ? cursor : NULL, NULL}) ?
		BK_INPUT_ITEM :
		BK_INPUT_BAD);
}

static enum bk_input_result
start_reader(struct merge *m, struct span_reader *r)
{
	if (!outline_open(m->outline, r->span, &r->table))
		return (end_reader(r));
	r->uses_indexes = filter_uses_indexes(m->filter, r->table.is_archived);
	r->state = r->uses_indexes ? READING : SEEKING;
	return (
	    spawn(r, r->uses_indexes ? WITH_FILTER | WITH_MATCHES : 0, true));
}

/* `first` is the entry that the seek has found, or NULL. */
static enum bk_input_result
confirm_seek(struct span_reader *r, const struct stamp *first)
{
	bool is_exact = first != NULL && first->number == r->next.number;

	r->state = READING;
	if (is_exact && r->child.operands->filter.n == 0)
		return (BK_INPUT_ITEM);
	return (spawn(r, WITH_FILTER, is_exact));
}

/* Handle the exit of journalctl, which stops early if its file is deleted. */
static enum bk_input_result
on_exit_of_child(struct merge *m, struct span_reader *r)
{
	struct stat st;

	if (fstat(r->table.fd, &st) == 0 &&
	    (st.st_nlink == 0 || st.st_size < r->table.size))
		m->outline->is_stale = true;
	else if (r->state == SEEKING)
		return (confirm_seek(r, NULL));
	else if (r->child.has_failed)
		return (journalctl_report(&r->child));
	return (end_reader(r));
}

static enum bk_input_result
read_line(struct merge *m, struct span_reader *r)
{
	struct bk_bytes line;
	struct stamp entry;
	enum bk_input_result result =
	    journalctl_peek_entry(&r->child, &line, &entry);

	if (result != BK_INPUT_ITEM)
		return (
		    result == BK_INPUT_END ? on_exit_of_child(m, r) : result);
	if (r->state == SEEKING)
		return (confirm_seek(r, &entry));
	if (entry.number > r->span->last.number ||
	    (stamp_same_boot(&entry, &m->last) &&
		stamp_precedes(&m->last, &entry)))
		return (end_reader(r));
	if (entry.number >= r->next.number &&
	    stamp_same_boot(&entry, &m->last) &&
	    (r->uses_indexes || filter_matches(m->filter, line))) {
		r->next = entry;
		r->state = HAS_ENTRY;
	} else {
		journalctl_consume(&r->child, line.len + 1);
	}
	return (BK_INPUT_ITEM);
}

/* The functions below merge the spans. */

/* Return whether `entry` precedes all entries that have the time of `key`. */
static bool
precedes_time_of(const struct stamp *entry, const struct stamp *key)
{
	return (
	    entry->monotonic != key->monotonic && stamp_precedes(entry, key));
}

/* Find the first entry to read, and return whether the span has one. */
static bool
find_first(struct merge *m, const struct span *s, const struct stamp *from,
    struct stamp *first)
{
	struct table t;
	uint64_t row;

	*first = s->first;
	if (!stamp_same_boot(first, from) || !precedes_time_of(first, from))
		return (true);
	if (precedes_time_of(&s->last, from) ||
	    !outline_open(m->outline, s, &t))
		return (false);
	row = table_skip(&t, s->row, s->end, precedes_time_of, from);
	row = table_next(&t, row, s->end, first);
	table_close(&t);
	return (row < s->end);
}

bool
merge_start(struct merge *m, const struct stamp *from, const struct stamp *last)
{
	const struct journalctl *c = m->parent;
	struct outline *o = m->outline;

	merge_stop(m);
	m->last = *last;
	if ((m->readers = calloc(o->nspans + 1, sizeof(*m->readers))) == NULL) {
		(void)journalctl_out_of_memory(m->parent);
		return (false);
	}
	for (size_t i = 0; i < o->nspans; i++) {
		const struct span *s = &o->spans[i];
		struct stamp first;

		if (stamp_same_boot(&s->first, last) &&
		    find_first(m, s, from, &first))
			m->readers[m->n++] = (struct span_reader){.span = s,
			    .table.fd = -1,
			    .next = first,
			    .child = {.s = c->s,
				.operands = c->operands,
				.readable = c->readable,
				.arg = c->arg}};
	}
	return (true);
}

/* Return the reader that has the next entry, or that must advance to determine it. */
static struct span_reader *
choose_reader(const struct merge *m)
{
	struct span_reader *first = NULL;

	for (struct span_reader *r = m->readers; r < m->readers + m->n; r++)
		if (r->state != ENDED &&
		    (first == NULL || stamp_precedes(&r->next, &first->next)))
			first = r;
	if (first == NULL || first->state != HAS_ENTRY)
		return (first);
	/* Another file may have a copy of the entry. */
	for (struct span_reader *r = m->readers; r < m->readers + m->n; r++)
		if (r->state < HAS_ENTRY &&
		    r->next.monotonic == first->next.monotonic)
			return (r);
	return (first);
}

/* An entry is in two files during a flush, or if someone has copied a file. */
static void
drop_copies(const struct merge *m, const struct stamp *entry)
{
	for (struct span_reader *r = m->readers; r < m->readers + m->n; r++) {
		struct bk_bytes line;

		if (r->state != HAS_ENTRY ||
		    !stamp_same_content(&r->next, entry) ||
		    (stamp_same_sequence(&r->next, entry) &&
			r->next.number != entry->number))
			continue;
		(void)journalctl_peek(&r->child, &line);
		journalctl_consume(&r->child, line.len + 1);
		r->state = READING;
	}
}

enum bk_input_result
merge_next(struct merge *m, struct journalctl **source, struct stamp *entry)
{
	enum bk_input_result result = BK_INPUT_ITEM;

	while (result == BK_INPUT_ITEM) {
		struct span_reader *r = choose_reader(m);

		if (r == NULL || m->outline->is_stale)
			return (BK_INPUT_END);
		if (r->state == HAS_ENTRY) {
			r->state = READING;
			drop_copies(m, &r->next);
			*source = &r->child;
			*entry = r->next;
			break;
		}
		result = r->state == UNSTARTED ? start_reader(m, r) :
						 read_line(m, r);
		m->parent->exit = r->child.exit;
	}
	return (result);
}

void
merge_stop(struct merge *m)
{
	while (m->n > 0)
		(void)end_reader(&m->readers[--m->n]);
	free(m->readers);
	m->readers = NULL;
}
