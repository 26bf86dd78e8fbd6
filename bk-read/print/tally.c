/* tally.c - keeps the rows of --tally and --stats within their limits, and orders them. */
#include "bk-read/print/tally.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-read/print/intervals.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>
#include <time.h>

#define INTERVALS_MAX 1000000
#define MEMORY_MAX_MIB 512
/* Times are clamped to this distance from 1970, so that no calculation overflows. */
#define TIME_MAX (INT64_C(1) << 55)
#define TOO_MANY_INTERVALS \
	"%s allows at most %d intervals; use a longer --every, or a shorter period with --since and --until"

static const struct summary no_numbers;

static bool
has_too_many_intervals(const struct tally *t)
{
	return (t->from < t->to &&
	    (t->to - t->from - 1) / t->run->o->every >= INTERVALS_MAX);
}

void
tally_init(struct tally *t, struct run *run)
{
	const struct options *o = run->o;
	int64_t open_end = o->since != INT64_MIN ? o->began : INT64_MIN;

	*t = (struct tally){.run = run,
	    .from = o->since != INT64_MIN ? o->since : INT64_MAX,
	    .to = o->until != INT64_MAX ? o->until : open_end};
	tzset();
	if (o->every > 0 && has_too_many_intervals(t))
		bk_usage(TOO_MANY_INTERVALS, options_tally_name(o),
		    INTERVALS_MAX);
	if (o->stats != NULL &&
	    (t->stats_key = key_survey_new(&o->field_options, &o->stats, 1)) ==
		NULL)
		exit(bk_runtime_fail(BK_ENOMEM, "%s", "--stats"));
}

void
tally_init_part(struct tally *t, struct run *run)
{
	*t = (struct tally){.run = run,
	    .from = INT64_MAX,
	    .to = INT64_MIN,
	    .is_part = true};
}

void
tally_fini(struct tally *t)
{
	string_table_fini(&t->counts);
	stats_fini(&t->stats);
	key_survey_free(t->stats_key);
	bk_buf_fini(&t->key);
}

static void
fail(struct tally *t, int status)
{
	t->has_failed = true;
	run_record_status(t->run, status);
	run_stop(t->run);
}

static void
fail_for_memory(struct tally *t)
{
	if (t->is_part)
		t->has_failed = true;
	else
		fail(t,
		    bk_runtime_fail(BK_ENOMEM, "%s",
			options_tally_name(t->run->o)));
}

/* Extends the period of the rows to the times from `from` up to but excluding `to`. */
static void
cover(struct tally *t, int64_t from, int64_t to)
{
	const struct options *o = t->run->o;

	/* A saved cursor can select entries before --since. */
	t->from = MIN(t->from, from);
	if (!o->by_time)
		t->to = MAX(t->to, to);
	if (!t->is_part && has_too_many_intervals(t)) {
		bk_log(BK_LOG_ERROR, TOO_MANY_INTERVALS, options_tally_name(o),
		    INTERVALS_MAX);
		fail(t, EX_DATAERR);
	}
}

/* Makes the interval of this time the current one. */
static void
enter_interval(struct tally *t, int64_t ms)
{
	ms = MAX(MIN(ms, TIME_MAX), -TIME_MAX);
	if (ms < t->start || ms >= t->end) {
		t->start = interval_start(ms, t->run->o->every);
		t->end = interval_end(ms, t->run->o->every);
	}
	if (ms < t->from || ms >= t->to)
		cover(t, ms, ms + 1);
}

/* Returns the item for the value in t->key, which begins with space for the interval, or
 * NULL when out of memory. */
static struct string_item *
find_item(struct tally *t)
{
	struct bk_bytes key = bk_buf_content(&t->key);

	memcpy(t->key.data, &t->start, sizeof(t->start));
	if (key.len > sizeof(t->start) && key.data[key.len - 1] == '\n')
		key.len--;
	if (t->last == NULL ||
	    !bk_bytes_equal(string_of(&t->counts, t->last), key))
		t->last = string_table_add(&t->counts, key);
	return (t->last);
}

