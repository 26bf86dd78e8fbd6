/*
 * read_ahead.c - extends a round while its entries linger.
 *
 * A new round starts at the stored position, so it must wait for all acknowledgements. While
 * the files of one boot only grow, the round continues after its pending entries instead.
 */
#include "bk-add/bk-journal/journal_impl.h"

static bool
may_read_ahead(const struct journal *j, int64_t now)
{
	bool is_list_overdue = now - j->next_list >= j->o->linger;

	return (j->o->linger > 0 && j->has_caught_up && j->boots.unread == 1 &&
	    *j->progress.at.split == '\0' && !j->o->journal->operands.has_end &&
	    j->tail.nomitted <= TAIL_FLOOD && !is_list_overdue);
}

/* Make the skipper and the tail pass all that was read up to j->reached. */
static void
skip_read_entries(struct journal *j)
{
	struct bk_journal_position read = j->progress.at;
	struct stamp at;

	journal_pass_pending(j, bk_ingest_pending(j->feed)->count, &read);
	(void)stamp_parse(&at, read.stored);
	if (stamp_is_older(&at, &j->reached))
		stamp_start_at(&j->reached, &read);
	skipper_init(&j->skipper, &read);
	tail_advance(&j->tail, read.stored);
}

static enum bk_input_result
extend_round(struct journal *j)
{
	j->reached = j->boots.all[0];
	j->is_settled = false;
	outline_extend(&j->outline);
	j->boots = boots_plan(&j->outline, &j->progress.at);
	j->outline.is_stale |= j->boots.unread != 1 ||
	    !stamp_same_boot(&j->boots.all[0], &j->reached);
	if (j->outline.is_stale)
		return (plan_start(j));
	skip_read_entries(j);
	j->state = READING;
	merge_start(&j->merge, &j->skipper.position, &j->reached,
	    &j->boots.all[0]);
	return (BK_INPUT_ITEM);
}

enum bk_input_result
read_ahead(struct journal *j)
{
	int64_t now = bk_clock_now();

	if (!may_read_ahead(j, now))
		return (BK_INPUT_WAIT);
	j->is_blocked = false;
	if (now >= j->next_poll) {
		j->next_poll = now + POLL_TIME;
		if (outline_has_changed(&j->outline))
			return (extend_round(j));
	}
	bk_timer_set(j->wake, j->next_poll - now);
	return (BK_INPUT_WAIT);
}
