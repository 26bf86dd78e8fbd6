/* print.c - prints entries, and lets the logs take turns. */
#include "bk-read/print/print.h"

#include "bk-read/print/tally_rows.h"

#include <sysexits.h>

/* Logs that are read at once take turns to print, so that a busy log cannot
 * starve the others. Each may print about this many bytes per turn, even if
 * another log has already filled the output buffer. */
#define TURN_BYTES (32 * 1024)
#define DRAIN_INTERVAL (10 * BK_MS)

void
print_init(struct print_log *l, struct source *source, struct printer *p)
{
	*l = (struct print_log){.printer = p,
	    .source = source,
	    .position.source = source->name};
	STAILQ_INSERT_TAIL(&p->logs, l, link);
}

void
print_next_round(struct printer *p)
{
	struct print_log *l;

	STAILQ_FOREACH(l, &p->logs, link) {
		if (p->run->concurrent == 1 || l->turn_bytes >= TURN_BYTES)
			source_resume(l->source);
		l->turn_bytes = 0;
	}
}

/* Logs that are read at once take turns to print about TURN_BYTES each. Adds an
 * entry of `size` bytes to this log's count for its current turn. Returns false
 * if the log must pause so that the other logs can print. */
static bool
turn_continues(struct print_log *l, int64_t size)
{
	/* Count one extra byte per entry, so that a log of empty entries also
	 * reaches TURN_BYTES and pauses. */
	l->turn_bytes += size + 1;
	if (l->turn_bytes < TURN_BYTES)
		return (true);
	bk_timer_set(l->printer->round, 0);
	return (false);
}

/* Queues an entry for output. Returns false if --journal hides it. */
static bool
put_entry(struct print_log *l, const struct bk_read_entry *e, int64_t ledger_id,
    int64_t lac, bool *has_capacity)
{
	struct printer *p = l->printer;
	int64_t before = p->run->o->journal ? output_queued(p->out) : -1;
	bool separates = p->run->o->separates && p->last != NULL &&
	    (p->last != l || l->begins_group);

	if (p->shares_terminal)
		bk_progress_hide(p->run->progress);
	*has_capacity =
	    output_put(p->out, e, ledger_id, l->source->log, lac, separates);
	if (before != -1 && output_queued(p->out) == before)
		return (false);
	p->last = l;
	l->begins_group = false;
	return (true);
}

static void
apply_count(struct printer *p)
{
	struct run *run = p->run;

	if (run->left == 1 && !p->awaits_surplus &&
	    run_count_distorts_tally(run))
		p->awaits_surplus = true;
	else if (--run->left == 0)
		run_stop(run);
}

bool
print_entry(struct print_log *l, const struct bk_read_entry *e,
    int64_t ledger_id, int64_t lac)
{
	struct run *run = l->printer->run;
	bool has_capacity = true;
	bool is_shown;

	if (l->printer->awaits_surplus) {
		apply_count(l->printer);
		return (false);
	}
	is_shown = l->printer->tally != NULL ?
	    tally_add(l->printer->tally, l->printer->out, e, ledger_id,
		l->source->log, lac) :
	    put_entry(l, e, ledger_id, lac, &has_capacity);
	l->position.printed = true;
	if (l->printer->checkpoint != NULL)
		checkpoint_record(l->printer->checkpoint, &l->position,
		    (struct cursor){CURSOR_AFTER, .id = ledger_id,
			.index = e->entry_id});
	run->nread++;
	run->nbytes += (int64_t)e->payload.len;
	/* With --context, the filter counts the matches. */
	if (run->left > 0 && run->o->context == 0 && is_shown)
		apply_count(l->printer);
	return (has_capacity && !run->stop);
}

bool
print_in_turn(struct print_log *l, const struct bk_read_entry *e)
{
	struct run *run = l->printer->run;
	int64_t before =
	    run->concurrent > 1 ? output_queued(l->printer->out) : 0;
	bool more = print_entry(l, e, l->source->ledger_id,
	    bk_reader_lac(l->source->reader));

	if (run->concurrent == 1 || run->stop)
		return (more);
	return (turn_continues(l, output_queued(l->printer->out) - before));
}

bool
print_subtotal(struct print_log *l, const struct subtotal *sub)
{
	struct run *run = l->printer->run;
	bool reaches_count = run->left >= 0 && run->left <= sub->nentries;

	if (reaches_count || !tally_join(l->printer->tally, &sub->tally))
		return (false);
	l->position.printed = true;
	run->nread += sub->nentries;
	run->nbytes += sub->nbytes;
	if (run->left > 0)
		run->left -= sub->nentries;
	return (true);
}

void
print_tally(struct printer *p)
{
	/* If nothing could be read, a count of 0 would mislead. */
	bool is_unknown = p->run->status != EX_OK && p->run->nread == 0;

	bk_progress_free(p->run->progress);
	p->run->progress = NULL;
	if (!is_unknown && tally_finish(p->tally) &&
	    tally_print(p->tally, p->out) && p->checkpoint != NULL)
		checkpoint_release(p->checkpoint);
}

bool
print_is_full(const struct printer *p)
{
	return (output_full(p->out));
}

void
print_advance(struct print_log *l, struct cursor cursor, bool save)
{
	checkpoint_advance(l->printer->checkpoint, &l->position, cursor);
	if (save)
		(void)checkpoint_save_soon(l->printer->checkpoint);
}

void
print_drain(struct print_log *l)
{
	struct printer *p = l->printer;

	if (p->run->concurrent > 1 || p->out == NULL)
		return;
	while (!p->run->stop && output_flush(p->out))
		source_suspend(l->source, DRAIN_INTERVAL);
}
