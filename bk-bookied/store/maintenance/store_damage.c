/*
 * store_damage.c - lists the damaged extents for review, records the results, and lets
 * compaction retry the damaged entry logs.
 */
#include "bk-bookied/store/maintenance/store_tasks.h"

#include "base/xalloc.h"

#include <stdlib.h>

struct damage *
store_damage(struct store *s)
{
	return (logs_damage(s->logs));
}

void
store_retry_damaged(struct store *s)
{
	struct store_tasks *t = s->tasks;

	if (t->nbad_logs == 0 && !damage_is_known(store_damage(s)))
		return;
	t->nbad_logs = 0;
	t->stats.set_aside = 0;
	t->damage_tried = 0;
	t->damage_retries++;
	store_reclaim(s);
}

void
store_list_damaged(struct store *s, struct store_damaged **list, size_t *n)
{
	struct index_entries found = {0};

	*list = NULL;
	damage_list(store_damage(s), 0, UINT32_MAX, &found);
	*list = xcalloc(found.n + 1, sizeof(**list));
	for (*n = 0; *n < found.n; (*n)++) {
		const struct index_entry *x = &found.items[*n];

		(*list)[*n] = (struct store_damaged){x->ledger_id, x->first,
		    x->last, x->log, x->offset};
	}
	index_entries_fini(&found);
}

void
store_set_needed(struct store *s, const struct store_damaged *x,
    struct bk_runs *needed)
{
	const struct index_entry extent = {.last = x->last,
	    .log = x->log,
	    .offset = x->offset};

	if (damage_set_needed(store_damage(s), &extent, needed))
		store_retry_damaged(s);
}

uint64_t
store_damage_retries(const struct store *s)
{
	return (s->tasks->damage_retries);
}

bool
store_has_preserved(struct store *s)
{
	return (logs_has_preserved(s->logs));
}

void
store_release_preserved(struct store *s)
{
	if (s->nunchecked > 0)
		return;
	logs_release_preserved(s->logs);
	store_retry_damaged(s);
}
