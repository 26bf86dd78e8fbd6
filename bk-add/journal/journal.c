/*
 * journal.c - reads the entries of the journal that the log does not have.
 *
 * A round reads the boots that boots.h has planned, each with its own journalctl. In
 * the boot of the last stored entry, journalctl starts at that entry's time, and
 * stamp.h skips what is stored. If the entry is not found, the journal has dropped it,
 * and perhaps unstored ones too.
 *
 * -F follows the last boot for a while, and then starts another round, because
 * journalctl overlooks new boots and a journal that has become persistent. Each attempt
 * to open the log discards the unstored input and starts over.
 */
#include "bk-add/journal/journal.h"

#include "base/array.h"
#include "base/clock.h"
#include "base/log.h"
#include "bk-add/journal/boots.h"
#include "bk-add/journal/cursor.h"
#include "bk-add/journal/files.h"
#include "env/fiber.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

#define ROUND_TIME (10 * BK_SECOND)

struct journal {
	const struct options *o;
	struct bk_runtime *s;
	struct bk_ingest *feed;
	/* Resumes reading after an acknowledgement, and at the end of a round. */
	struct bk_timer *wake;
	struct last_ledger last; /* What the latest search saw. */
	struct bk_journal_position at;

	enum { MUST_PLAN, PLANNING, MUST_START, READING, IDLE, COMPLETE } state;
	struct bk_fiber *planner;
	struct boots boots;
	struct journal_files files;
	size_t boot; /* The index of the boot that is being read. */
	int64_t round_end;

	struct journalctl child;
	struct skipper skipper;
	/* The last entry from `child` that was not skipped. */
	struct stamp previous;
	size_t returned; /* Bytes of its output that are in the last item. */

	/* True if no entry can have been dropped since the last stored one. */
	bool continuous;
	/* True once a ledger was described since the search. */
	bool has_ledger;
	bool in_parts; /* True until the last part has been returned. */
	bool draining, needs_ledger, stopping, lost, has_warned_of_machines;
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

/* The functions below read the boots. Those that return BK_INPUT_ITEM have made
 * progress. */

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
	if (j->boots.has_several_machines && *j->at.stored != '\0' &&
	    !j->has_warned_of_machines) {
		j->has_warned_of_machines = true;
		bk_log(BK_LOG_WARNING,
		    "%s: the journal has several machines, so entries that arrive late or "
		    "have a slow clock are skipped; ship each machine's files to its own log",
		    j->o->target);
	}
	return (journal_files_check(&j->files, &j->child, &j->at));
}

static void
plan(void *arg)
{
	struct journal *j = arg;

	if (bk_fiber_cancelled() ||
	    ((boots_plan(&j->boots, &j->child, &j->at) != BK_OK ||
		 check_sources(j) != BK_OK) &&
		bk_fiber_cancelled()))
		return;
	j->state = MUST_START;
	j->boot = 0;
	bk_timer_set(j->wake, 0);
}

static enum bk_input_result
start_round(struct journal *j)
{
	if (!is_drained(j))
		return (BK_INPUT_WAIT);
	j->state = PLANNING;
	skipper_init(&j->skipper, &j->at);
	j->continuous |= boots_is_finished(&j->at, j->skipper.position.boot);
	if (bk_fiber_start(j->s->env, &j->planner, plan, j) != BK_OK)
		return (journalctl_fail(&j->child, EX_OSERR, strerror(ENOMEM)));
	return (BK_INPUT_WAIT);
}

static size_t
count_streams(const struct journal *j)
{
	return (j->boots.one_stream ? 1 : j->boots.unread);
}

static bool
is_following(const struct journal *j)
{
	return (j->o->follow && j->boot + 1 >= count_streams(j));
}

static enum bk_input_result
start_boot(struct journal *j)
{
	const struct stamp *p = &j->skipper.position;
	char boot[ID_SIZE + 8] = "--merge", cursor[BK_CURSOR_SIZE + 16] = "";
	const char *more[5] = {boot, "--no-tail"}, **next = more + 2;

	j->round_end = bk_clock_now() + ROUND_TIME;
	if (j->boot == count_streams(j)) {
		j->state = j->o->follow ? IDLE : COMPLETE;
		return (BK_INPUT_ITEM);
	}
	/* Even if no entry matches, the next round must not search old boots again. */
	if (is_following(j) && j->boot > 0 &&
	    (j->continuous || j->skipper.found)) {
		if (!is_drained(j))
			return (BK_INPUT_WAIT);
		j->needs_ledger |= boots_finish(&j->boots, j->boot, &j->at);
	}
	if (!j->boots.one_stream)
		(void)snprintf(boot, sizeof(boot), "--boot=%s",
		    j->boots.all[j->boot].boot);
	if (j->boots.one_stream && *j->at.stored != '\0')
		(void)snprintf(cursor, sizeof(cursor), "--cursor=%s",
		    j->at.stored);
	else if (!j->boots.one_stream &&
	    strcmp(p->boot, j->boots.all[j->boot].boot) == 0)
		(void)snprintf(cursor, sizeof(cursor),
		    "--cursor=b=%s;m=%" PRIx64 ";t=%" PRIx64, p->boot,
		    p->monotonic, p->realtime);
	if (*cursor != '\0')
		*next++ = cursor;
	if (is_following(j))
		*next = "--follow";
	j->state = READING;
	j->previous = (struct stamp){0};
	return (journalctl_start(&j->child, WITH_FILTER, more) ? BK_INPUT_ITEM :
								 BK_INPUT_BAD);
}

