/*
 * start.c - lists the ledgers to read for an operand, and finds the first entry
 * to read.
 */
#include "bk-read/window.h"

#include "base/array.h"
#include "base/clock.h"
#include "base/log.h"
#include "client/core/lost.h"

#include <stdlib.h>
#include <sys/param.h>

enum bk_status
list_ledgers(struct reading *r, struct ledger_list *p)
{
	struct bk_named_log_ledger ledger;
	enum bk_status status;
	uint64_t position = 0;

	while ((status = bk_walk_ledger_at(&r->walk, position, &ledger)) ==
	    BK_OK) {
		if (BK_ARRAY_GROW(p->items, p->n) != 0)
			return (BK_ENOMEM);
		p->items[p->n++] =
		    (struct source_ledger){.position = ledger.position,
			.ledger_id = ledger.ledger_id};
		p->end = p->n;
		position = ledger.position + 1;
	}
	return (status == BK_ENOENTRY ? BK_OK : status);
}

/* Sets *n to the number of entries in ledger `i` of the list. For the last
 * ledger, p->last_size is used if it is known, so entries added since then are
 * ignored. A deleted ledger counts as empty; walk.c reports the deletion. */
static enum bk_status
count_entries(struct reading *r, const struct ledger_list *p, size_t i,
    int64_t *n)
{
	enum bk_status status;
	int64_t last = -1;

	if (i + 1 == p->n && p->last_size >= 0) {
		*n = p->last_size;
		return (BK_OK);
	}
	if ((status = bk_walk_open_ledger(&r->walk, p->items[i].ledger_id)) ==
	    BK_OK)
		status = bk_walk_last(&r->walk, &last);
	bk_walk_close_ledger(&r->walk);
	*n = last + 1;
	return (status == BK_ENOLEDGER ? BK_OK : status);
}

enum bk_status
find_span(struct reading *r, const struct ledger_list *p, size_t i,
    struct span *span)
{
	enum bk_status status;

	*span = (struct span){0};
	if (!r->o->by_time)
		return (count_entries(r, p, i, &span->end));
	if (search_excludes(p, i)) {
		span->cut = p->items[i].age == LEDGER_TOO_NEW;
		return (BK_OK);
	}
	if ((status = bk_walk_open_ledger(&r->walk, p->items[i].ledger_id)) ==
	    BK_OK)
		status = search_entries(r, p, i, 0, span);
	bk_walk_close_ledger(&r->walk);
	return (status);
}

/* Sets b->counted to the number of entries before b->ledger, which is needed to
 * apply --range. */
static enum bk_status
count_preceding(struct reading *r, const struct ledger_list *p, struct start *b)
{
	enum bk_status status = BK_OK;
	int64_t n;

	if (b->from == 0 && r->o->to == INT64_MAX)
		return (BK_OK);
	ahead_of_counting(r, p, 0, b->ledger, false);
	for (size_t i = 0; status == BK_OK && i < b->ledger; i++) {
		status = count_entries(r, p, i, &n);
		b->counted += n;
	}
	return (status);
}

static int64_t
chain_id(const struct reading *r)
{
	return (r->walk.chain != NULL ?
		bk_named_log_reader_chain(r->walk.chain)->id :
		0);
}

/* Returns the cursor that makes reading resume at `entry` of ledger `i`. The
 * list `p` may be empty if `i` and `entry` are both 0. */
static struct cursor
position_before(const struct reading *r, const struct ledger_list *p, size_t i,
    int64_t entry)
{
	if (entry > 0)
		return ((struct cursor){CURSOR_AFTER,
		    .id = p->items[i].ledger_id, .index = entry - 1});
	return ((struct cursor){CURSOR_START, .id = chain_id(r),
	    .index = p->n > 0 ? (int64_t)p->items[i].position : 0});
}

