/* clock_history.c - tests the detection of jumps of the store's clock. */
#include "client/clock/clock_codec.h"
#include "t/lib/tap.h"

#include <stdlib.h>
#include <string.h>

#define MINUTE INT64_C(60000)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define EPOCH (20000 * DAY)
#define STEPS 200

/* Release 0.2.0 wrote this for a machine that ran for the first 8 hours of the days
 * 0 to 89, and was paused otherwise. Its hub was started on day 85. */
static const char paused[] = "j 1735084800000 4723200000\n"
			     "j 1735171200000 57600000\n"
			     "j 1735257600000 57600000\n"
			     "j 1735344000000 57600000\n"
			     "j 1735430400000 57600000\n"
			     "j 1735516800000 57600000\n"
			     "j 1735603200000 57600000\n"
			     "j 1735689600000 57600000\n"
			     "l 1735718520000 230400000\n"
			     "w 1 0 2592000000 1735718400000 1735718400000\n";

/* Write the summary that a history of release 0.2.0 has instead of a timeline: the jumps and
 * lags that no step back has undone, the oldest first. */
static void
put_summary(const struct bk_timeline *t, size_t n, int64_t offset_ms,
    struct bk_buf *text)
{
	const struct bk_span *s;
	bool is_jump, is_lag;
	int64_t size_ms;

	if (n == 0)
		return;
	s = &t->spans[n - 1];
	size_ms = offset_ms - s->offset_ms;
	is_jump = size_ms > BK_CLOCK_TOLERANCE_MS && s->kind == BK_SPAN_STORE;
	is_lag = size_ms > BK_CLOCK_TOLERANCE_MS && s->kind == BK_SPAN_HUB;
	put_summary(t, n - 1, is_jump ? s->offset_ms : offset_ms, text);
	if ((is_jump || is_lag) &&
	    bk_buf_printf(text, "%c %" PRId64 " %" PRId64 "\n",
		is_jump ? 'j' : 'l', s->ended_ms + offset_ms, size_ms) == -1)
		abort();
}

/* Pass the history through its stored form, optionally that of release 0.2.0. */
static void
store(struct bk_clock_history *h, bool drops_timeline)
{
	struct bk_buf text = {0};

	if (drops_timeline) {
		put_summary(&h->timeline, h->timeline.n, h->timeline.offset_ms,
		    &text);
		h->timeline.n = 0;
	}
	if (bk_clock_history_encode(h, &text) == -1)
		abort();
	bk_clock_history_decode(bk_buf_content(&text), h);
	bk_buf_fini(&text);
}

/* Add a reading of `machine` at the true time `now`, through the stored form. */
static void
add(struct bk_clock_history *h, int64_t machine, int64_t now,
    int64_t store_error, int64_t local_error)
{
	bk_clock_history_add(h,
	    &(struct bk_clock_reading){.boot = machine,
		.host = machine % 10,
		.began_ms = now,
		.ended_ms = now,
		.store_ms = EPOCH + now + store_error,
		.local_ms = EPOCH + now + local_error});
	store(h, false);
}

static int64_t
delay(const struct bk_clock_history *h, int64_t store_ms, int64_t age_ms)
{
	struct bk_clock_history closed = *h;

	bk_clock_history_close_gap(&closed);
	return (bk_timeline_jumped(&closed.timeline, EPOCH + store_ms, age_ms));
}

static int64_t
age_of(const struct bk_clock_history *h, int64_t store_ms, int64_t date,
    bool by_hub)
{
	struct bk_clock_history closed = *h;

	bk_clock_history_close_gap(&closed);
	return (bk_timeline_age(&closed.timeline, EPOCH + store_ms,
	    EPOCH + date, by_hub)
		    .least_ms);
}

/* Record a hub that has dated messages `size_ms` too early for a day. */
static void
add_lag(struct bk_clock_history *h, int64_t until, int64_t size_ms)
{
	bk_timeline_add_hub(&h->timeline, EPOCH + until,
	    EPOCH + until - size_ms - DAY, EPOCH + until - size_ms);
	store(h, false);
}

/* Return by how much a message is younger than its date says. */
static int64_t
hub_delay(const struct bk_clock_history *h, int64_t date)
{
	return (1000 * DAY - date - age_of(h, 1000 * DAY, date, true));
}

static int64_t
pick(uint64_t *state, int64_t n)
{
	*state = *state * UINT64_C(6364136223846793005) + 1;
	return ((int64_t)(*state >> 33) % n);
}

