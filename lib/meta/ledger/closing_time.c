/* closing_time.c - keeps the date of a ledger's closing across changes of its bookies. */
#include "meta/ledger/closing_time.h"

#include <string.h>

size_t
bk_count_client_keys(const struct bk_ledger_meta *m)
{
	return (
	    m->ncustom - (bk_ledger_meta_custom(m, BK_CREATED_AT_KEY) != NULL));
}

bool
bk_closing_time_matters(const struct bk_ledger_meta *m)
{
	return (m->state == BK_LEDGER_CLOSED && bk_ledger_has_chain(m));
}

/* A saved date outside the node's lifetime, or before the writer's date of the start,
 * comes from another store or a wrong clock. Retention corrects such a date by rewriting
 * the node, so the node's own date must count then. */
int64_t
bk_closing_time(const struct bk_ledger_meta *m, const struct bk_node_stat *stat)
{
	int64_t saved_ms = bk_ledger_meta_number(m, BK_CLOSED_AT_KEY);

	if (saved_ms <= 0 || saved_ms < stat->created_ms ||
	    saved_ms > stat->modified_ms ||
	    (m->has_ctime && saved_ms < m->ctime_ms))
		return (stat->modified_ms);
	return (saved_ms);
}

void
bk_closing_time_set(struct bk_ledger_meta *m, int64_t closed_ms)
{
	(void)bk_ledger_meta_set_number(m, BK_CLOSED_AT_KEY, closed_ms);
}

void
bk_closing_time_save(const struct bk_ledger_meta *m,
    const struct bk_node_stat *stat, struct bk_ledger_meta *next)
{
	if (bk_closing_time_matters(m) &&
	    !bk_ledger_meta_same_ensembles(m, next))
		bk_closing_time_set(next, bk_closing_time(m, stat));
}
