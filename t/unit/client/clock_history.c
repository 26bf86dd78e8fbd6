/* clock_history.c - tests the detection of jumps of the store's clock. */
#include "client/name/clock_history.h"
#include "t/lib/tap.h"

#define MINUTE INT64_C(60000)
#define DAY (1440 * MINUTE)
#define EPOCH (20000 * DAY)
#define STEPS 200

/* Add a reading of `machine` at the true time `now`, through the stored form. */
static void
add(struct bk_clock_history *h, int64_t machine, int64_t now,
    int64_t store_error, int64_t local_error)
{
	char text[BK_CLOCK_HISTORY_TEXT];

	bk_clock_history_add(h,
	    &(struct bk_clock_reading){.boot = machine,
		.host = machine % 10,
		.began_ms = now,
		.ended_ms = now,
		.store_ms = EPOCH + now + store_error,
		.local_ms = EPOCH + now + local_error});
	bk_clock_history_encode(h, text);
	bk_clock_history_decode(bk_text_bytes(text), h);
}

static int64_t
delay(const struct bk_clock_history *h, int64_t store_ms, int64_t age_ms)
{
	return (bk_clock_jumps_within(&h->jumps, EPOCH + store_ms, age_ms));
}

static void
add_lag(struct bk_clock_history *h, int64_t until, int64_t size_ms)
{
	char text[BK_CLOCK_HISTORY_TEXT];

	bk_clock_history_add_lag(h,
	    (struct bk_clock_jump){EPOCH + until, size_ms});
	bk_clock_history_encode(h, text);
	bk_clock_history_decode(bk_text_bytes(text), h);
}

/* Return the delay for messages that are kept for 30 days. */
static int64_t
hub_delay(const struct bk_clock_history *h, int64_t store_ms)
{
	struct bk_clock_jumps jumps = bk_clock_history_with_lags(h);

	return (bk_clock_jumps_within(&jumps, EPOCH + store_ms, 30 * DAY));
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
	struct bk_clock_history h = {0};

	for (int i = 0; i < STEPS; i++) {
		int64_t machine = 1 + pick(&seed, 3), store;

		now += (1 + pick(&seed, 10)) * MINUTE;
		if (i > 0 && pick(&seed, 10) == 0)
			error = error != 0 ? 0 : (1 + pick(&seed, 60)) * DAY;
		add(&h, machine, now, error, machine == 1 ? error : 0);
		born[i] = now;
		dated[i] = store = now + error;
		store -= delay(&h, store, age);
		if (machine != 1 && store > now)
			store = now;
		for (int j = 0; j < i; j++)
			if (dated[j] < store - age && now - born[j] <= age)
				return (true);
	}
	return (false);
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

	tap_case(
	    "the largest recent lag of a hub delays the expiry of messages");
	h = (struct bk_clock_history){0};
	add_lag(&h, 10 * DAY, 5 * MINUTE);
	add_lag(&h, 11 * DAY, 5 * MINUTE);
	add_lag(&h, 20 * DAY, 2 * MINUTE);
	is_int(hub_delay(&h, 40 * DAY), 5 * MINUTE, "while both are recent");
	is_int(hub_delay(&h, 42 * DAY), 2 * MINUTE, "while one is recent");
	is_int(hub_delay(&h, 51 * DAY), 0, "after that");
	is_int(delay(&h, 21 * DAY, 30 * DAY), 0, "the delay of logs");

	tap_case("a correction cancels the lag that a wrong clock caused");
	add(&h, 1, 60 * DAY, 0, 0);
	add(&h, 1, 60 * DAY + MINUTE, 40 * DAY, 40 * DAY);
	add_lag(&h, 100 * DAY + 3 * MINUTE, 40 * DAY);
	add(&h, 1, 60 * DAY + 2 * MINUTE, 0, 0);
	is_int(hub_delay(&h, 61 * DAY), 0, "the delay");

	tap_case("a full list of lags still covers each of them");
	for (int64_t i = 1; i <= 20; i++)
		add_lag(&h, (100 + i) * DAY, (30 - i) * MINUTE);
	for (int64_t i = 1; i <= 20; i++)
		ok(hub_delay(&h, (129 + i) * DAY) >= (30 - i) * MINUTE,
		    "lag %" PRId64, i);

	tap_case("malformed lines are ignored");
	bk_clock_history_decode(
	    bk_text_bytes(
		"j 1\nj -1 5\nx 1 2\nj 1 99999999999999999999\nj 7 9"),
	    &h);
	is_int(h.jumps.n, 1, "the number of jumps");

	tap_case("random jumps of one clock make nothing expire early");
	for (uint64_t seed = 1; seed <= 500; seed++)
		ok(!expires_early(seed), "seed %" PRIu64, seed);
	return (tap_done());
}
