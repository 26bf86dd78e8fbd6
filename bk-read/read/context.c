/*
 * context.c - reads and prints the entries around the matches of a search.
 *
 * The search only notes where its matches are. A second walk then fetches them with their
 * neighbours, so it does not matter which entries and ledgers the search has skipped.
 */
#include "bk-read/read/context.h"

#include "base/log/log.h"
#include "bk-read/read/transfer.h"

#include <sys/param.h>

/* One read passes over up to this many unwanted entries, to save requests. */
#define GAP_MAX 1024

struct fetch {
	struct reading *r;
	/* This walk borrows the log and the open ledger of r->walk. */
	struct bk_walk walk;
	/* True if only the entries that the filter has noted are wanted. */
	bool has_gaps;
};

static enum offer
offer_entry(void *arg, const struct bk_read_entry *e)
{
	struct fetch *f = arg;
	struct reading *r = f->r;
	struct context *c = &r->context;
	bool continues_group = c->has_group &&
	    c->group_position == c->due.position && c->group_end == e->entry_id;
	enum offer offer;

	if (f->has_gaps && f->walk.reader == r->walk.reader &&
	    !bk_runs_contain(&r->filter.noted, e->entry_id))
		return (OFFER_DROPPED);
	if (r->o->separates && !continues_group)
		filter_begin_group(&r->filter);
	offer = filter_offer_context(&r->filter, e);
	c->has_group = true;
	c->group_position = c->due.position;
	c->group_end = e->entry_id + (offer != OFFER_REFUSED);
	return (offer);
}

static enum bk_status
read_run(void *arg, int64_t last, struct bk_read_options *options)
{
	struct fetch *f = arg;

	return (transfer_run(&(struct transfer){f->r, &f->walk, offer_entry, f},
	    last, options));
}

static bool
retry(void *arg, enum bk_status status)
{
	return (reading_retry(((struct fetch *)arg)->r, status));
}

static void
report_missing(void *arg, int64_t last)
{
	struct fetch *f = arg;

	(void)last;
	if (reading_match_is_deleted(f->r))
		return;
	bk_log(BK_LOG_ERROR,
	    "%s: entries of ledger %lld near a match were deleted or lost",
	    f->r->source->name, (long long)f->walk.ledger_id);
	f->r->run->gap = true;
}

static void
close_ledger(struct fetch *f)
{
	if (f->walk.reader != f->r->walk.reader)
		bk_walk_close_ledger(&f->walk);
	f->walk.reader = NULL;
}

/* Opens the ledger at `position`, and sets *size to the number of its entries. Returns
 * BK_ENOLEDGER if it was deleted, and BK_ENOENTRY if it does not exist yet. */
static enum bk_status
open_ledger(struct fetch *f, uint64_t position, int64_t *size)
{
	const struct bk_walk *search = &f->r->walk;
	struct bk_named_log_ledger ledger;
	enum bk_status status = BK_OK;
	int64_t last = -1;

	close_ledger(f);
	f->walk.next = 0;
	if (position == f->r->context.position) {
		f->walk.reader = search->reader;
		f->walk.ledger_id = search->ledger_id;
		f->walk.next = search->next;
	} else if ((status = bk_walk_ledger_at(&f->walk, position, &ledger)) ==
	    BK_OK) {
		status = ledger.position == position ?
		    bk_walk_open_ledger(&f->walk, ledger.ledger_id) :
		    BK_ENOLEDGER;
	}
	if (status == BK_OK)
		status = bk_walk_last(&f->walk, &last);
	/* The search may have read beyond the LAC that its reader knows. */
	*size = MAX(last + 1, f->walk.next);
	return (status);
}

/* Retention leaves no gap in the context, because the log then begins later. */
static bool
is_retained(const struct bk_walk *w, uint64_t position)
{
	return (w->chain == NULL ||
	    position >= bk_named_log_reader_chain(w->chain)->first);
}

/* Makes the span relative to the ledger in which it begins. */
static enum bk_status
find_first_ledger(struct fetch *f, struct context_span *s)
{
	while (s->first < 0 && s->position > f->r->context.next_position &&
	    is_retained(&f->walk, s->position - 1)) {
		int64_t size;
		enum bk_status status = open_ledger(f, --s->position, &size);

		if (status != BK_OK && status != BK_ENOLEDGER)
			return (status);
		s->first += size;
		s->end += size;
	}
	s->first = MAX(s->first, 0);
	return (BK_OK);
}

