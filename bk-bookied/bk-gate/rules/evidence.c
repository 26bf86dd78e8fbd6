/*
 * evidence.c - asks the bookies where a ledger ends, and which times its entries have.
 *
 * The bookies keep a peer that may only append from lowering the last add confirmed, and
 * from adding times that break the ledger's order; see store/store_append_only.c.
 */
#include "bk-bookied/bk-gate/rules/rules_impl.h"

#include "base/xalloc.h"
#include "client/core/credentials.h"
#include "client/core/lac.h"
#include "client/ledger/outliers.h"
#include "client/ledger/parked.h"
#include "client/ledger/reader/reader.h"
#include "wire/bookie/batch.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

/* Once enough bookies have responded, the others get this long. */
#define STRAGGLER_TIMEOUT BK_SECOND
/* A ledger whose times have no order is read in full, up to this size. */
#define SCAN_BYTES_MAX ((int64_t)64 << 20)

/* A bookie that may have missed entries accepts any LAC. If all bookies name their last
 * entry, the ledger cannot end after the highest of those. */
static void
limit_to_stored(struct bk_lac_config config, struct ledger_end *end)
{
	struct bk_lac_result found;
	struct bk_lac_query *q;

	config.needs_last_entry = true;
	q = xnonnull(bk_lac_query_new(&config));
	if (bk_lac_query_wait(q, &found) == BK_OK) {
		end->possible =
		    MAX(config.fragment->first_entry - 1, found.last_stored);
		end->confirmed = MIN(end->confirmed, end->possible);
	}
	bk_lac_query_free(q);
}

/* Ask every bookie, because a reader may have seen a value that only one has. */
static enum bk_status
ask_all(struct bk_lac_config config, struct ledger_end *end,
    int64_t *last_stored)
{
	struct bk_quorum needed = config.quorum;
	struct bk_lac_result found;
	struct bk_lac_query *q;
	enum bk_status status;
	bool is_covered;

	config.quorum.ack_quorum = 1;
	config.fence_key = NULL;
	config.timeout = STRAGGLER_TIMEOUT;
	q = xnonnull(bk_lac_query_new(&config));
	status = bk_lac_query_wait(q, &found);
	is_covered = bk_quorum_covered(&needed, bk_lac_query_responders(q));
	bk_lac_query_free(q);
	*last_stored = found.last_stored;
	end->confirmed = MAX(end->confirmed, found.lac);
	if (status == BK_OK)
		end->possible = MAX(end->confirmed, found.last_stored);
	if (status == BK_OK && end->confirmed > found.last_stored) {
		limit_to_stored(config, end);
		return (BK_OK);
	}
	return (is_covered ? BK_OK : BK_ENOTENOUGH);
}

/* Readers deliver the entries of a dead writer that an ack quorum stores, so a close must
 * not drop them. An honest writer that gives up can ask for that, and is therefore not
 * refused. Its close fails as in an outage, and leaves the ledger to a recovery. */
static enum bk_status
check_next_entry(struct check *k, const struct ledger_write *w)
{
	int64_t last = w->asked.last_entry, next = last + 1;
	struct bk_reader *r;
	enum bk_status status =
	    bk_reader_open_saved(k->client, w->id, &w->stored, last, &r);

	if (status == BK_OK)
		status = bk_reader_find_tail(r, next, &last);
	bk_reader_free(r);
	if (last < next)
		return (status == BK_EUNDECIDED ? BK_OK : status);
	(void)snprintf(k->why, RULES_WHY,
	    "ledger %" PRId64 " cannot end before its stored entry %" PRId64,
	    w->id, next);
	return (BK_ENOTENOUGH);
}

enum bk_status
rules_find_end(struct check *k, const struct ledger_write *w, bool fence,
    struct ledger_end *end)
{
	const struct bk_ledger_meta *m = &w->stored;
	struct bk_ledger_keys keys;
	struct bk_lac_config config = {.c = k->client,
	    .ledger_id = w->id,
	    .fragment = &m->fragments[m->nfragments - 1],
	    .digester = &keys.digester,
	    .fence_key = fence ? keys.key : NULL,
	    .timeout = bk_client_sync_timeout(k->client)};
	enum bk_status status = bk_ledger_keys_derive(m, NULL, &keys);
	struct bk_lac_result found;
	struct bk_lac_query *q;
	struct bk_parked note;
	int64_t last_stored = -1;
	bool drops_unconfirmed;

