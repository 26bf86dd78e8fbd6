/*
 * replica_check_slow.c - keeps a slow or silent bookie from holding up a repair's check.
 *
 * In each step of a check, all bookies get about the same work. If one of them needs
 * several times as long as the rest, the wait is reported to options.delays.
 */
#include "bk-ledger/repair/check/replica_check_impl.h"

#include "bk-ledger/repair/check/delays.h"

#include "base/array.h"

#include <sys/param.h>

#define TIME_FACTOR 4
/* A bookie's distance excuses its round-trip time, up to this limit. */
#define TRAVEL_MAX (300 * BK_MS)

void
replica_check_begin_step(struct replica_check *k)
{
	k->step_began = k->others_ended = bk_now(k->c->env);
	for (size_t i = 0; i < k->nbookies; i++)
		k->bookies[i].step = STEP_IDLE;
}

void
replica_check_recall_delays(struct replica_check_bookie *b)
{
	const struct replica_check_options *o = &b->check->options;

	if (delays_silent_for(o->delays, b->id) >= 0)
		b->unresponsive = true;
	else if (o->skips_slow && delays_lags(o->delays, b->id, BK_UPLOAD))
		b->unresponsive = b->is_slow = b->is_skipped = true;
	else if (bk_is_among(b->id, o->slow, o->nslow))
		b->unresponsive = b->is_slow = true;
}

/* Return the only bookie that has not completed the step, or NULL. */
static struct replica_check_bookie *
find_straggler(const struct replica_check *k)
{
	struct replica_check_bookie *found = NULL;

	for (size_t i = 0; i < k->nbookies; i++) {
		if (k->bookies[i].step != STEP_BUSY)
			continue;
		if (found != NULL)
			return (NULL);
		found = &k->bookies[i];
	}
	return (found);
}

/* Find the bookie to compare a straggler with, and return whether there is one. It is the
 * fastest that has completed the step, or else a running bookie that is being retired.
 * The check asks that one nothing, so *rival is NULL if its speed is unknown. */
static bool
find_rival(const struct replica_check *k, struct bk_peer **rival)
{
	const struct bk_candidates *candidates = &k->c->candidates;
	struct bk_env *env = k->c->env;

	*rival = NULL;
	for (size_t i = 0; i < k->nbookies; i++)
		if (k->bookies[i].step == STEP_DONE)
			*rival = delays_faster(env, *rival, k->bookies[i].peer);
	for (size_t i = 0; *rival == NULL && i < k->nbookies; i++) {
		const struct replica_check_bookie *b = &k->bookies[i];
		struct bk_peer *peer;

		if (!b->lost || !candidates->known(candidates->arg, b->id) ||
		    (peer = env->ops->peer(env, b->id)) == NULL)
			continue;
		if (bk_flow_of(env, peer, BK_DOWNLOAD).measured_at != 0)
			*rival = peer;
		return (true);
	}
	return (*rival != NULL);
}

/* Return the part of a step's duration that the bookie's distance explains. */
static int64_t
travel_time(const struct replica_check_bookie *b)
{
	struct bk_flow flow =
	    bk_flow_of(b->check->c->env, b->peer, BK_DOWNLOAD);

	return (MIN(flow.latency, TRAVEL_MAX));
}

/* Report the wait for the straggler, and return that bookie. Return NULL if the check is
 * not waiting for one. */
static struct replica_check_bookie *
report_straggler(const struct replica_check *k)
{
	int64_t due = k->step_began + DELAYS_WAIT_MIN +
	    TIME_FACTOR * (k->others_ended - k->step_began);
	struct replica_check_bookie *b;
	struct bk_peer *rival;

	if (k->options.delays == NULL || bk_now(k->c->env) <= due ||
	    (b = find_straggler(k)) == NULL || !find_rival(k, &rival))
		return (NULL);
	due += travel_time(b);
	if (bk_now(k->c->env) <= due)
		return (NULL);
	delays_note_wait(k->options.delays, b->id, BK_DOWNLOAD, due, rival);
	return (b);
}

void
replica_check_end_step(struct replica_check_bookie *b, bool has_responded)
{
	struct replica_check *k = b->check;

	if (b->step != STEP_BUSY)
		return;
	b->is_silent = !has_responded;
	if (has_responded) {
		(void)report_straggler(k);
		k->others_ended = bk_now(k->c->env);
	}
	b->step = has_responded ? STEP_DONE : STEP_IDLE;
}

void
replica_check_skip_straggler(struct replica_check *k)
{
	struct replica_check_bookie *b = report_straggler(k);

	if (b == NULL || !k->options.skips_slow ||
	    !delays_lags(k->options.delays, b->id, BK_UPLOAD))
		return;
	replica_check_abandon(b);
	b->is_skipped = true;
}

bool
replica_check_skips_sample(struct replica_check_bookie *b)
{
	struct replica_check *k = b->check;

	if (!b->listed || b->reads_all ||
	    !delays_is_slow(k->options.delays, b->id, BK_DOWNLOAD))
		return (false);
	k->result->unsampled = b->id;
	b->step = STEP_IDLE;
	return (true);
}

void
replica_check_report_silence(const struct replica_check *k)
{
	for (size_t i = 0; i < k->nbookies; i++) {
		const struct replica_check_bookie *b = &k->bookies[i];

		if (b->is_silent)
			delays_note_silence(k->options.delays, b->id);
	}
}
