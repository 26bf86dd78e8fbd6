/*
 * repl_retention.c - what a shard's log keeps for other regions: all from the first message
 * on that was published here and that one of them has not confirmed, for as long
 * as the operator says.
 *
 * A region counts from the moment it is named. The log hears of it before the next
 * message that it has to get: so a shard where nothing is published has no record
 * of it, and no ledger because of it.
 */
#include "hub-relay/core/remote.h"
#include "hub-relay/shard/shard_impl.h"

#include "base/log.h"
#include "hub-relay/persistence/copy_table.h"

#include <inttypes.h>
#include <string.h>

#define SAVE_TICKS 60 /* seconds between two records of how far they are */

static int
put(void *arg, const struct record *r)
{
	return (shard_put(arg, r) == 0 ? -1 : 0);
}

/* Tell the log how it is with a region; later, while nothing can be stored. */
void
hold_log(struct shard *s, struct far_region *f)
{
	if (s->is_stuck) {
		f->is_dirty = true;
		return;
	}
	f->is_logged = true;
	if (region_save(f, &s->map, put, s) == -1)
		shard_fail(s, BK_ENOMEM);
}

/* A message is published here: its record comes next. */
void
hold_publish(struct shard *s)
{
	struct hold *h = &s->hold;
	struct far_region *f;

	LIST_FOREACH(f, &s->regions.all, next)
		if (!f->is_logged)
			hold_log(s, f);
	h->newest = log_tickets(s->log) + 1;
	if (h->oldest == 0)
		h->oldest = h->newest;
	h->count++;
}

void
hold_stored(struct shard *s, uint64_t ticket, const struct log_entry *entry)
{
	struct hold *h = &s->hold;

	if (entry->place.ledger != h->head.ledger)
		h->turned = h->head;
	h->head = entry->place;
	if (h->oldest == 0 || h->oldest > ticket)
		return;
	h->published = entry->place;
	h->oldest = h->newest > ticket ? ticket + 1 : 0;
}

/* A message that was published here is met in replay. */
void
hold_replayed(struct shard *s, struct bk_shard_place place, int64_t time_ms)
{
	struct far_region *f;

	s->hold.published = place;
	s->hold.count++;
	LIST_FOREACH(f, &s->regions.all, next)
		if (f->behind_ms == 0 && place_compare(f->held, place) < 0)
			f->behind_ms = time_ms;
}

static struct remote *
find(const struct shard *s, const struct far_region *f)
{
	return (s->hub->remotes != NULL ?
		remotes_find(s->hub->remotes, bk_text_bytes(f->name)) :
		NULL);
}

/* It has subscriptions here, which keep what it needs. */
static bool
is_apache(const struct shard *s, const struct far_region *f)
{
	const struct remote *r = find(s, f);

	return (r != NULL && r->is_apache);
}

/* A region for which something is kept. */
static struct remote *
named(const struct shard *s, const struct far_region *f)
{
	return (is_apache(s, f) ? NULL : find(s, f));
}

bool
hold_lacks(const struct shard *s, const struct far_region *f)
{
	return (place_compare(f->held, s->hold.published) < 0);
}

uint32_t
hold_ledger(const struct shard *s)
{
	const struct far_region *f;
	uint32_t ledger = UINT32_MAX;

	LIST_FOREACH(f, &s->regions.all, next)
		if (f->held.ledger < ledger && hold_lacks(s, f) &&
		    named(s, f) != NULL)
			ledger = f->held.ledger;
	return (ledger);
}

/* What was said of topics before the last snapshot is known everywhere: the
 * numbers of those not used since may be given to others. */
bool
hold_forgets(const struct shard *s)
{
	const struct far_region *f;

	LIST_FOREACH(f, &s->regions.all, next)
		if (hold_lacks(s, f) &&
		    place_compare(f->held, s->hold.snapshot) < 0 &&
		    named(s, f) != NULL)
			return (false);
	return (true);
}