	*end = (struct ledger_end){config.fragment->first_entry - 1,
	    BK_ENTRY_ID_MAX};
	if (status != BK_OK)
		return (status);
	if (bk_parked_decode(m, &note))
		end->confirmed = MAX(end->confirmed, note.last_entry);
	/* One dead bookie must not stop a writer that has another. */
	config.quorum = keys.quorum;
	config.quorum.ack_quorum = MAX(m->ack_quorum, MIN(m->write_quorum, 2));
	q = xnonnull(bk_lac_query_new(&config));
	status = bk_lac_query_wait(q, &found);
	end->confirmed = MAX(end->confirmed, found.lac);
	status = status == BK_OK ? ask_all(config, end, &last_stored) :
				   BK_ENOTENOUGH;
	bk_lac_query_free(q);
	if (status == BK_ENOTENOUGH)
		(void)snprintf(k->why, RULES_WHY,
		    "too few bookies respond to check the end of ledger %" PRId64,
		    w->id);
	drops_unconfirmed = w->asked.state == BK_LEDGER_CLOSED &&
	    w->asked.last_entry >= end->confirmed &&
	    w->asked.last_entry < last_stored;
	return (status == BK_OK && drops_unconfirmed ? check_next_entry(k, w) :
						       status);
}

struct measurement {
	struct bk_ledger_times times;
	struct bk_outliers outliers;
	int64_t entries, bytes;
	bool has_untimed;
};

static bool
measure_entry(void *arg, const struct bk_read_entry *e)
{
	struct measurement *s = arg;
	struct bk_ledger_times *t = &s->times;

	s->has_untimed |= e->time_ms <= 0 || e->time_ms > BK_LAG_MAX;
	if (s->has_untimed)
		return (false);
	bk_outliers_note(&s->outliers, t->max_ms, e->time_ms);
	t->lag_ms = MAX(t->lag_ms, t->max_ms - e->time_ms);
	t->min_ms = s->entries++ == 0 ? e->time_ms : MIN(t->min_ms, e->time_ms);
	t->max_ms = MAX(t->max_ms, e->time_ms);
	s->bytes += BK_ENTRY_HEADER + (int64_t)e->payload.len;
	return (s->bytes < SCAN_BYTES_MAX);
}

/* Find bounds for the times. Unless all entries are read, they follow from the first
 * entry, the last entry and the declared lag. */
static enum bk_status
measure(struct check *k, const struct ledger_write *w, int64_t last_entry,
    struct measurement *s)
{
	static const struct bk_read_options options = {0};
	int64_t lag_ms = bk_ledger_declared_lag(&w->next);
	struct bk_reader *r;
	enum bk_status status =
	    bk_reader_open_saved(k->client, w->id, &w->next, last_entry, &r);

	if (status == BK_OK)
		status = bk_reader_scan(r, 0, lag_ms > 0 ? last_entry : 0,
		    &options, measure_entry, s);
	if (status == BK_OK && s->entries <= last_entry) {
		status = bk_reader_scan(r, last_entry, last_entry, &options,
		    measure_entry, s);
		s->outliers = (struct bk_outliers){0};
		s->times.min_ms = MAX(s->times.min_ms - lag_ms, 1);
		s->times.max_ms += lag_ms;
		s->times.lag_ms = MAX(s->times.lag_ms, lag_ms);
	}
	bk_reader_free(r);
	return (status == BK_OK && !s->has_untimed ? BK_OK : BK_ESTORE);
}

/* Return the length of the series of ledgers with ascending times that ends with this
 * ledger, whose earliest time is `min_ms`. */
static int64_t
count_ascending(struct check *k, const struct ledger_write *w, int64_t min_ms)
{
	struct bk_ledger_meta previous;
	struct bk_ledger_times t;
	bool follows = bk_ledger_read(k->tree, rules_predecessor(&w->next),
			   BK_NO_WATCH, &previous, NULL) == BK_OK &&
	    bk_ledger_times_get(&previous, &t) && min_ms >= t.max_ms &&
	    t.ascending < INT64_MAX;

	bk_ledger_meta_fini(&previous);
	return (follows ? t.ascending + 1 : 1);
}

enum bk_status
rules_correct_times(struct check *k, struct ledger_write *w, int64_t last_entry,
    struct bk_ledger_times *t)
{
	struct measurement s = {.times = {t->min_ms, 0, 0, 0}};
	enum bk_status status;

	bk_ledger_meta_remove_custom(&w->next, BK_OUTLIERS_KEY);
	if (last_entry >= 0 &&
	    (status = measure(k, w, last_entry, &s)) != BK_OK)
		return (status);
	t->min_ms = MIN(t->min_ms, s.times.min_ms);
	t->max_ms = MAX(t->max_ms, s.times.max_ms);
	t->lag_ms = MAX(t->lag_ms, s.times.lag_ms);
	if (s.times.lag_ms > 0)
		t->ascending = 0;
	if (t->ascending > 1) {
		int64_t most = count_ascending(k, w, t->min_ms);

		t->ascending = MIN(t->ascending, most);
	}
	if (bk_ledger_meta_custom(&w->asked, BK_OUTLIERS_KEY) != NULL)
		bk_outliers_set(&w->next, last_entry + 1, &s.outliers);
	return (BK_OK);
}
