/*
 * clock.c - the clock with which a shard dates its messages, and their ages.
 *
 * The clock starts from the metadata store's, so that dates stay consistent when the
 * shard moves. It then runs with the monotonic clock, and ownership/store_clock.c
 * corrects it. A suspension makes all messages older. Any other correction is a jump,
 * which may be wrong and therefore makes no message older.
 */
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "client/clock/age_clock.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/sharing/sharing.h"

#include <stdlib.h>
#include <sys/param.h>

/* Seconds that clients and remote regions get to reconnect after a suspension. */
#define WAKING_TICKS 120

int64_t
shard_clock_ms(const struct shard *s)
{
	return (s->epoch_ms + bk_now(s->hub->runtime->env) / BK_MS);
}

int64_t
shard_clock_set_ms(const struct shard *s)
{
	return (s->set_ms);
}

void
shard_start_clock(struct shard *s)
{
	int64_t offset = claim_clock_offset(s->claim);

	s->timeline = xnonnull(bk_timeline_copy(&s->hub->timeline));
	s->gap_ms = s->hub->gap_ms;
	s->ahead_ms = offset > 0 ? offset : 0;
	s->set_ms = s->opened_ms = bk_wall_ms() + offset;
	s->epoch_ms = s->opened_ms - bk_now(s->hub->runtime->env) / BK_MS;
}

/* Move the clock, and keep the remaining delays and reservations of all jobs. */
static void
move_clock(struct shard *s, int64_t step_ms)
{
	struct job_list *l;
	struct job *j;

	s->epoch_ms += step_ms;
	if (s->state != SHARD_SERVING)
		return;
	LIST_FOREACH(l, &topics_jobs(s->topics)->lists, next) {
		JOBS_FOREACH(j, l) {
			if (j->due_ms != 0)
				j->due_ms += step_ms;
			if (j->retry_ms != 0)
				j->retry_ms += step_ms;
			if (j->since != 0)
				j->since =
				    (uint32_t)(j->since + step_ms / 1000);
		}
		queue_clock_moved(l, step_ms);
	}
}

void
shard_add_suspension(struct shard *s, int64_t duration_ms)
{
	move_clock(s, duration_ms);
	/* Frequent short suspensions must not postpone the expiry forever. */
	if (duration_ms / 1000 > WAKING_TICKS)
		s->awake_tick = s->ticks + WAKING_TICKS;
}

bool
shard_is_waking(const struct shard *s)
{
	return (s->ticks < s->awake_tick);
}

/* Add a jump to the timeline, which must grow first. */
static void
record_jump(struct shard *s, int64_t before_ms, int64_t after_ms)
{
	struct bk_timeline *larger = xnonnull(bk_timeline_copy(s->timeline));

	bk_timeline_step(larger,
	    (struct bk_clock_step){.before_ms = before_ms,
		.after_ms = after_ms});
	free(s->timeline);
	s->timeline = larger;
	s->gap_ms = 0;
}

void
shard_follow_clock(struct shard *s, int64_t epoch_ms)
{
	/* Dates in the past would hide messages from since.c, so the clock goes back
	 * only to undo its own jumps. */
	int64_t step_ms = MAX(epoch_ms - s->epoch_ms, -s->jumped_ms);
	int64_t before_ms;

	if (llabs(step_ms) <= SHARD_CLOCK_TOLERANCE_MS)
		return;
	before_ms = shard_clock_ms(s);
	record_jump(s, before_ms, before_ms + step_ms);
	move_clock(s, step_ms);
	delays_follow_jump(&s->delays, step_ms);
	s->jumped_ms += step_ms;
	s->highest_ms = MAX(s->highest_ms, before_ms);
	s->set_ms = before_ms + step_ms;
	s->ahead_ms = MAX(s->set_ms - bk_wall_ms(), 0);
}

/* Return the part of a date's age that this hub has certainly measured itself. */
static int64_t
measured_age(const struct shard *s, int64_t date_ms, int64_t now_ms)
{
	if (date_ms >= s->set_ms && date_ms <= now_ms)
		return (now_ms - date_ms);
	if (date_ms >= s->opened_ms && date_ms <= s->highest_ms)
		return (now_ms - s->set_ms);
	return (now_ms - s->jumped_ms - s->opened_ms);
}

