/*
 * prune.c - removes the records of an import from a ledger whose successor repeats them.
 *
 * The newest ledger needs all records, because truncation may leave no other. If every
 * ledger kept them, the metadata would grow with the square of the number of files. Logs
 * lose their oldest ledgers first, so a record lasts as long as it would without pruning.
 */
#include "bk-add/bk-ship/history/history.h"

#include "bk-add/writer/append/backward.h"
#include "meta/ledger/closing_time.h"

struct pruning {
	const struct bk_ledger_meta *successor;
	int64_t closed_ms;
};

static bool
is_record(void *arg, const char *key, const struct position *p)
{
	(void)arg;
	(void)p;
	return (history_is_key(key));
}

static enum bk_update
remove_records(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct pruning *p = arg;

	*status = BK_OK;
	if (m->state != BK_LEDGER_CLOSED ||
	    !position_prune(m, p->successor, history_is_key))
		return (BK_UPDATE_STOP);
	bk_closing_time_set(m, p->closed_ms);
	return (BK_UPDATE_WRITE);
}

static enum bk_status
prune_ledger(const struct bk_tree *tree, int64_t id,
    const struct bk_ledger_meta *successor)
{
	struct bk_node_stat stat;
	struct bk_ledger_meta m;
	enum bk_status status =
	    bk_ledger_stat(tree, id, BK_NO_WATCH, &m, &stat);

	if (status == BK_OK)
		status = bk_ledger_update(tree, id, remove_records,
		    &(struct pruning){successor, bk_closing_time(&m, &stat)},
		    &m, &stat.version);
	bk_ledger_meta_fini(&m);
	return (status);
}

enum bk_status
history_prune(struct bk_runtime *runtime, const char *log,
    const struct bk_ledger_meta *previous)
{
	enum bk_status status;
	struct backward b;

	if (!position_find(previous, false, is_record, NULL))
		return (BK_OK);
	/* The last ledger is not `previous` if another writer has taken the log over. */
	backward_open(&b, runtime, log, DELETED_IS_ERROR);
	if (backward_next(&b) &&
	    (b.status = bk_named_log_reader_previous(b.log, &b.at)) == BK_OK)
		b.status =
		    prune_ledger(&runtime->tree, b.at.ledger_id, &b.meta);
	status = backward_close(&b);
	return (
	    bk_response_lost(status) ? status : bk_fiber_check(runtime->env));
}