size_t
tally_size(const struct tally *t)
{
	return (string_table_size(&t->counts) + t->stats.size);
}

static void
check_size(struct tally *t)
{
	if (t->is_part || tally_size(t) <= (size_t)MEMORY_MAX_MIB << 20)
		return;
	bk_log(BK_LOG_ERROR,
	    "%s allows at most %d MiB of distinct values, which %zu values exceed; select fewer entries, or print less with -o",
	    options_tally_name(t->run->o), MEMORY_MAX_MIB, t->counts.n);
	fail(t, EX_DATAERR);
}

static void
count_entry(struct tally *t)
{
	struct string_item *item = find_item(t);

	if (item == NULL)
		fail_for_memory(t);
	else if (item->count++ == 0)
		check_size(t);
}

/* Returns the index in t->stats of an item's row, which may be new. */
static size_t
stats_row_of(const struct tally *t, struct string_item *item)
{
	if (item->count == 0)
		item->count = (int64_t)t->stats.nrows + 1;
	return ((size_t)item->count - 1);
}

static void
summarize_value(struct tally *t, const struct output *out,
    struct bk_bytes payload)
{
	bool is_unread;
	struct bk_bytes value = output_stats_value(out, &is_unread);
	struct string_item *item;
	struct amount amount;
	auto add = t->is_part ? stats_defer : stats_add;

	if (t->stats_key != nullptr && !key_survey_is_complete(t->stats_key))
		(void)key_survey_add(t->stats_key, payload);
	if (!stats_parse(&t->stats, value, is_unread, &amount))
		return;
	if ((item = find_item(t)) == NULL) {
		fail_for_memory(t);
		return;
	}
	add(&t->stats, stats_row_of(t, item), &amount);
	check_size(t);
}

int
tally_render(struct tally *t, struct output *out, const struct bk_read_entry *e,
    int64_t ledger_id, const char *name, int64_t lac)
{
	int result = -1;

	t->key.end = 0;
	xbuf_put_u64(&t->key, 0);
	result = output_render(out, e, ledger_id, name, lac, &t->key);
	if (result == -1)
		fail_for_memory(t);
	return (result);
}

void
tally_add_rendered(struct tally *t, const struct output *out,
    const struct bk_read_entry *e)
{
	bool has_intervals = t->run->o->every > 0;

	if (has_intervals && e->time_ms == BK_TIME_UNKNOWN) {
		t->untimed++;
		return;
	}
	if (has_intervals)
		enter_interval(t, e->time_ms);
	if (t->run->o->stats != NULL)
		summarize_value(t, out, e->payload);
	else
		count_entry(t);
}

bool
tally_add(struct tally *t, struct output *out, const struct bk_read_entry *e,
    int64_t ledger_id, const char *name, int64_t lac)
{
	if (tally_render(t, out, e, ledger_id, name, lac) != 1)
		return (false);
	tally_add_rendered(t, out, e);
	return (true);
}

struct join {
	struct tally *total;
	const struct tally *part;
	size_t *
	    rows; /* For each row of the part's `stats`, its row in the total. */
};

static bool
join_item(void *arg, struct string_item *own, const struct string_item *other)
{
	const struct join *j = arg;
	struct tally *t = j->total;
	size_t row = (size_t)other->count - 1;

	if ((t->last = own) == nullptr) {
		fail_for_memory(t);
		return (false);
	}
	if (t->run->o->stats == nullptr) {
		own->count += other->count;
	} else {
		j->rows[row] = stats_row_of(t, own);
		stats_join_row(&t->stats, j->rows[row],
		    &j->part->stats.rows[row]);
	}
	check_size(t);
	return (!t->has_failed);
}

static void
join_rows(struct tally *t, const struct tally *part)
{
	const struct stats *s = &part->stats;
	struct join j = {t, part, xcalloc(s->nrows + 1, sizeof(*j.rows))};

	string_table_join(&t->counts, &part->counts, join_item, &j);
	for (size_t i = 0; i < s->ndeferred && !t->has_failed; i++) {
		stats_join_deferred(&t->stats, j.rows[s->deferred[i].row],
		    &s->deferred[i]);
		check_size(t);
	}
	free(j.rows);
}

