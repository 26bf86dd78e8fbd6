/*
 * start.c - lists the ledgers to read for an operand, and finds the first entry
 * to read.
 */
#include "bk-read/select/start.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "bk-read/select/before.h"
#include "client/name/previous_end.h"
#include "env/ahead.h"

#include <stdlib.h>
#include <sys/param.h>

enum bk_status
list_ledgers(struct selection *s, struct bk_log_ranges *p)
{
	enum bk_status status;

	*p = (struct bk_log_ranges){.walk = s->walk,
	    .since = s->window.since,
	    .until = s->o->until,
	    .ends_at_too_new = s->o->cursor != NULL && s->o->until != INT64_MAX,
	    .width = BK_AHEAD_WIDTH / s->run->concurrent,
	    .search_bytes = run_read_ahead(s->run),
	    .last_size = -1};
	if ((status = bk_ranges_list(p)) == BK_OK)
		before_cut_list(s, p);
	return (status);
}

static enum bk_status
search_ledgers(const struct selection *s, struct bk_log_ranges *p)
{
	p->since = s->window.since;
	return (
	    bk_ranges_narrow(p, s->o->follow && !window_expired(&s->window)));
}

/* Sets b->counted to the number of entries before b->at.ledger, which is needed to
 * apply --range. */
static enum bk_status
count_preceding(struct selection *s, const struct bk_log_ranges *p,
    struct start *b)
{
	enum bk_status status = BK_OK;
	int64_t n;

	if (b->from == 0 && s->o->to == INT64_MAX)
		return (BK_OK);
	bk_ranges_expect(p, 0, b->at.ledger, false);
	for (size_t i = 0; status == BK_OK && i < b->at.ledger; i++) {
		status = bk_ranges_count(p, i, &n);
		b->counted += n;
	}
	return (status);
}

static int64_t
chain_id(const struct selection *s)
{
	return (s->walk->chain != NULL ?
		bk_named_log_reader_chain(s->walk->chain)->id :
		0);
}

/* Returns the cursor that makes reading resume at `entry` of ledger `i`. The
 * list `p` may be empty if `i` and `entry` are both 0. */
static struct cursor
position_before(const struct selection *s, const struct bk_log_ranges *p,
    size_t i, int64_t entry)
{
	if (entry > 0)
		return ((struct cursor){CURSOR_AFTER,
		    .id = p->items[i].ledger_id, .index = entry - 1});
	if (p->n == 0 || p->items[i].position == 0)
		return ((struct cursor){CURSOR_START, .id = chain_id(s)});
	return ((struct cursor){CURSOR_START, .id = chain_id(s),
	    .index = (int64_t)p->items[i].position,
	    .start_ledger = p->items[i].ledger_id + 1});
}

/* Returns a cursor that is positioned after the first `skip` entries. If there
 * are fewer entries, or they cannot be counted, returns a cursor that means
 * "reading has not begun" (CURSOR_ORIGIN). The next run of bk-read then tries
 * again to skip the entries. */
static struct cursor
position_after(struct selection *s, const struct bk_log_ranges *p, int64_t skip)
{
	struct cursor origin = position_before(s, p, 0, 0);
	int64_t n;

	if (skip == 0)
		return (origin);
	bk_ranges_expect(p, 0, p->n, false);
	for (size_t i = 0; i < p->n && bk_ranges_count(p, i, &n) == BK_OK;
	     i++) {
		if (skip < n || (skip == n && i + 1 == p->n))
			return (position_before(s, p, i, skip));
		skip -= n;
	}
	origin.kind = CURSOR_ORIGIN;
	return (origin);
}

/* Sets *b to the first entry within --since and --until that -n +N does not skip. */
static enum bk_status
start_in_window(struct selection *s, const struct bk_log_ranges *p,
    struct start *b)
{
	enum bk_status status;
	int64_t none = 0;

	b->from = s->o->from;
	s->window.skip = s->o->skip;
	/* In a search, only the filter can count what to skip. */
	status = bk_ranges_first(p,
	    s->o->matcher != NULL ? &none : &s->window.skip, &b->at);
	return (status == BK_OK ? count_preceding(s, p, b) : status);
}

enum bk_status
find_position(struct selection *s, struct bk_named_log_ledger *ledger)
{
	enum bk_status status = bk_walk_locate(s->walk, s->o->position, ledger);

	if (status == BK_ENOENTRY ||
	    (status == BK_ENOLEDGER && s->walk->chain != NULL))
		s->bad_position = &s->o->position;
	return (status);
}

static enum bk_status
start_at_position(struct selection *s, const struct bk_log_ranges *p,
    struct start *b)
{
	struct bk_named_log_ledger ledger;
	enum bk_status status = find_position(s, &ledger);

	if (status != BK_OK)
		return (status);
	b->at.ledger = bk_ranges_index(p, ledger.position);
	b->at.entry = s->o->position.entry_id;
	if (b->at.ledger < p->n)
		return (BK_OK);
	/* --from lies beyond --before, so start at the end. */
	if (s->end != NULL) {
		b->at = p->n > 0 ?
		    (struct bk_range_start){p->n - 1, p->last_size} :
		    (struct bk_range_start){};
		return (BK_OK);
	}
	/* The ledger was appended after the list was made. */
	s->bad_position = &s->o->position;
	return (BK_ENOENTRY);
}

