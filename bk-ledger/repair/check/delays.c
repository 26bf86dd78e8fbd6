/* delays.c - tracks which bookies are slow or silent. */
#include "bk-ledger/repair/check/delays.h"

#include "base/xalloc.h"
#include "client/core/permission.h"
#include "client/core/placement.h"
#include "client/core/slow_bookie.h"
#include "client/core/speed_test.h"
#include "env/fiber.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A bookie is slow once the waits for it add up to LAG_MAX. The sum shrinks by
 * 1/LAG_DECAY of the time without a wait, so occasional waits do not add up. */
#define LAG_MAX (1500 * BK_MS)
#define LAG_DECAY 2
#define SLOW_LIFETIME (60 * BK_SECOND)
/* Connections that share a link get very unequal parts of it, and many links are faster in
 * one direction. */
#define MUCH_FASTER 10
#define FAST_ENOUGH 4e6 /* Bytes per second. */
#define ADDS_MEMORY (5 * BK_SECOND)
#define STALL_MIN BK_SECOND
#define PROBE_PAUSE BK_SECOND
#define SPARE_WAIT BK_SECOND

struct lag {
	int64_t sum;
	int64_t counted_until; /* Concurrent waits count only once. */
	int64_t slow_until;
};

struct bookie {
	LIST_ENTRY(bookie) link;
	struct delays *all;
	struct lag lag[BK_DIRECTIONS];
	struct bk_speed_test rival_test;
	struct bk_fiber *prober; /* NULL unless a request went unanswered. */
	int64_t silent_since;
	int64_t behind_adds_at; /* When a wait was last attributed to adds. */
	bool is_silent;         /* A probe has gone unanswered too. */
	char id[];
};

struct delays {
	struct bk_client *c;
	void (*on_slow)(const char *id);
	LIST_HEAD(, bookie) bookies;
};

struct delays *
delays_new(struct bk_client *c, void (*on_slow)(const char *id))
{
	struct delays *d = xmalloc(sizeof(*d));

	*d = (struct delays){.c = c, .on_slow = on_slow};
	return (d);
}

void
delays_free(struct delays *d)
{
	struct bookie *b, *next;

	if (d == NULL)
		return;
	LIST_FOREACH(b, &d->bookies, link) {
		bk_fiber_cancel(&b->prober);
		bk_speed_test_cancel(&b->rival_test);
	}
	LIST_FOREACH_SAFE(b, &d->bookies, link, next)
		free(b);
	free(d);
}

static struct bookie *
find(const struct delays *d, const char *id)
{
	struct bookie *b;

	if (d == NULL)
		return (NULL);
	LIST_FOREACH(b, &d->bookies, link)
		if (strcmp(b->id, id) == 0)
			return (b);
	return (NULL);
}

/* Return NULL if out of memory. Repairs then wait for the bookie as for any other. */
static struct bookie *
find_or_add(struct delays *d, const char *id)
{
	struct bookie *b = find(d, id);
	size_t size = strlen(id) + 1;

	if (d == NULL || b != NULL)
		return (b);
	b = xcalloc(1, sizeof(*b) + size);
	b->all = d;
	memcpy(b->id, id, size);
	LIST_INSERT_HEAD(&d->bookies, b, link);
	return (b);
}

/* The functions below track slow bookies. */

struct bk_peer *
delays_faster(struct bk_env *env, struct bk_peer *a, struct bk_peer *b)
{
	return (a != NULL &&
		    bk_flow_of(env, a, BK_DOWNLOAD).speed >=
			bk_flow_of(env, b, BK_DOWNLOAD).speed ?
		a :
		b);
}

/* While other transfers fill the link, a pause may be due to its queue. */
static bool
has_stalled(struct bk_env *env, struct bk_peer *peer)
{
	return (bk_flow_of(env, peer, BK_DOWNLOAD).stalled >= STALL_MIN &&
	    bk_transfer_time_left(env, STALL_MIN) == 0);
}

/* The adds to a slow bookie may have been canceled, and yet still fill its connection. */
static bool
has_recent_adds(struct bk_env *env, const struct bookie *b,
    struct bk_peer *peer)
{
	struct bk_flow adds = bk_flow_of(env, peer, BK_UPLOAD);

	return (adds.unanswered > 0 ||
	    (adds.in_flight > 0 &&
		bk_now(env) < b->lag[BK_UPLOAD].slow_until) ||
	    (adds.measured_at != 0 &&
		bk_now(env) - adds.measured_at < ADDS_MEMORY));
}

static bool
is_outpaced(struct bk_env *env, struct bk_peer *peer,
    enum bk_direction direction, struct bk_peer *rival)
{
	double speed = bk_flow_of(env, peer, direction).speed;

	return (speed < FAST_ENOUGH &&
	    (rival == NULL ||
		bk_flow_of(env, rival, BK_DOWNLOAD).speed >
		    MUCH_FASTER * speed));
}

static void
add_lag(struct lag *lag, int64_t since, int64_t now)
{
	since = MAX(since, lag->counted_until);
	lag->sum -= MIN(lag->sum, (since - lag->counted_until) / LAG_DECAY);
	lag->sum = MIN(lag->sum + (now - since), LAG_MAX);
	lag->counted_until = now;
}

/* The rival's speed may date from before this process's own link slowed down. Test it
 * early enough that the result is known when the lag is complete. */
static bool
is_still_outpaced(struct bookie *b, struct bk_peer *peer,
    enum bk_direction direction, struct bk_peer *rival)
{
	struct bk_env *env = b->all->c->env;

