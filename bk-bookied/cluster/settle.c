/*
 * settle.c - checks the ledgers in limbo one at a time:
 *
 * - Skip the ledger if it is already marked as under-replicated.
 * - Read its metadata, and skip it unless it is closed.
 * - Read each entry that this bookie should have. If all are present, end the
 *   limbo; otherwise mark the ledger as under-replicated.
 *
 * If all ledgers are in limbo, including unknown ones, a pass first reads the
 * metadata of the whole cluster. Only ledgers that have this bookie in an
 * ensemble can have lost entries here.
 */
#include "bk-bookied/cluster/settle.h"

#include "base/array.h"
#include "base/clock.h"
#include "base/log.h"
#include "bk-bookied/store/store.h"
#include "client/core/lost.h"
#include "loop/core/loop.h"
#include "meta/underrep/under.h"
#include "quorum/quorum.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_PAUSE (5 * BK_SECOND)
#define PAUSE_MAX (600 * BK_SECOND)
#define READS_A_TURN 64

struct settle {
	struct settle_config config;
	struct bk_timer *timer; /* Starts a pass or resumes the reads. */
	int64_t pause;
	bool is_running, is_stopping;
	bool is_woken;  /* Another pass must follow immediately. */
	bool can_mark;  /* The under-replication tree is open. */
	size_t settled; /* Ledgers that left limbo in this pass. */

	/* The ledgers in limbo or, if all is set, the cluster's ledgers. */
	int64_t *ids;
	size_t n, cap, at;
	bool all;
	/* If all is set, ids[0] to ids[named - 1] use this bookie. */
	size_t named;

	/* The ledger that is being checked. */
	struct bk_ledger_meta meta;
	struct bk_runs lost; /* Entries that were declared lost. */
	size_t segment;
	int position;
	int64_t entry;
	bool is_reading;
};

static void next(struct settle *s);
static void read_on(struct settle *s);

static void
pass_over(struct settle *s)
{
	free(s->ids);
	s->ids = NULL;
	s->n = s->cap = s->at = s->named = 0;
	s->is_running = false;
	if (s->is_stopping)
		return;
	if (s->settled > 0)
		bk_log(BK_LOG_INFO,
		    "%zu ledgers are complete again and no longer in "
		    "limbo",
		    s->settled);
	s->pause = s->settled > 0 || s->is_woken ? FIRST_PAUSE : s->pause * 2;
	if (s->pause > PAUSE_MAX)
		s->pause = PAUSE_MAX;
	bk_timer_set(s->timer, s->is_woken ? BK_MS : s->pause);
	s->is_woken = false;
}

/* Return whether the pass can continue after status, and end it if not. */
static bool
goes_on(struct settle *s, enum bk_status status)
{
	if (status == BK_OK && !s->is_stopping)
		return (true);
	pass_over(s);
	return (false);
}

static void
ledger_over(struct settle *s)
{
	bk_ledger_meta_fini(&s->meta);
	bk_runs_fini(&s->lost);
	s->at++;
	next(s);
}

/* Marking a ledger that lacks entries. */

static void
marked(void *arg, enum bk_status status)
{
	struct settle *s = arg;

	if (status != BK_OK && !s->is_stopping)
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64 ": cannot mark it as "
		    "under-replicated: %s",
		    s->ids[s->at], bk_status_text(status));
	ledger_over(s);
}

static void
mark(struct settle *s)
{
	bk_under_mark(s->config.tree, s->ids[s->at], &s->config.bookie_id, 1,
	    bk_wall_ms(), marked, s);
}

/* Reading the entries that this bookie should have. */

/*
 * Advance s->entry to the next entry assigned to this bookie, starting at the
 * current one. Return false at the end of the ledger.
 */
static bool
find_entry(struct settle *s)
{
	const struct bk_ledger_meta *m = &s->meta;
	struct bk_quorum q = {m->ensemble_size, m->write_quorum, m->ack_quorum};

	for (; s->segment < m->nsegments; s->segment++, s->position = 0) {
		const struct bk_segment *g = &m->segments[s->segment];
		int64_t last = s->segment + 1 < m->nsegments ?
		    g[1].first_entry - 1 :
		    m->last_entry;

		for (; s->position < m->ensemble_size;
		     s->position++, s->entry = 0) {
			if (strcmp(g->bookies[s->position],
				s->config.bookie_id) != 0)
				continue;
			if (s->entry < g->first_entry)
				s->entry = g->first_entry;
			s->entry =
			    bk_quorum_first_on(&q, s->position, s->entry, last);
			if (s->entry >= 0)
				return (true);
		}
	}
	return (false);
}

/*
 * Process the result of a read. Return false if the entry is missing, in which
 * case the ledger is marked as under-replicated.
 */
static bool
take_entry(struct settle *s, struct store_entry *entry)
{
	enum bk_status status = entry->status;

	store_entry_release(entry);
	if (status == BK_OK || status == BK_ETOOMANY ||
	    bk_runs_have(&s->lost, s->entry)) {
		s->entry += status != BK_ETOOMANY;
		return (true);
	}
	s->is_reading = false;
	mark(s);
	return (false);
}

static void
entry_read(void *arg, struct store_entry *entry)
{
	struct settle *s = arg;

	if (s->is_stopping)
		store_entry_release(entry);
	else if (take_entry(s, entry))
		read_on(s);
}

static void
all_there(struct settle *s)
{
	s->is_reading = false;
	if (store_settle(s->config.store, s->ids[s->at]) == 0)
		s->settled++;
	ledger_over(s);
}

