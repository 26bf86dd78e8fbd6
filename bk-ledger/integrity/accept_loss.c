/* accept_loss.c - closes and repairs a ledger whose entries are partly lost. */
#include "bk-ledger/integrity/accept_loss.h"

#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/restored.h"
#include "bk-ledger/integrity/repair_batch.h"

#include "base/log/log.h"
#include "client/core/lost.h"
#include "client/ledger/recovery/recover.h"
#include "loop/rpc/rpc.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

static bool
is_closed(struct bk_runtime *s, int64_t id)
{
	struct bk_ledger_meta m;
	bool result;

	if (ledger_read(s, id, &m, NULL) != BK_OK)
		return (false);
	result = m.state == BK_LEDGER_CLOSED;
	bk_ledger_meta_fini(&m);
	return (result);
}

/* Close the ledger by normal recovery. If too few of its bookies remain for
 * normal recovery, close it at the last entry that the remaining bookies have.
 * In that case, print that any later entries are lost. */
static enum bk_status
close_with_loss(struct bk_runtime *s, int64_t id, bool *gave_up)
{
	enum bk_status status = bk_recover_before_loss(&s->client, id);
	int64_t last;

	if (status == BK_OK)
		return (restored_give_up(s, id));
	if (status != BK_EUNDECIDED && status != BK_ENOTENOUGH)
		return (status);
	status = bk_recover_lossy(&s->client, id, &last, NULL);
	*gave_up = status == BK_OK;
	if (*gave_up)
		(void)printf("%" PRId64 "\t%" PRId64 "-\tlost\n", id, last + 1);
	return (status);
}

int
report_refusal(struct bk_runtime *s, int64_t ledger_id, const struct refusal *r)
{
	bk_log(BK_LOG_ERROR,
	    "ledger %" PRId64 ": cannot check the replicas on bookie %s: %s",
	    ledger_id, r->bookie, bk_rpc_refusal(s->env, r->bookie));
	return (bk_status_exit(r->status));
}

/* Fail if access control, SASL or TLS prevents access to one of the ledger's
 * bookies. That bookie may have every entry, so no entry may be declared lost.
 * Other errors are ignored here, because the caller's next steps report
 * them. */
static int
require_access(struct bk_runtime *s, int64_t id)
{
	const struct replica_check_options options = {.deep = false};
	struct check_result *found;
	int code = EX_OK;

	if (replica_check_run(&s->client, id, &options, &found) == BK_OK &&
	    found->refusal.status != BK_OK)
		code = report_refusal(s, id, &found->refusal);
	check_result_free(found);
	return (code);
}

int
accept_loss(struct bk_runtime *s, int64_t ledger_id, bool by_name)
{
	bool gave_up = false;
	struct repair_batch_options o = {
	    .replicate = {.lose = true, .check = {.deep = true}},
	    .jobs = 1,
	    .target = "recover",
	    .gave_up = &gave_up,
	};
	enum bk_status status = BK_OK;
	int code = require_access(s, ledger_id);

	if (code != EX_OK)
		return (code);
	/*
	 * Do not call close_with_loss() for a closed ledger if the user gave a
	 * log name instead of the ledger's id. If the ledger is empty and was
	 * restored from a backup, that call would record its entries as lost.
	 * The user may have closed it on purpose, because it was never written.
	 */
	if (!by_name || !is_closed(s, ledger_id))
		status = close_with_loss(s, ledger_id, &gave_up);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "ledger %" PRId64, ledger_id));
	code = repair_batch_run(s, &ledger_id, 1, &o);
	if (code != EX_OK && gave_up)
		bk_log(BK_LOG_ERROR,
		    "ledger %" PRId64 ": entries were marked as lost, but the "
		    "repair of the ledger did not finish; fix the error above "
		    "and run this command again",
		    ledger_id);
	return (code);
}
