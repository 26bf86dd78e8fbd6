/*
 * journal.c - reads the entries of the journal that the log does not have.
 *
 * A round updates the outline of the journal, checks that the journal still has the
 * position's entry, and reads the boots that boots.h has planned. -F starts another
 * round whenever the files change. Each attempt to open the log discards the unstored
 * input and starts over.
 *
 * The boots of several machines overlap, so such a journal is instead read as one stream
 * from a single journalctl. So is a journal that has no outline.
 */
#include "bk-add/journal/journal.h"

#include "base/clock.h"
#include "base/log.h"
#include "bk-add/journal/boots.h"
#include "bk-add/journal/cursor.h"
#include "bk-add/journal/files.h"
#include "bk-add/journal/members.h"
#include "bk-add/journal/merge.h"
#include "bk-add/journal/rewind.h"
#include "env/fiber.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

/* How often -F examines the known files, and how often journalctl looks for others. */
#define POLL_TIME (200 * BK_MS)
#define LIST_TIME (10 * BK_SECOND)

struct journal {
	const struct options *o;
	struct bk_runtime *s;
	struct bk_ingest *feed;
	/* Resumes reading after an acknowledgement, and at the end of a round. */
	struct bk_timer *wake;
	struct last_ledger last; /* What the latest search saw. */
	struct journal_progress progress;

	void (*roll)(void *arg);
	void *roll_arg;
	/* True if the position has moved since it was recorded. */
	bool is_unsaved;
	uint64_t
	    saved_fingerprint; /* That of the outline at the last checkpoint. */

	enum {
		MUST_PLAN,
		PLANNING,
		MUST_START,
		READING,
		MUST_END,
		IDLE,
		COMPLETE
	} state;
	struct bk_fiber *planner;
	struct outline outline;
	struct boots boots;
	struct journal_files files;
	size_t boot; /* The index of the boot that is being read. */
	/* The last entry of the last boot that was read to its end. */
	struct stamp reached;
	int64_t next_poll, next_list;

	struct journalctl child;
	struct filter filter;
	struct merge merge;
	struct skipper skipper;
	/* The process whose next line is being stored, or NULL. */
	struct journalctl *source;
	size_t returned; /* Bytes of its output that are in the last item. */

	/* True once an entry of this boot has been returned in this round. */
	bool has_entered;
	/* A warning is due if the journal lacks the position's entry, or if the position
	 * has been rewound for that reason. */
	bool is_lost, has_rewound;
	/* True once reading has reached the position. A stream then follows without a
	 * gap. */
	bool has_streamed;
	/* True once a ledger was described since the search. */
	bool has_ledger;
	bool in_parts; /* True until the last part has been returned. */
	bool draining, needs_ledger, stopping, has_reported_loss,
	    has_warned_of_stream;
};

static void
resume(void *arg)
{
	struct journal *j = arg;

	bk_ingest_resume(j->feed);
}

/* Return whether all entries are stored. If not, resume when they are. */
static bool
is_drained(struct journal *j)
{
	j->draining = bk_pending_first(bk_ingest_pending(j->feed)) != NULL;
	return (!j->draining);
}

static bool
is_one_stream(const struct journal *j)
{
	return (j->outline.is_opaque || j->outline.has_several_machines);
}

/* The functions below move the position without storing an entry. */

/* Return the position, for a change. All entries must be stored. */
static struct bk_journal_position *
move_position(struct journal *j)
{
	struct journal_progress *p = &j->progress;

	if (!p->has_moved)
		p->shipped = p->at;
	p->has_moved = j->is_unsaved = true;
	return (&p->at);
}

static void
finish_earlier_boots(struct journal *j)
{
	struct bk_journal_position *at = move_position(j);

	boots_finish(&j->boots, j->boot, at);
	boots_mark(at, &j->o->operands, j->boots.all[j->boot].boot);
}

static void
return_to_shipped(struct journal *j)
{
	if (j->progress.has_moved)
		j->progress.at = j->progress.shipped;
	j->progress.has_moved = false;
	j->reached = (struct stamp){0};
}

