/*
 * stream.c - reads a journal through the indexes and the merging of journalctl.
 *
 * This is necessary if only journalctl can read the files; each boot then has its own
 * process. The boots of several machines overlap, so a single process reads them all.
 */
#include "bk-add/bk-journal/journal_impl.h"

#include <stdio.h>
#include <sysexits.h>

static size_t
count_streams(const struct journal *j)
{
	return (journal_mixes_boots(j) ? 1 : j->boots.unread);
}

static bool
is_following(const struct journal *j)
{
	return (j->o->follow && j->boot + 1 >= count_streams(j));
}

static bool
spawn(struct journal *j)
{
	const struct stamp *p = &j->skipper.position;
	/* Without --merge, --follow is limited to one boot. */
	char boot[ID_SIZE + 8] = "--merge", cursor[BK_CURSOR_SIZE + 16] = "";
	const char *more[5] = {boot, "--no-tail"}, **next = more + 2;

	if (!journal_mixes_boots(j)) {
		(void)snprintf(boot, sizeof(boot), "--boot=%s",
		    j->boots.all[j->boot].boot);
		if (stamp_same_boot(p, &j->boots.all[j->boot]))
			stamp_format_seek(p, cursor, sizeof(cursor));
	} else if (*j->progress.at.stored != '\0') {
		(void)snprintf(cursor, sizeof(cursor), "--cursor=%s",
		    j->progress.at.stored);
	}
	if (*cursor != '\0')
		*next++ = cursor;
	if (is_following(j))
		*next = "--follow";
	return (journalctl_start(&j->child, WITH_FILTER | WITH_MATCHES, more));
}

/* Move the position past the entries that --omit has dropped, if all others are stored. */
static void
pass_omitted(struct journal *j)
{
	if (!j->ends_omitted ||
	    bk_pending_first(bk_ingest_pending(j->feed)) != NULL)
		return;
	entry_rules_pass_omitted(j);
	if (j->saved_fingerprint != j->outline.fingerprint && j->o->follow)
		round_checkpoint(j);
}

enum bk_input_result
stream_start(struct journal *j)
{
	if (j->ends_omitted && !journal_is_drained(j))
		return (BK_INPUT_WAIT);
	pass_omitted(j);
	if (j->boot == count_streams(j)) {
		round_checkpoint(j);
		j->state = j->o->follow ? IDLE : COMPLETE;
		return (BK_INPUT_ITEM);
	}
	if (!journal_is_drained(j))
		return (BK_INPUT_WAIT);
	j->has_streamed |= j->skipper.found ||
	    boots_is_finished(&j->progress.at, j->skipper.position.boot);
	/* Even if no entry matches, the next round must not search old boots again. */
	if (is_following(j) && j->boot > 0 && j->has_streamed)
		plan_finish_boots(j);
	j->state = READING;
	j->reached = (struct stamp){0};
	return (spawn(j) ? BK_INPUT_ITEM : BK_INPUT_BAD);
}

/* journalctl overlooks new boots and a journal that has become persistent, so it is
 * restarted if the files may have changed. */
static bool
is_outdated(const struct journal *j)
{
	return (bk_clock_now() >= j->next_list &&
	    (j->outline.is_opaque || outline_has_rotated(&j->outline)) &&
	    journalctl_is_waiting(&j->child));
}

/* Return whether journalctl has begun to repeat entries, as it does while journald
 * copies them from memory to disk. */
static bool
has_gone_back(const struct journal *j, const struct stamp *entry)
{
	return (j->has_entered && !journal_mixes_boots(j) &&
	    (stamp_is_older(entry, &j->previous) ||
		(entry->monotonic == j->previous.monotonic &&
		    !stamp_same_sequence(entry, &j->previous))));
}

enum bk_input_result
stream_next(struct journal *j, struct stamp *entry)
{
	struct bk_bytes line;
	enum bk_input_result result =
	    journalctl_peek_entry(&j->child, &line, entry);

	if (result == BK_INPUT_END && is_following(j))
		return (journalctl_fail(&j->child, EX_IOERR,
		    "the command has ended early"));
	if (result == BK_INPUT_END) {
		j->boot++;
		j->state = MUST_START;
	}
	if (result == BK_INPUT_BAD || result == BK_INPUT_END ||
	    !is_following(j))
		return (result);
	if (result == BK_INPUT_WAIT)
		pass_omitted(j);
	if (result == BK_INPUT_ITEM ? has_gone_back(j, entry) :
				      is_outdated(j)) {
		journalctl_stop(&j->child);
		j->outline.is_stale = true;
		j->state = MUST_PLAN;
		return (BK_INPUT_END);
	}
	if (result == BK_INPUT_ITEM)
		j->previous = *entry;
	else
		bk_timer_set(j->wake, BK_SECOND);
	return (result);
}
