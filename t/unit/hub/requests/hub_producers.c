/*
 * hub_producers.c - tests the state with which a hub detects resent messages.
 * It maps each producer's sequence numbers to message ids. The tests cover the
 * lookup, the eviction of old sequence numbers and idle producers, and saving
 * and loading the state.
 */
#include "hub-relay/subscriptions/producers.h"

#include "t/lib/tap.h"
#include "wire/hedwig/hedwig_publish.h"

#include <stdlib.h>

static const uint64_t UNSEEN = UINT64_MAX;

/* Return the message id recorded for a producer's sequence number. Return 0 if
 * the message is too old for its id to be known, or UNSEEN if it is new. */
static uint64_t
seen(const struct producers *p, uint32_t topic, uint64_t producer,
    uint64_t number)
{
	uint64_t id = 12345;

	return (producers_seen(p, topic, producer, number, &id) ? id : UNSEEN);
}

static void
note(struct producers *p, uint32_t topic, uint64_t producer, uint64_t number,
    uint64_t id)
{
	producers_record(p, topic, producer, number, id, 1000);
}

static void
test_ids(void)
{
	struct producers *p = producers_new();

	tap_case("each sequence number maps to the id of its message");
	is_int(seen(p, 3, 7, 1), UNSEEN, "an empty table has seen nothing");
	for (uint64_t i = 1; i <= 10; i++)
		note(p, 3, 7, i, 100 + i);
	is_int(seen(p, 3, 7, 1), 101, "the first number has its id");
	is_int(seen(p, 3, 7, 10), 110, "the last number has its id");
	is_int(seen(p, 3, 7, 11), UNSEEN, "the next number is unseen");
	is_int(seen(p, 3, 8, 1), UNSEEN, "another producer's number is unseen");
	is_int(seen(p, 4, 7, 1), UNSEEN,
	    "the number is unseen on another topic");
	note(p, 3, 7, 11, 120);
	note(p, 3, 7, 14, 123);
	is_int(seen(p, 3, 7, 10), 110, "the id before a jump is kept");
	is_int(seen(p, 3, 7, 11), 120, "the id after a jump is kept");
	is_int(seen(p, 3, 7, 13), UNSEEN, "a skipped number is unseen");
	note(p, 3, 7, 13, 130);
	is_int(seen(p, 3, 7, 12), UNSEEN,
	    "a skipped number next to a late one is unseen");
	is_int(seen(p, 3, 7, 13), 130, "the late number has its id");
	is_int(seen(p, 3, 7, 14), 123,
	    "the number after the late one keeps its id");
	note(p, 3, 7, 13, 999);
	is_int(seen(p, 3, 7, 13), 130,
	    "recording a number twice keeps the first id");
	producers_forget_topic(p, 3);
	producers_forget_topic(p, 1000);
	is_int(seen(p, 3, 7, 13), UNSEEN,
	    "removing the topic removes its producers");
	producers_free(p);
	producers_free(NULL);
}

/* Consecutive message ids are stored compactly as one range. This test leaves
 * gaps between the ids, so that every message needs a separate range. */
static void
test_limits(void)
{
	const uint64_t last = 3 * DEDUP_WINDOW;
	struct producers *p = producers_new();
	uint64_t number, known = 0;

	tap_case("the numbers per producer are limited");
	for (number = 1; number <= last; number++)
		note(p, 0, 1, number, 2 * number);
	for (number = last - DEDUP_WINDOW + 1; number <= last; number++)
		known += seen(p, 0, 1, number) == 2 * number;
	is_int(known, DEDUP_WINDOW, "the whole window is remembered");
	is_int(seen(p, 0, 1, last - DEDUP_WINDOW - 1), 0,
	    "an older number counts as seen, without an id");
	note(p, 0, 1, 5, 77);
	is_int(seen(p, 0, 1, 5), 0,
	    "recording an old number does not give it an id");
	producers_free(p);
}

static struct bk_age
age_at(const void *now_ms, int64_t date_ms)
{
	int64_t age_ms = *(const int64_t *)now_ms - date_ms;

	return ((struct bk_age){age_ms, age_ms});
}

static void
expire(struct producers *p, int64_t now_ms)
{
	producers_expire(p, (struct retention_clock){age_at, &now_ms});
}

/* Record `n` producers of one topic, of which `rate` publish in each second. */
static struct producers *
crowd(uint64_t first, uint32_t n, uint32_t rate)
{
	struct producers *p = producers_new();

	for (uint32_t i = 0; i < n; i++)
		producers_record(p, 0, first + i, 1, 1,
		    (int64_t)i * 1000 / rate);
	return (p);
}

static uint32_t
count_known(const struct producers *p, uint64_t first, uint32_t n)
{
	uint32_t known = 0;

	for (uint32_t i = 0; i < n; i++)
		known += seen(p, 0, first + i, 1) != UNSEEN;
	return (known);
}

