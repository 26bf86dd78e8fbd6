/*
 * hub_producers.c - tests the deduplication state: the id of each sequence
 * number, the limits on numbers, producers and age, and saving it in a
 * snapshot.
 */
#include "hub-relay/subscriptions/producers.h"

#include "t/lib/tap.h"

#include <stdlib.h>

static const uint64_t UNSEEN = UINT64_MAX;

/* Return the id of a message, 0 if it is outside the window, or UNSEEN. */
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
runs(void)
{
	struct producers *p = producers_new();

	is_int(seen(p, 3, 7, 1), UNSEEN, "nothing was seen yet");
	for (uint64_t i = 1; i <= 10; i++)
		note(p, 3, 7, i, 100 + i);
	is_int(seen(p, 3, 7, 1), 101, "the first has its id");
	is_int(seen(p, 3, 7, 10), 110, "and the last");
	is_int(seen(p, 3, 7, 11), UNSEEN, "the next is new");
	is_int(seen(p, 3, 8, 1), UNSEEN, "another producer's too");
	is_int(seen(p, 4, 7, 1), UNSEEN, "and another topic's");
	note(p, 3, 7, 11, 120);
	note(p, 3, 7, 14, 123);
	is_int(seen(p, 3, 7, 10), 110, "ids may jump");
	is_int(seen(p, 3, 7, 11), 120, "from one to the next");
	is_int(seen(p, 3, 7, 13), UNSEEN, "a number left out is new");
	note(p, 3, 7, 13, 130);
	is_int(seen(p, 3, 7, 12), UNSEEN, "also beside one that came late");
	is_int(seen(p, 3, 7, 13), 130, "which is known");
	is_int(seen(p, 3, 7, 14), 123, "as are those after it");
	note(p, 3, 7, 13, 999);
	is_int(seen(p, 3, 7, 13), 130, "the first id of a number stays");
	producers_forget_topic(p, 3);
	producers_forget_topic(p, 1000);
	is_int(seen(p, 3, 7, 13), UNSEEN, "a topic is forgotten");
	producers_free(p);
	producers_free(NULL);
}

/* The ids are not consecutive, so that every message needs a run of its own. */
static void
bounds(void)
{
	const uint64_t last = 3 * DEDUP_WINDOW;
	struct producers *p = producers_new();
	uint64_t number, known = 0;

	for (number = 1; number <= last; number++)
		note(p, 0, 1, number, 2 * number);
	for (number = last - DEDUP_WINDOW + 1; number <= last; number++)
		known += seen(p, 0, 1, number) == 2 * number;
	is_int(known, DEDUP_WINDOW, "so many messages are known");
	is_int(seen(p, 0, 1, last - DEDUP_WINDOW - 1), 0,
	    "those before were seen too long ago");
	note(p, 0, 1, 5, 77);
	is_int(seen(p, 0, 1, 5), 0, "and stays so");
	producers_free(p);

	p = producers_new();
	for (uint64_t i = 1; i <= 17; i++)
		if (producers_record(p, 5, i, 1, i,
			(int64_t)(i == 17 ? 200 : 100 - i) * 1000))
			abort();
	is_int(seen(p, 5, 16, 1), UNSEEN, "the 17th takes the place");
	is_int(seen(p, 5, 17, 1), 17, "of the one that was silent longest");
	is_int(seen(p, 5, 1, 1), 1, "the others stay");
	for (uint64_t i = 21; i <= 60; i++)
		note(p, 6, i, 1, i);
	is_int(seen(p, 6, 21, 1), 21,
	    "those that are busy do not displace "
	    "each other");
	producers_free(p);
}

static void
ages(void)
{
	struct producers *p = producers_new();
	const uint32_t n = 5000;
	uint64_t left = 0;

	for (uint32_t i = 0; i < n; i++)
		if (producers_record(p, i / 2, i, 1, i + 1,
			i % 3 == 0 ? 1000 : 500000) != 0)
			abort();
	for (int64_t ms = 600000; ms <= 601000; ms += 1000)
		for (int i = 0; i < 120; i++)
			producers_expire(p, ms);
	is_int(seen(p, 0, 0, 1), 1, "after 10 minutes all are there");
	for (int i = 0; i < 120; i++)
		producers_expire(p, 602000);
	for (uint32_t i = 0; i < n; i++)
		left += seen(p, i / 2, i, 1) == (i % 3 == 0 ? UNSEEN : i + 1);
	is_int(left, n, "then those that were silent are gone, and only they");
	for (int i = 0; i < 120; i++)
		producers_expire(p, 2000000);
	is_int(seen(p, 0, 1, 1), UNSEEN, "at last all are");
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

/* The random sequence numbers have gaps and arrive out of order. */
static void
copies(void)
{
	struct producers *p = producers_new(), *copy = producers_new();
	uint64_t state = 1, id = 0, same = 0, all = 0;
	int calls = 0;

	for (int i = 0; i < 50000; i++) {
		state = state * 6364136223846793005ULL + 1;
		id += 1 + (state >> 60) / 12;
		note(p, (uint32_t)(state >> 40) % 5, (state >> 50) % 7,
		    (uint64_t)i / 5 + (state >> 33) % 3, id);
	}
	note(p, 9, 1, UINT64_MAX, UINT64_MAX);
	note(p, 9, 2, 0, 0);
	is_int(producers_each(p, load, copy), 0, "all are copied");
	for (uint32_t topic = 0; topic < 10; topic++)
		for (uint64_t producer = 0; producer < 8; producer++)
			for (uint64_t n = 0; n < 10005; n++, all++)
				same += seen(p, topic, producer, n) ==
				    seen(copy, topic, producer, n);
	is_int(same, all, "the copy knows the same");
	is_int(seen(copy, 9, 1, UINT64_MAX), UINT64_MAX, "to the last number");
	is_int(producers_each(p, stop, &calls), -1, "a failure is handed on");
	is_int(calls, 1, "at once");
	producers_free(p);
	producers_free(copy);
}

static void
refused(void)
{
	static const struct {
		const char *what;
		const char *body;
		size_t len;
	} bad[] = {
	    {"nothing", "", 0},
	    {"a time only", "\0\0\0\1", 4},
	    {"half a run", "\0\0\0\1\1\1", 6},
	    {"a run of none", "\0\0\0\1\1\1\0", 7},
	    {"a run that begins where the last ended", "\0\0\0\1\1\1\2\0\1\1",
		10},
	    {"a run beyond all numbers",
		"\0\0\0\1\xff\xff\xff\xff\xff\xff\xff\xff\xff\1\1\2", 16},
	};
	struct producers *p = producers_new();
	struct bk_bytes good = {(const uint8_t *)"\0\0\0\1\1\1\2", 7};

	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		is_int(producers_load(p, 1, 1,
			   (struct bk_bytes){(const uint8_t *)bad[i].body,
			       bad[i].len}),
		    BK_EBADMETA, "%s is refused", bad[i].what);
	is_int(producers_load(p, 1, 1, good), BK_OK, "a good one is not");
	ok(seen(p, 1, 1, 1) == 2 && seen(p, 1, 1, 2) == 3 &&
		seen(p, 1, 1, 3) == UNSEEN,
	    "and says what it says");
	is_int(producers_load(p, 1, 1, good), BK_EBADMETA, "but not twice");
	producers_free(p);
}

int
main(void)
{
	runs();
	bounds();
	ages();
	copies();
	refused();
	return (tap_done());
}
