/*
 * logs.c - implements shipper.h and stored.h with logs in memory. The ledgers have
 * real metadata, so each restart decodes the position that position.c has encoded.
 */
#include "t/sim/histories/world.h"

#include "base/os/clock.h"
#include "bk-add/bk-ship/follow/follow.h"
#include "bk-add/bk-ship/follow/stored.h"

#include <assert.h>
#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>

#define LEDGERS 256
#define LINES 8192
#define SHORT_LINE 16

static struct {
	struct ledger {
		char log[NAME_SIZE];
		int64_t created;
		struct bk_ledger_meta m;
	} ledgers[LEDGERS];
	struct line {
		int64_t ledger_id;
		char text[NAME_SIZE];
	} lines[LINES];
	int64_t nledgers;
	size_t nlines;
	int nopen; /* The number of logs that have a writer. */
	bool outage;
} logs;

struct shipper {
	struct options o;
	char key[POSITION_KEY_SIZE];
	struct follow *follow;
	struct bk_pending_items *pending;
	struct bk_timer *timer;
	struct ledger *ledger; /* The open ledger, or NULL. */
	enum shipper_state state;
	enum {
		PHASE_SEEK,
		PHASE_SEEKING,
		PHASE_OPEN
	} phase;          /* Before it runs. */
	int64_t response; /* When the logs respond, or 0 without a request. */
	void (*changed)(void *arg);
	void *arg;
};

void
logs_reset(void)
{
	while (logs.nledgers > 0)
		bk_ledger_meta_fini(&logs.ledgers[--logs.nledgers].m);
	logs.nlines = 0;
	logs.outage = false;
}

bool
logs_set_outage(bool outage)
{
	bool before = logs.outage;

	logs.outage = outage;
	return (outage != before);
}

void
logs_announce(struct fileset *set)
{
	for (struct ledger *l = logs.ledgers; l < logs.ledgers + logs.nledgers;
	     l++) {
		fileset_note_log(set, l->log);
		fileset_note_run(set, l->created);
	}
}

int
logs_count(const char *text)
{
	int n = 0;

	for (size_t i = 0; i < logs.nlines; i++)
		n += strncmp(logs.lines[i].text, text, strlen(text)) == 0;
	return (n);
}

void
logs_inject(const char *text)
{
	assert(logs.nlines < LINES);
	logs.lines[logs.nlines].ledger_id = -1;
	(void)strlcpy(logs.lines[logs.nlines++].text, text, NAME_SIZE);
}

int
logs_count_ledgers(void)
{
	return ((int)logs.nledgers);
}

int
logs_count_open(void)
{
	return (logs.nopen);
}

void
logs_print(void)
{
	for (struct line *l = logs.lines; l < logs.lines + logs.nlines; l++)
		if (l->ledger_id >= 0 && strlen(l->text) <= SHORT_LINE)
			printf("#   stored in %s: %s\n",
			    logs.ledgers[l->ledger_id].log, l->text);
}

/* The functions below implement stored.h. */

enum bk_status
stored_each_ledger(const struct stored_log *log,
    bool (*each)(void *arg, int64_t ledger_id, const struct progress *start),
    void *arg)
{
	struct progress start;

	for (int64_t id = logs.nledgers; id-- > 0;)
		if (strcmp(logs.ledgers[id].log, log->o->target) == 0 &&
		    position_get_start(&logs.ledgers[id].m, &start) &&
		    !each(arg, id, &start))
			break;
	return (BK_OK);
}

enum bk_status
stored_each_line(const struct stored_log *log, int64_t ledger_id,
    bool (*each)(void *arg, struct bk_bytes line), void *arg)
{
	(void)log;
	for (size_t i = 0; i < logs.nlines; i++)
		if (logs.lines[i].ledger_id == ledger_id &&
		    !each(arg, bk_text_bytes(logs.lines[i].text)))
			break;
	return (BK_OK);
}

/* The functions below do the work of the appender and of resume.h. */

static struct ledger *
last_ledger(const struct shipper *sh)
{
	for (int64_t id = logs.nledgers; id-- > 0;)
		if (strcmp(logs.ledgers[id].log, sh->o.target) == 0)
			return (&logs.ledgers[id]);
	return (NULL);
}

static void
set_state(struct shipper *sh, enum shipper_state state)
{
	logs.nopen +=
	    (state == SHIPPER_RUNNING) - (sh->state == SHIPPER_RUNNING);
	sh->state = state;
	sh->changed(sh->arg);
}