static void
checkpoint(struct journal *j)
{
	if (!j->progress.has_moved || !j->is_unsaved || j->roll == NULL)
		return;
	j->is_unsaved = false;
	j->saved_fingerprint = j->outline.fingerprint;
	j->roll(j->roll_arg);
}

/* Return whether the position was rewound for an entry that was only unavailable. */
static bool
has_shipped_returned(struct journal *j)
{
	const struct journal_progress *p = &j->progress;
	struct stamp at, shipped;

	if (!p->has_moved || !stamp_parse(&shipped, p->shipped.stored))
		return (false);
	(void)stamp_parse(&at, p->at.stored);
	return ((stamp_same_boot(&at, &shipped) ?
			stamp_precedes(&at, &shipped) :
			!boots_is_finished(&p->at, shipped.boot)) &&
	    outline_find(&j->outline, &shipped) != ENTRY_ABSENT);
}

/* Check that the journal continues from the position, and rewind that if it does not. */
static enum bk_status
check_position(struct journal *j)
{
	struct stamp at;

	if (has_shipped_returned(j)) {
		return_to_shipped(j);
		j->has_rewound = false;
	}
	if (!stamp_parse(&at, j->progress.at.stored) ||
	    outline_find(&j->outline, &at) != ENTRY_ABSENT ||
	    j->outline.is_stale || outline_has_successor(&j->outline, &at))
		return (BK_OK);
	if (!rewind_is_needed(&j->outline, &j->progress.at))
		return (BK_OK);
	j->has_rewound = j->needs_ledger = true;
	return_to_shipped(j);
	return (rewind_position(j->s, j->o, &j->outline, move_position(j)));
}

/* The functions below plan a round. Those that return a status block. */

/* Warn of the entries that this round may miss. */
static enum bk_status
check_sources(struct journal *j)
{
	if (j->files.log == NULL)
		j->files = (struct journal_files){.log = j->o->target,
		    .stored_until = (int64_t)MIN(j->skipper.position.realtime,
					INT64_MAX / 1000) *
			1000,
		    .known_until = j->last.exists ?
			(MIN(j->last.created, bk_wall_ms()) + 1) * BK_MS :
			INT64_MAX};
	if (is_one_stream(j) && *j->progress.at.stored != '\0' &&
	    !j->has_warned_of_stream) {
		j->has_warned_of_stream = true;
		bk_log(BK_LOG_WARNING, "%s: %s", j->o->target,
		    j->outline.has_several_machines ?
			"the journal has several machines, so entries that arrive late or "
			"have a slow clock are skipped; ship each machine's files to its own log" :
			"the journal's files are out of reach or have an unknown format, so "
			"entries can be skipped after a power cut or with a wrong clock");
	}
	return (journal_files_check(&j->files, &j->child, &j->progress.at));
}

/* Update the outline, and adapt the position to the way in which it is read. */
static enum bk_status
update_outline(struct journal *j)
{
	enum bk_status status = outline_update(&j->outline, &j->child);

	if (status == BK_OK && is_one_stream(j)) {
		/* A stream does not keep the list of finished boots. */
		j->needs_ledger |= j->progress.at.has_boots;
		j->progress.at.has_boots = false;
		j->progress.at.nboots = 0;
	} else if (status == BK_OK) {
		boots_infer(&j->outline, &j->o->operands, &j->progress.at);
	}
	return (status);
}

/* Return whether the journal has lost entries that follow the position. */
static bool
locate_position(struct journal *j)
{
	struct stamp *at = &j->skipper.position;
	enum presence presence = outline_find(&j->outline, at);
	bool is_lost = j->skipper.active && presence == ENTRY_ABSENT &&
	    !j->outline.is_stale &&
	    !boots_is_finished(&j->progress.at, at->boot) &&
	    !outline_has_successor(&j->outline, at);

	/* The sequence number may now belong to another entry. */
	if (presence == ENTRY_RENUMBERED || is_lost)
		*at->sequence = '\0';
	return (is_lost);
}

