/* continue.c - keeps a continued ledger one contiguous range of one generation. */
#include "bk-add/writer/position/continue.h"

#include "bk-add/writer/position/position.h"
#include "client/name/shipper_state.h"

#include <stdio.h>

/* Return whether an entry at `next` directly follows the last one of a ledger, which ends
 * at `end`. */
static bool
is_adjacent(const struct progress *end, const struct progress *next,
    bool is_empty)
{
	return (next->id == end->id && next->key_id == end->key_id &&
	    next->is_masked == end->is_masked &&
	    next->delim_len == end->delim_len &&
	    next->head.end == end->head.end &&
	    next->head.hash == end->head.hash && !next->before_delim &&
	    next->offset == end->offset + (is_empty ? 0 : end->delim_len));
}

bool
position_continue(const struct bk_ledger_meta *parked,
    struct bk_ledger_meta *next)
{
	const struct bk_custom *c = bk_ledger_meta_custom(next, BK_SOURCE_KEY);
	char key[POSITION_KEY_SIZE];
	struct progress start, *g;
	struct position end, p;

	if (bk_ledger_has_gaps(parked) != bk_ledger_has_gaps(next))
		return (false);
	if (c == NULL)
		return (bk_ledger_meta_custom(parked, BK_SOURCE_KEY) == NULL);
	(void)snprintf(key, sizeof(key), "%.*s", (int)c->len,
	    (const char *)c->value);
	if (!position_is_source(parked, key) ||
	    !position_get_start(parked, &start) ||
	    position_get(parked, key, &end) != BK_OK ||
	    position_get(next, key, &p) != BK_OK)
		return (false);
	g = &p.generations[p.current];
	if (!is_adjacent(&end.generations[end.current], g,
		parked->last_entry < 0))
		return (false);
	g->offset = start.offset;
	g->before_delim = start.before_delim;
	g->last = start.last;
	return (position_set(next, key, &p) == BK_OK);
}
