/*
 * ledger_repair_roll.c - asks the writer of a named log to roll over.
 *
 * An idle writer does not notice that one of its bookies is gone or being
 * retired. The request makes the writer close its ledger and start a new one,
 * so that the repair can proceed without fencing the writer.
 */
#include "bk-ledger/repair/ledger_repair_impl.h"

#include "client/name/named_log.h"
#include "meta/ledger/tree_call.h"

#include <string.h>

bool
ledger_repair_find_log(struct ledger_repair *r)
{
	const struct bk_custom *name =
	    bk_ledger_meta_custom(&r->found->meta, BK_NAME_KEY);

	if (name == NULL || name->len >= sizeof(r->log))
		return (false);
	memcpy(r->log, name->value, name->len);
	r->log[name->len] = '\0';
	return (bk_named_log_valid(r->log));
}

static void
rollover_requested(void *arg, enum bk_status status)
{
	struct ledger_repair *r = bk_weakref_release(arg);

	if (r == NULL)
		return;
	/* If the response was lost, the rollover request may not have been
	 * stored, so send it again later. */
	if (bk_response_lost(status))
		r->writer_notified = false;
	ledger_repair_continue(r);
}

void
ledger_repair_notify_writer(struct ledger_repair *r)
{
	struct bk_chain settings;

	r->writer_deadline = bk_now(r->c->env) + r->options.grace;
	r->writer_notified = true;
	r->phase = PHASE_WAIT;
	if (!ledger_repair_find_log(r)) {
		ledger_repair_continue(r);
		return;
	}
	memset(&settings, -1, sizeof(settings));
	settings.roll_requested = BK_ROLL_FOR_REPAIR;
	bk_named_log_set(r->c, r->log, &settings, rollover_requested,
	    bk_weakref_acquire(r->weakref));
}