static void
read_on(struct settle *s)
{
	struct store_entry entry;
	int i;

	for (i = 0; i < READS_A_TURN; i++) {
		if (!find_entry(s)) {
			all_there(s);
			return;
		}
		if (!store_read(s->config.store, s->ids[s->at], s->entry, false,
			&entry, entry_read, s))
			return;
		if (!take_entry(s, &entry))
			return;
	}
	bk_timer_set(s->timer, BK_MS);
}

/* Checking one ledger. */

static void
got_record(void *arg, enum bk_status status, const struct bk_ledger_meta *m,
    int32_t version)
{
	struct settle *s = arg;

	(void)version;
	if (s->is_stopping) {
		pass_over(s);
		return;
	}
	/*
	 * Garbage collection handles deleted ledgers, and open ones are retried
	 * later.
	 */
	if (status != BK_OK || m->state != BK_LEDGER_CLOSED ||
	    bk_ledger_meta_copy(&s->meta, m) != 0) {
		s->at++;
		next(s);
		return;
	}
	s->segment = 0;
	s->position = 0;
	s->entry = 0;
	s->is_reading = true;
	if (bk_lost_read(&s->meta, &s->lost) == 0)
		read_on(s);
	else
		ledger_over(s);
}

static void
got_mark(void *arg, enum bk_status status, const struct bk_mark *mark_there)
{
	struct settle *s = arg;

	(void)mark_there;
	if (!goes_on(s, status == BK_ENONODE ? BK_OK : status))
		return;
	if (status == BK_ENONODE) {
		bk_ledger_read(s->config.tree, s->ids[s->at], BK_NO_WATCH,
		    got_record, s);
		return;
	}
	s->at++;
	next(s);
}

/* Finding the ledgers that have this bookie in an ensemble. */

static bool
names_us(const struct settle *s, const struct bk_ledger_meta *m)
{
	size_t i;
	int p;

	for (i = 0; i < m->nsegments; i++)
		for (p = 0; p < m->ensemble_size; p++)
			if (strcmp(m->segments[i].bookies[p],
				s->config.bookie_id) == 0)
				return (true);
	return (false);
}

static void
got_any_record(void *arg, enum bk_status status, const struct bk_ledger_meta *m,
    int32_t version)
{
	struct settle *s = arg;

	(void)version;
	if (status != BK_ENOLEDGER && !goes_on(s, status))
		return;
	if (status == BK_OK && names_us(s, m))
		s->ids[s->named++] = s->ids[s->at];
	s->at++;
	next(s);
}

static void
all_known(struct settle *s)
{
	if (store_doubt_only(s->config.store, s->ids, s->named) == 0)
		s->is_woken = true;
	pass_over(s);
}

static void
next(struct settle *s)
{
	if (s->is_stopping)
		pass_over(s);
	else if (s->at < s->n && s->all)
		bk_ledger_read(s->config.tree, s->ids[s->at], BK_NO_WATCH,
		    got_any_record, s);
	else if (s->at < s->n)
		bk_under_read(s->config.tree, s->ids[s->at], got_mark, s);
	else if (s->all)
		all_known(s);
	else
		pass_over(s);
}

static bool
each_ledger(void *arg, int64_t ledger_id)
{
	struct settle *s = arg;

	if (BK_ARRAY_RESERVE(s->ids, s->cap, s->n + 1) == -1)
		return (false);
	s->ids[s->n++] = ledger_id;
	return (!s->is_stopping);
}

static void
walked(void *arg, enum bk_status status)
{
	struct settle *s = arg;

	if (goes_on(s, status))
		next(s);
}

/* The ledgers are listed after a sync, because a stale list could omit some. */
static void
synced(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct settle *s = arg;

	(void)reply;
	if (goes_on(s, status))
		bk_ledger_walk(s->config.tree, each_ledger, walked, s);
}

/* Starting a pass. */

static void
begin(struct settle *s)
{
	if (!s->all) {
		next(s);
		return;
	}
	s->n = 0; /* List the cluster's ledgers instead. */
	bk_meta_sync(s->config.tree->meta, s->config.tree->root, synced, s);
}

static void
opened(void *arg, enum bk_status status)
{
	struct settle *s = arg;

	s->can_mark = status == BK_OK;
	if (goes_on(s, status))
		begin(s);
}

static void
due(void *arg)
{
	struct settle *s = arg;

	if (s->is_stopping)
		return;
	if (s->is_reading) {
		read_on(s);
		return;
	}
	s->settled = 0;
	s->is_running = true;
	if (store_doubts(s->config.store, &s->ids, &s->n, &s->all) == -1) {
		pass_over(s);
		return;
	}
	s->cap = s->n;
	if (s->n == 0 && !s->all) {
		free(s->ids);
		s->ids = NULL;
		s->is_running = false; /* Idle until limbo_repair_wake(). */
	} else if (s->can_mark) {
		begin(s);
	} else {
		bk_under_open(s->config.tree, opened, s);
	}
}

struct settle *
settle_new(struct bk_loop *loop, const struct settle_config *config)
{
	struct settle *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return (NULL);
	s->config = *config;
	s->pause = FIRST_PAUSE;
	s->timer = bk_timer_new(loop, due, s);
	if (s->timer == NULL) {
		free(s);
		return (NULL);
	}
	settle_wake(s);
	return (s);
}

void
settle_wake(struct settle *s)
{
	if (s == NULL || s->is_stopping)
		return;
	s->is_woken = s->is_running;
	if (!s->is_running)
		bk_timer_set(s->timer, BK_MS);
}

void
settle_stop(struct settle *s)
{
	if (s == NULL)
		return;
	s->is_stopping = true;
	bk_timer_stop(s->timer);
}

void
settle_free(struct settle *s)
{
	if (s == NULL)
		return;
	bk_ledger_meta_fini(&s->meta);
	bk_runs_fini(&s->lost);
	free(s->ids);
	bk_timer_free(s->timer);
	free(s);
}