/* Moves the end of the group to the start of the ledger at `position`, if the log is
 * known to have no entry in between. */
static void
extend_group(struct fetch *f, uint64_t position)
{
	struct context *c = &f->r->context;
	int64_t size;

	while (c->has_group && c->group_position < position &&
	    open_ledger(f, c->group_position, &size) == BK_OK &&
	    size <= c->group_end) {
		c->group_position++;
		c->group_end = 0;
	}
}

/* Prints the due entries of the open ledger, except those that were printed before. */
static enum bk_status
print_ledger(struct fetch *f, int64_t size)
{
	struct context *c = &f->r->context;

	if (c->due.position < c->next_position)
		return (BK_OK);
	if (c->due.position > c->next_position)
		c->next_entry = 0;
	f->walk.next = MAX(c->due.first, c->next_entry);
	c->next_position = c->due.position;
	c->next_entry = MAX(f->walk.next, MIN(c->due.end, size));
	return (bk_walk_read_to(&f->walk, c->next_entry - 1));
}

/* Prints the due entries as far as they exist. */
static enum bk_status
print_due(struct fetch *f)
{
	struct context_span *s = &f->r->context.due;
	enum bk_status status = find_first_ledger(f, s);
	int64_t size;

	while (status == BK_OK && s->first < s->end && !f->r->run->stop) {
		if (f->r->o->separates && s->first == 0)
			extend_group(f, s->position);
		if ((status = open_ledger(f, s->position, &size)) ==
		    BK_ENOENTRY)
			return (BK_OK);
		if (status == BK_OK)
			status = print_ledger(f, size);
		if (status == BK_ENOLEDGER) {
			if (!f->walk.expired &&
			    is_retained(&f->walk, s->position))
				report_missing(f, -1);
			status = BK_OK;
		} else if (status != BK_OK ||
		    (s->position >= f->r->context.position &&
			!bk_reader_closed(f->walk.reader))) {
			s->first = size;
			break;
		}
		*s = (struct context_span){s->position + 1, 0, s->end - size};
	}
	return (status);
}

static enum bk_status
print_noted(struct fetch *f)
{
	const struct bk_runs *noted = &f->r->filter.noted;
	struct context *c = &f->r->context;
	enum bk_status status = print_due(f);

	f->has_gaps = true;
	for (size_t i = 0; status == BK_OK && i < noted->set.n; i++) {
		int64_t first = bk_runs_at(noted, i).first;

		while (i + 1 < noted->set.n &&
		    bk_runs_at(noted, i + 1).first -
			    bk_runs_at(noted, i).last <=
			GAP_MAX)
			i++;
		c->due = (struct context_span){c->position, first,
		    bk_runs_at(noted, i).last + 1};
		status = print_due(f);
	}
	return (status);
}

void
context_enter_ledger(struct reading *r, uint64_t position)
{
	int64_t id = r->walk.chain != NULL ?
	    bk_named_log_reader_chain(r->walk.chain)->id :
	    0;

	/* With -F, a new log may have taken the name. */
	if (id != r->context.chain_id || position < r->context.position)
		r->context = (struct context){.chain_id = id};
	r->context.position = position;
}

/* Returns whether entries that are due as context may yet be found. */
static bool
expects_context(const struct fetch *f)
{
	const struct context_span *due = &f->r->context.due;

	return (due->first < due->end &&
	    (f->r->o->follow ||
		(f->walk.reader != NULL &&
		    bk_reader_is_partial(f->walk.reader))));
}

enum bk_status
context_print(struct reading *r)
{
	static const struct bk_walk_ops ops = {.retry = retry,
	    .read = read_run,
	    .lost = report_missing};
	struct context *c = &r->context;
	struct fetch f = {.r = r, .walk = r->walk};

	f.walk.ops = &ops;
	f.walk.arg = &f;
	f.walk.ahead = NULL;
	f.walk.kept = NULL;
	if ((c->failure = print_noted(&f)) != BK_OK) {
		/* The error message names this entry. */
		r->walk.ledger_id = f.walk.ledger_id;
		r->walk.next = f.walk.next;
	} else if (r->run->left == 0 && !expects_context(&f)) {
		run_stop(r->run);
	}
	close_ledger(&f);
	bk_runs_fini(&r->filter.noted);
	return (c->failure);
}
