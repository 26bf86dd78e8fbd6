/* plan.c - checks the position against the journal, and plans a round from it. */
#include "bk-add/bk-journal/journal_impl.h"

#include "base/log/log.h"
#include "bk-add/bk-journal/rewind.h"
#include "bk-add/writer/loss/loss.h"

#include <errno.h>
#include <sys/param.h>
#include <sysexits.h>

/* The functions below move the position without storing an entry. */

struct bk_journal_position *
plan_move_position(struct journal *j)
{
	struct journal_progress *p = &j->progress;

	if (!p->has_moved)
		p->shipped = p->at;
	p->has_moved = j->is_unsaved = true;
	return (&p->at);
}

void
plan_finish_boots(struct journal *j)
{
	struct bk_journal_position *at = plan_move_position(j);

	boots_finish(&j->boots, j->boot, at);
	boots_mark(at, &j->o->journal->operands, j->boots.all[j->boot].boot);
}

static void
return_to_shipped(struct journal *j)
{
	if (j->progress.has_moved)
		j->progress.at = j->progress.shipped;
	j->progress.has_moved = false;
	j->reached = (struct stamp){0};
	j->cuts_state = CUTS_UNKNOWN;
	tail_stop(&j->tail);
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

/* Return whether the filters have searched past a boot that has appeared only since. It
 * can still be read in its turn, because no entry of a later boot is stored. */
static bool
has_passed_boot(const struct journal *j)
{
	const struct journal_progress *p = &j->progress;
	struct stamp at, shipped;

	(void)stamp_parse(&shipped, p->shipped.stored);
	if (!p->has_moved || !p->at.has_boots ||
	    !stamp_parse(&at, p->at.stored) || stamp_same_boot(&at, &shipped) ||
	    boots_is_finished(&p->shipped, at.boot))
		return (false);
	for (size_t i = 0; i < j->outline.nboots; i++) {
		const struct stamp *boot = &j->outline.boots[i];

		if (!stamp_same_boot(boot, &at) &&
		    !boots_is_finished(&p->at, boot->boot) &&
		    (stamp_same_boot(boot, &shipped) ||
			strcmp(at.boot, stamp_running_boot()) == 0))
			return (true);
	}
	return (false);
}

/* Check that the journal continues from the position, and rewind that if it does not. */
static enum bk_status
check_position(struct journal *j)
{
	struct stamp at;

	if (has_shipped_returned(j) || has_passed_boot(j)) {
		return_to_shipped(j);
		j->has_rewound = false;
	}
	if (!stamp_parse(&at, j->progress.at.stored) ||
	    outline_find(&j->outline, &at) != ENTRY_ABSENT ||
	    j->outline.is_stale || outline_has_successor(&j->outline, &at) ||
	    !rewind_is_needed(&j->outline, &j->progress.at))
		return (BK_OK);
	j->has_rewound = j->needs_ledger = true;
	return_to_shipped(j);
	return (
	    rewind_position(j->s, j->o, &j->outline, plan_move_position(j)));
}

/* The functions below plan a round. Those that return a status block. */

/* Warn once of each limit. A dependence on the indexes is reported only by the run that
 * starts the log. */
static void
warn_of_limits(struct journal *j)
{
	const struct outline *o = &j->outline;
	bool is_empty = o->is_opaque ?
	    j->files.has_messages && !j->files.has_opened :
	    o->files == NULL;
	const struct {
		bool applies;
		const char *text;
	} limits[] = {
	    {is_empty,
		"no journal files were found; check the operands, and in a "
		"container, mount /etc/machine-id with the journal"},
	    {j->files.has_private,
		"no permission to read a part of the journal, so its entries are skipped; "
		"join the group systemd-journal, or select a part with --user or --system"},
	    {o->has_several_machines,
		"the journal has several machines, so entries that arrive late or "
		"have a slow clock are skipped; ship each machine's files to its own log"},
	    {j->files.has_several_writers && !o->has_several_machines,
		"the journal has several writers with one machine id, so entries of all but one are "
		"skipped; ship each machine's files to its own log, and give clones a new /etc/machine-id"},
	    {o->has_several_namespaces,
		"the journal has several namespaces, so entries that arrive late are "
		"skipped; ship each namespace to its own log"},
	    {j->filter.lacks_message || (!is_empty && !j->files.has_opened),
		"an expected debug message of journalctl is missing, so entries of "
		"unreadable or damaged files may be omitted; let it obey SYSTEMD_LOG_LEVEL"},
	    {!j->last.exists && (o->is_opaque || j->filter.is_unknown),
		"this journal or filter can be read only through the indexes of "
		"journalctl, which may omit entries after a power cut"}};

	/* The first two limits are input errors. */
	j->input_error = limits[1].applies ? limits[1].text :
	    limits[0].applies              ? limits[0].text :
					     NULL;
	for (size_t i = 0; i < sizeof(limits) / sizeof(*limits); i++)
		if (limits[i].applies && (j->warned & 1U << i) == 0) {
			j->warned |= 1U << i;
			bk_log(BK_LOG_WARNING, "%s: %s", j->o->target,
			    limits[i].text);
		}
}

/* Warn of the entries that this round may miss. */
static enum bk_status
check_sources(struct journal *j)
{
	enum bk_status status;

	if (j->files.log == NULL)
		j->files = (struct journal_files){.log = j->o->target,
		    .stored_until = (int64_t)MIN(j->skipper.position.realtime,
					INT64_MAX / 1000) *
			1000,
		    .known_until = j->last.exists ?
			(MIN(j->last.created, bk_wall_ms()) + 1) * BK_MS :
			INT64_MAX};
	status = journal_files_check(&j->files, &j->child, &j->outline,
	    &j->progress.at);
	if (status == BK_OK)
		warn_of_limits(j);
	return (status);
}

enum bk_status
plan_update_outline(struct journal *j)
{
	enum bk_status status = outline_update(&j->outline, &j->child);

	if (status == BK_OK && j->outline.is_opaque && !journal_mixes_boots(j))
		status = boots_query(&j->outline, &j->child, &j->progress.at);
	if (status == BK_OK && journal_mixes_boots(j)) {
		j->needs_ledger |= j->progress.at.has_boots;
		j->progress.at.has_boots = false;
		j->progress.at.nboots = 0;
	} else if (status == BK_OK) {
		boots_infer(&j->outline, &j->o->journal->operands,
		    &j->progress.at);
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

	/* A running journalctl may overlook the files that a flush has created. */
	if (presence == ENTRY_RENUMBERED)
		tail_stop(&j->tail);
	/* The rank is then compared, which depends on the cuts at the position's time. */
	if (presence == ENTRY_RENUMBERED)
		j->cuts_state = CUTS_UNKNOWN;
	/* The sequence number may now belong to another entry. */
	if (presence == ENTRY_RENUMBERED || is_lost)
		*at->sequence = '\0';
	return (is_lost);
}

static bool
has_passed(const struct stamp *at, const struct stamp *entry)
{
	return (stamp_same_boot(at, entry) && !stamp_precedes(at, entry));
}

/* Warn of each archived file that was deleted before its turn. A loss that includes the
 * position's entry is left to round.c, because the tail may still supply the entries. */
static void
warn_of_vanished(struct journal *j)
{
	struct outline *o = &j->outline;
	const char *reported = "";

	for (size_t i = 0; i < o->nvanished && !j->is_lost && !j->has_rewound &&
	     !journal_is_streamed(j);
	     i++) {
		const struct vanished_span *v = &o->vanished[i];

		if (boots_is_finished(&j->progress.at, v->last.boot) ||
		    has_passed(&j->skipper.position, &v->last) ||
		    has_passed(&j->reached, &v->last) ||
		    strcmp(v->path, reported) == 0 ||
		    outline_find(o, &v->last) != ENTRY_ABSENT || o->is_stale)
			continue;
		reported = v->path;
		j->has_reported_loss = true;
		loss_warn(
		    "%s: journal entries may be missing: %s: the file has vanished before it was read",
		    j->o->target, v->path);
	}
	if (!o->is_stale)
		outline_forget_vanished(o);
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
	if ((status = plan_update_outline(j)) == BK_OK &&
	    !journal_is_streamed(j))
		status = check_position(j);
	else if (status == BK_OK && has_passed_boot(j))
		return_to_shipped(j);
	if (status != BK_OK)
		return (status);
	skipper_init(&j->skipper, &j->progress.at);
	j->boots = boots_plan(&j->outline, &j->progress.at);
	j->boot = 0;
	j->is_lost = !journal_is_streamed(j) && locate_position(j);
	if ((status = entry_rules_recall(j)) != BK_OK)
		return (status);
	warn_of_vanished(j);
	if (journal_is_streamed(j))
		tail_stop(&j->tail);
	else if (lists && j->o->follow)
		tail_start(&j->tail);
	tail_advance(&j->tail, j->progress.at.stored);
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

enum bk_input_result
plan_start(struct journal *j)
{
	if (!journal_is_drained(j))
		return (BK_INPUT_WAIT);
	j->state = PLANNING;
	j->ends_omitted = false;
	j->next_poll = bk_clock_now() + POLL_TIME;
	if (bk_fiber_start(j->s->env, &j->planner, plan, j) != BK_OK)
		return (journalctl_fail(&j->child, EX_OSERR, strerror(ENOMEM)));
	return (BK_INPUT_WAIT);
}
