/* merge.c - runs journalctl on the spans of a boot, and merges the output. */
#include "bk-add/journal/merge.h"

#include "base/clock.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

/* How long a follower may be silent. journald wakes it at most 250 ms after a write. */
#define FOLLOWER_TIME (500 * BK_MS)
/* A new follower gets longer, or a busy machine would replace it in every round. */
#define STARTUP_TIME (2 * BK_SECOND)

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

	/* True while the file's follower replaces `child`. It must print the first intact
	 * entry from `row` on, and do so by the deadline, unless that is 0. */
	bool follows;
	uint64_t row;
	int64_t deadline;
};

static struct journalctl *
process_of(struct span_reader *r)
{
	return (r->follows ? &r->span->file->follower : &r->child);
}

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
	char cursor[BK_CURSOR_SIZE], file[PATH_MAX + 8];

	(void)snprintf(cursor, sizeof(cursor), "--cursor=s=%s;i=%" PRIx64,
	    r->next.sequence, r->next.number);
	/* journalctl cannot follow its standard input. */
	(void)snprintf(file, sizeof(file), "--file=%s",
	    r->follows ? r->span->file->path : "-");
	process_of(r)->file = r->table.fd;
	return (journalctl_start(process_of(r),
		    with | WITHOUT_SOURCE | WITH_FILE | MAY_FAIL,
		    (const char *[]){file, seeks ? cursor : NULL,
			r->follows ? "--follow" : NULL, "--merge", "--no-tail",
			NULL}) ?
		BK_INPUT_ITEM :
		BK_INPUT_BAD);
}

static enum bk_input_result
start_reader(struct merge *m, struct span_reader *r)
{
	if (!outline_open(m->outline, r->span, &r->table))
		return (end_reader(r));
	r->uses_indexes = filter_uses_indexes(m->filter, r->table.is_archived);
	r->follows &= !r->table.is_archived;
	r->state = r->uses_indexes || r->follows ? READING : SEEKING;
	if (r->follows && journalctl_is_running(process_of(r)))
		return (BK_INPUT_ITEM);
	if (r->follows) {
		*process_of(r) = r->child;
		r->deadline = bk_clock_now() + STARTUP_TIME;
	}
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

/* A follower can miss a rotation or a wake-up, so each of its lines is compared with the
 * table. If it errs, an ordinary process reads the rest. */
static enum bk_input_result
follow_line(struct merge *m, struct span_reader *r)
{
	struct journalctl *c = process_of(r);
	enum bk_input_result result;
	struct bk_bytes line;
	struct stamp entry;

	r->row = table_next(&r->table, r->row, r->span->end, &r->next);
	if (r->row == r->span->end || stamp_precedes(&m->last, &r->next)) {
		/* A vacuum erases the rows of a file even if it is open. */
		m->outline->is_stale |= r->row == r->span->end &&
		    r->next.number != r->span->last.number;
		return (end_reader(r));
	}
	if ((result = journalctl_peek(c, &line)) == BK_INPUT_WAIT &&
	    r->deadline == 0)
		r->deadline = bk_clock_now() + FOLLOWER_TIME;
	if (result == BK_INPUT_BAD ||
	    (result == BK_INPUT_WAIT && bk_clock_now() < r->deadline))
		return (result);
	if (result != BK_INPUT_ITEM || !stamp_of_entry(&entry, line) ||
	    entry.number != r->next.number ||
	    !stamp_same_content(&entry, &r->next)) {
		journalctl_stop(c);
		r->follows = false;
		r->state = SEEKING;
		return (spawn(r, 0, true));
	}
	r->row++;
	r->deadline = 0;
	if (filter_matches(m->filter, line))
		r->state = HAS_ENTRY;
	else
		journalctl_consume(c, line.len + 1);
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

static bool
is_at_or_before(const struct stamp *entry, const struct stamp *key)
{
	return (!stamp_precedes(key, entry));
}

/* Find the first entry of a reader, and return whether its span has one. */
static bool
find_first(struct merge *m, struct span_reader *r, table_test *skips,
    const struct stamp *key)
{
	const struct span *s = r->span;
	struct table t;

	r->next = s->first;
	r->row = s->row;
	if (!stamp_same_boot(&s->first, key) || !skips(&s->first, key))
		return (true);
	if (skips(&s->last, key) || !outline_open(m->outline, s, &t))
		return (false);
	r->row = table_skip(&t, s->row, s->end, skips, key);
	r->row = table_next(&t, r->row, s->end, &r->next);
	table_close(&t);
	return (r->row < s->end);
}

/* Create the readers, which start after `key` if they follow, and else at its time.
 * Return whether all of them start at a later time. */
static bool
create_readers(struct merge *m, const struct stamp *key, bool follow)
{
	const struct journalctl *c = m->parent;
	bool are_later = true;

	m->n = 0;
	for (size_t i = 0; i < m->outline->nspans; i++) {
		struct span_reader *r = &m->readers[m->n];

		*r = (struct span_reader){.span = &m->outline->spans[i],
		    .table.fd = -1,
		    .follows = follow,
		    .child = {.s = c->s,
			.operands = c->operands,
			.readable = c->readable,
			.arg = c->arg}};
		if (stamp_same_boot(&r->span->first, &m->last) &&
		    find_first(m, r,
			follow ? is_at_or_before : precedes_time_of, key)) {
			are_later &= stamp_is_older(key, &r->next);
			m->n++;
		}
	}
	return (are_later);
}

/* A process that omits entries does not show how far it has searched. */
bool
merge_can_follow(const struct merge *m)
{
	return (m->follows && m->parent->operands->filter.n == 0 &&
	    !filter_uses_indexes(m->filter, false));
}

bool
merge_start(struct merge *m, const struct stamp *from,
    const struct stamp *reached, const struct stamp *last)
{
	struct outline *o = m->outline;
	bool follows = merge_can_follow(m) &&
	    m->fingerprint == o->fingerprint &&
	    stamp_same_boot(reached, last) &&
	    from->monotonic == reached->monotonic &&
	    outline_find(o, reached) == ENTRY_PRESENT;

	merge_stop(m);
	m->last = *last;
	m->fingerprint = o->fingerprint;
	if ((m->readers = calloc(o->nspans + 1, sizeof(*m->readers))) == NULL) {
		(void)journalctl_out_of_memory(m->parent);
		return (false);
	}
	if (!follows || !create_readers(m, reached, true))
		(void)create_readers(m, from, false);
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
		(void)journalctl_peek(process_of(r), &line);
		journalctl_consume(process_of(r), line.len + 1);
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
			*source = process_of(r);
			*entry = r->next;
			break;
		}
		if (r->state == UNSTARTED)
			result = start_reader(m, r);
		else
			result =
			    r->follows ? follow_line(m, r) : read_line(m, r);
		m->parent->exit = process_of(r)->exit;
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