/* Sets *b to the first entry that --from, -n N, --since or --until selects. With
 * --cursor, also sets *at to the cursor for that entry. If the entry does not
 * exist yet, the cursor's kind is CURSOR_ORIGIN, which means that reading has
 * not begun. */
static enum bk_status
start_at_selection(struct selection *s, const struct bk_log_ranges *p,
    int64_t last, struct start *b, struct cursor *at)
{
	enum bk_status status;

	if (s->o->has_position)
		status = start_at_position(s, p, b);
	else if (last >= 0 && s->o->matcher != NULL)
		status = bk_ranges_last_matches(p, s->run->sieve, last, &b->at);
	else if (last >= 0)
		status = bk_ranges_last(p, last, &b->at);
	else
		status = start_in_window(s, p, b);
	if (status != BK_OK || s->o->cursor == NULL)
		return (status);
	if (s->window.skip > 0 || s->window.since > bk_wall_ms()) {
		*at = position_before(s, p, 0, 0);
		at->kind = CURSOR_ORIGIN;
	} else if (b->from - b->counted > b->at.entry) {
		*at = position_after(s, p, b->from);
	} else {
		*at = position_before(s, p, b->at.ledger, b->at.entry);
	}
	return (BK_OK);
}

enum bk_status
find_first_position(struct selection *s, struct bk_log_ranges *p,
    struct cursor *at)
{
	struct start b = {0};
	enum bk_status status = BK_OK;

	if (s->o->last < 0 && !s->o->by_time && s->o->skip == 0 &&
	    !s->o->has_position)
		*at = position_after(s, p, s->o->from);
	else if ((status = search_ledgers(s, p)) == BK_OK)
		status = start_at_selection(s, p, s->o->last, &b, at);
	return (status);
}

int64_t
count_remaining(struct selection *s, const struct bk_log_ranges *p,
    const struct start *b)
{
	int64_t n = 0, first = b->from, end = b->counted;

	if (s->o->by_time || (s->o->matcher != NULL && s->o->last >= 0))
		return (0);
	/* Counting would open the ledgers that the index rules out. */
	bk_ranges_rule_out(p, b->at.ledger, p->n);
	for (size_t i = b->at.ledger; i < p->n; i++)
		if (p->items[i].is_ruled_out)
			return (0);
	if (p->n > 1)
		bk_ranges_expect(p, b->at.ledger, p->n, false);
	for (size_t i = b->at.ledger; i < p->n; i++) {
		if (bk_ranges_count(p, i, &n) != BK_OK)
			return (0);
		if (i == b->at.ledger)
			first += b->counted + MIN(b->at.entry, n);
		end += n;
	}
	n = MIN(end - 1, s->o->to) + 1 - first;
	return (MAX(s->run->left >= 0 && s->o->matcher == NULL ?
		MIN(n, s->run->left) :
		n,
	    0));
}

/* Returns BK_ENOENTRY if the cursor is beyond the end of its ledger. A cursor
 * beyond the last confirmed entry is accepted if a bookie has its entry,
 * because an earlier run may have seen more confirmed entries than this run
 * does. */
static enum bk_status
check_cursor(struct selection *s, const struct cursor *at)
{
	enum bk_status status = bk_walk_open_ledger(s->walk, at->id);

	if (status == BK_OK && at->index > bk_reader_lac(s->walk->reader))
		status = bk_walk_complete(s->walk);
	if (status == BK_OK && at->index > bk_reader_lac(s->walk->reader) &&
	    !bk_walk_end_is_lost(s->walk))
		status = bk_walk_probe(s->walk, at->index);
	bk_walk_keep_ledger(s->walk);
	return (status == BK_ENOLEDGER ? BK_OK : status);
}

static bool
holds_cursor(const struct selection *s, const struct bk_listed_ledger *ledger,
    const struct cursor *at)
{
	if (at->kind == CURSOR_AFTER)
		return (ledger->ledger_id == at->id);
	if (at->start_ledger > 0 && ledger->ledger_id != at->start_ledger - 1)
		return (false);
	return (
	    chain_id(s) == at->id && ledger->position == (uint64_t)at->index);
}

/* Returns whether the log is known to begin where a cursor in a truncated ledger would
 * continue, apart from empty ledgers. */
static bool
has_missed_nothing(const struct selection *s, int64_t oldest,
    const struct cursor *at)
{
	const struct bk_tree *tree = s->walk->client->tree;
	struct bk_named_log_reader *log = s->walk->chain;

	if (at->successor > 0 && at->chain == chain_id(s) &&
	    at->successor <= oldest &&
	    (oldest - at->successor <= at->nempty ||
		bk_log_is_whole_from(tree, log,
		    (uint64_t)(at->successor + at->nempty))))
		return (true);
	if (at->kind == CURSOR_AFTER)
		return (bk_log_starts_after(tree, log, at->id, at->index + 1));
	return (at->kind == CURSOR_START && at->id == chain_id(s) &&
	    at->index < oldest &&
	    bk_log_is_whole_from(tree, log, (uint64_t)at->index));
}

