/*
 * reclaim.c - sends the admin command "compact" to one bookie after another.
 *
 * A bookie frees a copy only under the ledger's repair lock, and skips the ledger if
 * another process has that lock. Concurrent commands would therefore leave copies behind.
 */
#include "bk-ledger/balance/reclaim.h"

#include "bk-ledger/common/bookie/admin_command.h"
#include "bk-ledger/common/bookie/reply_fields.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "config/opt/opt.h"
#include "tool/progress.h"

#include <sysexits.h>

/* A surplus below this part of the disk is ignored. */
#define SURPLUS_DIVISOR 100

/* Return the surplus of a bookie according to its `reply`, or 0 if it is small. */
static int64_t
surplus_of(const struct surveyed_bookie *b, const char *reply)
{
	int64_t bytes = reply_field_number(reply, "needed") -
	    reply_field_number(reply, "held_bytes") - b->assigned;

	return (
	    b->exclusion == NULL && bytes > b->item->usable / SURPLUS_DIVISOR ?
		bytes :
		0);
}

/* Query the status first, because the command would end a pause that has begun since
 * the survey. */
static int
compact(struct bk_runtime *s, const char *id,
    char reply[BK_ADMIN_CMD_TEXT_MAX + 1])
{
	const size_t size = BK_ADMIN_CMD_TEXT_MAX + 1;
	enum bk_status status =
	    admin_command_send(s, id, "compact", "status", reply, size);

	if (status == BK_OK && reply_field_number(reply, "pause") == 0)
		status =
		    admin_command_send(s, id, "compact", "now", reply, size);
	return (
	    status == BK_OK ? EX_OK : admin_command_report(id, status, reply));
}

int
balance_reclaim(struct bk_runtime *s, const struct balance_survey *v)
{
	struct bk_progress_state now = {.total = v->model.nbookies};
	const struct bk_progress_work work = {.target = "balance",
	    .what = "bookies compacted",
	    .look = bk_progress_copy,
	    .arg = &now};
	struct bk_progress *progress =
	    xnonnull(bk_progress_new(s->loop, &work));
	char reply[BK_ADMIN_CMD_TEXT_MAX + 1];
	int result = EX_OK, code;

	for (size_t i = 0; i < v->model.nbookies; now.n = ++i)
		if (v->bookies[i].exclusion == NULL &&
		    (code = compact(s, v->bookies[i].item->id, reply)) != EX_OK)
			result = code;
	bk_progress_free(progress);
	return (result);
}

bool
balance_has_surplus(const struct balance_survey *v)
{
	for (size_t i = 0; i < v->model.nbookies; i++)
		if (surplus_of(&v->bookies[i], v->bookies[i].reply) > 0)
			return (true);
	return (false);
}

static int
reclaim_rest(struct bk_runtime *s, const struct surveyed_bookie *b)
{
	char reply[BK_ADMIN_CMD_TEXT_MAX + 1], size[16];
	const char *id = b->item->id;
	int code;

	if (reply_field_number(b->reply, "pause") > 0) {
		bk_log(BK_LOG_WARNING,
		    "bookie %s: cannot free the moved ledgers while its "
		    "compaction is paused; run 'bk-ledger compact --bookie %s'",
		    id, id);
		return (EX_OK);
	}
	if ((code = compact(s, id, reply)) != EX_OK ||
	    surplus_of(b, reply) == 0)
		return (code);
	bk_human_size(surplus_of(b, reply), size);
	bk_log(BK_LOG_WARNING,
	    "bookie %s: has not freed %s of ledgers that have moved; run "
	    "'bk-ledger status', and see the bookie's diagnostic log",
	    id, size);
	return (EX_OK);
}

int
balance_reclaim_rest(struct bk_runtime *s, const struct balance_survey *v)
{
	int result = EX_OK, code;

	for (size_t i = 0; i < v->model.nbookies; i++)
		if (surplus_of(&v->bookies[i], v->bookies[i].reply) > 0 &&
		    (code = reclaim_rest(s, &v->bookies[i])) != EX_OK)
			result = code;
	return (result);
}
