/* log_loop.c - visits the ledgers of a log in order. */
#include "client/walk/log_loop.h"

bool
bk_log_loop_has_fixed_end(const struct bk_log_loop *l)
{
	return (l->at.ledger + 1 == l->ranges->n && l->ranges->last_size >= 0);
}

static enum bk_status
find_next(const struct bk_log_loop *l, struct bk_named_log_ledger *ledger)
{
	const struct bk_log_ranges *p = l->ranges;

	if (l->at.ledger >= p->n)
		return (l->ops->next != NULL ?
			l->ops->next(l->arg, l->position, ledger) :
			bk_walk_next_ledger(p->walk, l->position, ledger));
	ledger->position = p->items[l->at.ledger].position;
	ledger->ledger_id = p->items[l->at.ledger].ledger_id;
	if (ledger->position != l->position)
		p->walk->ops->truncated(p->walk->arg);
	return (BK_OK);
}

static enum bk_status
visit(const struct bk_log_loop *l, struct bk_named_log_ledger ledger)
{
	struct bk_walk *w = l->ranges->walk;
	enum bk_status status;

	l->ops->opening(l->arg, ledger);
	status = bk_walk_open_ledger(w, ledger.ledger_id);
	w->next = l->at.entry;
	if (status == BK_OK)
		status = l->ops->read(l->arg, ledger);
	if (status == BK_ENOLEDGER && w->chain != NULL) {
		l->ops->deleted(l->arg);
		status = BK_OK;
	}
	bk_walk_close_ledger(w);
	return (status);
}

enum bk_status
bk_log_loop_run(struct bk_log_loop *l)
{
	struct bk_named_log_ledger ledger;
	enum bk_status status = BK_OK;

	while (status == BK_OK && !bk_walk_is_stopped(l->ranges->walk) &&
	    !l->ops->is_over(l->arg)) {
		if ((status = find_next(l, &ledger)) != BK_OK)
			return (status == BK_ENOENTRY ? BK_OK : status);
		if (ledger.position != l->position)
			l->at.entry = 0;
		l->position = ledger.position + 1;
		if (l->opens_all ||
		    !bk_ranges_excludes(l->ranges, l->at.ledger))
			status = visit(l, ledger);
		l->at = (struct bk_range_start){.ledger = l->at.ledger + 1};
	}
	return (status);
}
