/*
 * named_log_retention.c - finds the ledgers of a named log that its retention
 * policy no longer keeps.
 *
 * The count limit counts backwards from the newest ledger, and does not count a
 * ledger that only continues its predecessor, for example after an automatic
 * rollover (see BK_RUN_KEY). The age limit scans from the oldest ledger: a
 * ledger has expired if it was closed or its successor was created before the
 * cutoff, because all of its entries are then older. The size limit adds up ledgers
 * from the newest until they reach the limit, and skips those that the log's stored total
 * covers. The ledgers' metadata is read in batches that grow as a scan goes on.
 *
 * The store and the writer both date a ledger's start and its end, and the more
 * recent date counts. An event that looks older than an earlier event is misdated.
 * It expires nothing unless the writer's date or the clock's history restores the
 * order. If that would keep a closed ledger forever, its end gets the present date.
 *
 * Ages are measured as age_clock.h describes. Reading the store's clock requires a
 * write, so the scan uses this host's clock until it finds a ledger to drop, and
 * then starts again with the store's clock.
 */
#include "base/saturate.h"
#include "client/ledger/possible_size.h"
#include "client/name/named_log.h"

#include "base/log/log.h"
#include "client/clock/age_clock.h"
#include "client/core/lost.h"
#include "client/ledger/ledger_times.h"
#include "client/ledger/parked.h"
#include "client/name/retention/log_total.h"
#include "meta/ledger/closing_time.h"
#include "meta/ledger/tree.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define BATCH_MAX 256

/* The part of a ledger's metadata that is needed to apply the retention
 * policy. */
struct summary {
	int64_t ledger_id;
	/* The result of reading the metadata: BK_ENOLEDGER if the ledger was
	 * deleted manually. After any error, the fields below are 0. */
	enum bk_status status;
	int64_t length;
	bool is_final; /* true if the length cannot change */
	/* true if the stated size is impossible; `length` is then 0 */
	bool has_false_size;
	/* The count limit counts a ledger and its continuations (ledgers added
	 * by automatic rollover, for example) as one group. If this ledger is a
	 * continuation, the field is the position in the log at which its group
	 * starts, from the metadata key BK_RUN_KEY. Otherwise it is -1. */
	int64_t run_position;
	/* true if the ledger holds a later part of a byte stream
	 * (BK_STREAM_KEY) */
	bool in_stream;
	/* when the metadata store created the ledger's node */
	int64_t created_ms;
	/* the store's date of the closing, or 0 if the ledger is open */
	int64_t closed_ms;
	/* the writer's times of the creation and of the newest entry, or -1 */
	int64_t writer_ms, newest_ms;
	bool is_copied; /* see BK_COPIED_KEY */
};

struct scan {
	const struct bk_tree *tree;
	bool embedded;
	int64_t delay_ms, overdue_ms; /* see struct bk_expiry */
	/* The range of the future dates that the clock's history lacks, or zeros. */
	int64_t unknown_from_ms, unknown_to_ms;
	/* The oldest ledger if no event can ever make it expire, or else -1. */
	int64_t undated_id;
	struct bk_retention limits;
	struct bk_named_log_reader *reader;
	struct bk_chain chain; /* the log's metadata when the scan began */
	uint64_t keep; /* position of the oldest ledger to keep, so far */
	bool reaches_last, met_damage; /* see struct bk_expiry */

	/* The ledgers' metadata is read in batches. The current batch covers
	 * `batch_len` ledgers, starting at the log position `batch_first`. */
	uint64_t batch_first;
	size_t batch_len;
	size_t next_len; /* most ledgers to read in the next batch */
	struct summary batch[BATCH_MAX];
};

/* The functions below read the metadata of several ledgers (a batch) in
 * parallel. */

