/* log_repeats.c - tests the summaries of similar log lines. */
#include "base/log/log_repeats.h"
#include "t/lib/tap.h"

#include <stdio.h>

static char summary[LOG_LINE_MAX + 1];
static int nsummaries;

static void
keep(void *arg, enum bk_severity severity, const char *line)
{
	(void)arg;
	(void)severity;
	(void)snprintf(summary, sizeof(summary), "%s", line);
	nsummaries++;
}

static struct log_repeats r = {.write = keep};

/* Offer n similar lines, and return how many are admitted. */
static int
offer(int n, int64_t now)
{
	char line[64];
	int admitted = 0;

	for (int i = 0; i < n; i++) {
		(void)snprintf(line, sizeof(line), "log %08x: unreadable", i);
		admitted += bk_log_repeats_admit(&r, BK_LOG_ERROR, line, now);
	}
	return (admitted);
}

int
main(void)
{
	char other[8] = "";

	tap_case("a flood becomes a burst and one summary per period");
	is_int(offer(100, 1000), LOG_BURST, "the burst is written");
	ok(bk_log_repeats_admit(&r, BK_LOG_ERROR, "log 1: missing", 1000),
	    "another kind of line is written");
	ok(bk_log_repeats_flush(&r, 1059, false) && nsummaries == 0,
	    "no summary is due yet");
	is_int(offer(1, 1059), 0, "the flood continues");
	ok(!bk_log_repeats_flush(&r, 1060, false), "the summary is due");
	is_str(summary,
	    "log 00000000: unreadable (80 similar messages suppressed)",
	    "it has the latest line and counts the others");
	is_int(offer(5, 1100), 0, "no burst starts while the flood lasts");
	is_int(offer(30, 1160), LOG_BURST, "one starts after a quiet period");
	is_int(nsummaries, 2, "the earlier lines were summarized first");

	tap_case("a count is written before its record is reused");
	for (int i = 0; i < LOG_KINDS; i++) {
		other[0] = (char)('A' + i);
		(void)bk_log_repeats_admit(&r, BK_LOG_ERROR, other, 1161);
	}
	is_str(summary,
	    "log 0000001d: unreadable (9 similar messages suppressed)",
	    "the summary");
	return (tap_done());
}