static enum bk_status
plan_round(struct journal *j)
{
	bool lists = j->outline.is_stale || bk_clock_now() >= j->next_list;
	enum bk_status status;

	if (lists) {
		j->outline.is_stale = true;
		j->next_list = bk_clock_now() + LIST_TIME;
	}
	if ((status = update_outline(j)) == BK_OK && !is_one_stream(j))
		status = check_position(j);
	if (status != BK_OK)
		return (status);
	skipper_init(&j->skipper, &j->progress.at);
	j->boots = boots_plan(&j->outline, &j->progress.at);
	j->boot = 0;
	j->is_lost = !is_one_stream(j) && locate_position(j);
	return (lists ? check_sources(j) : BK_OK);
}

static void
plan(void *arg)
{
	struct journal *j = arg;
	enum bk_status status =
	    bk_fiber_cancelled() ? BK_ECANCELED : plan_round(j);

	if (bk_fiber_cancelled())
		return;
	j->state = MUST_START;
	if (status != BK_OK && j->child.exit == 0) {
		bk_log(j->o->follow ? BK_LOG_WARNING : BK_LOG_ERROR,
		    "%s: cannot compare the log with the journal: %s",
		    j->o->target, bk_status_text(status));
		j->child.exit = j->o->follow ? 0 : EX_TEMPFAIL;
		j->next_poll = bk_clock_now() + LIST_TIME;
		j->state = IDLE;
	}
	bk_timer_set(j->wake, 0);
}

/* The functions below read the boots. Those that return BK_INPUT_ITEM have made
 * progress. */

static enum bk_input_result
start_round(struct journal *j)
{
	if (!is_drained(j))
		return (BK_INPUT_WAIT);
	j->state = PLANNING;
	j->next_poll = bk_clock_now() + POLL_TIME;
	if (bk_fiber_start(j->s->env, &j->planner, plan, j) != BK_OK)
		return (journalctl_fail(&j->child, EX_OSERR, strerror(ENOMEM)));
	return (BK_INPUT_WAIT);
}

/* -F records its position after each rotation, before a vacuum can overtake it. */
static enum bk_input_result
end_round(struct journal *j)
{
	if (!j->o->follow || j->saved_fingerprint != j->outline.fingerprint)
		checkpoint(j);
	j->state = j->o->follow ? IDLE : COMPLETE;
	return (BK_INPUT_ITEM);
}

static enum bk_input_result
await_change(struct journal *j)
{
	int64_t now = bk_clock_now();

	if (now >= j->next_poll) {
		if (now >= j->next_list || outline_has_changed(&j->outline))
			return (start_round(j));
		j->next_poll = now + POLL_TIME;
	}
	bk_timer_set(j->wake, j->next_poll - now);
	return (BK_INPUT_WAIT);
}

static void
warn_of_gap(struct journal *j)
{
	if (!j->is_lost && !j->has_rewound)
		return;
	j->is_lost = j->has_rewound = false;
	j->has_reported_loss = true;
	bk_log(BK_LOG_WARNING,
	    "%s: journal entries may be missing: the journal no longer has the "
	    "last entry that was read; continuing with the unread ones that it has",
	    j->o->target);
}

static enum bk_input_result
start_boot(struct journal *j)
{
	const struct stamp *last;

	if (j->outline.is_stale)
		return (start_round(j));
	if (j->boot == j->boots.unread)
		return (end_round(j));
	last = &j->boots.all[j->boot];
	if (stamp_same_content(last, &j->reached) &&
	    last->number == j->reached.number) {
		j->boot++;
		return (BK_INPUT_ITEM);
	}
	j->state = READING;
	return (merge_start(&j->merge, &j->skipper.position, last) ?
		BK_INPUT_ITEM :
		BK_INPUT_BAD);
}

/* Move the position past the entries that the filters have omitted. Those that --until
 * omits may be wanted later. */
static enum bk_input_result
end_boot(struct journal *j)
{
	const struct stamp *last = &j->boots.all[j->boot];
	struct stamp at;

	merge_stop(&j->merge);
	if (j->outline.is_stale)
		return (start_round(j));
	if (!is_drained(j))
		return (BK_INPUT_WAIT);
	(void)stamp_parse(&at, j->progress.at.stored);
	if (!j->o->operands.has_end &&
	    (!stamp_same_boot(&at, last) || stamp_is_older(&at, last))) {
		warn_of_gap(j);
		finish_earlier_boots(j);
		stamp_start_at(last, &j->progress.at);
	} else if (stamp_is_older(last, &at) && stamp_same_boot(&at, last) &&
	    strcmp(at.boot, boots_running()) == 0) {
		/* New entries cannot be told from those that have expired in the log. */
		j->is_lost &= !j->has_reported_loss;
		j->has_rewound = false;
		warn_of_gap(j);
	}
	j->reached = *last;
	j->boot++;
	j->state = MUST_START;
	return (BK_INPUT_ITEM);
}

