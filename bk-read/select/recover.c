/*
 * recover.c - "bk-read --recover": closes the last ledger before reading.
 *
 * A recovery stops the ledger's writer. Before the first one, every operand is
 * therefore checked for the refusals that can be known in advance.
 */
#include "bk-read/select/recover.h"

#include "bk-read/select/start.h"
#include "client/ledger/recovery/recover.h"

#include <sysexits.h>

enum bk_status
recover_last(struct selection *s, const struct bk_log_ranges *p)
{
	enum bk_status status;

	if (!s->o->recover || p->n == 0)
		return (BK_OK);
	do
		status = bk_recover_and_stop(&s->run->s->client,
		    p->items[p->n - 1].ledger_id, s->walk->password, NULL,
		    NULL);
	while (reading_retry(&s->reading, status));
	/* The error message names this ledger. */
	if (status != BK_OK)
		s->walk->ledger_id = p->items[p->n - 1].ledger_id;
	return (status);
}

/* Check that the password and the encryption key fit a ledger's first entry.
 * Return BK_ENOENTRY if that entry does not exist or cannot be read now. */
static enum bk_status
check_keys(struct selection *s, int64_t ledger_id)
{
	enum bk_status status = bk_walk_open_ledger(s->walk, ledger_id);

	if (status == BK_OK)
		status = bk_walk_check_key(s->walk);
	bk_walk_close_ledger(s->walk);
	return (status == BK_OK || bk_status_exit(status) == EX_NOPERM ?
		status :
		BK_ENOENTRY);
}

enum bk_status
recover_check(struct selection *s, const struct bk_log_ranges *p)
{
	const struct options *o = s->o;
	struct bk_named_log_ledger ledger;
	enum bk_status status;
	size_t i = p->n;

	if (o->has_position && o->cursor == NULL &&
	    (status = find_position(s, &ledger)) != BK_OK)
		return (status);
	if (p->n == 0)
		return (BK_OK);
	s->walk->ledger_id = p->items[p->n - 1].ledger_id;
	do
		status = bk_recover_check(&s->run->s->client,
		    s->walk->ledger_id, s->walk->password, nullptr);
	while (reading_retry(&s->reading, status));
	if (status != BK_OK)
		return (status);
	/* Try the newest ledger that has entries, and the oldest one if the
	 * reading will start there. */
	do
		status = check_keys(s, p->items[--i].ledger_id);
	while (status == BK_ENOENTRY && i > 0);
	if (status == BK_OK && i > 0 && o->last < 0 && o->from == 0 &&
	    !o->by_time && !o->has_position && o->cursor == NULL)
		status = check_keys(s, p->items[0].ledger_id);
	return (status == BK_ENOENTRY ? BK_OK : status);
}