static void
summarize(const struct bk_retention *limits, struct summary *s,
    const struct bk_ledger_meta *m, const struct bk_node_stat *stat)
{
	int64_t created_ms = stat->created_ms;
	struct bk_parked end;

	s->run_position = bk_ledger_meta_number(m, BK_RUN_KEY);
	s->in_stream = bk_ledger_meta_custom(m, BK_STREAM_KEY) != NULL;
	if (!bk_parked_get(m, &end))
		end = (struct bk_parked){.last_entry = m->last_entry,
		    .length = m->length};
	s->has_false_size =
	    !bk_size_is_possible(end.last_entry + 1, end.length);
	s->length = s->has_false_size ? 0 : end.length;
	if (m->state != BK_LEDGER_CLOSED && s->run_position >= 0 &&
	    s->ledger_id == limits->open_id)
		s->length = limits->open_bytes;
	s->is_final = m->state == BK_LEDGER_CLOSED && !s->has_false_size &&
	    (!bk_lost_length_is_unknown(m) ||
		bk_ledger_meta_custom(m, BK_LOST_END_KEY) != NULL);
	s->created_ms = created_ms;
	if (m->state == BK_LEDGER_CLOSED)
		s->closed_ms = bk_closing_time(m, stat);
	s->writer_ms = m->has_ctime ? MAX(m->ctime_ms, -1) : -1;
	s->newest_ms = bk_ledger_stored_ms(m);
	s->is_copied = bk_ledger_meta_custom(m, BK_COPIED_KEY) != NULL;
}

static enum bk_status
read_summary(void *arg, size_t i)
{
	struct scan *scan = arg;
	struct summary *s = &scan->batch[i];
	struct bk_node_stat stat;
	struct bk_ledger_meta m;

	assert(i < scan->batch_len && scan->batch_len <= BATCH_MAX);
	s->status =
	    bk_ledger_stat(scan->tree, s->ledger_id, BK_NO_WATCH, &m, &stat);
	if (s->status == BK_OK)
		summarize(&scan->limits, s, &m, &stat);
	bk_ledger_meta_fini(&m);
	return (BK_OK);
}

/* Read a batch that starts at `position` and extends towards newer ledgers or
 * towards older ones. Return BK_ENOENTRY if the log no longer lists one. */
static enum bk_status
read_batch(struct scan *scan, uint64_t position, bool forward)
{
	struct bk_named_log_ledger ledger;
	enum bk_status status;

	assert((forward || position >= scan->keep) &&
	    position < scan->chain.count);
	scan->batch_len = (size_t)MIN(scan->next_len,
	    forward ? scan->chain.count - position : position - scan->keep + 1);
	scan->batch_first = forward ? position : position + 1 - scan->batch_len;
	scan->next_len = MIN(scan->next_len * 2, BATCH_MAX);
	for (size_t i = 0; i < scan->batch_len; i++) {
		position = scan->batch_first + i;
		status =
		    bk_named_log_reader_at(scan->reader, position, &ledger);
		if (status != BK_OK || ledger.position != position)
			return (status != BK_OK ? status : BK_ENOENTRY);
		scan->batch[i] =
		    (struct summary){.ledger_id = ledger.ledger_id};
	}
	return (bk_fiber_each(scan->tree->meta->env, scan->batch_len, BATCH_MAX,
	    read_summary, scan));
}

/* Get the summary of the ledger at `position`. A ledger that is missing or has
 * corrupt metadata is no error, so that later ledgers can still expire. */
static enum bk_status
examine(struct scan *scan, uint64_t position, bool forward, struct summary *s)
{
	enum bk_status status;

	if ((position < scan->batch_first ||
		position >= scan->batch_first + scan->batch_len) &&
	    (status = read_batch(scan, position, forward)) != BK_OK)
		return (status);
	assert(position - scan->batch_first < scan->batch_len);
	*s = scan->batch[position - scan->batch_first];
	scan->met_damage |= s->status == BK_EBADMETA || s->has_false_size;
	return (s->status == BK_ENOLEDGER || s->status == BK_EBADMETA ?
		BK_OK :
		s->status);
}