	if (b->lag[direction].sum >= LAG_MAX / 2)
		bk_speed_test_start(&b->rival_test, env, rival,
		    bk_flow_of(env, peer, direction).speed);
	return (bk_speed_test_has_passed(&b->rival_test));
}

static void
mark_slow(struct bookie *b, enum bk_direction direction)
{
	bool was_slow = delays_is_slow(b->all, b->id, BK_UPLOAD);

	b->lag[direction].slow_until = bk_now(b->all->c->env) + SLOW_LIFETIME;
	if (!was_slow && b->all->on_slow != NULL)
		b->all->on_slow(b->id);
}

bool
delays_note_wait(struct delays *d, const char *id, enum bk_direction direction,
    int64_t since, struct bk_peer *rival)
{
	struct bookie *b = find_or_add(d, id);
	struct bk_env *env;
	struct bk_peer *peer;
	bool is_stalled, is_to_blame;

	if (b == NULL)
		return (false);
	env = d->c->env;
	if ((peer = env->ops->peer(env, id)) == NULL)
		return (false);
	/* A read may have waited behind this process's own adds. */
	if (has_recent_adds(env, b, peer)) {
		direction = BK_UPLOAD;
		b->behind_adds_at = bk_now(env);
	} else if (direction == BK_DOWNLOAD) {
		since = MAX(since, b->behind_adds_at);
	}
	is_stalled = has_stalled(env, peer);
	if (is_stalled) {
		delays_note_silence(d, id);
		/* A pause says nothing about how fast the bookie sends afterwards. */
		if (direction == BK_DOWNLOAD)
			since = bk_now(env);
	} else if (!is_outpaced(env, peer, direction, rival)) {
		return (false);
	}
	add_lag(&b->lag[direction], since, bk_now(env));
	is_to_blame = is_stalled || rival == NULL ||
	    is_still_outpaced(b, peer, direction, rival);
	if (is_to_blame && b->lag[direction].sum == LAG_MAX)
		mark_slow(b, direction);
	return (true);
}

bool
delays_is_slow(const struct delays *d, const char *id,
    enum bk_direction direction)
{
	const struct bookie *b = find(d, id);

	return (b != NULL &&
	    bk_now(d->c->env) < MAX(b->lag[direction].slow_until,
				    b->lag[BK_DOWNLOAD].slow_until));
}

bool
delays_lags(const struct delays *d, const char *id, enum bk_direction direction)
{
	const struct bookie *b = find(d, id);

	return (b != NULL &&
	    (b->prober != NULL || delays_is_slow(d, id, direction)));
}

/* The functions below track silent bookies. */

/* Send a request that costs the bookie no work, and return whether it responds. */
static bool
ping(struct bk_client *c, const char *id)
{
	const struct bk_permission_config config = {.bookies = &id,
	    .nbookies = 1,
	    .needed = 1};
	enum bk_status status = bk_permission_ask(c, &config);

	return (status != BK_ETIMEOUT && status != BK_EUNREACHABLE &&
	    status != BK_ECANCELED);
}

/* The waits during a silence do not show that the bookie is slow. This process may also
 * have been cut off from all bookies, so the silence of the others begins anew. */
static void
end_silence(struct bookie *b)
{
	struct bookie *other;

	if (!b->is_silent)
		return;
	b->is_silent = false;
	memset(b->lag, 0, sizeof(b->lag));
	LIST_FOREACH(other, &b->all->bookies, link)
		other->silent_since = bk_now(b->all->c->env);
}

static void
probe(void *arg)
{
	struct bookie *b = arg;
	struct bk_client *c = b->all->c;

	while (c->candidates.known(c->candidates.arg, b->id)) {
		if (ping(c, b->id)) {
			end_silence(b);
			/* Undo delays_avoid_lagging(). */
			if (!delays_is_slow(b->all, b->id, BK_UPLOAD))
				bk_placement_mark_healthy(c, b->id);
			return;
		}
		if (bk_fiber_cancelled())
			return;
		b->is_silent = true;
		if (bk_sleep(c->env, PROBE_PAUSE) != BK_OK)
			return;
	}
	b->is_silent = false;
}

void
delays_note_silence(struct delays *d, const char *id)
{
	struct bookie *b = find_or_add(d, id);

	if (b == NULL || b->prober != NULL)
		return;
	b->silent_since = bk_now(d->c->env);
	/* Without a probe, the bookie never counts as silent. */
	(void)bk_fiber_start(d->c->env, &b->prober, probe, b);
}

int64_t
delays_silent_for(const struct delays *d, const char *id)
{
	const struct bookie *b = find(d, id);

	return (b != NULL && b->is_silent ?
		bk_now(d->c->env) - b->silent_since :
		-1);
}

/* The functions below help to choose a spare. */

bool
delays_responds(struct delays *d, const char *id)
{
	int64_t outer;
	bool responded;

	if (d == NULL)
		return (true);
	outer = bk_fiber_limit(d->c->env, SPARE_WAIT);
	responded = ping(d->c, id);
	bk_fiber_unlimit(outer);
	if (!responded && !bk_fiber_cancelled())
		delays_note_silence(d, id);
	return (responded);
}

/* A bookie whose probe is still under way counts only as slow. A short pause must not
 * cost a ledger its second rack. */
void
delays_avoid_lagging(const struct delays *d)
{
	const struct bookie *b;

	if (d == NULL)
		return;
	LIST_FOREACH(b, &d->bookies, link)
		if (delays_lags(d, b->id, BK_UPLOAD))
			bk_placement_mark_slow(d->c, b->id, b->is_silent);
}