void
hold_confirm(struct shard *s, struct far_region *f, struct bk_shard_place place)
{
	bool turned = place.ledger > f->held.ledger;

	if (place_compare(f->held, place) >= 0)
		return;
	f->held = place;
	f->is_dirty = true;
	f->behind_ms = 0;
	if (turned && f->is_logged)
		hold_log(s, f);
}

/* Whether it is away for longer than anything is kept for it. */
static bool
is_too_far(const struct shard *s, const struct far_region *f, int64_t now_ms)
{
	const struct remotes *rs = s->hub->remotes;
	uint64_t ledgers = claim_at(s->claim)->next - f->held.ledger;
	size_t size =
	    s->hub->ledger_size != 0 ? s->hub->ledger_size : LOG_LEDGER;

	return ((rs->keep_ms != 0 && now_ms - f->behind_ms > rs->keep_ms) ||
	    (rs->keep_bytes != 0 && ledgers * size > rs->keep_bytes));
}

static void
let_go(struct shard *s, struct far_region *f, struct remote *remote)
{
	uint64_t lost = s->hold.count - f->mark;

	bk_log(BK_LOG_WARNING,
	    "region %s: shard %" PRIu32 ": replication lag exceeds "
	    "--peer-keep or --peer-keep-size; up to %" PRIu64 " messages "
	    "will not be sent to that region",
	    f->name, claim_shard(s->claim), lost);
	remote->lost += lost;
	f->held = s->hold.head;
	f->behind_ms = 0;
	hold_log(s, f);
}

static void
look_after(struct shard *s, struct far_region *f, int64_t now_ms)
{
	struct remote *remote = named(s, f);

	if (is_apache(s, f) && hold_lacks(s, f)) {
		f->held = s->hold.head;
		f->is_dirty = true;
	}
	if (remote == NULL || !hold_lacks(s, f)) {
		f->behind_ms = 0;
		f->mark = s->hold.count;
	} else if (f->behind_ms == 0) {
		f->behind_ms = now_ms;
	} else if (is_too_far(s, f, now_ms)) {
		let_go(s, f, remote);
	}
	if (f->is_dirty && s->hold.ticks % SAVE_TICKS == 0) {
		f->is_dirty = false;
		if (f->is_logged)
			hold_log(s, f);
	}
}

void
hold_tick(struct shard *s)
{
	const struct remote *remote;
	struct far_region *f;
	struct bk_bytes name;

	if (s->hub->remotes == NULL)
		return;
	LIST_FOREACH(remote, &s->hub->remotes->all, next) {
		name = (struct bk_bytes){(const uint8_t *)remote->name,
		    strlen(remote->name)};
		if (!remote->is_named || regions_find(&s->regions, name))
			continue;
		if ((f = regions_add(&s->regions, name)) != NULL)
			f->held = s->hold.head;
	}
	s->hold.ticks++;
	LIST_FOREACH(f, &s->regions.all, next)
		look_after(s, f, shard_clock_ms(s));
}

/* Behind the last piece of a snapshot, which does not count without it. */
int
hold_save(struct shard *s)
{
	struct far_region *f;

	LIST_FOREACH(f, &s->regions.all, next)
		if (f->is_logged &&
		    (region_save(f, &s->map, put, s) == -1 ||
			region_save_vector(f, &s->map, put, s) == -1))
			return (-1);
	return (0);
}

int64_t
shard_lag_ms(const struct shard *s, const char *region)
{
	const struct far_region *f = regions_find(&s->regions,
	    (struct bk_bytes){(const uint8_t *)region, strlen(region)});
	int64_t lag;

	if (f == NULL || named(s, f) == NULL || !hold_lacks(s, f))
		return (0);
	lag = f->behind_ms == 0 ? 0 : shard_clock_ms(s) - f->behind_ms;
	return (lag < 1 ? 1 : lag); /* it is not 0 */
}