/* The first of three machines has the store's clock, which jumps ahead and is
 * corrected. Return whether data expired before its true age reached the limit. */
static bool
expires_early(uint64_t seed)
{
	int64_t born[STEPS], dated[STEPS], now = 0, error = 0;
	int64_t age = (1 + pick(&seed, 300)) * MINUTE;
	struct bk_clock_history h = {0}, closed;

	for (int i = 0; i < STEPS; i++) {
		int64_t machine = 1 + pick(&seed, 3);

		now += (1 + pick(&seed, 10)) * MINUTE;
		if (i > 0 && pick(&seed, 10) == 0)
			error = error != 0 ? 0 : (1 + pick(&seed, 60)) * DAY;
		add(&h, machine, now, error, machine == 1 ? error : 0);
		born[i] = now;
		dated[i] = now + error;
		if (pick(&seed, 50) == 0)
			store(&h, true);
		closed = h;
		bk_clock_history_close_gap(&closed);
		for (int j = 0; j < i; j++)
			if (now - born[j] <= age &&
			    bk_timeline_age(&closed.timeline, EPOCH + dated[i],
				EPOCH + dated[j], false)
				    .least_ms > age)
				return (true);
	}
	return (false);
}

static void
test_lags(void)
{
	struct bk_clock_history h = {0};

	tap_case("the lag of a hub delays the expiry of its messages");
	add_lag(&h, 10 * DAY, 5 * MINUTE);
	add_lag(&h, 11 * DAY, 5 * MINUTE);
	add_lag(&h, 20 * DAY, 2 * MINUTE);
	is_int(hub_delay(&h, 10 * DAY), 5 * MINUTE, "the first lag");
	is_int(hub_delay(&h, 19 * DAY), 2 * MINUTE, "the second lag");
	is_int(hub_delay(&h, 21 * DAY), 0, "after that");
	is_int(age_of(&h, 21 * DAY, 10 * DAY, false), 11 * DAY,
	    "the age in a log");

	tap_case("a correction cancels the lag that a wrong clock caused");
	add(&h, 1, 60 * DAY, 0, 0);
	add(&h, 1, 60 * DAY + MINUTE, 40 * DAY, 40 * DAY);
	add_lag(&h, 100 * DAY + MINUTE, 40 * DAY);
	add(&h, 1, 60 * DAY + 2 * MINUTE, 0, 0);
	is_int(hub_delay(&h, 60 * DAY), 0, "the delay");

	tap_case("a full list of lags still covers each of them");
	for (int64_t i = 1; i <= 300; i++)
		add_lag(&h, (100 + i) * DAY, (310 - i) * MINUTE);
	add(&h, 1, 400 * DAY, 0, 0);
	for (int pass = 0; pass < 2; pass++, store(&h, true))
		for (int64_t i = 1; i <= 300; i++)
			ok(hub_delay(&h, (99 + i) * DAY) >= (310 - i) * MINUTE,
			    "lag %" PRId64, i);
}

static void
test_paused_client(void)
{
	struct bk_clock_history h = {0};

	tap_case("the pause of one machine delays nothing while another runs");
	add(&h, 1, 0, 0, 0);
	add(&h, 2, 0, 0, 0);
	add(&h, 1, DAY, 0, 0);
	add(&h, 2, MINUTE, DAY, DAY);
	add(&h, 1, DAY + MINUTE, 0, 0);
	is_int(age_of(&h, DAY + MINUTE, 0, false), DAY + MINUTE, "the age");
}

static void
test_partial_correction(void)
{
	struct bk_clock_history h = {0};

	tap_case("two machines do not confirm a partial correction as time");
	add(&h, 1, 0, 0, 0);
	add(&h, 1, MINUTE, -6 * DAY, 0);
	add(&h, 2, 2 * MINUTE, -HOUR, 0);
	add(&h, 3, 2 * MINUTE, -HOUR, 0);
	ok(age_of(&h, 2 * MINUTE - HOUR, 0, false) <= 2 * MINUTE, "the age");
}