/* The functions below apply the retention limits on count, age and size, one
 * after the other. Each can only advance scan->keep. */

/* A series of ledgers that continue each other (see BK_RUN_KEY) counts as one,
 * so skip back to the first ledger of the series. A ledger whose metadata is
 * unreadable is not counted, because it may belong to such a series. */
static enum bk_status
apply_count(struct scan *scan)
{
	uint64_t position = scan->chain.count;
	enum bk_status status;
	struct summary s;
	int64_t runs = 0;

	if (scan->limits.count <= 0 ||
	    position - scan->keep <= (uint64_t)scan->limits.count)
		return (BK_OK);
	scan->next_len = (size_t)MIN(scan->limits.count, BATCH_MAX);
	while (position > scan->keep) {
		if ((status = examine(scan, --position, false, &s)) != BK_OK)
			return (status);
		if (s.status != BK_OK)
			continue;
		if (s.run_position >= 0 &&
		    (uint64_t)s.run_position < position) {
			position = (uint64_t)s.run_position;
			scan->next_len = 1;
		}
		if (++runs == scan->limits.count)
			scan->keep = MAX(scan->keep, position);
	}
	return (BK_OK);
}

/* Return when a ledger was started, and thus when the previous ledger ended. The
 * node of a copied ledger only shows when the copy was made. */
static int64_t
begun_ms(const struct summary *s, const struct bk_age_clock *clock)
{
	if (s->is_copied && s->writer_ms >= 0)
		return (MIN(s->writer_ms, s->created_ms));
	return (bk_age_clock_date(clock, s->created_ms, s->writer_ms));
}

/* The start or the end of a ledger. */
struct event {
	int64_t date_ms;
	struct bk_age age;
	int64_t store_ms; /* the store's own date of the event, or 0 */
};

/* Find the age of a date, and note the date if it has none. */
static struct event
date_event(struct scan *scan, const struct bk_age_clock *clock, int64_t date_ms)
{
	struct event e = {date_ms, bk_age_clock_age(clock, date_ms), 0};

	/* A slow clock on this machine makes ordinary dates look like the future. */
	if (e.age.most_ms == BK_AGE_UNKNOWN &&
	    date_ms > clock->now_ms + clock->offset_ms + BK_CLOCK_MARGIN_MS) {
		if (scan->unknown_to_ms == 0 || date_ms < scan->unknown_from_ms)
			scan->unknown_from_ms = date_ms;
		scan->unknown_to_ms = MAX(scan->unknown_to_ms, date_ms);
	}
	return (e);
}

static struct event
date_start(struct scan *scan, const struct bk_age_clock *clock,
    const struct summary *s)
{
	struct event e = date_event(scan, clock, begun_ms(s, clock));

	/* A copy has its writer's date, however often the store's clock showed it. */
	if (s->is_copied && e.date_ms <= clock->store_ms)
		e.age.most_ms = e.age.least_ms;
	e.store_ms = s->is_copied ? 0 : s->created_ms;
	return (e);
}

static struct event
date_end(struct scan *scan, const struct bk_age_clock *clock,
    const struct summary *s)
{
	struct event e = date_event(scan, clock,
	    bk_age_clock_date(clock, s->closed_ms, s->newest_ms));

	e.store_ms = s->closed_ms;
	return (e);
}

/* Return whether `e` looks older than an event before it, so its date is wrong. If
 * that event has a future date, the clock has been set back, and the most recent time
 * at which it showed the date of `e` counts. */
static bool
is_misdated(const struct bk_age_clock *clock, struct event e,
    struct event before)
{
	int64_t age_ms =
	    before.date_ms > clock->store_ms ? e.age.least_ms : e.age.most_ms;