/* Returns a cursor that is positioned after the first `skip` entries. If there
 * are fewer entries, or they cannot be counted, returns a cursor that means
 * "reading has not begun" (CURSOR_ORIGIN). The next run of bk-read then tries
 * again to skip the entries. */
static struct cursor
position_after(struct reading *r, const struct ledger_list *p, int64_t skip)
{
	struct cursor origin = position_before(r, p, 0, 0);
	int64_t n;

	if (skip == 0)
		return (origin);
	ahead_of_counting(r, p, 0, p->n, false);
	for (size_t i = 0; i < p->n && count_entries(r, p, i, &n) == BK_OK;
	     i++) {
		if (skip < n || (skip == n && i + 1 == p->n))
			return (position_before(r, p, i, skip));
		skip -= n;
	}
	origin.kind = CURSOR_ORIGIN;
	return (origin);
}

static enum bk_status
start_at_last(struct reading *r, const struct ledger_list *p, int64_t wanted,
    struct start *b)
{
	enum bk_status status;
	struct span span;

	for (size_t i = p->end; i-- > p->first;) {
		/* The last ledger is usually enough. */
		if (i + 2 == p->end)
			ahead_of_counting(r, p, p->first, i + 1, true);
		status = find_span(r, p, i, &span);
		if (status != BK_OK && status != BK_ENOLEDGER)
			return (status);
		b->ledger = i;
		b->entry = MAX(span.first, span.end - wanted);
		if (span.end - span.first >= wanted)
			break;
		wanted -= span.end - span.first;
	}
	return (BK_OK);
}

/* Sets *b to the first entry within --since and --until, after skipping the
 * entries that -n +N excludes. The search stops at a missing ledger, so that
 * walk.c reaches that ledger and reports it. */
static enum bk_status
start_in_window(struct reading *r, const struct ledger_list *p, struct start *b)
{
	enum bk_status status;
	struct span span;
	int64_t skipped;

	b->from = r->o->from;
	r->skip = r->o->skip;
	for (size_t i = p->first; i < p->end; i++) {
		b->ledger = i;
		b->entry = 0;
		if ((status = find_span(r, p, i, &span)) == BK_ENOLEDGER)
			break;
		if (status != BK_OK)
			return (status);
		skipped = MIN(r->skip, span.end - span.first);
		r->skip -= skipped;
		b->entry = span.first + skipped;
		if (b->entry < span.end || span.cut ||
		    (i + 1 < p->n &&
			p->items[i + 1].position != p->items[i].position + 1))
			break;
	}
	return (count_preceding(r, p, b));
}

enum bk_status
find_position(struct reading *r, struct bk_named_log_ledger *ledger)
{
	enum bk_status status =
	    bk_walk_locate(&r->walk, r->o->position, ledger);

	r->bad_position = status == BK_ENOENTRY ||
	    (status == BK_ENOLEDGER && r->walk.chain != NULL);
	return (status);
}

static enum bk_status
start_at_position(struct reading *r, const struct ledger_list *p,
    struct start *b)
{
	struct bk_named_log_ledger ledger;
	enum bk_status status = find_position(r, &ledger);

	if (status != BK_OK)
		return (status);
	while (
	    b->ledger < p->n && p->items[b->ledger].position != ledger.position)
		b->ledger++;
	b->entry = r->o->position.entry_id;
	/* The ledger may have been appended after the list was made. */
	r->bad_position = b->ledger == p->n;
	return (r->bad_position ? BK_ENOENTRY : BK_OK);
}

/* Sets *b to the first entry that --from, -n N, --since or --until selects. With
 * --cursor, also sets *at to the cursor for that entry. If the entry does not
 * exist yet, the cursor's kind is CURSOR_ORIGIN, which means that reading has
 * not begun. */
static enum bk_status
start_at_selection(struct reading *r, const struct ledger_list *p, int64_t last,
    struct start *b, struct cursor *at)
{
	enum bk_status status;