bool
tally_join(struct tally *t, const struct tally *part)
{
	assert(part->is_part && !t->is_part);
	if (part->has_failed ||
	    key_survey_may_learn(t->stats_key, &part->sighting,
		t->run->o->output_keys.n - 1))
		return (false);
	t->untimed += part->untimed;
	stats_join_skipped(&t->stats, &part->stats);
	if (part->from != INT64_MAX)
		cover(t, part->from, part->to);
	if (!t->has_failed)
		join_rows(t, part);
	return (true);
}

static inline struct tally_row
row_of(const struct tally *t, const struct string_item *item)
{
	struct bk_bytes key = string_of(&t->counts, item);
	struct tally_row row = {.count = item->count, .summary = &no_numbers};

	assert(key.len >= sizeof(row.start));
	memcpy(&row.start, key.data, sizeof(row.start));
	row.value = (struct bk_bytes){key.data + sizeof(row.start),
	    key.len - sizeof(row.start)};
	if (t->run->o->stats != NULL) {
		row.summary = stats_summary(&t->stats, (size_t)item->count - 1);
		row.count = row.summary->count;
	}
	return (row);
}

/* Drops the rows that have only values of the kind that --stats leaves out. */
static void
finish_stats(struct tally *t)
{
	struct string_item *items = t->counts.items;
	size_t n = 0;

	stats_finish(&t->stats, t->run->o->stats);
	/* A key beyond a flaw in JSON would wrongly be reported as missing. */
	if (t->stats.nunread == 0)
		key_survey_warn(t->stats_key,
		    "option --stats: the selection of entries");
	for (size_t i = 0; i < t->counts.n; i++)
		if (stats_summary(&t->stats, (size_t)items[i].count - 1) !=
		    NULL)
			items[n++] = items[i];
	t->counts.n = n;
}

/* Orders rows by time, then by descending count, and then by value. */
static int
compare_items(const void *first, const void *second, void *tally)
{
	struct tally_row a = row_of(tally, first), b = row_of(tally, second);
	int order;

	if (a.start != b.start)
		return (a.start < b.start ? -1 : 1);
	if (a.count != b.count)
		return (a.count > b.count ? -1 : 1);
	order =
	    memcmp(a.value.data, b.value.data, MIN(a.value.len, b.value.len));
	return (order != 0 ?
		order :
		(a.value.len > b.value.len) - (a.value.len < b.value.len));
}

bool
tally_finish(struct tally *t)
{
	if (t->has_failed)
		return (false);
	if (t->untimed > 0)
		bk_log(BK_LOG_WARNING,
		    "--every leaves out the selected entries that have no timestamp: %" PRId64,
		    t->untimed);
	if (t->run->o->stats != NULL)
		finish_stats(t);
	/* Sorting takes about as much memory as this frees. */
	string_table_finish(&t->counts);
	if (t->counts.n > 1)
		qsort_r(t->counts.items, t->counts.n, sizeof(*t->counts.items),
		    compare_items, t);
	return (true);
}

bool
tally_visit(const struct tally *t,
    bool (*visit)(void *arg, const struct tally_row *row), void *arg)
{
	const struct options *o = t->run->o;
	/* The first interval that has no row yet. */
	int64_t next = o->every > 0 && t->from < t->to ?
	    interval_start(t->from, o->every) :
	    INT64_MAX;

	if (t->counts.n == 0 && o->every == 0 && o->printer.format == NULL)
		return (
		    visit(arg, &(struct tally_row){.summary = &no_numbers}));
	for (size_t i = 0; i < t->counts.n || next < t->to;) {
		struct tally_row row = {.start = INT64_MAX};

		if (i < t->counts.n)
			row = row_of(t, &t->counts.items[i]);
		if (next < MIN(row.start, t->to))
			row = (struct tally_row){.start = next,
			    .summary = &no_numbers};
		else
			i++;
		if (row.start == next)
			next = interval_end(next, o->every);
		if (!visit(arg, &row))
			return (false);
	}
	return (true);
}
