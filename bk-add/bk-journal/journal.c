/*
 * journal.c - passes the entries of the journal to the log, and tracks which are stored.
 *
 * Each attempt to open the log discards the unstored input and starts over.
 */
#include "bk-add/bk-journal/journal_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-add/bk-journal/machines.h"
#include "daemon/process/process.h"
#include "format/journal_json.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

static void
resume(void *arg)
{
	struct journal *j = arg;

	bk_ingest_resume(j->feed);
}

bool
journal_is_drained(struct journal *j)
{
	j->draining = bk_pending_first(bk_ingest_pending(j->feed)) != NULL;
	j->is_blocked = j->draining;
	return (!j->draining);
}

void
journal_pass_pending(const struct journal *j, size_t n,
    struct bk_journal_position *at)
{
	const struct bk_pending_items *pending = bk_ingest_pending(j->feed);
	uint64_t first = bk_pending_popped(pending);
	char cursor[BK_CURSOR_SIZE];

	for (uint64_t i = first; i < first + n; i++)
		if (bk_journal_cursor(bk_pending_payload_of(pending,
					  bk_pending_at(pending, i)),
			cursor))
			bk_journal_advance(at, cursor);
}

/* The functions below store an oversized entry in parts. */

/* Prepare to store the oversized `line`, and remove the parts that are stored. */
static void
start_parts(struct journal *j, struct bk_bytes *line)
{
	size_t max = j->o->feed.input.framing.max, stored;
	char cursor[BK_CURSOR_SIZE] = "";

	(void)bk_journal_cursor(*line, cursor);
	if (strcmp(cursor, j->progress.at.split) != 0 ||
	    j->progress.at.parts > line->len / max)
		j->progress.at.parts = 0;
	memcpy(j->progress.at.split, cursor, BK_CURSOR_SIZE);
	bk_log(BK_LOG_WARNING,
	    "%s: storing the journal entry %s in parts, because it exceeds %zu "
	    "bytes; bk-read --raw joins them",
	    j->o->target, cursor, max);
	stored = j->progress.at.parts * max;
	journalctl_consume(j->source, stored);
	*line = (struct bk_bytes){bk_buf_head(&j->source->output),
	    line->len - stored};
}

/* Start or end the ledgers that hold the parts of an oversized entry, as `line`
 * requires. Return BK_INPUT_WAIT if the earlier entries must be stored first. */
static enum bk_input_result
choose_ledger(struct journal *j, struct bk_bytes *line)
{
	size_t max = j->o->feed.input.framing.max;

	if (j->in_parts || (line->len <= max && *j->progress.at.split == '\0'))
		return (BK_INPUT_ITEM);
	if (!journal_is_drained(j))
		return (BK_INPUT_WAIT);
	j->needs_ledger = true;
	if (!(j->in_parts = line->len > max))
		*j->progress.at.split = '\0';
	else if (bk_journal_sort(bk_buf_head(&j->source->output), line->len))
		start_parts(j, line);
	else
		return (journalctl_fail(&j->child, EX_OSERR, strerror(ENOMEM)));
	return (BK_INPUT_ITEM);
}

/* Date the entry `line` by its cursor, which has the time in microseconds. */
static void
date_entry(struct journal *j, struct bk_bytes line)
{
	char cursor[BK_CURSOR_SIZE];
	const char *field =
	    bk_journal_cursor(line, cursor) ? strstr(cursor, ";t=") : NULL;

	if (j->o->follow)
		j->dater.finder.context.now_ms = bk_wall_ms();
	j->time = bk_line_dater_next(&j->dater,
	    field != NULL ? (int64_t)(strtoull(field + 3, NULL, 16) / 1000) :
			    0);
}

enum bk_input_result
journal_next(struct journal *j, struct bk_input_item *item)
{
	size_t max = j->o->feed.input.framing.max;
	enum bk_input_result result;
	struct bk_bytes line;

	if (j->returned > 0) {
		journalctl_consume(j->source, j->returned);
		j->returned = 0;
		if (!j->in_parts)
			j->source = NULL;
	}
	if (j->stopping && !j->in_parts) {
		round_checkpoint(j);
		return (BK_INPUT_END);
	}
	j->is_blocked = false;
	result = round_next_line(j, &line);
	if (j->state == IDLE)
		bk_line_dater_set_live(&j->dater);
	if (result == BK_INPUT_ITEM && !j->in_parts &&
	    j->o->feed.input.framing.line_time)
		date_entry(j, line);
	if (result != BK_INPUT_ITEM ||
	    (result = choose_ledger(j, &line)) != BK_INPUT_ITEM)
		return (result);
	j->in_parts &= line.len >= max;
	line.len = MIN(line.len, max);
	j->returned = line.len + !j->in_parts;
	*item = (struct bk_input_item){
	    .cut = {.payload = line,
		.ended = !j->in_parts,
		.time = j->time,
		.file_offset = tracker_take_gap(&j->progress.omitted)}};
	return (BK_INPUT_ITEM);
}

bool
journal_is_live(struct journal *j)
{
	/* A followed stream has no end of a round. */
	if (!j->has_caught_up)
		j->has_caught_up = j->state == READING &&
		    journal_is_streamed(j) && journalctl_is_waiting(&j->child);
	return (j->has_caught_up && !j->is_blocked && !j->in_parts);
}