/* Prepare to store the first entry of a boot in this round. Each boot starts a ledger,
 * whose position lists the earlier boots as finished. */
static void
enter_boot(struct journal *j)
{
	const struct bk_journal_position *at = move_position(j);
	const struct bk_journal_position *shipped = &j->progress.shipped;

	if (is_one_stream(j))
		j->is_lost = !j->skipper.found && !j->has_streamed;
	else
		finish_earlier_boots(j);
	j->needs_ledger |= at->has_boots != shipped->has_boots ||
	    at->nboots != shipped->nboots ||
	    memcmp(at->boots, shipped->boots,
		at->nboots * sizeof(*at->boots)) != 0;
	j->progress.has_moved = false;
	j->has_entered = true;
	warn_of_gap(j);
}

static enum bk_input_result
start_stream(struct journal *j)
{
	char cursor[BK_CURSOR_SIZE + 16];
	/* Without --merge, --follow is limited to one boot. */
	const char *more[5] = {"--merge", "--no-tail"}, **next = more + 2;

	(void)snprintf(cursor, sizeof(cursor), "--cursor=%s",
	    j->progress.at.stored);
	if (*j->progress.at.stored != '\0')
		*next++ = cursor;
	if (j->o->follow)
		*next = "--follow";
	j->state = READING;
	return (journalctl_start(&j->child, WITH_FILTER | WITH_MATCHES, more) ?
		BK_INPUT_ITEM :
		BK_INPUT_BAD);
}

/* Wait for entries of the stream. journalctl overlooks a journal that has become
 * persistent, so it is restarted if the files may have changed. */
static enum bk_input_result
await_stream(struct journal *j)
{
	if (bk_clock_now() >= j->next_list &&
	    (j->outline.files == NULL || outline_has_rotated(&j->outline)) &&
	    journalctl_is_waiting(&j->child))
		return (start_round(j));
	bk_timer_set(j->wake, BK_SECOND);
	return (BK_INPUT_WAIT);
}

/* Examine the next entry, and set j->source if it must be stored. */
static enum bk_input_result
read_entry(struct journal *j)
{
	const struct words *fields = &j->o->operands.fields;
	bool follows = is_one_stream(j) && j->o->follow;
	struct journalctl *source = &j->child;
	struct bk_bytes line;
	struct stamp entry;
	enum bk_input_result result = is_one_stream(j) ?
	    journalctl_peek_entry(source, &line, &entry) :
	    merge_next(&j->merge, &source, &entry);

	if (result == BK_INPUT_END && follows)
		return (journalctl_fail(source, EX_IOERR,
		    "the command has ended early"));
	if (result == BK_INPUT_END) {
		j->state = is_one_stream(j) ? COMPLETE : MUST_END;
		return (BK_INPUT_ITEM);
	}
	if (result != BK_INPUT_ITEM)
		return (result == BK_INPUT_WAIT && follows ? await_stream(j) :
							     result);
	(void)journalctl_peek(source, &line);
	if (skipper_skips(&j->skipper, &entry)) {
		journalctl_consume(source, line.len + 1);
	} else {
		if (!j->has_entered)
			enter_boot(j);
		if (fields->n > 0)
			journalctl_consume(source,
			    members_select(bk_buf_head(&source->output),
				line.len, fields));
		j->source = source;
	}
	j->has_streamed |= j->skipper.found || j->has_entered;
	return (result);
}

