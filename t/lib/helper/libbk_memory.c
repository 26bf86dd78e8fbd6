/*
 * libbk_memory.c - fails each of libbk's allocations in turn.
 *
 * usage: libbk_memory append|read|publish
 *
 * It needs the preloaded library failing_heap.so. Round N connects, works and disconnects
 * while the Nth allocation fails. The rounds end with one that succeeds with fewer.
 * The writing scenarios print "NAME TEXT" for each entry or message that was acknowledged.
 */
#include "t/lib/helper/libbk.h"

#include <dlfcn.h>
#include <unistd.h>

static constexpr int ENTRIES = 3;
static constexpr unsigned ROUND_TIMEOUT_S = 30;

static long round_number;

/* Each of these functions returns whether all of its calls succeeded. */

static bool
append_entries(struct bk_connection *c)
{
	struct bk_appender *a;
	char name[32], text[32];
	int stored = 0;

	(void)snprintf(name, sizeof(name), "log%ld", round_number);
	if (bk_write_log(c, name, 0, nullptr, &a) != BK_OK)
		return (false);
	for (int i = 1; i <= ENTRIES; i++) {
		(void)snprintf(text, sizeof(text), "%ld.%d", round_number, i);
		if (append_text(a, text, nullptr) == BK_OK) {
			printf("%s %s\n", name, text);
			stored++;
		}
	}
	return (bk_appender_close(a) == BK_OK && stored == ENTRIES);
}

/* The log "log" has the entries 1 to ENTRIES. No entry may be skipped. */
static bool
read_entries(struct bk_connection *c)
{
	const struct bk_item *item;
	struct bk_stream *s;
	int result, n = 0;

	if (bk_read_log(c, "log", nullptr, 0, nullptr, &s) != BK_OK)
		return (false);
	while ((result = bk_read(s, -1, &item)) == BK_OK)
		CHECK(atoi(item->data) == ++n);
	bk_stream_close(s);
	CHECK(result != BK_LOST && (result != BK_END || n == ENTRIES));
	return (result == BK_END);
}

static bool
publish_messages(struct bk_connection *c)
{
	char text[32];
	int stored = 0;

	for (int i = 1; i <= ENTRIES; i++) {
		(void)snprintf(text, sizeof(text), "%ld.%d", round_number, i);
		if (bk_publish(c, "t", text, strlen(text), nullptr) == BK_OK) {
			printf("t %s\n", text);
			stored++;
		}
	}
	return (stored == ENTRIES);
}

/* A call whose request or response was dropped waits for its timeout. */
static bool
run_round(bool (*work)(struct bk_connection *))
{
	struct bk_connection *c;
	bool succeeded;

	if (bk_connect("timeout 250ms", &c) != BK_OK)
		return (false);
	succeeded = work(c);
	bk_disconnect(c);
	return (succeeded);
}

static void
fail_in_turn(bool (*work)(struct bk_connection *))
{
	_Atomic long *countdown = dlsym(RTLD_DEFAULT, "failing_heap_countdown");
	static char output[BUFSIZ];
	long failed_rounds = 0, slow_rounds = 0;
	bool succeeded;

	CHECK(countdown != nullptr &&
	    setvbuf(stdout, output, _IOLBF, sizeof(output)) == 0);
	do {
		(void)alarm(ROUND_TIMEOUT_S);
		(void)fprintf(stderr, "round %ld\n", ++round_number);
		*countdown = round_number;
		succeeded = run_round(work);
		failed_rounds += !succeeded;
		/* On a busy machine, a round can also fail through its timeout. */
		CHECK(succeeded || *countdown <= 0 || ++slow_rounds < 50);
	} while (*countdown <= 0 || !succeeded);
	*countdown = 0;
	CHECK(failed_rounds > 0);
	printf("finished\n");
}

static void
append(void)
{
	fail_in_turn(append_entries);
}

static void
read_log(void)
{
	fail_in_turn(read_entries);
}

static void
publish(void)
{
	fail_in_turn(publish_messages);
}

int
main(int, char **argv)
{
	static const struct scenario scenarios[] = {{"append", append},
	    {"read", read_log}, {"publish", publish}, {}};

	return (run_scenario(scenarios, argv));
}