static void
start_ledger(struct shipper *sh)
{
	struct position p;

	assert(logs.nledgers < LEDGERS);
	sh->ledger = &logs.ledgers[logs.nledgers++];
	*sh->ledger = (struct ledger){.created = bk_wall_ms() * BK_MS,
	    .m = {.state = BK_LEDGER_CLOSED, .last_entry = -1}};
	(void)strlcpy(sh->ledger->log, sh->o.target, NAME_SIZE);
	follow_position(sh->follow, &p);
	if (position_set_source(&sh->ledger->m, sh->key, "", &p) != BK_OK)
		abort();
}

/* Store the oldest pending line or record. */
static void
store(struct shipper *sh)
{
	struct bk_pending_item *item =
	    bk_pending_at(sh->pending, bk_pending_popped(sh->pending));
	struct bk_bytes text = bk_pending_payload_of(sh->pending, item);

	item->ledger_id = sh->ledger - logs.ledgers;
	for (size_t start = 0, end = 0; end <= text.len; end++) {
		struct line *line = &logs.lines[logs.nlines];

		if (end < text.len && text.data[end] != '\n')
			continue;
		assert(logs.nlines < LINES && end - start < NAME_SIZE);
		*line = (struct line){.ledger_id = item->ledger_id};
		memcpy(line->text, text.data + start, end - start);
		logs.nlines++;
		start = end + 1;
	}
	sh->ledger->m.length += (int64_t)text.len;
	item->id = ++sh->ledger->m.last_entry;
	follow_stored(sh->follow, 1);
	(void)bk_pending_pop(sh->pending, 1);
}

static bool
append_line(void *arg, struct bk_bytes line)
{
	struct sample *s = arg;

	if (s->len > 0)
		sample_append(s, bk_text_bytes("\n"));
	sample_append(s, line);
	return (true);
}

/* Move the reader to the stored position. follow_exit() shows a failure. */
static void
seek(struct shipper *sh)
{
	const struct ledger *last = last_ledger(sh);
	struct position p;
	struct sample lines = {0};

	if (last != NULL) {
		if (position_get(&last->m, sh->key, &p) != BK_OK)
			abort();
		(void)stored_each_line(NULL, last - logs.ledgers, append_line,
		    &lines);
		lines.end = p.generations[p.current].offset;
		if (lines.len > 0)
			p.generations[p.current].last = mark_of(&lines, NULL);
	}
	(void)follow_seek(sh->follow, last != NULL ? &p : NULL, false);
}

/* Return whether the log must be opened, now that the source has settled or failed. */
static bool
has_work(struct shipper *sh)
{
	if (follow_exit(sh->follow) != 0)
		return (false);
	if (last_ledger(sh) == NULL || !follow_is_idle(sh->follow) ||
	    follow_needs_update(sh->follow))
		return (true);
	follow_end_idle(sh->follow);
	return (false);
}

/* Return whether the logs have responded to the shipper's next request. If not, work()
 * is called again later. Most lines of a long header are sent together. */
static bool
has_response(struct shipper *sh, bool is_quick)
{
	int64_t now = bk_clock_now();

	if (sh->response == 0)
		sh->response = now + (is_quick ? 0 : race_latency());
	if (logs.outage)
		sh->response = now + 100 * BK_MS;
	if (sh->response > now) {
		bk_timer_set(sh->timer, sh->response - now);
		return (false);
	}
	sh->response = 0;
	return (true);
}

static void
open_log(struct shipper *sh)
{
	if (sh->phase == PHASE_SEEK && has_response(sh, false)) {
		sh->phase = PHASE_SEEKING;
		seek(sh);
	}
	if (sh->phase == PHASE_SEEKING) {
		/* follow_settle() would block here. Shippers wait for each other, so
		 * that needs a stack for each. The reader calls work() after every scan. */
		if (follow_exit(sh->follow) == 0 &&
		    !source_is_ready(follow_source(sh->follow)))
			return;
		sh->phase = PHASE_OPEN;
		if (!has_work(sh)) {
			set_state(sh, SHIPPER_ENDED);
			return;
		}
	}
	if (sh->phase == PHASE_OPEN && has_response(sh, false)) {
		start_ledger(sh);
		set_state(sh, SHIPPER_RUNNING);
	} else if (logs.outage && sh->state == SHIPPER_STARTING) {
		set_state(sh, SHIPPER_WAITING);
	}
}