/* Find the next entry that is not stored, or the rest of an oversized one. */
static enum bk_input_result
next_line(struct journal *j, struct bk_bytes *line)
{
	enum bk_input_result result =
	    j->child.exit == 0 ? BK_INPUT_ITEM : BK_INPUT_BAD;

	while (result == BK_INPUT_ITEM && j->source == NULL)
		switch (j->state) {
		case MUST_PLAN:
			return (start_round(j));
		case PLANNING:
			return (BK_INPUT_WAIT);
		case MUST_START:
			j->has_entered = false;
			result =
			    is_one_stream(j) ? start_stream(j) : start_boot(j);
			break;
		case READING:
			result = read_entry(j);
			break;
		case MUST_END:
			result = end_boot(j);
			break;
		case IDLE:
			return (await_change(j));
		case COMPLETE:
			return (BK_INPUT_END);
		}
	return (result == BK_INPUT_ITEM ? journalctl_peek(j->source, line) :
					  result);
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
	if (!is_drained(j))
		return (BK_INPUT_WAIT);
	j->needs_ledger = true;
	if (!(j->in_parts = line->len > max))
		*j->progress.at.split = '\0';
	else if (members_sort(bk_buf_head(&j->source->output), line->len))
		start_parts(j, line);
	else
		return (journalctl_fail(&j->child, EX_OSERR, strerror(ENOMEM)));
	return (BK_INPUT_ITEM);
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
		checkpoint(j);
		return (BK_INPUT_END);
	}
	if ((result = next_line(j, &line)) != BK_INPUT_ITEM ||
	    (result = choose_ledger(j, &line)) != BK_INPUT_ITEM)
		return (result);
	j->in_parts &= line.len >= max;
	line.len = MIN(line.len, max);
	j->returned = line.len + !j->in_parts;
	*item = (struct bk_input_item){
	    .cut = {.payload = line, .ended = !j->in_parts}};
	return (BK_INPUT_ITEM);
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
	bk_ingest_discard(j->feed);
	j->source = NULL;
	j->returned = 0;
	j->reached = (struct stamp){0};
	j->next_list = 0;
	j->has_ledger = j->in_parts = j->has_streamed = false;
	j->outline.is_stale = true;
	j->state = PLANNING;
	status = cursor_search(j->s, j->o, &j->progress, &j->last);
	if (status != BK_OK || j->last.was_open)
		return (status);
	/* Let journalctl refuse its operands before the log is opened. */
	status = filter_load(&j->filter, &j->child);
	if (status == BK_OK && !j->progress.at.has_boots &&
	    *j->progress.at.stored == '\0' && j->o->operands.start.n > 0)
		status = boots_find_start(&j->child, &j->progress.at);
	boots_validate(&j->progress.at, &j->o->operands);
	return (status == BK_OK ? update_outline(j) : status);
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

	if (*j->progress.at.split != '\0') {
		if (bk_pending_at(pending, first + n - 1)->ended)
			bk_journal_advance(&j->progress.at,
			    j->progress.at.split);
		else
			j->progress.at.parts += n;
	}
	for (uint64_t i = first; *j->progress.at.split == '\0' && i < first + n;
	     i++) {
		char cursor[BK_CURSOR_SIZE];

		if (bk_journal_cursor(bk_pending_payload_of(pending,
					  bk_pending_at(pending, i)),
			cursor))
			bk_journal_advance(&j->progress.at, cursor);
	}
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
	struct journal *j = malloc(sizeof(*j));

	if (j == NULL)
		return (NULL);
	*j = (struct journal){.o = o,
	    .s = s,
	    .feed = feed,
	    .wake = bk_timer_new(s->loop, resume, j),
	    .state = PLANNING,
	    .merge = {.parent = &j->child,
		.outline = &j->outline,
		.filter = &j->filter},
	    .child = {.s = s,
		.operands = &o->operands,
		.readable = resume,
		.arg = j}};
	if (j->wake != NULL)
		return (j);
	free(j);
	return (NULL);
}

void
journal_free(struct journal *j)
{
	if (j == NULL)
		return;
	bk_fiber_cancel(&j->planner);
	journalctl_stop(&j->child);
	merge_stop(&j->merge);
	outline_fini(&j->outline);
	filter_fini(&j->filter);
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

int
journal_exit(const struct journal *j)
{
	bool lost = j->has_reported_loss || j->files.nreported > 0;

	return (j->child.exit != 0 ? j->child.exit : lost && !j->o->follow);
}
