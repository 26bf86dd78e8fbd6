/* expiry.c - the passes that apply the retention limits of named logs. */
#include "bk-bookied/cluster/collection/expiry.h"

#include "base/backoff.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/clock/age_clock.h"
#include "client/name/retention/due_ledger.h"
#include "client/name/retention/last_ledger.h"
#include "connect/hub_alarm.h"
#include "connect/runtime.h"
#include "meta/ledger/tree.h"
#include "meta/store/undecodable.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* The pause between passes is PAUSE_PER_NODE for each log and bookie that the
 * passes of all bookies read, but at least PAUSE_MIN. The load on the metadata
 * store therefore does not grow with the cluster. */
#define PAUSE_MIN (5 * BK_SECOND)
#define PAUSE_PER_NODE (50 * BK_MS)
#define FIRST_PASS_WAIT BK_SECOND
/* After an outage of the metadata store, running writers get this long to
 * recreate their locks. */
#define LOCK_GRACE (15 * BK_SECOND)
/* After a failure, no pass contacts bookies or warns about that log for a growing time.
 * The minimum lets an unused local cluster exit. */
#define QUIET_MIN (60 * BK_SECOND)
#define QUIET_MAX (600 * BK_SECOND)

struct expiry {
	struct bk_loop *loop;
	const struct bk_tree *tree;
	const char *store_dir;
	bool may_hurry;
	int64_t interval;
	struct bk_fiber *fiber;
	struct bk_event rescheduled, pass_ended;
	int64_t nodes_read; /* The estimate for PAUSE_PER_NODE. */
	/* The metadata store session, and since when it has been working. */
	uint64_t store_session;
	int64_t connected;
	int64_t quiet, quiet_until;
	/* The names of the logs that have failed since the quiet time began; see tsearch(3). */
	void *failed_logs;
	bool reported_outage;
	bool reported_sealed;
	bool reported_jump;

	/* The state of the running pass. `runtime` is opened when needed. */
	struct bk_runtime *runtime;
	enum bk_expire_level level;
	bool has_due;     /* A parked ledger was due to be closed. */
	int64_t delay_ms; /* the longest delay that a clock jump causes */
};

/* Return whether the log has a limit or an unfinished truncation. */
static bool
has_limits(const struct bk_chain *c)
{
	return (c->keep_age_ms > 0 || c->keep_bytes > 0 || c->keep_count > 0 ||
	    c->undeleted > 0);
}

static int
by_name(const void *a, const void *b)
{
	return (strcmp(a, b));
}

static enum bk_expire_level
level_of(const struct expiry *e, const char *name)
{
	return (tfind(name, &e->failed_logs, by_name) != NULL ?
		BK_EXPIRE_METADATA :
		e->level);
}

static void
forget_failures(struct expiry *e)
{
	tdestroy(e->failed_logs, free);
	e->failed_logs = NULL;
	e->reported_outage = false;
}

/* An outage can make many logs fail, so it is reported only for the first. */
static void
note_failure(struct expiry *e, const char *name, enum bk_status status)
{
	bool is_outage = status == BK_EUNREACHABLE || status == BK_ETIMEOUT;
	char *copy = xstrdup(name);

	if (!is_outage || !e->reported_outage)
		bk_log(BK_LOG_WARNING,
		    "%s: cannot apply the retention limits: %s; retrying later",
		    name, bk_status_text(status));
	e->reported_outage |= is_outage;
	if (tsearch(copy, &e->failed_logs, by_name) == NULL)
		free(copy);
}

static enum bk_status
apply_limits(struct expiry *e, const char *name)
{
	struct bk_client *c = &e->runtime->client;
	struct bk_expiry expiry;
	enum bk_status status;
	int64_t last;

	status = bk_named_log_find_expired(c, name, NULL, false, &expiry);
	e->delay_ms = MAX(e->delay_ms, expiry.delay_ms);
	if (status == BK_OK && expiry.needs_truncation &&
	    (status = bk_named_log_expire(c, name, &expiry)) == BK_OK)
		bk_log(BK_LOG_INFO, "%s: deleted expired ledgers", name);
	if (status != BK_OK)
		return (status);
	status =
	    bk_last_ledger_expire(c, name, &expiry, level_of(e, name), &last);
	if (last != -1)
		bk_log(BK_LOG_INFO, "%s: deleted the expired last ledger",
		    name);
	return (status);
}

static enum bk_status
expire_log(struct expiry *e, const char *name)
{
	struct bk_due_ledger due;
	struct bk_chain chain;
	enum bk_status closing = BK_OK;
	enum bk_status status = bk_due_ledger_find(e->tree, name, &chain, &due);

	if (status != BK_OK || (due.id == -1 && !has_limits(&chain)))
		return (status);
	if (e->runtime == NULL &&
	    (status = bk_runtime_attach(e->loop, e->tree, e->store_dir != NULL,
		 &e->runtime)) != BK_OK)
		return (status);
	e->has_due |= due.id != -1;
	if (due.id != -1 && level_of(e, name) >= BK_EXPIRE_RECOVER)
		closing = bk_recover_parked(&e->runtime->client, &due);
	if (has_limits(&chain))
		status = apply_limits(e, name);
	return (status != BK_OK ? status : closing);
}