/* Wait for new entries, or for the end of the round. */
static enum bk_input_result
await_entries(struct journal *j)
{
	int64_t left = j->round_end - bk_clock_now();

	if (left > 0) {
		bk_timer_set(j->wake, left);
		return (BK_INPUT_WAIT);
	}
	/* journalctl may still be searching, or be in the middle of an entry. */
	if (j->state == READING && !journalctl_is_waiting(&j->child)) {
		bk_timer_set(j->wake, BK_SECOND);
		return (BK_INPUT_WAIT);
	}
	journalctl_stop(&j->child);
	j->state = MUST_PLAN;
	return (BK_INPUT_ITEM);
}

/* Return whether journalctl has begun to repeat entries, as it does while journald
 * copies them from memory to disk. */
static bool
has_gone_back(const struct journal *j, const struct stamp *entry)
{
	const struct stamp *p = &j->previous;

	return (is_following(j) && !j->boots.one_stream && *p->boot != '\0' &&
	    (entry->monotonic < p->monotonic ||
		(entry->monotonic == p->monotonic &&
		    strcmp(entry->sequence, p->sequence) != 0)));
}

/* Prepare to store the first entry of a journalctl process. Each boot starts a ledger,
 * whose position lists the earlier boots as finished. */
static bool
enter_boot(struct journal *j)
{
	if (!is_drained(j))
		return (false);
	if (!j->boots.one_stream)
		j->needs_ledger |= boots_finish(&j->boots, j->boot, &j->at);
	if (!j->continuous) {
		j->lost = true;
		bk_log(BK_LOG_WARNING,
		    "%s: journal entries may be missing: the journal no longer has the "
		    "last stored entry; continuing with the next one that it has",
		    j->o->target);
	}
	return (j->continuous = true);
}

/* Examine the next line of journalctl. Set *line only if it must be stored. */
static enum bk_input_result
read_entry(struct journal *j, struct bk_bytes *line)
{
	struct bk_bytes next;
	enum bk_input_result result = journalctl_peek(&j->child, &next);
	struct stamp entry;

	if (result == BK_INPUT_END && is_following(j))
		return (journalctl_fail(&j->child, EX_IOERR,
		    "the command has ended early"));
	if (result == BK_INPUT_END) {
		j->boot++;
		j->state = MUST_START;
		return (BK_INPUT_ITEM);
	}
	if (result != BK_INPUT_ITEM)
		return (result == BK_INPUT_WAIT && is_following(j) ?
			await_entries(j) :
			result);
	if (j->in_parts) {
		*line = next;
		return (result);
	}
	if (!stamp_of_entry(&entry, next))
		return (journalctl_fail(&j->child, EX_IOERR,
		    "the command has printed a line that is not an entry"));
	if (skipper_skips(&j->skipper, &entry)) {
		j->continuous |= j->skipper.found;
		journalctl_consume(&j->child, next.len + 1);
	} else if (has_gone_back(j, &entry)) {
		journalctl_stop(&j->child);
		j->state = MUST_PLAN;
	} else {
		j->continuous |= j->skipper.found;
		if (*j->previous.boot == '\0' && !enter_boot(j))
			return (BK_INPUT_WAIT);
		j->previous = entry;
		*line = next;
	}
	return (result);
}

/* Find the next entry that is not stored, or the rest of an oversized one. */
static enum bk_input_result
next_line(struct journal *j, struct bk_bytes *line)
{
	enum bk_input_result result =
	    j->child.exit == 0 ? BK_INPUT_ITEM : BK_INPUT_BAD;

	for (line->data = NULL; result == BK_INPUT_ITEM && line->data == NULL;)
		switch (j->state) {
		case MUST_PLAN:
			return (start_round(j));
		case PLANNING:
			return (BK_INPUT_WAIT);
		case MUST_START:
			result = start_boot(j);
			break;
		case READING:
			result = read_entry(j, line);
			break;
		case IDLE:
			result = await_entries(j);
			break;
		case COMPLETE:
			return (BK_INPUT_END);
		}
	return (result);
}

