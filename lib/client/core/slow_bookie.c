/* slow_bookie.c - compares the rates of bookies. */
#include "client/core/slow_bookie.h"

#include <sys/param.h>

/* Connections that share a link do not get equal parts of it, so a smaller difference
 * says nothing about their bookies. */
#define MUCH_FASTER 4
/* A bookie that was no faster is tried again after this time. */
#define SAMPLE_LIFETIME (300 * BK_SECOND)
/* A measured speed is valid for this long. The time is short, because sending new reads
 * to another bookie measures its speed without extra traffic. */
#define SPEED_LIFETIME (60 * BK_SECOND)
/* At this many bytes per second, no other bookie is worth a new connection. */
#define FAST_ENOUGH 16e6
/* A reader's window lets it receive about this many bytes in a round trip. */
#define ROUND_TRIP_BYTES 3e6
/* The first response on a new encrypted connection needs this many round trips. */
#define TRIAL_ROUND_TRIPS 4
/* The progress of a response is measured only at this interval. */
#define TRIAL_TIME_MIN (100 * BK_MS)
/* A bookie whose responses all begin later than this is compared by that delay. */
#define LATE_RESPONSE (100 * BK_MS)

bool
bk_outpaces(const struct bk_flow *flow, const struct bk_flow *other)
{
	return (flow->rate > MUCH_FASTER * other->rate);
}

static bool
is_measured(struct bk_env *env, const struct bk_flow *flow)
{
	return (flow->measured_at != 0 &&
	    bk_now(env) - flow->measured_at < SPEED_LIFETIME);
}

static bool
is_slow(struct bk_env *env, const struct bk_flow *flow)
{
	return (flow->speed < FAST_ENOUGH && is_measured(env, flow));
}

bool
bk_is_outpaced(struct bk_env *env, struct bk_peer *peer, struct bk_peer *other)
{
	struct bk_flow flow;

	if (peer == NULL || other == NULL)
		return (false);
	flow = bk_flow_of(env, peer, BK_DOWNLOAD);
	return (is_slow(env, &flow) &&
	    bk_flow_of(env, other, BK_DOWNLOAD).speed >
		MUCH_FASTER * flow.speed);
}

/* Return whether the bookie needs longer than `limit` for its outstanding reads. */
static bool
has_backlog(const struct bk_flow *flow, int64_t limit)
{
	return ((double)flow->in_flight * (double)BK_SECOND >
	    flow->speed * (double)limit);
}

/* Return whether only its distance limits the bookie of `flow`, and the other bookie is not
 * much nearer. That one cannot be much faster then, and would start with a small budget. */
static bool
is_as_fast_as_possible(const struct bk_flow *flow, const struct bk_flow *other)
{
	return (2 * other->latency > flow->latency &&
	    MUCH_FASTER * flow->rate * (double)flow->latency >
		ROUND_TRIP_BYTES * (double)BK_SECOND);
}

/* A response of one packet shows no rate, because a slow link only delays its first byte.
 * Return whether the bookie of `flow` always responds late, and the other one much sooner. */
static bool
responds_much_later(const struct bk_flow *flow, const struct bk_flow *other)
{
	return (flow->latency > LATE_RESPONSE && other->speed > 0 &&
	    flow->latency >
		MUCH_FASTER * MAX(other->latency, other->unanswered));
}

bool
bk_should_switch(struct bk_env *env, struct bk_peer *peer,
    struct bk_peer *other)
{
	struct bk_flow first, second;

	if (peer == NULL || other == NULL)
		return (false);
	first = bk_flow_of(env, peer, BK_DOWNLOAD);
	second = bk_flow_of(env, other, BK_DOWNLOAD);
	if (first.measured_at == 0 && !is_slow(env, &second))
		return (responds_much_later(&first, &second));
	/* A trial ends as soon as its first response has shown the distance. */
	if (!is_measured(env, &first))
		return (is_slow(env, &second) && second.rate > first.rate &&
		    second.unanswered < BK_SPECULATE_AFTER &&
		    is_as_fast_as_possible(&second, &first));
	if (!is_slow(env, &first) || is_as_fast_as_possible(&first, &second))
		return (false);
	/* The link itself may have slowed down, and more reads would then overload it. A
	 * speculative read finds that out, and can be canceled. */
	if (first.receiving >= BK_SAMPLE_TIME &&
	    has_backlog(&first, BK_SPECULATE_AFTER))
		return (false);
	/* A bookie that owes its first response gets no further read. */
	if (second.in_flight > 0 && second.latency == 0)
		return (false);
	return (!is_measured(env, &second) || bk_is_outpaced(env, peer, other));
}

