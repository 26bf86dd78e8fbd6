/*
 * clock_random.c - tests the ages of data over months of random clock histories.
 *
 * usage: clock_random [SEED]
 *
 * Machines run, are paused, sleep and reboot, while the store's clock is set ahead
 * and back. The checker sees only the true time. An age must never exceed the true
 * age, and must reach the time for which the machines have run since. These two
 * bounds cover time limits of every length. The stored history must stay within
 * 32 kB, and must show no jump if the clocks were right and no machine was paused.
 * Every seed includes such a run.
 */
#include "client/clock/age_clock.h"
#include "client/clock/clock_codec.h"
#include "t/lib/tap.h"

#include <stdlib.h>
#include <sys/param.h>

#define MINUTE INT64_C(60000)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define ENTRIES 8000
#define MACHINES 3
#define STORED_MAX (32 * 1024)

struct entry {
	int64_t date, born;
	int64_t due; /* the least age that the entry must have reached */
	bool by_hub;
};

struct world {
	uint64_t random;
	int64_t now,
	    error; /* the true time, and the error of the store's clock */
	bool embedded, clock_fails, is_faultless;
	int machines;
	int64_t boots, uptime[MACHINES];
	int64_t hub_opened, hub_clock; /* both are 0 if no hub is used */
	struct bk_clock_history history;
	struct entry entries[ENTRIES];
	int n;
	bool was_full, failed;
};

static int64_t
pick(struct world *w, int64_t n)
{
	w->random = w->random * UINT64_C(6364136223846793005) + 1;
	return ((int64_t)(w->random >> 33) % n);
}

static int64_t
store_clock(const struct world *w)
{
	return (w->now + w->error);
}

/* No age can exceed what a clock says that has since reached the entry's date. */
static void
show_clocks(struct world *w)
{
	for (struct entry *e = w->entries; e < w->entries + w->n; e++) {
		if (store_clock(w) + 2 * MINUTE >= e->date)
			e->due = MIN(e->due, store_clock(w) - e->date);
		if (e->by_hub && w->hub_opened <= e->date &&
		    w->hub_clock + 2 * MINUTE >= e->date)
			e->due = MIN(e->due, w->hub_clock - e->date);
	}
}

static void
check_entry(struct world *w, const struct bk_timeline *t, const struct entry *e)
{
	int64_t age =
	    bk_timeline_age(t, store_clock(w), e->date, e->by_hub).least_ms;
	/* Once old jumps are merged, the manual allows a tenth more. */
	int64_t slack = w->was_full ? MAX(e->due / 11, 0) : 0;

	if (w->failed || (age <= w->now - e->born && age >= e->due - slack))
		return;
	w->failed = true;
	ok(false,
	    "entry %td has the age %" PRId64 ", expected %" PRId64
	    " to %" PRId64,
	    e - w->entries, age, e->due, w->now - e->born);
}

/* A hub warns about the jumps that this function finds. */
static void
check_no_alarm(struct world *w, const struct bk_timeline *t)
{
	const struct bk_age_clock clock = {.store_ms = store_clock(w),
	    .gap_ms = w->history.gap.size_ms,
	    .timeline = *t};
	int64_t jumped = bk_age_clock_jumped(&clock, DAY);

	if (w->failed || jumped == 0)
		return;
	w->failed = true;
	ok(false, "a correct clock is said to have jumped by %" PRId64 " ms",
	    jumped);
}

static void
check(struct world *w)
{
	struct bk_clock_history h = w->history;

	bk_clock_history_close_gap(&h);
	if (w->is_faultless)
		check_no_alarm(w, &h.timeline);
	w->was_full |= h.timeline.n == BK_SPANS_MAX;
	for (int64_t back = 1; back <= w->n; back += 1 + pick(w, back))
		check_entry(w, &h.timeline, &w->entries[w->n - back]);
}

static void
store_entry(struct world *w, int64_t date, bool by_hub)
{
	if (w->n < ENTRIES)
		w->entries[w->n++] = (struct entry){date, w->now, 0, by_hub};
}

/* The first machine has the store's clock, and the others have the true time. */
static void
read_clocks(struct world *w)
{
	int64_t first = pick(w, w->machines);

	for (int i = 0; i < w->machines; i++) {
		int64_t m = (first + i) % w->machines;

		bk_clock_history_add(&w->history,
		    &(struct bk_clock_reading){.boot = w->boots * MACHINES + m,
			.host = m,
			.is_only_machine = w->embedded,
			.began_ms = w->uptime[m],
			.ended_ms = w->uptime[m],
			.store_ms = store_clock(w),
			.local_ms = m == 0 ? store_clock(w) : w->now});
	}
	if (w->hub_clock != 0 && w->hub_clock != store_clock(w)) {
		bk_clock_history_close_gap(&w->history);
		bk_timeline_add_hub(&w->history.timeline, store_clock(w),
		    w->hub_opened, w->hub_clock);
	}
	store_entry(w, store_clock(w), false);
	if (w->hub_clock != 0)
		store_entry(w, w->hub_clock, true);
	show_clocks(w);
	check(w);
}

