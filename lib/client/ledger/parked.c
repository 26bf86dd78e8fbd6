/* parked.c - encodes and decodes the note of a parked ledger, and decides when it is due. */
#include "client/ledger/parked.h"

#include "client/core/lost.h"
#include "meta/chain/chain.h"
#include "meta/ledger/tree.h"

#include <inttypes.h>
#include <sys/param.h>

#define VERSION 1
#define SECOND_MS INT64_C(1000)
#define HOUR_MS (3600 * SECOND_MS)
#define LEDGERS_PER_KEEP_TIME 10

/* The numbers of the note. Only a lagged ledger has the last one. */
enum {
	FORMAT,
	ENTRIES,
	LENGTH,
	LOWEST,
	HIGHEST,
	ASCENDING,
	PARKED,
	LAG,
	NUMBERS
};

static size_t
count_numbers(const struct bk_ledger_meta *m)
{
	return (bk_ledger_is_lagged(m) ? NUMBERS : LAG);
}

bool
bk_parked_decode(const struct bk_ledger_meta *m, struct bk_parked *note)
{
	int64_t v[NUMBERS] = {0};
	size_t n = count_numbers(m);

	if (bk_ledger_numbers_get(m, BK_PARKED_KEY, v, n) != n)
		return (false);
	for (size_t i = 0; i < LAG; i++)
		if (v[i] > BK_ENTRY_ID_MAX)
			return (false);
	*note = (struct bk_parked){v[ENTRIES] - 1, v[LENGTH],
	    {v[LOWEST], v[HIGHEST], v[ASCENDING], v[LAG]}, v[PARKED]};
	return (v[FORMAT] == VERSION && v[LOWEST] <= v[HIGHEST]);
}

bool
bk_parked_get(const struct bk_ledger_meta *m, struct bk_parked *note)
{
	struct bk_parked unused;

	return (m->state == BK_LEDGER_OPEN && !bk_is_restored_open(m) &&
	    bk_parked_decode(m, note != NULL ? note : &unused));
}

int
bk_parked_set(struct bk_ledger_meta *m, const struct bk_parked *note)
{
	const int64_t v[NUMBERS] = {VERSION, note->last_entry + 1, note->length,
	    note->times.min_ms, note->times.max_ms, note->times.ascending,
	    note->parked_ms, note->times.lag_ms};

	return (bk_ledger_numbers_set(m, BK_PARKED_KEY, v, count_numbers(m)));
}

/* A ledger whose times cannot be stored is only slower to search. */
void
bk_parked_retire(struct bk_ledger_meta *m)
{
	struct bk_parked note;

	if (bk_parked_decode(m, &note) && note.last_entry == m->last_entry) {
		(void)bk_ledger_times_set(m, &note.times);
		if (bk_ledger_has_line_times(m))
			(void)bk_ledger_mark_line_times(m, note.parked_ms);
	}
	bk_ledger_meta_remove_custom(m, BK_PARKED_KEY);
}

bool
bk_parked_view_closed(struct bk_ledger_meta *m)
{
	struct bk_parked note;

	if (!bk_parked_get(m, &note))
		return (false);
	m->state = BK_LEDGER_CLOSED;
	m->last_entry = note.last_entry;
	m->length = note.length;
	bk_parked_retire(m);
	return (true);
}

int64_t
bk_parked_age_limit(const struct bk_chain *log, int64_t length)
{
	int64_t limit = length >= BK_PARKED_LARGE ? HOUR_MS : 24 * HOUR_MS;
	int64_t keep = log->keep_age_ms;

	if (log->roll_age_ms > 0 && (keep == 0 || log->roll_age_ms <= keep))
		return (log->roll_age_ms);
	if (keep == 0)
		return (limit);
	return (MIN(limit, MAX(keep / LEDGERS_PER_KEEP_TIME, SECOND_MS)));
}

bool
bk_parked_is_due(const struct bk_ledger_meta *m, const struct bk_chain *log,
    int64_t now_ms)
{
	struct bk_parked note;

	return (bk_parked_get(m, &note) &&
	    (log->keep_count > 0 || log->roll_requested != 0 ||
		m->ctime_ms <= 0 ||
		imaxabs(now_ms - m->ctime_ms) >=
		    bk_parked_age_limit(log, note.length)));
}