/* Store the pending lines. Return false if that takes longer. */
static bool
drain(struct shipper *sh)
{
	const struct bk_pending_item *item;

	while ((item = bk_pending_first(sh->pending)) != NULL) {
		if (!has_response(sh,
			item->len > SHORT_LINE && race_below(50) > 0))
			return (false);
		if (follow_needs_ledger(sh->follow))
			start_ledger(sh);
		else
			store(sh);
	}
	return (true);
}

static void
work(void *arg)
{
	struct shipper *sh = arg;
	struct bk_input_item item = {0};
	enum bk_input_result result;

	if (sh->state == SHIPPER_STARTING || sh->state == SHIPPER_WAITING)
		open_log(sh);
	if (sh->state != SHIPPER_RUNNING)
		return;
	do {
		if (!drain(sh))
			return;
		while (
		    (result = follow_next(sh->follow, &item)) == BK_INPUT_ITEM)
			if (bk_pending_push(sh->pending, &item, -1, -1) == -1)
				abort();
	} while (bk_pending_first(sh->pending) != NULL);
	if (result == BK_INPUT_WAIT && follow_is_renewal_due(sh->follow))
		start_ledger(sh);
	if (result != BK_INPUT_WAIT ||
	    (sh->o.ship->match != NULL && sh->o.follow &&
		follow_is_gone(sh->follow)))
		set_state(sh, SHIPPER_ENDED);
}

/* The reader's feed is the shipper itself. */

typeof(bk_ingest_pending) __wrap_bk_ingest_pending;
typeof(bk_ingest_resume) __wrap_bk_ingest_resume;
typeof(bk_ingest_discard) __wrap_bk_ingest_discard;

struct bk_pending_items *
__wrap_bk_ingest_pending(const struct bk_ingest *feed)
{
	return (((const struct shipper *)feed)->pending);
}

void
__wrap_bk_ingest_resume(struct bk_ingest *feed)
{
	bk_timer_set(((struct shipper *)feed)->timer, 0);
}

void
__wrap_bk_ingest_discard(struct bk_ingest *feed)
{
	(void)feed;
}

/* The functions below implement shipper.h. */

struct shipper *
shipper_new(struct shipping *all, struct source_group *group, const char *path,
    const char *name, void (*changed)(void *arg), void *arg)
{
	struct shipper *sh = malloc(sizeof(*sh));

	assert(sh != NULL);
	*sh = (struct shipper){.o = *all->o,
	    .pending = bk_pending_new(true),
	    .timer = bk_timer_new(NULL, work, sh),
	    .changed = changed,
	    .arg = arg};
	sh->o.source = path;
	sh->o.target = name;
	position_key(path, sh->key);
	sh->follow = follow_new(all->watch, group, &sh->o);
	return (sh);
}

void
shipper_free(struct shipper *sh)
{
	if (sh == NULL)
		return;
	logs.nopen -= sh->state == SHIPPER_RUNNING;
	follow_free(sh->follow);
	bk_timer_free(sh->timer);
	bk_pending_free(sh->pending);
	free(sh);
}

enum shipper_state
shipper_state(const struct shipper *sh)
{
	return (sh->state);
}

void
shipper_only_finish(struct shipper *sh)
{
	sh->o.follow = false;
	follow_source(sh->follow)->only_finishes = true;
}

void
shipper_start(struct shipper *sh, bool may_fence,
    const struct predecessor *from)
{
	static struct bk_runtime runtime;

	(void)may_fence;
	(void)from;
	sh->state = SHIPPER_STARTING;
	follow_set_runtime(sh->follow, &runtime);
	follow_set_feed(sh->follow, (struct bk_ingest *)sh);
	bk_timer_set(sh->timer, 0);
}

void
shipper_store_failed(struct shipper *sh, enum bk_status status)
{
	(void)status;
	set_state(sh, SHIPPER_ENDED);
}

int
shipper_finish(struct shipper *sh)
{
	if (follow_exit(sh->follow) != 0)
		return (follow_exit(sh->follow));
	return (!sh->o.follow && follow_lost_lines(sh->follow));
}

enum fate
shipper_fate(struct shipper *sh, const char *path, const struct file_info *info)
{
	return (follow_fate(sh->follow, path, info));
}

struct follow *
shipper_reader(const struct shipper *sh)
{
	return (sh->follow);
}
