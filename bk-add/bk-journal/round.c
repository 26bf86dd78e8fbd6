/* round.c - reads the planned boots, and waits for the next round. */
#include "bk-add/bk-journal/journal_impl.h"

#include "bk-add/writer/loss/loss.h"
#include "format/journal_json.h"

#include <sysexits.h>
#include <unistd.h>

/* A poll that is this late may have missed a whole file. */
#define LATE_TIME (2 * BK_SECOND)

void
round_checkpoint(struct journal *j)
{
	bool has_moved = j->progress.has_moved || j->has_passed_omitted;

	if (!has_moved || !j->is_unsaved || j->roll == NULL)
		return;
	j->is_unsaved = j->has_passed_omitted = false;
	j->saved_fingerprint = j->outline.fingerprint;
	j->roll(j->roll_arg);
}

/* Sequence numbers prove that a vacuum has deleted nothing unread only if the files of
 * all users are read. */
static bool
may_vanish(const struct journal *j)
{
	const struct outline *o = &j->outline;

	if (geteuid() == 0 && j->o->journal->operands.source.n == 0)
		return (false);
	for (size_t i = 0; i < o->nspans; i++)
		if (!o->spans[i].file->seen.is_archived &&
		    stamp_same_boot(&o->spans[i].last, &j->reached) &&
		    !stamp_is_older(&o->spans[i].last, &j->reached))
			return (false);
	return (j->may_vanish || !(j->is_lost || j->has_rewound));
}

/* -F records its position after each rotation, before a vacuum can overtake it. */
static enum bk_input_result
end_round(struct journal *j)
{
	if (!j->o->follow || j->saved_fingerprint != j->outline.fingerprint)
		round_checkpoint(j);
	j->may_vanish = may_vanish(j);
	j->has_caught_up = true;
	j->state = j->o->follow ? IDLE : COMPLETE;
	return (BK_INPUT_ITEM);
}

static enum bk_input_result
await_change(struct journal *j)
{
	int64_t now = bk_clock_now();

	/* After a rotation, the tail may have the only copy of an entry. */
	if ((j->tail.nomitted > TAIL_FLOOD ||
		(now >= j->next_poll && now >= j->next_list)) &&
	    !outline_has_rotated(&j->outline))
		tail_renew(&j->tail);
	tail_advance(&j->tail, j->progress.at.stored);
	if (now >= j->next_poll) {
		if (now >= j->next_poll + LATE_TIME &&
		    outline_has_rotated(&j->outline))
			j->may_vanish = false;
		j->outline.cannot_share &= now < j->next_list;
		if (now >= j->next_list || outline_has_changed(&j->outline))
			return (plan_start(j));
		j->next_poll = now + POLL_TIME;
	}
	bk_timer_set(j->wake, j->next_poll - now);
	return (BK_INPUT_WAIT);
}

static void
warn_of_gap(struct journal *j)
{
	bool has_gap = (j->is_lost || j->has_rewound) && !j->may_vanish;

	j->is_lost = j->has_rewound = j->may_vanish = false;
	if (!has_gap)
		return;
	j->has_reported_loss = true;
	loss_warn(
	    "%s: journal entries may be missing: the journal no longer has the "
	    "last entry that was read; continuing with the unread ones that it has",
	    j->o->target);
}

static enum bk_input_result
start_boot(struct journal *j)
{
	const struct stamp *last;
	bool is_reached;

	if (j->outline.is_stale)
		return (plan_start(j));
	if (j->boot == j->boots.unread)
		return (end_round(j));
	last = &j->boots.all[j->boot];
	/* journald indexes an entry after adding it, so the last is searched twice. */
	is_reached = stamp_same_entry(last, &j->reached);
	if (is_reached && j->is_settled) {
		j->boot++;
		return (BK_INPUT_ITEM);
	}
	j->state = READING;
	j->is_settled = is_reached;
	j->reads_tail = j->is_lost && stamp_same_boot(last, &j->tail.passed);
	if (j->reads_tail)
		j->is_lost = false;
	merge_start(&j->merge, &j->skipper.position, &j->reached, last);
	return (BK_INPUT_ITEM);
}

