/* outliers.c - encodes and decodes the outliers among a ledger's timestamps. */
#include "client/ledger/outliers.h"

#include "client/ledger/ledger_times.h"

enum { ENTRIES, HIGHEST, MAIN, LAG, NUMBERS };

bool
bk_outliers_get(const struct bk_ledger_meta *m, int64_t entries,
    struct bk_outliers *o)
{
	int64_t v[NUMBERS];

	if (bk_ledger_numbers_get(m, BK_OUTLIERS_KEY, v, NUMBERS) != NUMBERS ||
	    v[ENTRIES] != entries)
		return (false);
	*o = (struct bk_outliers){v[HIGHEST], v[MAIN], v[LAG]};
	return (true);
}

void
bk_outliers_set(struct bk_ledger_meta *m, int64_t entries,
    const struct bk_outliers *o)
{
	const int64_t v[NUMBERS] = {entries, o->max_ms, o->main_ms, o->lag_ms};

	if (o->max_ms > 0)
		(void)bk_ledger_numbers_set(m, BK_OUTLIERS_KEY, v, NUMBERS);
}