struct bk_age
shard_age(const struct shard *s, int64_t date_ms)
{
	int64_t now_ms = shard_clock_ms(s), local_ms = now_ms - s->ahead_ms;
	struct bk_age age = bk_timeline_age(s->timeline, now_ms, date_ms, true);

	/* A local clock that was behind may have been corrected. */
	if (s->ahead_ms > 0)
		local_ms = MAX(local_ms, bk_wall_ms());
	age = bk_age_limit(age, date_ms, now_ms, MIN(local_ms, now_ms));
	age.least_ms = MAX(age.least_ms, measured_age(s, date_ms, now_ms));
	return (age);
}

/* Unlike shard_age(), this ignores a local clock that is behind. The next snapshot stores
 * the result, so one hub with a wrong clock would restart all delays for good. */
static int64_t
recorded_age(const struct shard *s, int64_t date_ms, int64_t now_ms)
{
	const struct bk_timeline *t = s->timeline;
	struct bk_age age = bk_timeline_age(t, now_ms, date_ms, true);

	/* After a jump of the store's clock, a shard's clock runs on with the old offset.
	 * Its hub may have died before it could record that. */
	for (const struct bk_span *p = t->spans; p < t->spans + t->n; p++)
		if (p->kind == BK_SPAN_STORE && date_ms >= p->from_ms &&
		    date_ms <= p->to_ms)
			age.least_ms = MIN(age.least_ms,
			    now_ms - t->offset_ms - (date_ms - p->offset_ms));
	return (age.least_ms);
}

int64_t
shard_convert_date(const struct shard *s, int64_t date_ms)
{
	int64_t now_ms = shard_clock_ms(s);
	int64_t age_ms = recorded_age(s, date_ms, now_ms);

	return (now_ms - MAX(age_ms, measured_age(s, date_ms, now_ms)));
}

struct downtime
shard_downtime_since(const struct shard *s, int64_t date_ms)
{
	const struct bk_timeline *t = s->timeline;
	int64_t now_ms, confirmed_ms, added_ms;

	if (s->gap_ms == 0)
		return ((struct downtime){0});
	now_ms = shard_clock_ms(s);
	confirmed_ms = now_ms - recorded_age(s, date_ms, now_ms) - s->gap_ms;
	added_ms = shard_convert_date(s, date_ms) - MAX(confirmed_ms, date_ms);
	return ((struct downtime){
	    .ms = added_ms > BK_CLOCK_TOLERANCE_MS ? added_ms : 0,
	    .last_id = s->delays.last_id,
	    .moment_ms = t->from_ms + BK_CLOCK_MARGIN_MS - t->offset_ms,
	    .offset_ms = t->offset_ms - s->gap_ms,
	});
}

/* A confirmed gap leaves no span in the timeline. After any jump since the start of the
 * gap, the downtime never counts, because that jump may have been a correction. */
void
shard_check_downtime(struct shard *s, const struct bk_age_clock *clock)
{
	const struct bk_timeline *t = &clock->timeline;
	struct downtime *d = &s->delays.downtime;

	if (s->state != SHARD_SERVING || d->ms == 0 || clock->gap_ms > 0)
		return;
	for (const struct bk_span *p = t->spans; p < t->spans + t->n; p++)
		if (p->kind == BK_SPAN_STORE && p->ended_ms >= d->moment_ms) {
			*d = (struct downtime){0};
			return;
		}
	if (t->offset_ms == d->offset_ms &&
	    clock->store_ms - t->offset_ms - d->ms >= d->moment_ms)
		delays_count_downtime(&s->delays);
}

static struct bk_age
age_in_shard(const void *arg, int64_t date_ms)
{
	return (shard_age(arg, date_ms));
}

struct retention_clock
shard_retention_clock(const struct shard *s)
{
	return ((struct retention_clock){age_in_shard, s});
}