/* The functions below store an oversized entry in parts. */

static int
compare_members(const void *left, const void *right)
{
	const struct bk_bytes *a = left, *b = right;

	return (memcmp(a->data, b->data, MIN(a->len, b->len)));
}

/* Sort the members of a JSON object, because journalctl prints them in another
 * order each time. Return false if out of memory. */
static bool
sort_members(uint8_t *object, size_t len)
{
	uint8_t *copy = malloc(len), *to = object + 1;
	struct bk_bytes *members = NULL;
	size_t n = 0, start = 1, depth = 0;
	bool quoted = false, failed = false;

	if (copy == NULL)
		return (false);
	memcpy(copy, object, len);
	for (size_t i = 1; i < len; i++) {
		if (quoted && copy[i] == '\\') {
			i++;
		} else if ((quoted ^= copy[i] == '"')) {
			continue;
		} else if (i + 1 < len && (copy[i] != ',' || depth > 0)) {
			depth += (size_t)((copy[i] == '[') - (copy[i] == ']'));
		} else if (!(failed |= BK_ARRAY_GROW(members, n) == -1)) {
			members[n++] =
			    (struct bk_bytes){copy + start, i - start};
			start = i + 1;
		}
	}
	if (n > 0 && start == len)
		qsort(members, n, sizeof(*members), compare_members);
	for (size_t i = 0; i < n && start == len; i++) {
		to = mempcpy(to, members[i].data, members[i].len);
		*to++ = i + 1 < n ? ',' : '}';
	}
	free(members);
	free(copy);
	return (!failed);
}

/* Prepare to store the oversized `line`, and remove the parts that are stored. */
static void
start_parts(struct journal *j, struct bk_bytes *line)
{
	size_t max = j->o->feed.input.framing.max, stored;
	char cursor[BK_CURSOR_SIZE] = "";

	(void)bk_journal_cursor(*line, cursor);
	if (strcmp(cursor, j->at.split) != 0 || j->at.parts > line->len / max)
		j->at.parts = 0;
	memcpy(j->at.split, cursor, BK_CURSOR_SIZE);
	bk_log(BK_LOG_WARNING,
	    "%s: storing the journal entry %s in parts, because it exceeds %zu "
	    "bytes; bk-read --raw joins them",
	    j->o->target, cursor, max);
	stored = j->at.parts * max;
	journalctl_consume(&j->child, stored);
	*line = (struct bk_bytes){bk_buf_head(&j->child.output),
	    line->len - stored};
}

/* Start or end the ledgers that hold the parts of an oversized entry, as `line`
 * requires. Return BK_INPUT_WAIT if the earlier entries must be stored first. */
static enum bk_input_result
choose_ledger(struct journal *j, struct bk_bytes *line)
{
	size_t max = j->o->feed.input.framing.max;

	if (j->in_parts || (line->len <= max && *j->at.split == '\0'))
		return (BK_INPUT_ITEM);
	if (!is_drained(j))
		return (BK_INPUT_WAIT);
	j->needs_ledger = true;
	if (!(j->in_parts = line->len > max))
		*j->at.split = '\0';
	else if (sort_members(bk_buf_head(&j->child.output), line->len))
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

	journalctl_consume(&j->child, j->returned);
	j->returned = 0;
	if (j->stopping && !j->in_parts)
		return (BK_INPUT_END);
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
	bk_ingest_discard(j->feed);
	j->returned = 0;
	j->has_ledger = j->in_parts = j->continuous = false;
	j->state = PLANNING;
	if ((status = cursor_search(j->s, j->o, &j->at, &j->last)) == BK_OK &&
	    !j->last.was_open)
		status = boots_locate(&j->child, &j->at);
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
	j->needs_ledger = false;
	return (bk_journal_record(next, &j->at));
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

	if (*j->at.split != '\0') {
		if (bk_pending_at(pending, first + n - 1)->ended)
			bk_journal_advance(&j->at, j->at.split);
		else
			j->at.parts += n;
	}
	for (uint64_t i = first; *j->at.split == '\0' && i < first + n; i++) {
		char cursor[BK_CURSOR_SIZE];

		if (bk_journal_cursor(bk_pending_payload_of(pending,
					  bk_pending_at(pending, i)),
			cursor))
			bk_journal_advance(&j->at, cursor);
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
	boots_fini(&j->boots);
	journal_files_fini(&j->files);
	bk_timer_free(j->wake);
	free(j);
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
	bool lost = j->lost || j->files.nreported > 0;

	return (j->child.exit != 0 ? j->child.exit : lost && !j->o->follow);
}
