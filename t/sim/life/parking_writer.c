/* parking_writer.c - one run of a writer that may have rivals, and the checks of its entries. */
#include "t/sim/life/parking.h"

#include "client/core/lost.h"
#include "client/ledger/parked.h"
#include "client/name/named_log.h"
#include "t/sim/mutant.h"

#include <string.h>

static void
check_acked(struct life *l, int64_t ledger_id, int64_t entry_id)
{
	struct bk_ledger_meta m;
	struct bk_parked note;

	if (!life_metadata(l, ledger_id, &m))
		return;
	if (bk_parked_decode(&m, &note) && note.last_entry < entry_id)
		life_fail(l,
		    "safety: %" PRId64 ":%" PRId64
		    " is acknowledged after a note",
		    ledger_id, entry_id);
	if (bk_ledger_meta_custom(&m, BK_RESTORED_KEY) != NULL ||
	    bk_ledger_meta_custom(&m, BK_COPIED_KEY) != NULL)
		life_fail(l,
		    "safety: the restored ledger %" PRId64 " is claimed",
		    ledger_id);
	bk_ledger_meta_fini(&m);
}

static void
check_unused(struct life *l, const struct log *g, const struct entry *added)
{
	for (const struct entry *e = g->entries; e < added; e++)
		if (e->is_acked && e->ledger_id == added->ledger_id &&
		    e->entry_id == added->entry_id)
			life_fail(l,
			    "safety: the id %" PRId64 ":%" PRId64
			    " is used again",
			    e->ledger_id, e->entry_id);
}

static void
on_writable(void *arg)
{
	struct parking_writer *w = arg;

	bk_event_signal(&w->wake);
}

static void
on_acked(void *arg, int64_t ledger_id, int64_t entry_id)
{
	struct parking_writer *w = arg;
	struct life *l = w->program->machine->life;

	life_trace(l, "%" PRId64 ":%" PRId64 " is acknowledged", ledger_id,
	    entry_id);
	check_acked(l, ledger_id, entry_id);
	for (int i = w->npending; i-- > 0;) {
		struct entry *e = &w->program->log->entries[w->pending[i]];

		if (e->ledger_id == ledger_id && e->entry_id <= entry_id) {
			e->is_acked = true;
			w->pending[i] = w->pending[--w->npending];
		}
	}
	on_writable(w);
}

static void
on_failed(void *arg, enum bk_status status)
{
	struct parking_writer *w = arg;

	w->status = status;
	on_writable(w);
}

static void
on_rewind(void *arg)
{
	struct parking_writer *w = arg;

	w->unsent += w->npending;
	w->npending = 0;
}

static void
add_entries(struct parking_writer *w, struct bk_named_log_writer *out)
{
	struct life *l = w->program->machine->life;
	struct log *g = w->program->log;
	uint8_t payload[LIFE_ENTRY_MAX];

	for (; w->unsent > 0 && g->n < LIFE_ENTRIES; w->unsent--) {
		struct entry *e = &g->entries[g->n];

		*e = (struct entry){.added = life_true_time(l),
		    .size = PARKING_ENTRY_SIZE};
		life_fill(g, g->n, payload);
		if (bk_named_log_writer_add(out, payload, e->size,
			&e->ledger_id, &e->entry_id) != 0)
			break;
		check_unused(l, g, e);
		w->pending[w->npending++] = g->n++;
	}
}

static enum bk_status
write_log(struct parking_writer *w, struct bk_named_log_writer *out,
    struct bk_env *env)
{
	while (w->status == BK_OK) {
		add_entries(w, out);
		if (w->unsent + w->npending == 0)
			return (bk_named_log_writer_close(out));
		if (bk_event_wait(env, &w->wake, BK_FOREVER) != BK_OK)
			return (BK_ECANCELED);
	}
	return (w->status);
}

/* The functions below implement MUTANT_END_HIDDEN. */

static const struct bk_env_ops *real_ops;

static uint64_t
send_for_noted_entry(struct bk_env *env, struct bk_peer *peer,
    const struct bk_request *real, int64_t timeout, bk_reply_cb *cb, void *arg)
{
	struct bk_request req = *real;
	struct bk_ledger_meta m;
	struct bk_parked note;

	if (req.op == BK_OP_READ && req.entry_id == -1 &&
	    life_metadata(program_current()->machine->life, req.ledger_id,
		&m)) {
		if (bk_parked_get(&m, &note))
			req.entry_id = note.last_entry;
		bk_ledger_meta_fini(&m);
	}
	return (real_ops->send(env, peer, &req, timeout, cb, arg));
}

static void
hide_later_entries(struct bk_env *env)
{
	static struct bk_env_ops ops;

	real_ops = env->ops;
	ops = *real_ops;
	ops.send = send_for_noted_entry;
	env->ops = &ops;
}

void
parking_write(struct program *p)
{
	static const struct bk_named_log_events events = {.acked = on_acked,
	    .writable = on_writable,
	    .failed = on_failed,
	    .rewind = on_rewind};
	struct parking_writer *w = p->arg;
	struct bk_named_log_params params = {.name = p->log->name,
	    .ledger = {.ledger_id = -1, .digest = BK_DIGEST_CRC32C},
	    .fence = w->fences,
	    .reuse = w->reuses ? &bk_ledger_reuse : NULL};
	struct bk_runtime *r = program_connect(p);
	struct bk_named_log_writer *out = NULL;
	char owner[BK_LOCK_OWNER_SIZE];

	if (r == NULL)
		return;
	if (mutant_is(MUTANT_END_HIDDEN) && !p->log->is_striped)
		hide_later_entries(r->env);
	if (p->log->is_striped) {
		params.ledger.ensemble_size = 3;
		params.ledger.write_quorum = params.ledger.ack_quorum = 2;
	}
	w->status = bk_named_log_writer_open(&r->client, &params, &events, w,
	    owner, &out);
	if (w->status == BK_OK)
		w->status = write_log(w, out, r->env);
	life_trace(p->machine->life, "the %s ends: %s", p->name,
	    bk_status_text(w->status));
	bk_named_log_writer_free(out);
	bk_runtime_close(r);
	p->is_wanted = false;
}
