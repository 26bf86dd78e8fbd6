/* lost_ledgers.c - advises giving up entries under the same conditions as "check" does. */
#include "bk-ledger/status/lost_ledgers.h"

#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/repair/check/replica_search.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define ID_SIZE sizeof(" 9223372036854775807")

static bool
have_all_responded(const struct check_result *c)
{
	for (size_t i = 0; i < c->nfragments; i++)
		if (fragment_members(c, &c->fragments[i], FAULT_LOST) != 0)
			return (false);
	return (c->refusal.status == BK_OK && !check_result_has_unknown(c));
}

static bool
has_lost_entry(struct lost_ledgers *l, int64_t id, const struct check_result *c)
{
	struct bk_run range;

	for (size_t i = 0; i < c->nfragments; i++)
		if (fragment_find_unreadable(c, &c->fragments[i], &range) &&
		    !replica_search_finds(&l->survey->runtime->client, id, c,
			&c->fragments[i], range.first, &l->skips_search))
			return (true);
	return (false);
}

void
lost_ledgers_consider(struct lost_ledgers *l, int64_t id,
    const struct check_result *c)
{
	if (!have_all_responded(c) || !has_lost_entry(l, id, c) ||
	    restored_is_expired(l->survey->runtime, id, &c->meta, &l->survivor))
		return;
	if (l->n < LOST_LEDGERS_NAMED)
		l->ids[l->n] = id;
	l->n++;
}

void
lost_ledgers_report(struct lost_ledgers *l)
{
	struct health *h = l->survey->health;
	size_t named = MIN(l->n, LOST_LEDGERS_NAMED), len = 0;
	char ids[LOST_LEDGERS_NAMED * ID_SIZE];

	if (l->n == 0)
		return;
	qsort(l->ids, named, sizeof(*l->ids), ledger_id_compare);
	for (size_t i = 0; i < named; i++)
		len += (size_t)snprintf(ids + len, ID_SIZE, " %" PRId64,
		    l->ids[i]);
	health_problem(h, HEALTH_REPLICAS,
	    "%zu ledger(s) have entries with no available copy, although all "
	    "their bookies responded:%s%s",
	    l->n, ids, named < l->n ? " and others" : "");
	health_fix_ledger(h, "recover --lose-entries", NULL,
	    "gives up these entries permanently");
	health_fix_append(h, ids, NULL);
	health_fix_ledger(h, "check", NULL, "prints the entries");
}
