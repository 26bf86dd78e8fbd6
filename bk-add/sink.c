/*
 * sink.c - writes entries to either a named log or a single ledger, through one
 * interface.
 */
#include "bk-add/sink.h"

#include "base/log.h"
#include "bk-add/bookie_failures.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

struct sink {
	struct bk_runtime *s;
	const struct options *o;
	struct sink_events events;
	void *arg;
	struct bk_named_log_writer *name;
	struct bk_writer *ledger;
	struct bookie_failures failures;
	bool has_entries;
	bk_done_cb *closed; /* The callback of sink_close(), or NULL. */
	void *closed_arg;
	struct bk_fiber *closer;
};

static void
on_ledger_acked(void *arg, int64_t ledger_id, int64_t entry_id)
{
	struct sink *k = arg;

	bookie_failures_on_ack(&k->failures, bk_clock_now(), k->o->target);
	k->events.acked(k->arg, ledger_id, entry_id);
}

static void
on_acked(void *arg, int64_t entry_id)
{
	struct sink *k = arg;

	on_ledger_acked(k, bk_writer_ledger(k->ledger), entry_id);
}

static void
on_writable(void *arg)
{
	struct sink *k = arg;

	k->events.writable(k->arg);
}

static void
on_failed(void *arg, enum bk_status status)
{
	struct sink *k = arg;

	/* If sink_close() is in progress, its callback reports the failure. */
	if (k->closed != NULL)
		return;
	/* Another client can close the ledger only after fencing it, so report
	 * a closed ledger as fenced. */
	if (status == BK_ECLOSED)
		status = BK_EFENCED;
	k->events.failed(k->arg, status);
}

static void
on_replaced(void *arg, const char *lost, enum bk_status why, const char *spare,
    int64_t entry)
{
	struct sink *k = arg;

	bookie_failures_report(&k->failures, bk_clock_now(), k->o->target, lost,
	    why, spare, entry);
}

static void
on_rewind(void *arg)
{
	struct sink *k = arg;

	k->events.rewind(k->arg);
}

static enum bk_status
describe(void *arg, const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next)
{
	struct sink *k = arg;

	return (k->events.describe(k->arg, previous, next));
}

static const struct bk_named_log_events name_events = {
    .describe = describe,
    .rewind = on_rewind,
    .acked = on_ledger_acked,
    .writable = on_writable,
    .failed = on_failed,
    .replaced = on_replaced,
};

static const struct bk_writer_events ledger_events = {
    .acked = on_acked,
    .writable = on_writable,
    .failed = on_failed,
    .replaced = on_replaced,
};

static enum bk_status
open_ledger(struct sink *k)
{
	struct bk_ledger_meta m;
	int32_t version;
	enum bk_status status = claim_ledger(k->s, k->o, &m, &version);

	if (status == BK_OK) {
		k->ledger = bk_writer_adopt(&k->s->client, k->o->ledger_id, &m,
		    version, &k->o->params.password, &ledger_events, k);
		if (k->ledger == NULL) {
			status = errno == EINVAL ? BK_ECLOSED : BK_ENOMEM;
			bk_log(BK_LOG_ERROR, "ledger %s: %s", k->o->target,
			    bk_status_text(status));
		} else
			bk_writer_encrypt(k->ledger, k->o->params.keyring);
	}
	bk_ledger_meta_fini(&m);
	return (status);
}

static enum bk_status
open_name(struct sink *k, bool again, char lock_owner[BK_LOCK_OWNER_SIZE])
{
	const struct bk_framing_spec *framing = &k->o->feed.input.framing;
	struct bk_named_log_params p = {
	    .name = k->o->target,
	    .ledger = k->o->params,
	    .stream = framing->how == BK_FRAME_RAW ||
		(framing->how == BK_FRAME_WHOLE && framing->split),
	    .fence = k->o->fence && !again,
	    .continues = again,
	    .roll_bytes = k->o->roll_size,
	    .roll_age = k->o->roll_time,
	};

	if (p.ledger.ensemble_size != 0 || p.ledger.write_quorum != 0 ||
	    p.ledger.ack_quorum != 0)
		bk_runtime_quorum(k->s, &p.ledger);
	return (bk_named_log_writer_open(&k->s->client, &p, &name_events, k,
	    lock_owner, &k->name));
}

enum bk_status
sink_open(struct bk_runtime *s, const struct options *o, bool again,
    const struct sink_events *events, void *arg,
    char lock_owner[BK_LOCK_OWNER_SIZE], struct sink **result)
{
	struct sink *k = malloc(sizeof(*k));
	enum bk_status status;

	*result = NULL;
	*lock_owner = '\0';
	if (k == NULL)
		return (BK_ENOMEM);
	*k = (struct sink){.s = s, .o = o, .events = *events, .arg = arg};
	status = o->is_name ? open_name(k, again, lock_owner) : open_ledger(k);
	if (status == BK_OK)
		*result = k;
	else
		sink_free(k);
	return (status);
}

void
sink_free(struct sink *k)
{
	if (k == NULL)
		return;
	bk_fiber_cancel(&k->closer);
	bk_named_log_writer_free(k->name);
	bk_writer_free(k->ledger);
	bookie_failures_fini(&k->failures);
	free(k);
}

int64_t
sink_chain_id(const struct sink *k)
{
	return (k->name != NULL ? bk_named_log_writer_chain_id(k->name) : -1);
}

void
sink_roll(struct sink *k)
{
	assert(k->name != NULL);
	bk_named_log_writer_roll(k->name);
}

int
sink_add(struct sink *k, struct bk_bytes payload, int64_t *ledger_id,
    int64_t *entry_id)
{
	k->has_entries = true;
	if (k->name != NULL)
		return (bk_named_log_writer_add(k->name, payload.data,
		    payload.len, ledger_id, entry_id));
	*ledger_id = k->o->ledger_id;
	return (bk_writer_add(k->ledger, payload.data, payload.len, entry_id));
}

void
sink_extend(struct sink *k, struct bk_payloads *more)
{
	if (k->name != NULL)
		bk_named_log_writer_extend(k->name, more);
	else
		bk_writer_extend(k->ledger, more);
}

static void
close_name(void *arg)
{
	struct sink *k = arg;
	enum bk_status status = bk_named_log_writer_close(k->name);

	if (!bk_fiber_cancelled())
		k->closed(k->closed_arg, status);
}

void
sink_close(struct sink *k, bk_done_cb *cb, void *arg)
{
	assert(k->closed == NULL);
	k->closed = cb;
	k->closed_arg = arg;
	/* Retention cannot decrypt the last entry to find its cursor, so record
	 * that in an empty ledger. */
	if (k->o->journal && k->o->params.keyring != NULL && k->has_entries)
		sink_roll(k);
	if (k->name == NULL)
		bk_writer_close(k->ledger, cb, arg);
	else if (bk_fiber_start(k->s->env, &k->closer, close_name, k) != BK_OK)
		cb(arg, BK_ENOMEM);
}
