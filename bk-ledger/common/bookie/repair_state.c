/* repair_state.c - reads and prints the cluster-wide state of repair. */
#include "bk-ledger/common/bookie/repair_state.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-ledger/common/command/rows.h"
#include "bk-ledger/common/command/store_error.h"
#include "env/ahead.h"
#include "format/json.h"
#include "format/print/table.h"
#include "meta/underrep/underrep.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

/* Format a wall-clock time. An unknown time (ms <= 0) yields "". */
static void
time_text(int64_t ms, char text[ROWS_TIME])
{
	text[0] = '\0';
	if (ms > 0)
		rows_time(ms, text);
}

struct reads {
	const struct bk_tree *tree;
	int64_t now_ms;
	struct repair_state *state;
};

static enum bk_status
read_switch(void *arg)
{
	const struct reads *r = arg;
	struct bk_underrep_switch repair;
	enum bk_status status = bk_underrep_switch(r->tree, r->now_ms, &repair);

	if (status == BK_OK) {
		r->state->off = repair.off;
		r->state->until_ms = repair.until_ms;
	}
	return (store_error(status, SKIP_CORRUPT));
}

static enum bk_status
read_auditor(void *arg)
{
	const struct reads *r = arg;

	return (store_error(bk_election_auditor(r->tree, r->state->auditor),
	    SKIP_CORRUPT));
}

static enum bk_status
read_times(void *arg)
{
	const struct reads *r = arg;
	int64_t n;
	enum bk_status status = bk_underrep_delay(r->tree, BK_NO_WATCH, &n);

	if (status == BK_OK)
		r->state->delay_s = n;
	if (store_error(status, SKIP_CORRUPT) == BK_OK &&
	    (status = bk_underrep_last_check(r->tree, &n)) == BK_OK)
		r->state->checked_ms = n;
	return (store_error(status, SKIP_CORRUPT));
}

enum bk_status
repair_state_read(struct bk_runtime *s, int64_t now_ms,
    struct repair_state *state)
{
	struct reads r = {&s->tree, now_ms, state};
	const struct bk_step steps[] = {{read_switch, &r}, {read_auditor, &r},
	    {read_times, &r}};

	*state = (struct repair_state){.delay_s = -1, .checked_ms = -1};
	return (bk_run_together(s->env, steps, 3));
}

/* The under-replication mark of one ledger. */
struct mark {
	/* Comma-separated ids of the bookies that lack replicas. */
	char missing[1024];
	int64_t ctime_ms, created_ms;
	int32_t version;
	/* Owner of the repair lock, or "" if it is unlocked. */
	char lock_owner[BK_OWNER_MAX];
};

/* Read a ledger's under-replication mark and the owner of its repair lock.
 * Return BK_ENONODE if the ledger is no longer marked. */
static enum bk_status
read_mark(struct bk_runtime *s, int64_t id, struct mark *m)
{
	struct bk_mark mark;
	enum bk_status status = bk_underrep_read(&s->tree, id, &mark);

	if (status != BK_OK)
		return (status);
	*m = (struct mark){.ctime_ms = mark.ctime_ms,
	    .created_ms = mark.created_ms,
	    .version = mark.version};
	for (size_t i = 0; i < mark.nmissing; i++) {
		if (i > 0)
			(void)strlcat(m->missing, ",", sizeof(m->missing));
		(void)strlcat(m->missing, mark.missing[i], sizeof(m->missing));
	}
	bk_mark_fini(&mark);
	status = bk_underrep_lock_owner(&s->tree, id, m->lock_owner);
	if (status == BK_OK && m->lock_owner[0] == '\0')
		(void)strlcpy(m->lock_owner, "someone", sizeof(m->lock_owner));
	return (status == BK_ENONODE ? BK_OK : status);
}

static void
put_state(struct bk_buf *lines, const struct repair_state *r)
{
	char text[ROWS_TIME];

	time_text(r->until_ms, text);
	xbuf_printf(lines, "repair\t%s%s%s\n", r->off ? "off" : "on",
	    text[0] != '\0' ? " until " : "", text);
	xbuf_printf(lines, "auditor\t%s\n", r->auditor);
	if (r->delay_s >= 0)
		xbuf_printf(lines, "lost-delay\t%" PRId64 "\n", r->delay_s);
	time_text(r->checked_ms, text);
	xbuf_printf(lines, "checked\t%s\n", text);
}

