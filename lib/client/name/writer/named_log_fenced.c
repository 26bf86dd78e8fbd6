/*
 * named_log_fenced.c - lets the writer of a named log continue after a repair
 * has fenced its ledger.
 *
 * A repair service recovers an open ledger in order to replace one of its
 * bookies, and Apache's leaves no record of having done so. A client that means
 * to stop the writer does leave one: it takes the writer lock, deletes the
 * ledger, or adds a key to the ledger's custom metadata (BK_STOP_KEY). Without
 * such a record, the writer completes the recovery. The end of the closed ledger
 * then shows which of the entries in flight are stored.
 */
#include "client/name/writer/named_log_writer_impl.h"

#include "base/log/log.h"
#include "client/ledger/parked.h"
#include "client/ledger/recovery/recover.h"
#include "meta/ledger/closing_time.h"

#include <assert.h>
#include <inttypes.h>

#define RETRY_DELAY (250 * BK_MS)

/* Return whether this writer has claimed the open ledger `m`. Its bookies may have been
 * fenced before that, by a recovery that a rolled-back metadata store has forgotten. */
static bool
has_claimed(const struct bk_ledger_meta *own, const struct bk_ledger_meta *m)
{
	int64_t token = bk_ledger_meta_number(own, BK_CLAIM_KEY);

	return (token != -1 && token == bk_ledger_meta_number(m, BK_CLAIM_KEY));
}

/* Return BK_OK if the ledger is being recovered or is closed, and no client has
 * recorded that the writer must stop. The caller frees `m`. */
static enum bk_status
read_fenced(const struct bk_named_log_writer *w, struct bk_ledger_meta *m)
{
	const struct bk_ledger_meta *own = bk_writer_meta(w->writer, NULL);
	enum bk_status status = bk_writer_lock_confirm(w->lock);

	bk_ledger_meta_init(m);
	if (status == BK_OK)
		status = bk_ledger_read(w->client->tree,
		    bk_writer_ledger(w->writer), BK_NO_WATCH, m, NULL);
	if (status == BK_OK &&
	    ((m->state == BK_LEDGER_OPEN && !has_claimed(own, m)) ||
		bk_count_client_keys(m) != bk_count_client_keys(own)))
		return (BK_EFENCED);
	return (status);
}

/* Return whether a repair fenced the ledger. The answer is no if the metadata
 * store stays unreachable, because another writer may have taken over. */
static bool
is_repair(const struct bk_named_log_writer *w)
{
	struct bk_env *env = w->client->env;
	int64_t outer =
	    bk_fiber_limit(env, bk_client_outage_timeout(w->client));
	struct bk_ledger_meta m;
	enum bk_status status;

	do {
		status = read_fenced(w, &m);
		bk_ledger_meta_fini(&m);
	} while (
	    bk_response_lost(status) && bk_sleep(env, RETRY_DELAY) == BK_OK);
	bk_fiber_unlimit(outer);
	return (status == BK_OK);
}

/* Complete the recovery, and keep the ledger's metadata in w->previous. */
static enum bk_status
finish_recovery(struct bk_named_log_writer *w)
{
	enum bk_status status =
	    bk_recover(w->client, bk_writer_ledger(w->writer),
		&w->params.ledger.password, NULL, NULL);

	if (status != BK_OK)
		return (status);
	bk_ledger_meta_fini(&w->previous);
	w->has_previous = (status = read_fenced(w, &w->previous)) == BK_OK;
	if (status == BK_OK &&
	    (w->previous.last_entry < bk_writer_lac(w->writer) ||
		w->previous.last_entry > bk_writer_pushed(w->writer)))
		return (BK_ECLOSED);
	return (status);
}

/* Report the outcomes of the entries that were in flight. */
static enum bk_status
report_outcomes(struct bk_named_log_writer *w)
{
	int64_t last = w->previous.last_entry;

	if (last > bk_writer_lac(w->writer))
		w->events.acked(w->arg, bk_writer_ledger(w->writer), last);
	if (bk_fiber_cancelled())
		return (BK_ECANCELED);
	if (last == bk_writer_pushed(w->writer))
		return (BK_OK);
	if (w->closing || w->events.rewind == NULL)
		return (BK_EFENCED);
	w->events.rewind(w->arg);
	return (BK_OK);
}

enum bk_status
bk_named_log_settle_fenced(struct bk_named_log_writer *w, enum bk_status why)
{
	bool in_flight = bk_writer_lac(w->writer) < bk_writer_pushed(w->writer);
	enum bk_status status;

	assert(bk_named_log_is_fence(why));
	if (!is_repair(w))
		return (bk_fiber_cancelled() ? BK_ECANCELED : why);
	w->was_fenced = true;
	if (in_flight)
		bk_named_log_note_waiting_add(w);
	do
		status = finish_recovery(w);
	while (bk_named_log_retry(w, &status));
	if (in_flight && bk_named_log_is_outage(status))
		return (BK_EOUTCOME);
	if (status != BK_OK)
		return (status);
	if (!w->closing)
		bk_log(BK_LOG_WARNING,
		    "%s: ledger %" PRId64 " was closed for a repair; "
		    "continuing in a new ledger",
		    w->name, bk_writer_ledger(w->writer));
	return (report_outcomes(w));
}