	return (e.date_ms < before.date_ms &&
	    (age_ms > before.age.most_ms ||
		before.age.most_ms == BK_AGE_UNKNOWN));
}

/* Return whether the store's clock was seen to show the date of `e` after `before`. */
static bool
was_shown_after(const struct bk_age_clock *clock, struct event e,
    struct event before)
{
	const struct bk_timeline *t = &clock->timeline;

	if (e.store_ms == 0 || before.age.most_ms == BK_AGE_UNKNOWN)
		return (false);
	for (const struct bk_span *s = t->spans; s < t->spans + t->n; s++)
		if (s->kind == BK_SPAN_STORE && s->from_ms <= e.store_ms &&
		    e.store_ms <= s->to_ms &&
		    clock->store_ms - t->offset_ms -
			    (e.store_ms - s->offset_ms) <=
			before.age.most_ms + BK_CLOCK_MARGIN_MS)
			return (true);
	/* The time since the last jump is not among the spans. */
	return (t->n > 0 && t->from_ms <= e.store_ms &&
	    clock->store_ms - e.store_ms <= before.age.most_ms);
}

/* Return whether `e` can follow `before`. If only its writer's date can, use that.
 * The two events may have been dated by different clocks, and an event that stayed
 * misdated would keep an idle log from ever expiring. */
static bool
put_in_order(const struct bk_age_clock *clock, struct event *e,
    int64_t writer_ms, struct event before)
{
	int64_t least_ms = e->age.least_ms;

	if (!is_misdated(clock, *e, before))
		return (true);
	if (writer_ms < before.date_ms || writer_ms > clock->store_ms)
		return (was_shown_after(clock, *e, before));
	e->date_ms = writer_ms;
	e->age = bk_age_clock_age(clock, writer_ms);
	e->age.least_ms = MIN(e->age.least_ms, least_ms);
	return (true);
}

/* Return whether the writer closed the ledger itself, and only its date of the start
 * contradicts the store's dates. The end is then valid although it precedes that date. */
static bool
is_start_postdated(const struct summary *s)
{
	return (s->created_ms <= s->newest_ms && s->newest_ms <= s->closed_ms &&
	    s->closed_ms < s->writer_ms);
}

/* Return whether the start of a closed ledger may be dated correctly, and its end by a
 * clock that was set back. The later ledgers may then be misdated too. */
static bool
may_span_reset(const struct bk_age_clock *clock, struct event begun,
    struct event closed)
{
	/* A date that was found in the future may be as old as the epoch. */
	bool was_found = begun.age.most_ms >= begun.date_ms;

	return (was_found && closed.store_ms != 0 &&
	    closed.date_ms < begun.date_ms && begun.date_ms <= clock->store_ms);
}

/* Return whether a closed ledger appears to have ended within the limit. The store's
 * date is the second choice, because a repair by another program renews it. */
static bool
has_recent_end(const struct scan *scan, const struct bk_age_clock *clock,
    const struct summary *s)
{
	int64_t date_ms = s->newest_ms >= 0 ? s->newest_ms : s->closed_ms;

	return (
	    bk_age_clock_age(clock, date_ms).most_ms <= scan->limits.age_ms);
}

/* Return whether the entries before `e` have expired. If they have not, although
 * their date says so, note by how much. */
static bool
check_expiry(struct scan *scan, const struct bk_age_clock *clock,
    struct event e)
{
	if (e.age.least_ms > scan->limits.age_ms) {
		scan->overdue_ms = 0;
		return (true);
	}
	if (clock->now_ms - e.date_ms > scan->limits.age_ms)
		scan->overdue_ms = MAX(scan->overdue_ms,
		    clock->now_ms - e.date_ms - scan->limits.age_ms);
	return (false);
}

/*
 * Advance *keep to the newest ledger whose start is older than the limit; all
 * entries of the earlier ledgers are older still. Advance it further if the end of
 * a ledger is that old too. The search continues past a ledger whose age is
 * uncertain. In a trial, `keep` is not the scan's own position, and the first
 * expired ledger ends the search.
 */