static void
put_mark(struct bk_buf *lines, int64_t id, const struct mark *m)
{
	char text[ROWS_TIME];

	time_text(m->ctime_ms, text);
	xbuf_printf(lines, "ledger\t%" PRId64 "\t%s%s\t%s\t%s\n", id,
	    m->lock_owner[0] != '\0' ? "by " : "waiting", m->lock_owner,
	    m->missing, text);
}

/* Begin the object, and leave its array of marks open. */
static void
state_json(struct bk_json *j, const struct repair_state *r)
{
	bk_json_open(j, NULL, '{');
	bk_json_bool(j, "off", r->off);
	bk_json_int(j, "until", r->until_ms);
	bk_json_text(j, "auditor", r->auditor);
	bk_json_int(j, "lost_delay", r->delay_s);
	bk_json_int(j, "checked", r->checked_ms);
	bk_json_open(j, "marked", '[');
}

static void
mark_json(struct bk_json *j, int64_t id, const struct mark *m)
{
	bk_json_open(j, NULL, '{');
	bk_json_int(j, "ledger", id);
	bk_json_text(j, "by", m->lock_owner);
	bk_json_text(j, "missing", m->missing);
	bk_json_int(j, "since", m->ctime_ms);
	bk_json_close(j, '}');
}

enum bk_status
repair_state_list_marked(struct bk_runtime *s, int64_t **ids, size_t *n)
{
	return (bk_underrep_list(&s->tree, ids, n));
}

enum bk_status
repair_state_unmark(struct bk_runtime *s, const char *bookie, int64_t since_ms)
{
	int64_t *ids;
	size_t n;
	struct mark m;
	enum bk_status status = bk_underrep_list(&s->tree, &ids, &n);

	for (size_t i = 0; status == BK_OK && i < n; i++) {
		status = read_mark(s, ids[i], &m);
		if (status == BK_OK && m.created_ms >= since_ms &&
		    strcmp(m.missing, bookie) == 0)
			status =
			    bk_underrep_unmark(&s->tree, ids[i], m.version);
		if (status == BK_ENONODE || status == BK_EVERSION)
			status = BK_OK;
	}
	free(ids);
	return (status);
}

int
repair_state_print(struct bk_runtime *s, bool json)
{
	int64_t *ids = NULL;
	struct repair_state state;
	struct mark mark;
	struct bk_buf lines = {0};
	enum bk_status status = repair_state_read(s, bk_wall_ms(), &state);
	struct bk_json j = {&lines, .upper_hex = true};
	size_t i, n = 0;

	if (status == BK_OK)
		status = bk_underrep_list(&s->tree, &ids, &n);
	if (status != BK_OK) {
		free(ids);
		return (
		    bk_runtime_fail(status, "cannot read the repair status"));
	}
	if (json)
		state_json(&j, &state);
	else
		put_state(&lines, &state);
	for (i = 0; i < n; i++) {
		if (read_mark(s, ids[i], &mark) != BK_OK)
			continue;
		if (json)
			mark_json(&j, ids[i], &mark);
		else
			put_mark(&lines, ids[i], &mark);
	}
	free(ids);
	if (json) {
		bk_json_close(&j, ']');
		xcheck(bk_json_print(&j));
	} else {
		bk_table_print(&lines);
		bk_buf_fini(&lines);
	}
	return (EX_OK);
}

int
repair_state_switch(struct bk_runtime *s, int64_t off_for)
{
	enum bk_status status;
	int64_t until = 0;

	if (off_for > 0)
		until = bk_wall_ms() + off_for / BK_MS;
	if ((status = bk_underrep_open(&s->tree)) == BK_OK)
		status = bk_underrep_set_switch(&s->tree, until);
	if (status != BK_OK)
		return (bk_runtime_fail(status,
		    "cannot switch automatic repair on or off"));
	return (EX_OK);
}