static void
test_eviction(void)
{
	const uint64_t waits = BK_HUB_PRODUCER_WAITS;
	struct producers *p = crowd(0, 300000, 1000);

	tap_case("a full shard evicts the producers that were idle longest");
	is_int(count_known(p, 100000, 200000), 200000, "the latest ones stay");
	ok(count_known(p, 0, 300000) <= PRODUCERS_MAX, "the limit holds");
	producers_forget_topic(p, 0);
	is_int(count_known(p, 0, 300000), 0, "the topic's list had all others");
	producers_free(p);

	tap_case("the latest 4096 waiting producers are kept for a week");
	p = crowd(waits, 5000, 1);
	for (int i = 0; i < 120; i++)
		expire(p, INT64_C(7) * 86400000);
	is_int(count_known(p, waits, 904), 0, "the oldest ones are evicted");
	is_int(count_known(p, waits, 5000), 4096, "the others stay");
	for (int i = 0; i < 120; i++)
		expire(p, INT64_C(8) * 86400000);
	is_int(count_known(p, waits, 5000), 0, "they expire afterwards");
	producers_free(p);
}

static void
test_expiry(void)
{
	struct producers *p = producers_new();
	const uint32_t n = 5000;
	uint64_t left = 0;

	tap_case("a producer expires after ten idle minutes");
	for (uint32_t i = 0; i < n; i++)
		producers_record(p, i / 2, i, 1, i + 1,
		    i % 3 == 0 ? 1000 : 500000);
	for (int64_t ms = 600000; ms <= 601000; ms += 1000)
		for (int i = 0; i < 120; i++)
			expire(p, ms);
	is_int(seen(p, 0, 0, 1), 1,
	    "a producer is still known after exactly 10 minutes");
	for (int i = 0; i < 120; i++)
		expire(p, 602000);
	for (uint32_t i = 0; i < n; i++)
		left += seen(p, i / 2, i, 1) == (i % 3 == 0 ? UNSEEN : i + 1);
	is_int(left, n, "only the idle producers expire after that");
	for (int i = 0; i < 120; i++)
		expire(p, 2000000);
	is_int(seen(p, 0, 1, 1), UNSEEN,
	    "the remaining producers expire later");
	producers_free(p);
}

static int
load(void *arg, uint32_t topic, uint64_t producer, struct bk_bytes body)
{
	return (producers_load(arg, topic, producer, body) == BK_OK ? 0 : -1);
}

static int
stop(void *arg, uint32_t topic, uint64_t producer, struct bk_bytes body)
{
	(void)topic;
	(void)producer;
	(void)body;
	++*(int *)arg;
	return (-1);
}

/*
 * Save and reload a state that was built from random producer sequence numbers,
 * which have gaps and arrive out of order.
 */
static void
test_save_and_load(void)
{
	struct producers *p = producers_new(), *copy = producers_new();
	uint64_t state = 1, id = 0, same = 0, all = 0;
	int calls = 0;

	tap_case("the state is the same after saving and loading");
	for (int i = 0; i < 50000; i++) {
		state = state * 6364136223846793005ULL + 1;
		id += 1 + (state >> 60) / 12;
		note(p, (uint32_t)(state >> 40) % 5, (state >> 50) % 7,
		    (uint64_t)i / 5 + (state >> 33) % 3, id);
	}
	note(p, 9, 1, UINT64_MAX, UINT64_MAX);
	note(p, 9, 2, 0, 0);
	is_int(producers_each(p, load, copy), 0,
	    "all producers are saved and loaded");
	for (uint32_t topic = 0; topic < 10; topic++)
		for (uint64_t producer = 0; producer < 8; producer++)
			for (uint64_t n = 0; n < 10005; n++, all++)
				same += seen(p, topic, producer, n) ==
				    seen(copy, topic, producer, n);
	is_int(same, all, "the copy gives the same results");
	is_int(seen(copy, 9, 1, UINT64_MAX), UINT64_MAX,
	    "the largest sequence number is copied");
	is_int(producers_each(p, stop, &calls), -1,
	    "a callback's failure is returned");
	is_int(calls, 1, "the iteration stops at the failure");
	producers_free(p);
	producers_free(copy);
}

static void
test_malformed(void)
{
	static const struct {
		const char *what;
		const char *body;
		size_t len;
	} bad[] = {
	    {"nothing", "", 0},
	    {"a time only", "\0\0\0\1", 4},
	    {"half a run", "\0\0\0\1\1\1", 6},
	    {"an empty run", "\0\0\0\1\1\1\0", 7},
	    {"a run that begins where the last ended", "\0\0\0\1\1\1\2\0\1\1",
		10},
	    {"a run that overflows the sequence numbers",
		"\0\0\0\1\xff\xff\xff\xff\xff\xff\xff\xff\xff\1\1\2", 16},
	};
	struct producers *p = producers_new();
	struct bk_bytes good = {(const uint8_t *)"\0\0\0\1\1\1\2", 7};

	tap_case("malformed saved state is rejected");
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		is_int(producers_load(p, 1, 1,
			   (struct bk_bytes){(const uint8_t *)bad[i].body,
			       bad[i].len}),
		    BK_EBADMETA, "%s is rejected", bad[i].what);
	is_int(producers_load(p, 1, 1, good), BK_OK, "valid state is accepted");
	ok(seen(p, 1, 1, 1) == 2 && seen(p, 1, 1, 2) == 3 &&
		seen(p, 1, 1, 3) == UNSEEN,
	    "the loaded state has the encoded ids");
	is_int(producers_load(p, 1, 1, good), BK_EBADMETA,
	    "a duplicate producer is rejected");
	producers_free(p);
}

int
main(void)
{
	test_ids();
	test_limits();
	test_eviction();
	test_expiry();
	test_save_and_load();
	test_malformed();
	return (tap_done());
}