static void
report(struct expiry *e, const char *name, enum bk_status status)
{
	if (status == BK_ESEALED) {
		if (!e->reported_sealed)
			bk_log(BK_LOG_WARNING, "%s: %s", name,
			    BK_LAST_LEDGER_SEALED);
		e->reported_sealed = true;
	} else if (bk_is_undecodable(status) || status == BK_EVERSION) {
		/* "bk-ledger status" reports unreadable metadata, and waiting does not
		 * help. BK_EVERSION only means that other bookies are applying the
		 * limits. */
		bk_log(BK_LOG_DEBUG, "%s: %s", name, bk_status_text(status));
	} else if (status != BK_OK && status != BK_ENONODE &&
	    status != BK_ENONAME && level_of(e, name) != BK_EXPIRE_METADATA) {
		note_failure(e, name, status);
	}
}

static enum bk_status
expire_all(struct expiry *e)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node names, bookies = {0};
	enum bk_status status;

	bk_tree_path(e->tree, path, "-bk/names");
	status = bk_node_children(e->tree->meta, path, BK_NO_WATCH, &names);
	bk_tree_path(e->tree, path, "/available");
	if (status == BK_OK)
		status = bk_node_children(e->tree->meta, path, BK_NO_WATCH,
		    &bookies);
	if (status == BK_OK)
		e->nodes_read = (int64_t)bookies.nchildren *
		    (int64_t)(names.nchildren + bookies.nchildren);
	for (size_t i = 0; status == BK_OK && i < names.nchildren; i++) {
		status = expire_log(e, names.children[i]);
		if (status == BK_ECANCELED || bk_response_lost(status))
			break;
		report(e, names.children[i], status);
		status = BK_OK;
	}
	bk_node_fini(&bookies);
	bk_node_fini(&names);
	return (status);
}

/* Hubs read the clock only when they take a shard. Regular readings keep the
 * unconfirmed gap that a rebooted hub finds short. */
static void
watch_clock(const struct expiry *e)
{
	struct bk_age_clock clock;

	if (e->store_dir == NULL)
		(void)bk_age_clock_read(e->tree, false, BK_CLOCK_CONTINUE,
		    &clock);
}

static void
run_pass(struct expiry *e, bool is_first)
{
	struct bk_meta *meta = e->tree->meta;
	int64_t now = bk_meta_now(meta);
	bool is_quiet = now < e->quiet_until;

	if (!is_quiet)
		forget_failures(e);
	if (e->connected == 0 || e->store_session != bk_meta_session(meta))
		e->connected = now;
	e->store_session = bk_meta_session(meta);
	/* During the first pass, the other bookies may still be starting. */
	if (is_first)
		e->level = BK_EXPIRE_METADATA;
	else
		e->level = now - e->connected < LOCK_GRACE ? BK_EXPIRE_RECOVER :
							     BK_EXPIRE_FENCE;
	e->has_due = false;
	e->delay_ms = 0;
	if (expire_all(e) != BK_OK)
		e->connected = 0;
	else
		watch_clock(e);
	if (e->delay_ms > 0 && !e->reported_jump)
		bk_log(BK_LOG_WARNING, BK_CLOCK_JUMP_WARNING,
		    (long long)(e->delay_ms / 1000));
	e->reported_jump = e->delay_ms > 0;
	if (!is_quiet && e->failed_logs != NULL)
		e->quiet_until = bk_meta_now(meta) +
		    bk_backoff(&e->quiet, QUIET_MIN, QUIET_MAX);
	else if (!is_quiet)
		e->quiet = 0;
	/* The fiber may be running in a callback of the runtime. */
	(void)bk_sleep(meta->env, 0);
	bk_runtime_close(e->runtime);
	e->runtime = NULL;
}

static void
run(void *arg)
{
	struct expiry *e = arg;
	int64_t pause;

	for (bool is_first = true; !bk_fiber_cancelled(); is_first = false) {
		run_pass(e, is_first);
		bk_event_signal(&e->pass_ended);
		if (!is_first && e->store_dir != NULL)
			bk_hub_alarm_check(e->loop, e->store_dir);
		pause = e->interval;
		if (e->may_hurry)
			pause = MIN(pause,
			    MAX(PAUSE_MIN, e->nodes_read * PAUSE_PER_NODE));
		/* The first pass closes nothing, and a local cluster soon exits. */
		if (is_first && e->has_due)
			pause = MIN(pause, PAUSE_MIN);
		(void)bk_event_wait(e->tree->meta->env, &e->rescheduled, pause);
	}
}

struct expiry *
expiry_start(struct bk_loop *loop, const struct bk_tree *tree,
    const char *store_dir, int64_t interval, bool may_hurry)
{
	struct expiry *e = xmalloc(sizeof(*e));

	*e = (struct expiry){.loop = loop,
	    .tree = tree,
	    .store_dir = store_dir,
	    .interval = interval,
	    .may_hurry = may_hurry};
	if (bk_fiber_start(tree->meta->env, &e->fiber, run, e) != BK_OK) {
		free(e);
		return (NULL);
	}
	if (store_dir != NULL)
		(void)bk_event_wait(tree->meta->env, &e->pass_ended,
		    FIRST_PASS_WAIT);
	return (e);
}

void
expiry_set_schedule(struct expiry *e, int64_t interval, bool may_hurry)
{
	e->interval = interval;
	e->may_hurry = may_hurry;
	bk_event_signal(&e->rescheduled);
}

void
expiry_free(struct expiry *e)
{
	if (e == NULL)
		return;
	bk_fiber_cancel(&e->fiber);
	forget_failures(e);
	free(e);
}
