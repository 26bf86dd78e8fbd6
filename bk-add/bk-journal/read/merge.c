/* merge.c - assigns the spans of a boot to readers, and merges their entries. */
#include "bk-add/bk-journal/read/merge.h"

#include "base/os/clock.h"
#include "base/xalloc.h"

#include <stdlib.h>

/* journald wakes the tail at most this long after a write. */
#define WAKE_TIME (250 * BK_MS)
/* A search confirms the silence of the tail after this time. */
#define SILENCE_TIME BK_SECOND

/* Return whether `e` precedes all entries that have the time of `key`. */
static bool
precedes_time_of(const struct stamp *e, const struct stamp *key)
{
	return (e->monotonic != key->monotonic && stamp_precedes(e, key));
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
 * Return whether all of them start at a later time or in the same sequence. */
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
		    .child = {.s = c->s,
			.operands = c->operands,
			.readable = c->readable,
			.arg = c->arg}};
		if (stamp_same_boot(&r->span->first, &m->last) &&
		    find_first(m, r,
			follow ? is_at_or_before : precedes_time_of, key)) {
			are_later &= stamp_is_older(key, &r->next) ||
			    stamp_same_sequence(key, &r->next);
			m->n++;
		}
	}
	return (are_later);
}

void
merge_start(struct merge *m, const struct stamp *from,
    const struct stamp *reached, const struct stamp *last)
{
	struct outline *o = m->outline;

	merge_stop(m);
	m->waits = m->tail->child.child != 0 &&
	    m->fingerprint == o->fingerprint && stamp_same_boot(reached, last);
	m->follows = m->waits &&
	    (from->kind == STAMP_STORED ||
		stamp_same_content(from, &m->tail->omitted)) &&
	    stamp_same_entry(from, reached) &&
	    outline_find(o, reached) == ENTRY_PRESENT;
	m->has_timed_out = false;
	m->silent_since = 0;
	m->last = *last;
	m->fingerprint = o->fingerprint;
	m->readers = xcalloc(o->nspans + 1, sizeof(*m->readers));
	m->follows = m->follows && create_readers(m, reached, true);
	if (!m->follows)
		(void)create_readers(m, from, false);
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

/* Give `r` the sound spans of its directory that overlap its own or still grow. Another
 * directory has another writer, or the copies of a flush. */
static void
share_process(const struct merge *m, struct span_reader *r)
{
	const struct outline_file *file = r->span->file;

	r->first = r->next;
	r->last = r->span->last;
	for (bool again = file->is_sound && !m->outline->cannot_share; again;) {
		again = false;
		for (struct span_reader *s = m->readers; s < m->readers + m->n;
		     s++) {
			const struct outline_file *other = s->span->file;

			if (s == r || s->state != UNSTARTED ||
			    !other->is_sound ||
			    !outline_same_directory(file, other) ||
			    (stamp_precedes(&r->last, &s->next) &&
				(file->seen.is_archived ||
				    other->seen.is_archived)))
				continue;
			if (stamp_precedes(&s->next, &r->first))
				r->first = s->next;
			if (stamp_precedes(&r->last, &s->span->last))
				r->last = s->span->last;
			s->state = ENDED;
			s->shared = r->shared;
			r->shared = s;
			again = true;
		}
	}
	if (stamp_precedes(&m->last, &r->last))
		r->last = m->last;
}

static void
skip_row(const struct merge *m, struct span_reader *r)
{
	if (r->table.fd != -1 || outline_open(m->outline, r->span, &r->table))
		r->row =
		    table_next(&r->table, r->row + 1, r->span->end, &r->next);
	if (r->row < r->span->end)
		return;
	/* A vacuum erases the rows of a file even if it is open. */
	m->outline->is_stale |= r->next.number != r->span->last.number;
	(void)reader_end(r);
}

/* Advance the readers that are at `entry`. It is in two files during a flush, or if
 * someone has copied a file. */
static void
pass_entry(const struct merge *m, const struct stamp *entry)
{
	for (struct span_reader *r = m->readers; r < m->readers + m->n; r++) {
		struct bk_bytes line;

		if (!stamp_same_content(&r->next, entry) ||
		    (stamp_same_sequence(&r->next, entry) &&
			r->next.number != entry->number))
			continue;
		if (r->state == UNSTARTED) {
			skip_row(m, r);
		} else if (r->state == HAS_ENTRY) {
			(void)journalctl_peek(&r->child, &line);
			journalctl_consume(&r->child, line.len + 1);
			r->state = PRINTING;
		}
	}
}

/* Get the entry `next` from the tail. BK_INPUT_END means that a search is necessary. */
static enum bk_input_result
follow(struct merge *m, const struct stamp *next, struct stamp *entry)
{
	int64_t silence;

	if (tail_peek(m->tail, entry)) {
		m->silent_since = 0;
		m->waits = m->follows && entry->number == next->number &&
		    stamp_same_content(entry, next) &&
		    m->tail->nomitted <= TAIL_FLOOD;
		return (m->waits ? BK_INPUT_ITEM : BK_INPUT_END);
	}
	if (m->silent_since == 0)
		m->silent_since = bk_clock_now();
	silence = bk_clock_now() - m->silent_since;
	m->has_timed_out = silence >= SILENCE_TIME;
	m->waits = !m->has_timed_out &&
	    (silence < WAKE_TIME || !outline_has_rotated(m->outline));
	return (m->waits ? BK_INPUT_WAIT : BK_INPUT_END);
}

enum bk_input_result
merge_next(struct merge *m, struct journalctl **source, struct stamp *entry)
{
	enum bk_input_result result = BK_INPUT_ITEM;

	for (*source = NULL; *source == NULL && result == BK_INPUT_ITEM;) {
		struct span_reader *r = choose_reader(m);

		if (r == NULL || m->outline->is_stale ||
		    (m->waits && stamp_precedes(&m->last, &r->next)))
			return (BK_INPUT_END);
		if (m->waits &&
		    (result = follow(m, &r->next, entry)) != BK_INPUT_END) {
			*source = m->tail->omits ? NULL : &m->tail->child;
			if (result == BK_INPUT_ITEM && *source == NULL) {
				m->tail->passed = *entry;
				pass_entry(m, entry);
			}
		} else if (r->state == HAS_ENTRY) {
			r->state = PRINTING;
			*source = &r->child;
			*entry = r->next;
			if (m->has_timed_out &&
			    stamp_is_older(&m->tail->passed, entry))
				m->tail->missed = entry->number;
		} else {
			if (r->state == UNSTARTED)
				share_process(m, r);
			result = reader_step(r, m->outline, m->tail->filter);
			m->parent->exit = r->child.exit;
		}
	}
	if (result == BK_INPUT_ITEM)
		pass_entry(m, entry);
	return (result);
}

void
merge_stop(struct merge *m)
{
	while (m->n > 0)
		(void)reader_end(&m->readers[--m->n]);
	free(m->readers);
	m->readers = NULL;
}