static void
run_machines(struct world *w, int64_t time)
{
	w->now += time;
	w->hub_clock += w->hub_clock != 0 ? time : 0;
	for (int m = 0; m < w->machines; m++)
		w->uptime[m] += time;
	for (int i = 0; i < w->n; i++)
		w->entries[i].due += time;
	show_clocks(w);
}

static void
set_clock(struct world *w)
{
	static const int64_t units[] = {5 * MINUTE, HOUR, DAY, 300 * DAY};
	int64_t unit = units[pick(w, 4)];

	w->error =
	    w->error != 0 && pick(w, 4) > 0 ? 0 : (pick(w, 81) - 40) * unit;
}

static void
restart_hub(struct world *w)
{
	if (w->hub_clock != 0)
		w->hub_opened = w->hub_clock = store_clock(w);
}

static void
pass_day(struct world *w)
{
	for (int64_t i = pick(w, 3); i >= 0; i--) {
		run_machines(w, (1 + pick(w, 300)) * MINUTE);
		store_entry(w, store_clock(w), false);
		if (w->clock_fails && pick(w, w->error != 0 ? 4 : 30) == 0)
			set_clock(w);
		if (pick(w, 20) == 0) {
			read_clocks(w);
			restart_hub(w);
		}
		read_clocks(w);
	}
}

enum night { PAUSED, SUSPENDED, OFF, OFF_WITHOUT_BATTERY, NIGHTS };

static void
pass_night(struct world *w, enum night night)
{
	int64_t time = (1 + pick(w, 20)) * HOUR, error = w->error;

	w->now += time;
	for (int m = 0; night != PAUSED && m < w->machines; m++)
		w->uptime[m] = night == SUSPENDED ? w->uptime[m] + time : 0;
	if (night == OFF_WITHOUT_BATTERY)
		w->error = MINUTE - w->now;
	/* Only machines that have the right time can expose a wrong clock at boot. */
	if (night == OFF && w->clock_fails && !w->embedded && w->error == 0 &&
	    pick(w, 20) == 0)
		set_clock(w);
	if (night >= OFF) {
		w->boots++;
		restart_hub(w);
	}
	read_clocks(w);
	if (night == OFF_WITHOUT_BATTERY) {
		run_machines(w, (1 + pick(w, 10)) * MINUTE);
		w->error = error;
		read_clocks(w);
	}
}

static void
save_and_load(struct world *w)
{
	struct bk_buf text = {0};

	if (bk_clock_history_encode(&w->history, &text) == -1)
		abort();
	if (bk_buf_len(&text) > STORED_MAX) {
		w->failed = true;
		ok(false, "the history takes %zu bytes", bk_buf_len(&text));
	}
	bk_clock_history_decode(bk_buf_content(&text), &w->history);
	bk_buf_fini(&text);
}

static bool
run_history(uint64_t seed)
{
	static struct world w;
	int64_t days, habit;

	w = (struct world){.random = seed, .now = 20000 * DAY, .boots = 1};
	days = pick(&w, 8) == 0 ? 700 : 120;
	habit = pick(&w, NIGHTS + 1);
	w.embedded = pick(&w, 3) == 0;
	w.machines = w.embedded ? 1 : 1 + (int)pick(&w, MACHINES);
	w.clock_fails = pick(&w, 3) > 0;
	/* The downtime of a lone machine with ZooKeeper does delay expiry. */
	w.is_faultless = !w.clock_fails &&
	    (habit == SUSPENDED ||
		(habit == OFF && (w.embedded || w.machines > 1)));
	w.hub_opened = w.hub_clock = pick(&w, 2) * w.now;
	read_clocks(&w);
	while (days-- > 0 && !w.failed) {
		pass_day(&w);
		save_and_load(&w);
		pass_night(&w,
		    (enum night)(habit < NIGHTS ? habit : pick(&w, NIGHTS)));
	}
	return (!w.failed);
}

int
main(int argc, char **argv)
{
	uint64_t first = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;

	tap_case("every age lies between the running time and the true age");
	for (uint64_t seed = first; seed < first + 25; seed++)
		ok(run_history(seed), "seed %" PRIu64, seed);
	return (tap_done());
}