static enum bk_status
scan_ages(struct scan *scan, const struct bk_age_clock *clock, uint64_t *keep)
{
	struct event latest = {0}, begun, closed;
	bool follows_recent_end = false;
	enum bk_status status;
	struct summary s;

	scan->next_len = 2;
	scan->overdue_ms = scan->unknown_to_ms = 0;
	scan->undated_id = -1;
	for (uint64_t at = *keep; at < scan->chain.count; at++) {
		bool is_last = at + 1 == scan->chain.count;
		bool began_long_ago, has_end, is_recent;

		if ((status = examine(scan, at, true, &s)) != BK_OK)
			return (status);
		if (s.status != BK_OK)
			continue;
		begun = date_start(scan, clock, &s);
		closed = date_end(scan, clock, &s);
		if (bk_age_clock_is_recent(clock, s.writer_ms,
			scan->limits.age_ms)) {
			scan->undated_id = -1;
			break;
		}
		/* The history may show an earlier reset to the same date. */
		if ((follows_recent_end && is_misdated(clock, begun, latest)) ||
		    !put_in_order(clock, &begun, s.writer_ms, latest))
			continue;
		follows_recent_end = has_recent_end(scan, clock, &s);
		began_long_ago = begun.age.least_ms > scan->limits.age_ms;
		if (began_long_ago)
			latest = begun;
		if (at > *keep && check_expiry(scan, clock, begun))
			*keep = at;
		is_recent = bk_age_clock_is_recent(clock, s.newest_ms,
				scan->limits.age_ms) ||
		    begun.age.most_ms <= scan->limits.age_ms ||
		    (!began_long_ago && may_span_reset(clock, begun, closed));
		has_end = s.closed_ms != 0 &&
		    (put_in_order(clock, &closed, s.newest_ms, begun) ||
			(began_long_ago && is_start_postdated(&s)));
		scan->undated_id = -1;
		if (began_long_ago && s.closed_ms != 0 && !has_end &&
		    !is_last && !is_recent)
			scan->undated_id = s.ledger_id;
		/* An end dated before the start counts only after the start has expired. */
		if (has_end &&
		    (began_long_ago || closed.date_ms >= begun.date_ms) &&
		    (!is_last || s.length > 0 || s.has_false_size) &&
		    check_expiry(scan, clock, closed) && !is_recent)
			*keep = is_last ? at : at + 1;
		if (is_recent || (keep != &scan->keep && *keep > scan->keep))
			break;
	}
	return (BK_OK);
}

static void
add_unknown_dates(void *arg, struct bk_timeline *t, int64_t now_ms)
{
	const struct scan *scan = arg;

	if (scan->unknown_to_ms > now_ms)
		bk_timeline_add_found(t, now_ms,
		    MAX(scan->unknown_from_ms, now_ms), scan->unknown_to_ms);
}

static enum bk_status
read_clock(struct scan *scan, enum bk_clock_access access,
    struct bk_age_clock *clock)
{
	enum bk_status status =
	    bk_age_clock_read(scan->tree, scan->embedded, access, clock);

	if (status == BK_OK)
		scan->delay_ms =
		    bk_age_clock_jumped(clock, scan->limits.age_ms);
	return (status);
}

/* Give the end of a closed ledger the present date, by storing its metadata unchanged.
 * After a failure, the next scan tries again. */
static enum bk_status
renew_end(const struct bk_tree *tree, int64_t id)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node = {0};
	enum bk_status status = BK_ENOLEDGER;

	if (bk_ledger_path(tree, id, path) == 0 &&
	    (status = bk_node_get(tree->meta, path, BK_NO_WATCH, &node)) ==
		BK_OK)
		status = bk_node_set(tree->meta, path, node.data,
		    node.stat.version, NULL);
	if (status == BK_OK)
		bk_log(BK_LOG_INFO,
		    "ledger %" PRId64
		    ": a wrong clock dated its closing before its start; its age counts from now",
		    id);
	bk_node_fini(&node);
	return (status == BK_ECANCELED ? status : BK_OK);
}