/* The functions below implement struct tracker. */

static enum bk_status
search(void *arg)
{
	struct journal *j = arg;
	enum bk_status status;

	bk_fiber_cancel(&j->planner);
	journalctl_stop(&j->child);
	merge_stop(&j->merge);
	tail_stop(&j->tail);
	bk_ingest_discard(j->feed);
	j->source = NULL;
	j->returned = 0;
	j->reached = j->counted = (struct stamp){0};
	j->cuts_state = CUTS_UNKNOWN;
	j->next_list = 0;
	j->has_ledger = j->in_parts = j->has_streamed = j->may_vanish = false;
	j->has_caught_up = j->ends_omitted = false;
	j->outline.is_stale = true;
	j->state = PLANNING;
	status = cursor_search(j->s, j->o, &j->progress, &j->last);
	if (status != BK_OK || j->last.was_open)
		return (status);
	/* Let journalctl refuse its operands before the log is opened. */
	status = filter_load(&j->filter, &j->child);
	if (status == BK_OK && !j->progress.at.has_boots &&
	    *j->progress.at.stored == '\0' &&
	    j->o->journal->operands.start.n > 0)
		status = boots_find_start(&j->child, &j->progress.at);
	boots_validate(&j->progress.at, &j->o->journal->operands);
	if (status == BK_OK)
		status = plan_update_outline(j);
	if (status == BK_OK && !j->progress.was_found)
		status = machines_check(&j->outline, &j->child, j->o->target);
	return (status);
}

static enum bk_status
describe(void *arg, const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next)
{
	struct journal *j = arg;

	if (!j->has_ledger && !cursor_search_is_current(&j->last, previous))
		return (BK_EVERSION);
	if (!j->has_ledger) {
		j->state = MUST_PLAN;
		bk_timer_set(j->wake, 0);
	}
	j->has_ledger = true;
	j->needs_ledger = j->is_unsaved = false;
	if (!j->ends_omitted &&
	    cursor_record_omitted(next, &j->progress) != BK_OK)
		return (BK_ENOMEM);
	return (cursor_record(next, j->o, &j->progress));
}

static bool
needs_ledger(void *arg)
{
	const struct journal *j = arg;

	return (j->needs_ledger);
}

static void
stored(void *arg, size_t n)
{
	struct journal *j = arg;
	const struct bk_pending_items *pending = bk_ingest_pending(j->feed);
	uint64_t first = bk_pending_popped(pending);

	assert(n > 0 && first + n <= bk_pending_pushed(pending));
	if (*j->progress.at.split != '\0') {
		if (bk_pending_at(pending, first + n - 1)->ended)
			bk_journal_advance(&j->progress.at,
			    j->progress.at.split);
		else
			j->progress.at.parts += n;
	}
	if (*j->progress.at.split == '\0')
		journal_pass_pending(j, n, &j->progress.at);
	if (j->draining)
		bk_timer_set(j->wake, 0);
}

static bool
has_failed(void *arg)
{
	const struct journal *j = arg;

	return (j->child.exit != 0);
}

const struct tracker journal_tracker = {.search = search,
    .describe = describe,
    .needs_ledger = needs_ledger,
    .stored = stored,
    .has_failed = has_failed};

struct journal *
journal_new(struct bk_runtime *s, const struct options *o,
    struct bk_ingest *feed)
{
	struct journal *j = xmalloc(sizeof(*j));

	*j = (struct journal){.o = o,
	    .s = s,
	    .feed = feed,
	    .wake = xnonnull(bk_timer_new(s->loop, resume, j)),
	    .state = PLANNING,
	    .merge = {.parent = &j->child,
		.outline = &j->outline,
		.tail = &j->tail},
	    .child = {.s = s,
		.operands = &o->journal->operands,
		.readable = resume,
		.arg = j}};
	j->tail = (struct tail){.child = j->child, .filter = &j->filter};
	/* Each user has a file, and all of them are read at once. */
	(void)bk_daemon_raise_descriptors();
	return (j);
}

void
journal_free(struct journal *j)
{
	if (j == NULL)
		return;
	bk_fiber_cancel(&j->planner);
	journalctl_stop(&j->child);
	merge_stop(&j->merge);
	tail_stop(&j->tail);
	outline_fini(&j->outline);
	filter_fini(&j->filter);
	cut_streams_fini(&j->cuts);
	bk_buf_fini(&j->unmasked);
	journal_files_fini(&j->files);
	bk_timer_free(j->wake);
	free(j);
}

void
journal_on_checkpoint(struct journal *j, void (*roll)(void *arg), void *arg)
{
	j->roll = roll;
	j->roll_arg = arg;
}

void
journal_stop(struct journal *j)
{
	j->stopping = true;
}

bool
journal_is_complete(const struct journal *j)
{
	return (j->state == COMPLETE);
}

const char *
journal_input_error(const struct journal *j)
{
	return (j->input_error);
}

int
journal_exit(const struct journal *j)
{
	bool lost = j->has_reported_loss || j->files.nreported > 0;

	return (j->child.exit != 0 ? j->child.exit : lost && !j->o->follow);
}