	if (r->o->has_position)
		status = start_at_position(r, p, b);
	else if (last >= 0)
		status = start_at_last(r, p, last, b);
	else
		status = start_in_window(r, p, b);
	if (status != BK_OK || r->o->cursor == NULL)
		return (status);
	if (r->skip > 0 || r->since > bk_wall_ms()) {
		*at = position_before(r, p, 0, 0);
		at->kind = CURSOR_ORIGIN;
	} else if (b->from - b->counted > b->entry) {
		*at = position_after(r, p, b->from);
	} else {
		*at = position_before(r, p, b->ledger, b->entry);
	}
	return (BK_OK);
}

enum bk_status
find_first_position(struct reading *r, struct ledger_list *p, struct cursor *at)
{
	struct start b = {0};
	enum bk_status status = BK_OK;

	if (r->o->last < 0 && !r->o->by_time && !r->o->has_position)
		*at = position_after(r, p, r->o->from);
	else if ((status = search_ledgers(r, p)) == BK_OK)
		status = start_at_selection(r, p, r->o->last, &b, at);
	return (status);
}

int64_t
count_remaining(struct reading *r, const struct ledger_list *p,
    const struct start *b)
{
	int64_t n = 0, first = b->from, end = b->counted;

	if (r->o->by_time)
		return (0);
	if (p->n > 1)
		ahead_of_counting(r, p, b->ledger, p->n, false);
	for (size_t i = b->ledger; i < p->n; i++) {
		if (count_entries(r, p, i, &n) != BK_OK)
			return (0);
		if (i == b->ledger)
			first += b->counted + MIN(b->entry, n);
		end += n;
	}
	n = MIN(end - 1, r->o->to) + 1 - first;
	return (MAX(r->run->left >= 0 ? MIN(n, r->run->left) : n, 0));
}

/* Returns BK_ENOENTRY if the cursor is beyond the end of its ledger. A cursor
 * beyond the last confirmed entry is accepted if a bookie has its entry,
 * because an earlier run may have seen more confirmed entries than this run
 * does. */
static enum bk_status
check_cursor(struct reading *r, const struct cursor *at)
{
	enum bk_status status = bk_walk_open_ledger(&r->walk, at->id);

	if (status == BK_OK && at->index > bk_reader_lac(r->walk.reader) &&
	    !bk_walk_end_is_lost(&r->walk))
		status = bk_walk_probe(&r->walk, at->index);
	bk_walk_keep_ledger(&r->walk);
	return (status == BK_ENOLEDGER ? BK_OK : status);
}

static bool
holds_cursor(const struct reading *r, const struct source_ledger *ledger,
    const struct cursor *at)
{
	if (at->kind == CURSOR_AFTER)
		return (ledger->ledger_id == at->id);
	return (
	    chain_id(r) == at->id && ledger->position == (uint64_t)at->index);
}

static enum bk_status
start_at_cursor(struct reading *r, const struct ledger_list *p,
    const struct cursor *at, struct start *b)
{
	const struct source_ledger unwritten = {.ledger_id = -1};
	enum bk_status status;

	/* Check whether truncation removed the cursor's ledger after it was
	 * fully read. If the named log now starts with the next ledger, no
	 * unread entries were lost. */
	if (at->successor > 0 && at->chain == chain_id(r) && p->n > 0 &&
	    p->items[0].position == (uint64_t)at->successor)
		return (BK_OK);
	while (b->ledger < p->n && !holds_cursor(r, &p->items[b->ledger], at))
		b->ledger++;
	if (b->ledger == p->n &&
	    (p->n > 0 || !holds_cursor(r, &unwritten, at))) {
		bk_log(BK_LOG_ERROR,
		    "%s: the ledger recorded in cursor %s no longer "
		    "exists, so entries may be missing; reading from the "
		    "oldest entry",
		    r->source, r->o->cursor);
		r->run->gap = true;
		b->ledger = 0;
		return (BK_OK);
	}
	if ((status = count_preceding(r, p, b)) != BK_OK ||
	    at->kind != CURSOR_AFTER)
		return (status);
	if ((status = check_cursor(r, at)) != BK_ENOENTRY) {
		b->entry = at->index + 1;
		return (status);
	}
	bk_log(BK_LOG_ERROR,
	    "%s: cursor %s is at entry %lld, beyond the end of ledger %lld; "
	    "reading that ledger from its start",
	    r->source, r->o->cursor, (long long)at->index, (long long)at->id);
	r->run->gap = true;
	/* The cursor points beyond the end of the ledger, so reset it now, even
	 * if the ledger is empty. Otherwise the ledger could grow past the old
	 * cursor, and the next run would skip entries. */
	checkpoint_advance(r, position_before(r, p, b->ledger, 0));
	return (BK_OK);
}

