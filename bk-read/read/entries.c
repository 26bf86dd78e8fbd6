/* entries.c - reads the entries of one ledger and reports the lost ones. */
#include "bk-read/read/entries.h"

#include "base/log/log.h"
#include "bk-read/read/transfer.h"
#include "bk-read/read/verify.h"
#include "client/core/lost.h"

#include <inttypes.h>
#include <sys/param.h>
#include <sysexits.h>

/* Advances the read position past an entry that was reported as lost. */
static void
advance(struct reading *r, int64_t entry)
{
	r->walk.next = entry + 1;
	r->caught_up = false;
	reading_advance(r,
	    (struct cursor){CURSOR_AFTER, .id = r->walk.ledger_id,
		.index = entry});
}

static enum offer
offer_entry(void *filter, const struct bk_read_entry *e)
{
	return (filter_offer(filter, e));
}

static void
announce_read(void *arg, bool begins)
{
	struct reading *r = arg;

	transfer_announce(r, &r->walk, begins);
}

/* The matches before an error are printed too. */
static enum bk_status
search_with_context(struct transfer *t, int64_t last,
    struct bk_read_options *options)
{
	struct reading *r = t->r;
	enum bk_status status;

	if (r->context.failure != BK_OK)
		return (r->context.failure);
	status =
	    transfer_run(t, MIN(last, r->walk.next + CONTEXT_STEP), options);
	if ((status == BK_OK || r->filter.noted.set.n > 0) &&
	    context_print(r) != BK_OK)
		return (r->context.failure);
	return (status);
}

/* Prints or verifies the entries from r->walk.next to `last`. */
static enum bk_status
read_run(void *arg, int64_t last, struct bk_read_options *options)
{
	struct reading *r = arg;
	struct transfer t = {r, &r->walk, offer_entry, &r->filter};

	if (r->o->verify) {
		if (verify_entries(r, r->walk.next, last) != EX_OK)
			r->run->gap = true;
		r->walk.next = last + 1;
		return (BK_OK);
	}
	options->sieve = r->run->sieve;
	options->total = filter_total(&r->filter);
	if (r->o->context > 0)
		return (search_with_context(&t, last, options));
	return (transfer_run(&t, last, options));
}

/* Reports and skips entries that were given up as lost. */
static void
skip_lost(void *arg, int64_t last)
{
	struct reading *r = arg;

	bk_log(BK_LOG_ERROR,
	    "%s: ledger %lld entries %lld-%lld were given up as lost; "
	    "skipping them",
	    r->source->name, (long long)r->walk.ledger_id,
	    (long long)r->walk.next, (long long)last);
	r->run->gap = true;
	advance(r, last);
}

static bool
retry(void *arg, enum bk_status status)
{
	struct reading *r = arg;

	return (r->context.failure == BK_OK && reading_retry(r, status));
}

static enum bk_status
await_news(void *arg)
{
	struct reading *r = arg;

	r->caught_up = true;
	return (reading_wait_in_window(r));
}

static void
on_truncated(void *arg)
{
	report_gap(arg, -1);
}

static const struct bk_walk_ops reading_ops = {
    .retry = retry,
    .read = read_run,
    .done = reading_done,
    .wait = await_news,
    .lost = skip_lost,
    .truncated = on_truncated,
    .probing = announce_read,
};

enum bk_status
read_ledger(struct reading *r, int64_t limit)
{
	enum bk_status status = bk_walk_read(&r->walk, limit);

	if (status != BK_OK || !bk_walk_expects_more(&r->walk, limit))
		return (status);
	report_restored_end(r);
	r->following = true;
	return (bk_walk_follow(&r->walk, limit));
}

void
report_lost_end(struct reading *r)
{
	if (!bk_walk_end_is_lost(&r->walk) || r->walk.next > LOST_END_ENTRY)
		return;
	bk_log(BK_LOG_ERROR,
	    "%s: ledger %lld: any entries from %lld on were given up as lost; "
	    "skipping them",
	    r->source->name, (long long)r->walk.ledger_id,
	    (long long)bk_reader_lac(r->walk.reader) + 1);
	r->run->gap = true;
	advance(r, LOST_END_ENTRY);
}

void
report_restored_end(struct reading *r)
{
	if (r->o->unconfirmed || r->walk.found_end ||
	    !bk_is_restored_open(bk_reader_meta(r->walk.reader)))
		return;
	/*
	 * Report nothing if no entry follows the last confirmed one. With -f or
	 * -F, skip this check and do not count entries as missing, because they
	 * are printed once the ledger is closed.
	 */
	if (!r->o->follow) {
		if (bk_walk_probe(&r->walk,
			bk_reader_lac(r->walk.reader) + 1) == BK_ENOENTRY)
			return;
		r->run->gap = true;
	}
	bk_log(BK_LOG_ERROR,
	    "%s: ledger %lld was restored from a backup while open and "
	    "may have more entries; run 'bk-ledger close %s' to find its "
	    "end, then read again",
	    r->source->name, (long long)r->walk.ledger_id, r->source->name);
}

void
reading_init_walk(struct reading *r)
{
	const struct options *o = r->o;

	if (r->walk.chain != NULL || r->walk.ahead != NULL)
		return;
	r->context = (struct context){0};
	r->walk = (struct bk_walk){
	    .client = &r->s->client,
	    .ops = &reading_ops,
	    .arg = r,
	    .password = o->has_password ? &o->password : NULL,
	    .keyring = o->keyring,
	    .bookie = o->bookie,
	    .unconfirmed = o->unconfirmed,
	    .reads_tail = !o->verify,
	    /* --verify can compare encrypted replicas. */
	    .ciphertext = o->verify,
	    .stop = &r->run->stop,
	};
	if (o->follow)
		r->walk.follow =
		    o->follow_name ? BK_FOLLOW_NAME : BK_FOLLOW_WRITER;
	if (!options_parse_source(r->source->name, &r->walk.ledger_id))
		r->walk.name = r->source->log = r->source->name;
}

void
report_gap(struct reading *r, int64_t lac)
{
	if (reading_match_is_deleted(r))
		return;
	reading_drain(r);
	r->run->gap = true;
	if (lac >= r->walk.next)
		bk_log(BK_LOG_ERROR,
		    "%s: skipped %" PRId64 " entries because their ledger "
		    "was deleted by truncation",
		    r->source->name, lac - r->walk.next + 1);
	else
		bk_log(BK_LOG_ERROR,
		    "%s: skipped entries because their ledger was "
		    "deleted by truncation",
		    r->source->name);
}

void
reading_advance(struct reading *r, struct cursor cursor)
{
	filter_advance(&r->filter, cursor, false);
}

void
reading_save(struct reading *r, struct cursor cursor)
{
	filter_advance(&r->filter, cursor, true);
}

void
reading_drain(struct reading *r)
{
	filter_drain(&r->filter);
}