/* Watch the clock even if nothing can expire yet, to notice its later jumps. */
static enum bk_status
apply_age(struct scan *scan, bool dry_run)
{
	uint64_t trial = scan->keep;
	struct bk_age_clock clock;
	enum bk_status status;

	if (scan->limits.age_ms == 0)
		return (BK_OK);
	status = read_clock(scan, dry_run ? BK_CLOCK_ESTIMATE : BK_CLOCK_WATCH,
	    &clock);
	if (status != BK_OK)
		return (status);
	status = scan_ages(scan, &clock, dry_run ? &scan->keep : &trial);
	/* Dates without an age count from now. If this fails, the next scan retries. */
	if (status == BK_OK && !dry_run && trial <= scan->keep &&
	    scan->unknown_to_ms != 0 &&
	    bk_age_clock_amend(scan->tree, scan->embedded, add_unknown_dates,
		scan) == BK_ECANCELED)
		return (BK_ECANCELED);
	if (status != BK_OK || dry_run ||
	    (trial <= scan->keep && scan->undated_id == -1))
		return (status);
	if ((status = read_clock(scan, BK_CLOCK_CONFIRM, &clock)) == BK_OK &&
	    (status = scan_ages(scan, &clock, &scan->keep)) == BK_OK &&
	    scan->undated_id != -1)
		status = renew_end(scan->tree, scan->undated_id);
	return (status);
}

/* Remove from the stored total `t` the ledgers that have expired, and the oldest ones without
 * which it still has `needed` bytes. Return BK_ENOLEDGER if the total is out of date. */
static enum bk_status
shorten_total(struct scan *scan, struct bk_chain_total *t, int64_t needed)
{
	enum bk_status status;
	struct summary s;

	if (t->from < scan->chain.first || t->from >= t->to)
		return (BK_ENOLEDGER);
	scan->next_len = 2;
	for (; t->from < scan->keep || t->bytes >= needed; t->from++) {
		if ((status = examine(scan, t->from, true, &s)) != BK_OK)
			return (status);
		if (!s.is_final || s.length > t->bytes ||
		    (t->from + 1 == t->to && s.length != t->bytes))
			return (BK_ENOLEDGER);
		if (t->from >= scan->keep && t->bytes - s.length < needed)
			break;
		t->bytes -= s.length;
	}
	/* A total that reaches the oldest ledger deletes nothing. */
	if (t->from == scan->keep)
		return (BK_OK);
	return (bk_log_total_check(scan->tree, scan->reader, *t));
}

/* Measure the ledger before the position `end`, or several if the stored total ends there.
 * A ledger of unknown length counts as empty, which can only keep more ledgers. */
static enum bk_status
measure_before(struct scan *scan, uint64_t end, int64_t needed,
    struct bk_chain_total *part, bool *is_final)
{
	enum bk_status status;
	struct summary s;

	*part = scan->chain.total;
	*is_final = true;
	if (end == part->to &&
	    (status = shorten_total(scan, part, needed)) != BK_ENOLEDGER)
		return (status);
	if (end > part->to)
		scan->next_len = (size_t)MIN(scan->next_len, end - part->to);
	if ((status = examine(scan, end - 1, false, &s)) != BK_OK)
		return (status);
	*part = (struct bk_chain_total){end - 1, end, s.length};
	*is_final = s.is_final;
	return (BK_OK);
}

