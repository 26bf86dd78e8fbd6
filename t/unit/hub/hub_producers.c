/*
 * hub_producers.c - tests the state with which a hub detects resent messages.
 * It maps each producer's sequence numbers to message ids. The tests cover the
 * lookup, the eviction of old sequence numbers and idle producers, and saving
 * and loading the state.
 */
#include "hub-relay/subscriptions/producers.h"

#include "t/lib/tap.h"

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
	if (producers_record(p, topic, producer, number, id, 1000) != 0)
		abort();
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

	tap_case("the numbers per producer and the producers per topic are "
		 "limited");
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

	p = producers_new();
	for (uint64_t i = 1; i <= 17; i++)
		if (producers_record(p, 5, i, 1, i,
			(int64_t)(i == 17 ? 200 : 100 - i) * 1000))
			abort();
	is_int(seen(p, 5, 16, 1), UNSEEN,
	    "the 17th producer evicts the one idle longest");
	is_int(seen(p, 5, 17, 1), 17, "the 17th producer is remembered");
	is_int(seen(p, 5, 1, 1), 1, "the other producers stay");
	for (uint64_t i = 21; i <= 60; i++)
		note(p, 6, i, 1, i);
	is_int(seen(p, 6, 21, 1), 21,
	    "active producers do not evict each other");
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
		if (producers_record(p, i / 2, i, 1, i + 1,
			i % 3 == 0 ? 1000 : 500000) != 0)
			abort();
	for (int64_t ms = 600000; ms <= 601000; ms += 1000)
		for (int i = 0; i < 120; i++)
			producers_expire(p, ms);
	is_int(seen(p, 0, 0, 1), 1,
	    "a producer is still known after exactly 10 minutes");
	for (int i = 0; i < 120; i++)
		producers_expire(p, 602000);
	for (uint32_t i = 0; i < n; i++)
		left += seen(p, i / 2, i, 1) == (i % 3 == 0 ? UNSEEN : i + 1);
	is_int(left, n, "only the idle producers expire after that");
	for (int i = 0; i < 120; i++)
		producers_expire(p, 2000000);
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
	test_expiry();
	test_save_and_load();
	test_malformed();
	return (tap_done());
}
