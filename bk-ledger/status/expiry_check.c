/*
 * expiry_check.c - reports the time limits that a jump of the clock holds back.
 *
 * That is not a problem: it ends by itself, and is normal on a machine that is
 * paused at night.
 */
#include "bk-ledger/status/checks.h"

#include "client/clock/age_clock.h"
#include "client/name/named_log.h"
#include "meta/hub/hub_tree.h"

#include <inttypes.h>

#define WIDTH 16 /* The number of logs that are examined at once. */
#define LOGS_TIMEOUT (2 * BK_SECOND)
/* Only the hubs know the limits of topics, so the note about them covers the jumps
 * of a fixed period, if they reach a minimum size. */
#define TOPIC_PERIOD_MS (INT64_C(30) * 86400000)
#define TOPIC_JUMP_MIN_MS 3600000

struct scan {
	struct bk_client *client;
	struct bk_node names;
	int64_t deadline;
	int64_t held, skipped;
	/* The log that is furthest past its limit. */
	const char *worst;
	int64_t overdue_ms;
};

/* Other checks report damaged logs and failures of the metadata store. */
static enum bk_status
check_log(void *arg, size_t i)
{
	struct scan *scan = arg;
	const char *name = scan->names.children[i];
	struct bk_expiry e;

	if (bk_clock_now() > scan->deadline) {
		scan->skipped++;
	} else if (bk_named_log_find_expired(scan->client, name, NULL, true,
		       &e) == BK_OK &&
	    e.overdue_ms > BK_CLOCK_TOLERANCE_MS) {
		scan->held++;
		if (e.overdue_ms > scan->overdue_ms) {
			scan->overdue_ms = e.overdue_ms;
			scan->worst = name;
		}
	}
	return (BK_OK);
}

static enum bk_status
check_logs(struct survey *v)
{
	struct scan scan = {.client = &v->runtime->client,
	    .deadline = bk_clock_now() + LOGS_TIMEOUT};
	enum bk_status status = bk_named_logs_list(scan.client, &scan.names);
	struct health *h = v->health;

	if (status == BK_OK)
		status = bk_fiber_each(v->runtime->env, scan.names.nchildren,
		    WIDTH, check_log, &scan);
	if (scan.held > 0) {
		health_note(h, HEALTH_COLLECTION,
		    "; expiry is held back in %" PRId64
		    " log(s) after a clock jump "
		    "or downtime (%s is %" PRId64 " s past its limit)",
		    scan.held, scan.worst, scan.overdue_ms / 1000);
		health_number(h, HEALTH_COLLECTION, "expiry_held_logs",
		    scan.held);
		health_number(h, HEALTH_COLLECTION, "expiry_held_seconds",
		    scan.overdue_ms / 1000);
	}
	if (scan.skipped > 0)
		health_note(h, HEALTH_COLLECTION,
		    "; time limits of %" PRId64 " log(s) not checked",
		    scan.skipped);
	bk_node_fini(&scan.names);
	return (status);
}

static void
check_topics(struct survey *v, const struct bk_age_clock *clock)
{
	int64_t jumped_ms = bk_timeline_jumped(&clock->timeline,
	    clock->store_ms, TOPIC_PERIOD_MS);
	struct bk_region region;

	if (jumped_ms >= TOPIC_JUMP_MIN_MS &&
	    bk_region_open(&v->runtime->tree, NULL, &region) == BK_OK)
		health_note(v->health, HEALTH_COLLECTION,
		    "; %" PRId64 " s of clock jumps or downtime do not count "
		    "towards the expiry of topics",
		    jumped_ms / 1000);
}

enum bk_status
check_expiry(struct survey *v)
{
	struct bk_age_clock clock;
	enum bk_status status = bk_age_clock_read(&v->runtime->tree,
	    v->runtime->client.embedded, BK_CLOCK_ESTIMATE, &clock);

	if (status == BK_OK && clock.timeline.n > 0 &&
	    (status = check_logs(v)) == BK_OK)
		check_topics(v, &clock);
	return (status == BK_EACCESS ? BK_OK : status);
}