/* The longest series of kept ledgers with final lengths becomes the stored total. */
static enum bk_status
apply_size(struct scan *scan, bool dry_run)
{
	struct bk_chain_total part, series = {0}, longest = {0};
	int64_t needed = scan->limits.bytes;
	enum bk_status status;
	bool is_final;

	if (needed == 0)
		return (BK_OK);
	scan->next_len = 2;
	for (uint64_t end = scan->chain.count; end > scan->keep;
	     end = part.from) {
		status = measure_before(scan, end, needed, &part, &is_final);
		if (status != BK_OK)
			return (status);
		if ((needed -= part.bytes) <= 0)
			scan->keep = part.from;
		if (!is_final)
			continue;
		if (series.from != end)
			series = (struct bk_chain_total){.to = end};
		series.from = part.from;
		bk_add_saturated(&series.bytes, part.bytes);
		if (series.to - series.from > longest.to - longest.from)
			longest = series;
	}
	if (!dry_run)
		bk_log_total_save(scan->tree, &scan->chain, longest);
	return (bk_fiber_check(scan->tree->meta->env));
}

/* A byte stream is useless without its start. If the oldest ledger to keep is
 * in the middle of a stream, also keep the earlier ledgers of that stream. */
static enum bk_status
keep_stream(struct scan *scan)
{
	enum bk_status status;
	struct summary s;

	scan->reaches_last = scan->keep + 1 == scan->chain.count;
	if (scan->keep == scan->chain.first)
		return (BK_OK);
	status = examine(scan, scan->keep, false, &s);
	if (status == BK_OK && s.in_stream && s.run_position >= 0)
		scan->keep = MAX(scan->chain.first,
		    MIN(scan->keep, (uint64_t)s.run_position));
	return (status);
}

static enum bk_status
apply_limits(struct scan *scan, bool dry_run)
{
	enum bk_status status = BK_OK;

	scan->keep = scan->chain.first;
	scan->reaches_last = scan->keep + 1 == scan->chain.count;
	if (scan->chain.count - scan->chain.first <= 1)
		status = apply_age(scan, dry_run);
	else if ((status = apply_count(scan)) == BK_OK &&
	    (status = apply_age(scan, dry_run)) == BK_OK &&
	    (status = apply_size(scan, dry_run)) == BK_OK)
		status = keep_stream(scan);
	/* If a ledger disappears because another process is truncating the log,
	 * report no ledger as expired. A later scan will find any that remain. */
	if (status != BK_OK)
		scan->keep = scan->chain.first;
	return (status == BK_ENOENTRY ? BK_OK : status);
}

enum bk_status
bk_named_log_find_expired(struct bk_client *c, const char *name,
    const struct bk_retention *limits, bool dry_run, struct bk_expiry *expiry)
{
	struct scan *scan = calloc(1, sizeof(*scan));
	const struct bk_chain *chain;
	enum bk_status status;

	*expiry = (struct bk_expiry){0};
	if (scan == NULL)
		return (BK_ENOMEM);
	scan->tree = c->tree;
	scan->embedded = c->embedded;
	if ((status = bk_named_log_reader_open(c, name, &scan->reader)) ==
	    BK_OK) {
		chain = bk_named_log_reader_chain(scan->reader);
		scan->chain = *chain;
		scan->limits = limits != NULL ?
		    *limits :
		    (struct bk_retention){.age_ms = chain->keep_age_ms,
			.bytes = chain->keep_bytes,
			.count = chain->keep_count};
		status = apply_limits(scan, dry_run);
		expiry->position = scan->keep;
		expiry->chain_id = scan->chain.id;
		expiry->count = scan->chain.count;
		expiry->age_ms = scan->limits.age_ms;
		expiry->delay_ms = scan->delay_ms;
		expiry->overdue_ms = scan->overdue_ms;
		expiry->reaches_last = scan->reaches_last;
		expiry->met_damage = scan->met_damage;
		expiry->needs_truncation =
		    scan->keep > scan->chain.first || scan->chain.undeleted > 0;
	}
	bk_named_log_reader_free(scan->reader);
	free(scan);
	return (status);
}
