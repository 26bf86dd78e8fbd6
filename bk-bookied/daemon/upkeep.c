/*
 * upkeep.c - starts compactions and scrubs, and polls them until they finish.
 * Commands that arrive during a run get their replies when that run ends.
 */
#include "bk-bookied/daemon/upkeep.h"

#include "bk-bookied/cluster/gc.h"
#include "bk-bookied/store/store.h"
#include "meta/bookie/order.h"
#include "tool/opt/opt.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOOK_EVERY (200 * BK_MS)
#define PROGRESS_EVERY 25 /* Polls between progress reports. */
#define WAITING_MAX 32

enum phase { IDLE, COLLECTING, COMPACTING };

struct upkeep {
	struct upkeep_config config;
	struct bk_timer *look;
	enum phase phase;
	unsigned looks;
	struct gc_found found; /* Result of the last requested collection. */
	uint64_t waiting[WAITING_MAX];
	size_t nwaiting;
	struct bk_timer *scrub_look;
	uint64_t scrubs[WAITING_MAX]; /* Commands that wait for the scrub. */
	size_t nscrubs;
};

static const char *
state_of(const struct store_compaction *c)
{
	if (c->is_running)
		return ("running");
	return (c->pause > 0 ? "paused" : "idle");
}

/* Format the compaction statistics as "key=value" fields. */
static void
tell(const struct upkeep *u, char text[BK_ORDER_TEXT_MAX])
{
	struct store_compaction c;

	store_compaction(u->config.store, &c);
	(void)snprintf(text, BK_ORDER_TEXT_MAX,
	    "state=%s logs=%" PRIu64 " needed=%" PRIu64 " freed=%" PRIu64
	    " replaced=%" PRIu64 " damaged=%" PRIu64 " rate=%" PRIu64
	    " pause=%" PRId64 " removed=%zu waiting=%zu held=%zu",
	    state_of(&c), c.log_bytes, c.live_bytes, c.freed, c.replaced,
	    c.set_aside, c.rate, c.pause / BK_SECOND, u->found.removed,
	    u->found.waiting, u->found.held_back);
}

static void
answer(struct upkeep *u, uint64_t order, enum bk_status status)
{
	char text[BK_ORDER_TEXT_MAX] = "";

	tell(u, text);
	u->config.reply(u->config.arg, order, status, text);
}

static void
answer_waiting(struct upkeep *u, enum bk_status status)
{
	for (size_t i = 0; i < u->nwaiting; i++)
		answer(u, u->waiting[i], status);
	u->nwaiting = 0;
	u->phase = IDLE;
}

static void
look(void *arg)
{
	struct upkeep *u = arg;
	char text[BK_ORDER_TEXT_MAX];
	struct store_compaction c;

	store_compaction(u->config.store, &c);
	if (!c.is_running) {
		answer_waiting(u, BK_OK);
		return;
	}
	if (++u->looks % PROGRESS_EVERY == 0) {
		tell(u, text);
		for (size_t i = 0; i < u->nwaiting; i++)
			u->config.progress(u->config.arg, u->waiting[i], text);
	}
	bk_timer_set(u->look, LOOK_EVERY);
}

static void
collected(void *arg, const struct gc_found *found)
{
	struct upkeep *u = arg;

	u->found = *found;
	u->phase = COMPACTING;
	store_compact(u->config.store);
	bk_timer_set(u->look, BK_MS);
}

static void
begin(struct upkeep *u, uint64_t order, bool confirmed)
{
	if (u->nwaiting == WAITING_MAX) {
		answer(u, order, BK_ETOOMANY);
		return;
	}
	u->waiting[u->nwaiting++] = order;
	if (confirmed)
		gc_confirm(u->config.gc);
	if (u->phase == COLLECTING)
		return;
	/*
	 * Collect again even during a compaction; more ledgers may be deleted.
	 */
	u->phase = COLLECTING;
	bk_timer_stop(u->look);
	gc_run(u->config.gc, collected, u);
}

void
upkeep_compact(struct upkeep *u, uint64_t order, const char *arg)
{
	struct store *store = u->config.store;
	enum bk_status status = BK_OK;
	int64_t n;

	if (strcmp(arg, "now") == 0 || strcmp(arg, "confirm") == 0) {
		begin(u, order, arg[0] == 'c');
		return;
	}
	if (strncmp(arg, "pause ", 6) == 0 &&
	    bk_parse_int(arg + 6, 0, INT64_MAX / 2, &n) == 0)
		store_compact_pause(store, n);
	else if (strncmp(arg, "rate ", 5) == 0 &&
	    bk_parse_int(arg + 5, 0, INT64_MAX, &n) == 0)
		store_compact_rate(store, (uint64_t)n);
	else if (strcmp(arg, "status") != 0)
		status = BK_EINVAL;
	answer(u, order, status);
}

/* Scrubbing. */

static void
tell_scrub(const struct upkeep *u, char text[BK_ORDER_TEXT_MAX])
{
	struct store_scrubbing f;

	store_scrubbing(u->config.store, &f);
	(void)snprintf(text, BK_ORDER_TEXT_MAX,
	    "state=%s passes=%" PRIu64 " done=%" PRIu64 " total=%" PRIu64
	    " damaged=%" PRIu64,
	    f.is_running ? "running" : "idle", f.passes, f.done, f.total,
	    f.damaged);
}

static void
answer_scrub(struct upkeep *u, uint64_t order, enum bk_status status)
{
	char text[BK_ORDER_TEXT_MAX] = "";

	tell_scrub(u, text);
	u->config.reply(u->config.arg, order, status, text);
}

static void
look_at_scrub(void *arg)
{
	struct upkeep *u = arg;
	char text[BK_ORDER_TEXT_MAX];
	struct store_scrubbing f;

	store_scrubbing(u->config.store, &f);
	if (f.is_running) {
		tell_scrub(u, text);
		for (size_t i = 0; i < u->nscrubs; i++)
			u->config.progress(u->config.arg, u->scrubs[i], text);
		bk_timer_set(u->scrub_look, BK_SECOND);
		return;
	}
	for (size_t i = 0; i < u->nscrubs; i++)
		answer_scrub(u, u->scrubs[i], BK_OK);
	u->nscrubs = 0;
}

void
upkeep_scrub(struct upkeep *u, uint64_t order, const char *arg)
{
	if (strcmp(arg, "now") != 0) {
		answer_scrub(u, order,
		    strcmp(arg, "status") == 0 ? BK_OK : BK_EINVAL);
		return;
	}
	if (u->nscrubs == WAITING_MAX) {
		answer_scrub(u, order, BK_ETOOMANY);
		return;
	}
	u->scrubs[u->nscrubs++] = order;
	store_scrub(u->config.store);
	bk_timer_set(u->scrub_look, BK_MS);
}

struct upkeep *
upkeep_new(struct bk_loop *loop, const struct upkeep_config *config)
{
	struct upkeep *u = calloc(1, sizeof(*u));

	if (u == NULL)
		return (NULL);
	u->config = *config;
	u->look = bk_timer_new(loop, look, u);
	u->scrub_look = bk_timer_new(loop, look_at_scrub, u);
	if (u->look == NULL || u->scrub_look == NULL) {
		upkeep_free(u);
		return (NULL);
	}
	return (u);
}

void
upkeep_stop(struct upkeep *u)
{
	bk_timer_stop(u->look);
	bk_timer_stop(u->scrub_look);
}

void
upkeep_free(struct upkeep *u)
{
	if (u == NULL)
		return;
	bk_timer_free(u->look);
	bk_timer_free(u->scrub_look);
	free(u);
}