/* Continues at the oldest ledger, because the cursor's ledger is not in the log. */
static void
start_at_oldest(struct selection *s, const struct bk_log_ranges *p,
    struct cursor at, struct start *b)
{
	struct cursor oldest = position_before(s, p, 0, 0);

	if (s->walk->chain != NULL && p->n > 0 &&
	    has_missed_nothing(s, oldest.index, &at)) {
		if (at.chain == oldest.id && at.successor == oldest.index)
			return;
		at.chain = oldest.id;
		at.successor = oldest.index;
		at.nempty = 0;
		reading_advance(&s->reading, at);
		return;
	}
	if (reading_match_is_deleted(&s->reading))
		return;
	bk_log(BK_LOG_ERROR,
	    "%s: the ledger recorded in cursor %s no longer "
	    "exists, so entries may be missing; reading from the "
	    "oldest entry",
	    s->source.name, s->o->cursor);
	s->run->gap = true;
	if (at.kind != CURSOR_ORIGIN)
		b->after_gap = oldest;
}

static enum bk_status
start_at_cursor(struct selection *s, const struct bk_log_ranges *p,
    const struct cursor *at, struct start *b)
{
	const struct bk_listed_ledger unwritten = {.ledger_id = -1};
	enum bk_status status;

	while (b->at.ledger < p->n &&
	    !holds_cursor(s, &p->items[b->at.ledger], at))
		b->at.ledger++;
	if (b->at.ledger == p->n &&
	    (p->n > 0 || !holds_cursor(s, &unwritten, at))) {
		b->at.ledger = 0;
		start_at_oldest(s, p, *at, b);
		return (BK_OK);
	}
	if ((status = count_preceding(s, p, b)) != BK_OK ||
	    at->kind != CURSOR_AFTER)
		return (status);
	if ((status = check_cursor(s, at)) != BK_ENOENTRY) {
		b->at.entry = at->index + 1;
		return (status);
	}
	bk_log(BK_LOG_ERROR,
	    "%s: cursor %s is at entry %lld, beyond the end of ledger %lld; "
	    "reading that ledger from its start",
	    s->source.name, s->o->cursor, (long long)at->index,
	    (long long)at->id);
	s->run->gap = true;
	/* The cursor points beyond the end of the ledger, so reset it now, even
	 * if the ledger is empty. Otherwise the ledger could grow past the old
	 * cursor, and the next run would skip entries. */
	reading_advance(&s->reading, position_before(s, p, b->at.ledger, 0));
	return (BK_OK);
}

/* Returns whether the command-line options, instead of the cursor, select the
 * first entry. That is so if the cursor says that reading has not begun
 * (CURSOR_ORIGIN), and the named log has lost no ledgers since the cursor was
 * saved. */
static bool
is_intact_origin(const struct selection *s, const struct bk_log_ranges *p,
    const struct cursor *at)
{
	struct cursor oldest = position_before(s, p, 0, 0);

	return (at->kind == CURSOR_ORIGIN && at->index == oldest.index &&
	    (at->id == oldest.id || at->id == ANY_CHAIN));
}

enum bk_status
find_start(struct selection *s, struct bk_log_ranges *p,
    const struct cursor *at, int64_t last, struct start *b)
{
	bool resumes = at->kind != CURSOR_NONE && !is_intact_origin(s, p, at);
	struct cursor first;
	enum bk_status status;
	int64_t n;

	*b = (struct start){0};
	if ((status = before_check(s)) != BK_OK ||
	    (s->end != NULL && (status = before_find_end(s, p)) != BK_OK))
		return (status);
	if (!s->o->follow && s->end == NULL)
		bk_ranges_find_end(p, s->o->verify ? NULL : &s->last_end);
	if (resumes && s->resumed_at.kind == CURSOR_NONE)
		s->resumed_at = *at;
	if (resumes && at->kind != CURSOR_ORIGIN)
		s->window.since = INT64_MIN;
	if ((status = search_ledgers(s, p)) != BK_OK)
		return (status);
	if (resumes)
		return (start_at_cursor(s, p, at, b));
	if (last >= 0 || s->o->by_time || s->o->skip > 0 ||
	    s->o->has_position) {
		status = start_at_selection(s, p, last, b, &first);
		/* Save the starting position now, so that the next run
		 * continues from it even if this run prints nothing. */
		if (status == BK_OK && s->o->cursor != NULL)
			reading_save(&s->reading, first);
		return (status);
	}
	b->from = s->o->from;
	/* Save the starting position even though this run of bk-read may print
	 * nothing. The next run needs it to detect that the log was truncated
	 * in between. */
	if (s->o->cursor != NULL &&
	    (b->from > 0 || p->n == 0 ||
		(bk_ranges_count(p, 0, &n) == BK_OK && n == 0)))
		reading_advance(&s->reading, position_after(s, p, b->from));
	return (BK_OK);
}