static void
test_corrections(void)
{
	struct bk_clock_history h = {0};

	tap_case("the correction of an unnoticed jump makes nothing look old");
	add(&h, 1, DAY, 40 * DAY, 40 * DAY);
	add(&h, 1, 2 * DAY, 0, 0);
	is_int(age_of(&h, 2 * DAY, 0, false), 2 * DAY, "before the jump");
	is_int(age_of(&h, 2 * DAY, 41 * DAY, false), DAY, "after it");

	tap_case("a correction during a reboot makes nothing look old");
	add(&h, 1, 3 * DAY, -400 * DAY, 0);
	add(&h, 11, 4 * DAY, 0, 0);
	add(&h, 12, 4 * DAY, 0, 0);
	is_int(age_of(&h, 4 * DAY, -397 * DAY, false), 0, "the age");
}

/* The store's clock was 40 days ahead until the second day. The machines 11 and 12
 * boot and read it on day 50. Machine 1 then finds that it is day `measured`. */
static void
test_passing_old_date(const char *name, int64_t measured, int64_t age)
{
	int64_t error = (50 - measured) * DAY;
	struct bk_clock_history h = {0};

	tap_case("%s", name);
	add(&h, 1, DAY, 40 * DAY, 0);
	add(&h, 1, 2 * DAY, 0, 0);
	add(&h, 11, 50 * DAY, 0, 0);
	add(&h, 12, 50 * DAY, 0, 0);
	is_int(age_of(&h, 50 * DAY, 2 * DAY, false), 0,
	    "wall clocks confirm nothing");
	add(&h, 1, measured * DAY, error, error);
	is_int(age_of(&h, 50 * DAY, 2 * DAY, false), age, "the uptime decides");
}

static void
test_old_history(void)
{
	struct bk_clock_history h;

	tap_case("the merged jumps of release 0.2.0 age out");
	bk_clock_history_decode(bk_text_bytes(paused), &h);
	store(&h, false);
	is_int(age_of(&h, 89 * DAY + 8 * HOUR, 85 * DAY + 40 * HOUR, true), 0,
	    "the newest message");
	for (int64_t day = 90; day < 120; day++) {
		add(&h, 1, day * 8 * HOUR, day * 16 * HOUR, day * 16 * HOUR);
		for (int64_t born = 0; born < day; born++) {
			int64_t age = age_of(&h, day * DAY, born * DAY, false);

			/* Release 0.2.0 merged the nights before day 82. */
			ok(age <= (day - born) * DAY &&
				age >=
				    (day - (born > 82 ? born : 82)) * 8 * HOUR,
			    "day %" PRId64 " on day %" PRId64, born, day);
		}
	}
}

int
main(void)
{
	struct bk_clock_history h = {0};

	tap_case("a jump counts only after the limit has passed since");
	add(&h, 1, 0, 0, 0);
	add(&h, 2, 0, 0, 0);
	add(&h, 1, MINUTE, 40 * DAY, 40 * DAY);
	add(&h, 2, MINUTE, 40 * DAY, 0);
	is_int(delay(&h, 69 * DAY, 30 * DAY), 40 * DAY, "before that");
	is_int(delay(&h, 71 * DAY, 30 * DAY), 0, "after that");

	tap_case("a correction cancels a jump");
	add(&h, 2, 2 * MINUTE, 0, 0);
	is_int(delay(&h, 2 * MINUTE, 30 * DAY), 0, "the delay");

	tap_case("only another machine confirms the time after a reboot");
	add(&h, 11, DAY + 2 * MINUTE, 0, 0);
	add(&h, 11, DAY + 3 * MINUTE, 0, 0);
	is_int(delay(&h, DAY + 3 * MINUTE, 30 * DAY), DAY, "the same machine");
	add(&h, 12, DAY + 3 * MINUTE, 0, 0);
	is_int(delay(&h, DAY + 3 * MINUTE, 30 * DAY), 0, "another machine");

	test_lags();
	test_paused_client();
	test_partial_correction();
	test_corrections();
	test_passing_old_date(
	    "a clock may run past the date that it was set back from", 50,
	    48 * DAY);
	test_passing_old_date("a jump past that date makes nothing look old", 2,
	    0);
	test_old_history();

	tap_case("malformed lines are ignored");
	bk_clock_history_decode(
	    bk_text_bytes(
		"j 1\nj -1 5\nx 1 2\nj 1 99999999999999999999\nj 7 9"),
	    &h);
	is_int(h.timeline.n, 1, "the number of jumps");

	tap_case("random jumps of one clock make nothing expire early");
	for (uint64_t seed = 1; seed <= 500; seed++)
		ok(!expires_early(seed), "seed %" PRIu64, seed);
	return (tap_done());
}