/* Return whether reads wait behind adds that `other` takes much faster. */
static bool
is_behind_slow_adds(struct bk_env *env, struct bk_peer *peer,
    struct bk_peer *other)
{
	struct bk_flow first = bk_flow_of(env, peer, BK_UPLOAD);
	struct bk_flow second = bk_flow_of(env, other, BK_UPLOAD);

	return (
	    first.in_flight > second.in_flight && bk_outpaces(&second, &first));
}

/* Trying an unmeasured bookie must cost little if it is frozen or sends only a trickle. Return
 * whether it has completed no response for too long, while the much faster `other` is idle. */
static bool
has_failed_trial(struct bk_env *env, struct bk_peer *peer,
    struct bk_peer *other)
{
	struct bk_flow first, second;
	double allowed;

	if (other == NULL)
		return (false);
	first = bk_flow_of(env, peer, BK_DOWNLOAD);
	second = bk_flow_of(env, other, BK_DOWNLOAD);
	if (first.measured_at != 0 || !is_slow(env, &second) ||
	    second.in_flight > 0 || second.speed <= MUCH_FASTER * first.speed)
		return (false);
	allowed = MUCH_FASTER * (double)first.in_flight / second.speed *
	    (double)BK_SECOND;
	allowed = MIN(MAX(allowed, TRIAL_TIME_MIN), BK_SAMPLE_TIME);
	/* A silence may be due to other transfers that fill the link. */
	return (first.unanswered >=
		(int64_t)allowed + TRIAL_ROUND_TRIPS * second.latency &&
	    (first.receiving > 0 ||
		bk_transfer_time_left(env, BK_SAMPLE_TIME) == 0));
}

/* Return whether `other` has had too little work to be measured, and was faster at that. */
static bool
is_promising(const struct bk_flow *flow, const struct bk_flow *other)
{
	return (flow->measured_at != 0 && other->measured_at == 0 &&
	    other->speed > flow->speed);
}

/* Return whether `other` has at most one second of reads in flight. The limit is needed because
 * short responses cannot be canceled, and an idle bookie's speed may be outdated. */
static bool
has_room_for_repeats(const struct bk_flow *flow, const struct bk_flow *other)
{
	return ((double)other->in_flight <= MAX(flow->speed, other->rate));
}

bool
bk_should_speculate(struct bk_env *env, struct bk_pending_read read,
    struct bk_peer *other, int64_t limit)
{
	int64_t stalled = env->ops->stalled(env, read.ticket);
	struct bk_flow first, second;

	/* While other transfers fill the link, a pause may be due to its queue. */
	if (stalled >= 2 * limit || has_failed_trial(env, read.peer, other) ||
	    (stalled >= limit && bk_transfer_time_left(env, limit / 2) == 0))
		return (true);
	first = bk_flow_of(env, read.peer, BK_DOWNLOAD);
	if (other == NULL)
		return (false);
	second = bk_flow_of(env, other, BK_DOWNLOAD);
	/* Short responses can follow each other without a pause, and yet slowly. */
	if (first.unanswered < limit)
		return (first.receiving < BK_SAMPLE_TIME &&
		    second.unanswered < BK_SAMPLE_TIME &&
		    has_backlog(&first, limit) &&
		    has_room_for_repeats(&first, &second) &&
		    (bk_is_outpaced(env, read.peer, other) ||
			is_promising(&first, &second)));
	if (first.receiving == 0)
		return (is_behind_slow_adds(env, read.peer, other));
	/* A bookie that is busy with a slow response of its own would not help. */
	if (second.unanswered >= limit)
		return (false);
	return (bk_outpaces(&second, &first) ||
	    (second.in_flight == 0 &&
		(second.sampled_at == 0 ||
		    bk_now(env) - second.sampled_at > SAMPLE_LIFETIME)));
}

bool
bk_speculation_is_futile(struct bk_env *env, struct bk_pending_read read,
    struct bk_peer *other)
{
	struct bk_flow first = bk_flow_of(env, read.peer, BK_DOWNLOAD);
	struct bk_flow second = bk_flow_of(env, other, BK_DOWNLOAD);

	if (env->ops->stalled(env, read.ticket) >= BK_SAMPLE_TIME ||
	    bk_outpaces(&second, &first))
		return (false);
	if (second.receiving >= BK_SAMPLE_TIME)
		return (first.receiving > 0);
	/* With short responses, only a new measurement shows that `other` is no faster. */
	return (first.unanswered < BK_SAMPLE_TIME && is_slow(env, &first) &&
	    is_slow(env, &second) && !bk_is_outpaced(env, read.peer, other));
}

int64_t
bk_transfer_time_left(struct bk_env *env, int64_t limit)
{
	int64_t progress_at = bk_flow_of(env, NULL, BK_DOWNLOAD).sampled_at;
	int64_t elapsed = bk_now(env) - progress_at;

	return (progress_at != 0 && elapsed < limit ? limit - elapsed : 0);
}
