/*
 * recover.c - "bk-read --recover": closes the last ledger before reading.
 *
 * A recovery stops the ledger's writer. Before the first one, every operand is
 * therefore checked for the refusals that can be known in advance.
 */
#include "bk-read/read.h"

#include "client/ledger/recover.h"

#include <sysexits.h>

enum bk_status
recover_last(struct reading *r, const struct ledger_list *p)
{
	enum bk_status status;

	if (!r->o->recover || p->n == 0)
		return (BK_OK);
	do
		status = bk_recover_and_stop(&r->s->client,
		    p->items[p->n - 1].ledger_id, r->walk.password, NULL, NULL);
	while (reading_retry(r, status));
	/* The error message names this ledger. */
	if (status != BK_OK)
		r->walk.ledger_id = p->items[p->n - 1].ledger_id;
	return (status);
}

/* Check that the password and the encryption key fit a ledger's first entry.
 * Return BK_ENOENTRY if that entry does not exist or cannot be read now. */
static enum bk_status
check_keys(struct reading *r, int64_t ledger_id)
{
	enum bk_status status = bk_walk_open_ledger(&r->walk, ledger_id);

	if (status == BK_OK)
		status = bk_walk_check_key(&r->walk);
	bk_walk_close_ledger(&r->walk);
	return (status == BK_OK || bk_status_exit(status) == EX_NOPERM ?
		status :
		BK_ENOENTRY);
}

enum bk_status
recover_check(struct reading *r, const struct ledger_list *p)
{
	const struct options *o = r->o;
	struct bk_named_log_ledger ledger;
	enum bk_status status;
	size_t i = p->n;

	if (o->has_position && o->cursor == NULL &&
	    (status = find_position(r, &ledger)) != BK_OK)
		return (status);
	if (p->n == 0)
		return (BK_OK);
	r->walk.ledger_id = p->items[p->n - 1].ledger_id;
	do
		status = bk_recover_check(&r->s->client, r->walk.ledger_id,
		    r->walk.password);
	while (reading_retry(r, status));
	if (status != BK_OK)
		return (status);
	/* Try the newest ledger that has entries, and the oldest one if the
	 * reading will start there. */
	do
		status = check_keys(r, p->items[--i].ledger_id);
	while (status == BK_ENOENTRY && i > 0);
	if (status == BK_OK && i > 0 && o->last < 0 && o->from == 0 &&
	    !o->by_time && !o->has_position && o->cursor == NULL)
		status = check_keys(r, p->items[0].ledger_id);
	return (status == BK_ENOENTRY ? BK_OK : status);
}