/* Return whether the last entry is omitted, and follows the position at the same time. */
static bool
has_omitted_simultaneous(const struct journal *j, const struct stamp *at)
{
	return (j->ends_omitted && stamp_same_boot(at, &j->omitted) &&
	    at->monotonic == j->omitted.monotonic &&
	    !stamp_same_entry(at, &j->omitted));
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
		return (plan_start(j));
	if (!journal_is_drained(j))
		return (read_ahead(j));
	(void)stamp_parse(&at, j->progress.at.stored);
	if (!j->o->journal->operands.has_end &&
	    (!stamp_same_boot(&at, last) || stamp_is_older(&at, last))) {
		warn_of_gap(j);
		plan_finish_boots(j);
		/* An absent boot may return with unread entries, unless it was finished
		 * before a rewind. */
		if (boots_is_finished(&j->progress.shipped, at.boot))
			boots_finish_absent(&j->boots, j->progress.at.stored,
			    &j->progress.at);
		stamp_start_at(last, &j->progress.at);
		/* An entry that --omit has judged needs no second search. */
		if (stamp_same_entry(last, &j->omitted))
			stamp_format(last, j->progress.at.stored);
	} else if (stamp_is_older(last, &at) && stamp_same_boot(&at, last) &&
	    strcmp(at.boot, stamp_running_boot()) == 0) {
		/* New entries cannot be told from those that have expired in the log. */
		j->is_lost &= !j->has_reported_loss;
		j->has_rewound = false;
		warn_of_gap(j);
	} else if (has_omitted_simultaneous(j, &at)) {
		entry_rules_pass_omitted(j);
	}
	j->ends_omitted = false;
	j->cuts_state = CUTS_CURRENT;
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
	struct bk_journal_position *at = plan_move_position(j);
	const struct bk_journal_position *shipped = &j->progress.shipped;

	if (journal_is_streamed(j))
		j->is_lost = !j->skipper.found && !j->has_streamed;
	if (!journal_mixes_boots(j)) {
		plan_finish_boots(j);
		boots_finish_absent(&j->boots, at->stored, at);
		boots_finish_absent(&j->boots, shipped->stored, at);
	}
	j->needs_ledger |= at->has_boots != shipped->has_boots ||
	    at->nboots != shipped->nboots ||
	    memcmp(at->boots, shipped->boots,
		at->nboots * sizeof(*at->boots)) != 0;
	j->progress.has_moved = false;
	j->has_entered = true;
	warn_of_gap(j);
}

/* Find the next deleted entry. After the last one, decide whether any is lost. */
static bool
next_of_tail(struct journal *j, struct stamp *entry)
{
	if (!j->reads_tail)
		return (false);
	if (tail_next(&j->tail, &j->outline, entry)) {
		j->skipper.active = false;
		return (true);
	}
	j->reads_tail = false;
	j->is_lost = j->tail.has_gap ||
	    !outline_has_successor(&j->outline, &j->tail.passed);
	if (j->has_entered)
		warn_of_gap(j);
	return (false);
}

static enum bk_input_result
next_of_merge(struct journal *j, struct journalctl **source,
    struct stamp *entry)
{
	enum bk_input_result result;

	if (next_of_tail(j, entry)) {
		*source = &j->tail.child;
		return (BK_INPUT_ITEM);
	}
	if ((result = merge_next(&j->merge, source, entry)) == BK_INPUT_END)
		j->state = MUST_END;
	else if (result == BK_INPUT_WAIT && j->o->follow)
		bk_timer_set(j->wake, POLL_TIME);
	return (result);
}

/* Return whether the entry is at or before the position. */
static bool
is_passed(struct journal *j, const struct stamp *entry, struct bk_bytes line)
{
	/* The rank counts only stored entries. */
	if (skipper_needs_rank(&j->skipper, entry) &&
	    entry_rules_omit(j, entry, line))
		j->skipper.left++;
	if (!skipper_skips(&j->skipper, entry))
		return (false);
	entry_rules_skip(j, entry, line);
	return (true);
}

/* Apply --output-fields to the next line of `source`, and return its new length. */
static size_t
select_fields(const struct journal *j, struct journalctl *source)
{
	const struct words *fields = &j->o->journal->operands.fields;
	struct bk_bytes line;
	size_t removed = 0;

	(void)journalctl_peek(source, &line);
	if (fields->n > 0)
		removed = bk_journal_select(bk_buf_head(&source->output),
		    line.len, fields->all, fields->n);
	journalctl_consume(source, removed);
	return (line.len - removed);
}

/* Examine the next entry, and set j->source if it must be stored. */
static enum bk_input_result
read_entry(struct journal *j)
{
	struct journalctl *source = &j->child;
	struct bk_bytes line;
	struct stamp entry;
	enum bk_input_result result = journal_is_streamed(j) ?
	    stream_next(j, &entry) :
	    next_of_merge(j, &source, &entry);

	if (result != BK_INPUT_ITEM)
		return (result == BK_INPUT_END ? BK_INPUT_ITEM : result);
	(void)journalctl_peek(source, &line);
	if (is_passed(j, &entry, line)) {
		journalctl_consume(source, line.len + 1);
	} else if ((j->ends_omitted = entry_rules_omit(j, &entry, line))) {
		size_t size = select_fields(j, source);

		/* A stream has no end_boot(), so its omitted entries count as stored. */
		if (!j->has_entered && journal_is_streamed(j))
			enter_boot(j);
		j->omitted = j->tail.omitted = entry;
		entry_rules_count(j, &entry, size);
		journalctl_consume(source, size + 1);
	} else {
		if (!j->has_entered)
			enter_boot(j);
		entry_rules_mask(j, &entry, source);
		(void)select_fields(j, source);
		j->source = source;
	}
	j->has_streamed |= j->skipper.found || j->has_entered;
	return (result);
}

enum bk_input_result
round_next_line(struct journal *j, struct bk_bytes *line)
{
	enum bk_input_result result =
	    j->child.exit == 0 ? BK_INPUT_ITEM : BK_INPUT_BAD;

	while (result == BK_INPUT_ITEM && j->source == NULL)
		switch (j->state) {
		case MUST_PLAN:
			return (plan_start(j));
		case PLANNING:
			return (BK_INPUT_WAIT);
		case MUST_START:
			j->has_entered = false;
			result = journal_is_streamed(j) ? stream_start(j) :
							  start_boot(j);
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