/* Returns whether the command-line options, instead of the cursor, select the
 * first entry. That is so if the cursor says that reading has not begun
 * (CURSOR_ORIGIN), and the named log has lost no ledgers since the cursor was
 * saved. */
static bool
is_intact_origin(const struct reading *r, const struct ledger_list *p,
    const struct cursor *at)
{
	struct cursor oldest = position_before(r, p, 0, 0);

	return (at->kind == CURSOR_ORIGIN && at->index == oldest.index &&
	    (at->id == oldest.id || at->id == ANY_CHAIN));
}

/* Sets p->last_size and r->unconfirmed_end. A failure is ignored, so that the
 * earlier ledgers can still be printed. The error is reported when reading
 * reaches the last ledger. */
static void
find_end(struct reading *r, struct ledger_list *p)
{
	int64_t last = -1;
	enum bk_status status =
	    bk_walk_open_ledger(&r->walk, p->items[p->n - 1].ledger_id);

	if (status == BK_OK && !r->o->verify &&
	    !bk_is_restored_open(bk_reader_meta(r->walk.reader)))
		status = bk_walk_confirm_end(&r->walk, &r->unconfirmed_end);
	if (status == BK_OK)
		status = bk_walk_last(&r->walk, &last);
	if (status == BK_OK)
		bk_walk_keep_ledger(&r->walk);
	bk_walk_close_ledger(&r->walk);
	if (status == BK_OK || status == BK_ENOLEDGER)
		p->last_size = last + 1;
}

enum bk_status
find_start(struct reading *r, struct ledger_list *p, const struct cursor *at,
    int64_t last, struct start *b)
{
	bool resumes = at->kind != CURSOR_NONE && !is_intact_origin(r, p, at);
	struct cursor first;
	enum bk_status status;
	int64_t n;

	*b = (struct start){0};
	p->last_size = -1;
	if (!r->o->follow && p->n > 0)
		find_end(r, p);
	if (resumes && at->kind != CURSOR_ORIGIN)
		r->since = INT64_MIN;
	if ((status = search_ledgers(r, p)) != BK_OK)
		return (status);
	if (resumes)
		return (start_at_cursor(r, p, at, b));
	if (last >= 0 || r->o->by_time || r->o->has_position) {
		status = start_at_selection(r, p, last, b, &first);
		/* Save the starting position now, so that the next run
		 * continues from it even if this run prints nothing. */
		if (status == BK_OK && r->run->checkpoint != NULL) {
			checkpoint_advance(r, first);
			(void)checkpoint_save(r->run->checkpoint);
		}
		return (status);
	}
	b->from = r->o->from;
	/* Save the starting position even though this run of bk-read may print
	 * nothing. The next run needs it to detect that the log was truncated
	 * in between. */
	if (r->run->checkpoint != NULL &&
	    (b->from > 0 || p->n == 0 ||
		(count_entries(r, p, 0, &n) == BK_OK && n == 0)))
		checkpoint_advance(r, position_after(r, p, b->from));
	return (BK_OK);
}
