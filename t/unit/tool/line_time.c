/* line_time.c - tests the times and records that the splitter finds in log lines. */
#include "format/split/line_dater.h"
#include "format/time/time_zones.h"
#include "t/lib/tap.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define LENGTH(array) (sizeof(array) / sizeof(*(array)))
#define HOUR INT64_C(3600000)
#define MARCH_9 INT64_C(1615295107000)      /* 2021-03-09T13:05:07Z */
#define CLOCK_CHANGE INT64_C(1603587600000) /* 2020-10-25T01:00:00Z */
#define NONE INT64_MIN

/* Return the time of a line from an exact copy, so that sanitizers see an overrun. */
static int64_t
find(struct bk_time_finder *f, const char *text, size_t len)
{
	uint8_t *copy = malloc(len);
	struct bk_bytes line = {memcpy(copy, text, len), len};
	int64_t ms;

	if (!f->is_settled) {
		bk_time_finder_vote(f, line);
		bk_time_finder_choose(f);
	}
	ms = bk_time_finder_get(f, line);
	free(copy);
	return (ms);
}

static const struct {
	int64_t after; /* Milliseconds after MARCH_9. */
	const char *line, *format;
} samples[] = {
    {0, "2021-03-09T13:05:07Z x", NULL},
    {250, "2021-03-09T18:35:07.250999+05:30", NULL},
    {200, "[2021-03-09 14:05:07,2] x", NULL},
    {0, "2021-03-09 08:05:07 -0500 x", NULL},
    {0, "2021-03-09 14:05:07 -05 degrees", NULL},
    {0, "2021-03-09 14:05:07 Zookeeper", NULL},
    {0, "2021-03-09 16:05:07 +03 [77] LOG", NULL},
    {0, "2021-03-09 13:05:07 UTC [77] LOG", NULL},
    {-7000, "2021-03-09T13:05Z", NULL},
    {0, "20210309T130507Z", NULL},
    {0, "\033[2m2021-03-09T13:05:07Z\033[0m", NULL},
    {0, "<34>1 2021-03-09T13:05:07Z host", NULL},
    {0, "<134>Mar  9 14:05:07 host ts=2020-01-01T00:00:00Z", NULL},
    {0, "Mar 09 2021 14:05:07: x", NULL},
    {0, "::1 - bob [09/Mar/2021:13:05:07 +0000] \"GET /\"", NULL},
    {0, "2021/03/09 14:05:07 [error] 7#7", NULL},
    {123, "[Tue Mar 09 14:05:07.123456 2021] [core:error]", NULL},
    {0, "Tue Mar  9 14:05:07 CET 2021", NULL},
    {5, "7:M 09 Mar 2021 14:05:07.005 * Ready", NULL},
    {123, "E0309 14:05:07.123456 1 main.go:7]", NULL},
    {500, "1615295107.5 x", NULL},
    {123, "1615295107123456789 x", NULL},
    {243, "type=LOGIN msg=audit(1615295107.243:7):", NULL},
    {0, "{\"a\":{\"time\":1500000000},\"m\":\"\\\"time\\\":1}\", \"time\": 1615295107}",
	NULL},
    {0, "{\"date\":1500000000,\"@timestamp\":\"2021-03-09T13:05:07Z\"}", NULL},
    {0, "{\"t\":{\"$date\":\"2021-03-09T13:05:07Z\"}}", NULL},
    {0, "msg=\"a ts=1500000000\" ts=2021-03-09T13:05:07Z", NULL},
    {250, "x 9.3.21 02:05:07.25 PM", "%d.%m.%y %I:%M:%S.%f %p"},
    {7, "03-09 13:05:07:007 +00:00", "%m-%d %T:%3N %:z"},
    {0, "2021-03-09T13:05:07Z", "%FT%TZ"},
    {0, "start=1500000000 end=1615295107", "end=%s"},
    {0, "2021-03-09 02:05:07 PM x", NULL},
    {0, "2021-03-09 14:05:07 PM: suspend", NULL},
    {0, "Tue Mar  9 01:05:07 PM UTC 2021", NULL},
    {-2 * HOUR, "2021-03-09 12:05:07 PM", NULL},
    {-14 * HOUR, "2021-03-09 12:05:07 AM", NULL},
    {-2 * HOUR, "2021-03-09 12:05:07 AMQP", NULL},
    {0, "2021-03-09T13:05:07Z", "%FT%T"},
    {250, "2021-03-09T16:05:07.25+03:00 x", "%FT%T"},
    {250, "9.3.21 13:05:07.25 UTC", "%d.%m.%y %T.%f"},
    {0, "9.3.21 14:05:07 Zookeeper", "%d.%m.%y %T"},
    {0, "9.3.21 14:05:07 Zookeeper", "%d.%m.%y %T "},
    {0, "2021-03-09 10:05:07.000 -03,\"shop\"", NULL},
    {0, "2021-03-09 10:05:07 -03", NULL},
    {0, "2021-03-09 10:05:07 -03:10.0.0.1(5):bob", NULL},
    {0, "2021-03-09 23:05:07 +10,,,71", NULL},
    {0, "2021-03-09 15:05:07:000 +0200", NULL},
    {0, "2021-03-09 21:05:07 GMT+8 x", NULL},
    {0, "2021-03-09 18:35:07 UTC+5:30", NULL},
    {0, "2021-03-09 18:35:07 +5:30 x", NULL},
    {0, "2021-03-09 15:05:07 UTC +02:00", NULL},
    {0, "2021-03-09 15:05:07 (+0200)", NULL},
    {0, "2021-03-09 13:05:07 (UTC)", NULL},
    {0, "2021-03-09 05:05:07 PST -0800", NULL},
    {0, "2021-03-09 08:05:07[America/New_York]", NULL},
    {0, "2021-03-09 08:05:07 America/Port-au-Prince x", NULL},
    {0, "2021-03-09 08:05:07 Etc/GMT+5", NULL},
    {0, "2021-03-09 2:05:07 pm x", NULL},
    {0, "2021-03-09 2:05:07PM", NULL},
    {0, "2021-03-09 1:05:07 p.m. UTC", NULL},
    {0, "2021-03-09 14:05:07 -12", NULL},
    {0, "2021-03-09 14:05:07 -03.5", NULL},
    {0, "2021-03-09 14:05:07 +3 users", NULL},
    {0, "2021-03-09 14:05:07 -1234 points", NULL},
    {0, "2021-03-09 14:05:07 Z-Wave", NULL},
    {0, "2021-03-09 14:05:07:192.168.0.1", NULL},
    {0, "2021-03-09 14:05:07 Japan", NULL},
    {0, "2021-03-09 14:05:07 Europe/../Japan", NULL},
    {-12 * HOUR, "2021-03-09 02:05:07 pm.max_children", NULL},
    {-12 * HOUR, "Mar  9 02:05:07 pm sshd[7]: x", NULL},
    {0, "Mar  9 2:05:07 pm done", NULL},
    {0, "Mar  9 13:05:07 2021 GMT", NULL},
    {0, "Mar  9 14:05:07 2000 rows", NULL},
    {0, "2021-03-09 15:05:07  +0200", NULL},
    {0, "2021-03-09 15:05:07+2", NULL},
    {0, "2021-03-09 15:05:07\t+0200\tx", NULL},
    {0, "2021-03-09 14:05:07\t-1000\tx", NULL},
    {0, "2021-03-09 08:05:07 EST5EDT x", NULL},
    {0, "{\"time\":\"2021-03-09T15:05:07\\u002B02:00\"}", NULL},
    {0, "{\"time\":\"2021-03-09 22:05:07 Asia\\/Tokyo\"}", NULL},
    {0, "2021-03-09 14:05:07 +05% load", NULL},
    {0, "2021-03-09 14:05:07 (+12)", NULL},
    {0, "2021-03-09 14:05:07 +0:15 elapsed", NULL},
    {0, "2021-03-09 14:05:07 (+00:30) done", NULL},
    {0, "2021-03-09 14:05:07 -05:12 left", NULL},
    {0, "2021-03-09 18:35:07 (+05:30) x", NULL},
    {0, "[UTC Mar  9 13:05:07] error", NULL},
    {NONE, "Mar 09, 2021 2:05:07 nachm.", NULL},
    {0, "Tue Mar  9 16:05:07 +03 2021", NULL},
    {0, "Tue Mar 9 16:05:07 2021 +0300", NULL},
    {0, "[09-Mar-2021 22:05:07 Asia/Tokyo] PHP", NULL},
    {0, "Mar 09, 2021 2:05:07 PM a.B main", NULL},
    {0, "Mar 9, 2021 2:05:07\u202fPM", NULL},
    {0, "[GIN] 2021/03/09 - 14:05:07 | 200", NULL},
    {0, "I20210309 14:05:07.000000 1 a.cc:7]", NULL},
    {0, "2021 Mar  9 14:05:07 switch", NULL},
    {0, "2021-03-09 21:05:07 GMT+08:00 x", "%F %T %Z"},
    {0, "2021-03-09 10:05:07 -03 x", "%F %T %Z"},
    {0, "[2021-03-09 22:05:07 Asia/Tokyo]", "[%F %T %Z]"},
    {500, "Asia/Tokyo 2021-03-09 22:05:07.5", "%Z %F %T.%f"},
    {0, "9.3.21 2:05:07 pm", "%d.%m.%y %T"},
    {NONE, "10.3.20.21 14:05:07 up", NULL},
    {NONE, "10.9.3.2021 14:05:07", NULL},
    {NONE, "v9.3.2021 14:05:07", NULL},
    {NONE, "6.1.7601 14:05:07", NULL},
    {NONE, "9.3.20210 14:05:07", NULL},
    {NONE, "09.03.2021 released", NULL},
    {NONE, "09.03.21 14:05:07", NULL},
    {NONE, "03.19.2021 14:05:07", NULL},
    {0, "09.03.2021 14:05:07 x", NULL},
    {250, "[9.3.2021, 14:05:07.250] x", NULL},
    {-7000, "9.03.2021 - 14:05 x", NULL},
    {0, "INFO 09.3.2021 13:05:07 UTC", NULL},
    {NONE, "# Timeout: 2021", NULL},
    {123, "# Time: 2021-03-09T13:05:07.123456Z", NULL},
    {0, "# Time: 210309 14:05:07", NULL},
    {-5 * HOUR, "# Time: 210309  9:05:07", NULL},
    {NONE, "{\"instant\":{\"nanoOfSecond\":1615295107}}", NULL},
    {5, "{\"instant\":{\"epochSecond\":1615295107,\"nanoOfSecond\":5000000}}",
	NULL},
    {5, "{\"instant\":{\"nanoOfSecond\":5000000,\"epochSecond\":1615295107}}",
	NULL},
    {0, ", {\"instant\":{\"epochSecond\":1615295107,\"nanoOfSecond\":0}}",
	NULL},
    {NONE, ", {\"msg\":\"2021-03-09T13:05:07Z\"}", NULL},
    {NONE, ", 1615295107", NULL},
    {250,
	"{\"a\":1, \"instant\" : { \"epochSecond\" : 1615295107, \"nanoOfSecond\" : 250999999 }}",
	NULL},
    {0, "{\"instant\":\"2020-01-01T00:00:00Z\",\"date\":1615295107}", NULL},
    {NONE, "instant=1615295107", NULL},
    {0, "Termin 24.12.2020 18:00 gebucht [2021-03-09 14:05:07]", NULL},
    {0, "09.03.2021 14:05:07 expires 2022-01-01 00:00:00", NULL},
    {0, "Mar  9 14:05:07 MST sshd[7]: x", NULL},
    {0, "Mar  9 06:05:07 MST host sshd[7]: x", NULL},
    {0, "Mar  9 06:05:07 MST: %SYS-5: x", NULL},
    {0, "Mar  9 06:05:07 MST 2021: x", NULL},
    {0, "2021-03-09 22:05:07 JST LOG: x", NULL},
    {24 * HOUR * 23, "2021-04-01 14:05:07 CET x", NULL},
    {0, "2021-03-09 15:05:07 CEST x", NULL},
    {0, "2021-03-09 14:05:07 CST x", NULL},
    {0, "2021-03-09 14:05:07 WEST region", NULL},
    {0, "2021-03-09 14:05:07 JSTOR x", NULL},
    {0, "2021-03-09 22:05:07 JST [12] LOG", NULL},
    {0, "2021-03-09 05:05:07 PST x", NULL},
    {0, "Tue Mar  9 23:35:07 ACDT 2021", NULL},
    {0, "9.3.21 22:05:07 JST", "%d.%m.%y %T %Z"},
    {0, "1615295107 order 7", NULL},
    {250, "1615295107.250 expires 2022-01-01 00:00:00", NULL},
    {0, "1234567890 2021-03-09 14:05:07 x", NULL},
    {0, "[1234567890] INFO 09.03.2021 14:05:07 x", NULL},
    {NONE, "2021-02-29 10:00:00", NULL},
    {NONE, "2021-13-01 10:00:00", NULL},
    {NONE, "0001-01-01T00:00:00Z", NULL},
    {NONE, "order 1615295107", NULL},
    {NONE, "16152951071 bytes", NULL},
    {NONE, "\t2021-03-09T13:05:07Z", NULL},
    {NONE, "{\"msg\":\"2021-03-09T13:05:07Z\"}", NULL},
};

static void
test_formats(void)
{
	tap_case(
	    "each format gives its time, and a truncated line is harmless");
	for (size_t i = 0; i < LENGTH(samples); i++) {
		const char *line = samples[i].line;
		int64_t ms = 0;

		for (size_t len = 1; len <= strlen(line); len++)
			ms =
			    find(&(struct bk_time_finder){.format =
							      samples[i].format,
				     .context.now_ms = MARCH_9 + HOUR},
				line, len);
		is_int(ms,
		    samples[i].after == NONE ? 0 : MARCH_9 + samples[i].after,
		    "sample %zu", i);
	}
}

static void
expect(struct bk_time_finder *f, const char *line, int64_t ms)
{
	is_int(find(f, line, strlen(line)), ms, "%s", line);
}

static void
test_calendar(void)
{
	struct bk_time_finder f = {.context.now_ms = MARCH_9};

	tap_case("a missing year is the latest that is possible");
	expect(&f, "Mar  9 15:05:07", MARCH_9 + HOUR);
	expect(&f, "Dec 31 14:05:07", MARCH_9 - HOUR * 24 * 68);
	expect(&f, "Feb 29 14:05:07", MARCH_9 - HOUR * 24 * 374);
	f.context.now_ms += HOUR * 24 * 1000;
	f.context.modified_ms = MARCH_9;
	expect(&f, "Mar  9 14:05:07", MARCH_9);

	tap_case(
	    "the repeated hour follows the order of the lines, or the clock");
	expect(&f, "Oct 25 02:30:00", CLOCK_CHANGE - HOUR / 2);
	expect(&f, "Oct 25 02:29:59", CLOCK_CHANGE - HOUR / 2 - 1000);
	expect(&f, "Oct 25 02:00:00", CLOCK_CHANGE);
	expect(&f, "Mar  9 14:05:07", MARCH_9);
	expect(&f, "Oct 25 02:30:00", CLOCK_CHANGE + HOUR / 2);
	expect(&f, "Oct 25 03:00:00", CLOCK_CHANGE + HOUR);
	f = (struct bk_time_finder){.context.now_ms = CLOCK_CHANGE + HOUR / 2};
	expect(&f, "Oct 25 02:30:00", CLOCK_CHANGE + HOUR / 2);
}

static void
test_second_format(void)
{
	struct bk_time_finder f = {.context.now_ms = MARCH_9};

	tap_case("a second format counts only as a calendar time at the start");
	while (!f.is_settled)
		expect(&f, "09-Mar-2021 14:05:07 x", MARCH_9);
	expect(&f, "[2021-03-09 14:05:08] x", MARCH_9 + 1000);
	expect(&f, "[GIN] 2021/03/09 - 14:05:07", MARCH_9);
	expect(&f, "1615295107 rows", 0);
	expect(&f, " 2021-03-09 14:05:07 | row", 0);
	expect(&f, "Caused by: 2021-03-09 14:05:07", 0);

	tap_case("a local abbreviation selects the pass of a repeated hour");
	expect(&f, "2020-10-25 02:30:00 CET", CLOCK_CHANGE + HOUR / 2);
	expect(&f, "2020-10-25 02:30:00 CEST", CLOCK_CHANGE - HOUR / 2);

	tap_case("an explicit format excludes all others");
	f = (struct bk_time_finder){.format = "%d.%m.%Y %T"};
	expect(&f, "9.3.2021 14:05:07", MARCH_9);
	expect(&f, "2021-03-09 14:05:07", 0);
}

#define ACCESS(time) "::1 - - [09/Mar/2021:" time " +0000] \"GET /\""

static struct bk_time_finder
settled_finder(const char *line, const char *format)
{
	struct bk_time_finder f = {.format = format,
	    .context.now_ms = MARCH_9 + 9 * HOUR};

	while (!f.is_settled)
		expect(&f, line, MARCH_9);
	return (f);
}

static void
test_quoted_times(void)
{
	static const char *const firsts[] = {"2021-03-09 14:05:07 x",
	    ACCESS("13:05:07"), "{\"ts\":1615295107}"};
	static const char *const quotes[] =
	    {"{\"time\":\"2021-03-09T13:04:06Z\"}",
		"{\"date\":\"2031-03-09T13:05:07Z\"}",
		"{\"a\":{\"time\":1615298707}}", "  {\"time\":1615298707}",
		"\t" ACCESS("14:05:07"), "Caused by: time=1615298707",
		"java.io.IOException: " ACCESS("14:05:07"),
		"ValueError: " ACCESS("14:05:07"),
		"{\"m\":\"[09/Mar/2021:14:05:07 +0000]\"}",
		"expires 2021-03-09 15:05:07"};

	tap_case(
	    "a time that a message or a stack trace quotes does not count");
	for (size_t i = 0; i < LENGTH(firsts); i++) {
		struct bk_time_finder f = settled_finder(firsts[i], NULL);

		for (size_t j = 0; j < LENGTH(quotes); j++)
			expect(&f, quotes[j], 0);
		is_int(f.context.previous_ms, MARCH_9, "the clock");
		expect(&f, "2021-03-09 14:05:08 bad: " ACCESS("14:05:07"),
		    MARCH_9 + 1000);
	}
}

static void
test_error_level(void)
{
	struct bk_time_finder f =
	    settled_finder("Info: [09/Mar/2021:13:05:07 +0000] x", NULL);

	tap_case("a level directly before the time is not an exception");
	expect(&f, "Error: [09/Mar/2021:14:05:07 +0000] x", MARCH_9 + HOUR);
}

static void
test_leading_times(void)
{
	struct bk_time_finder f = settled_finder("2021-03-09 14:05:07 x", NULL);

	tap_case(
	    "access, JSON and logfmt lines have their own times in any input");
	expect(&f, ACCESS("17:05:07"), MARCH_9 + 4 * HOUR);
	expect(&f, "{\"date\":1500000000,\"time\":1615298707}", MARCH_9 + HOUR);
	expect(&f, "level=info ts=2021-03-09T13:04:07Z", MARCH_9 - 60000);
	expect(&f, ACCESS("13:04:06"), 0);

	tap_case("the limit follows the first format, even backwards");
	expect(&f, "2021-03-09 16:05:07 x", MARCH_9 + 2 * HOUR);
	expect(&f, ACCESS("14:05:07"), 0);
	expect(&f, "2021-03-09 13:05:07 x", MARCH_9 - HOUR);
	expect(&f, ACCESS("12:05:08"), MARCH_9 - HOUR + 1000);

	tap_case(
	    "a format without fractions does not step back within a second");
	expect(&f, "2021-03-09 14:05:07.999 x", MARCH_9 + 999);
	expect(&f, ACCESS("13:05:07"), MARCH_9 + 999);
	expect(&f, ACCESS("13:05:07"), MARCH_9 + 999);
	expect(&f, "IOError: " ACCESS("13:05:07"), 0);
	expect(&f, "2021-03-09 14:05:08 x", MARCH_9 + 1000);
	expect(&f, ACCESS("13:05:07"), MARCH_9);
	expect(&f, "{\"ts\":1615295107.5}", MARCH_9 + 500);
	expect(&f, ACCESS("13:05:06"), MARCH_9 - 1000);

	tap_case("an explicit format excludes those lines");
	f = settled_finder("2021-03-09 14:05:07 x", "%F %T");
	expect(&f, ACCESS("17:05:07"), 0);
	expect(&f, "{\"time\":1615298707}", 0);
}

static void
test_doubtful_beginnings(void)
{
	struct bk_time_finder f = settled_finder("2021-03-09 14:05:07 x", NULL);

	tap_case("among times without a zone, PST may begin a message");
	f.context.now_ms += HOUR;
	expect(&f, "2021-03-09 14:05:07 PST file imported", MARCH_9);
	expect(&f, "2021-03-09 05:05:07 PST [7] x", MARCH_9);
	expect(&f, "2021-03-09 14:05:07 PST: import done", MARCH_9);
	expect(&f, "2021-03-09 14:05:07 EST 5 min left", MARCH_9);
	expect(&f, "2021-03-09 14:05:07 BST", MARCH_9);
	f = (struct bk_time_finder){0};
	expect(&f, "2021-03-09 14:05:07 x", MARCH_9);
	expect(&f, "2021-03-09 14:05:07 PST file imported", MARCH_9);

	tap_case("a Unix time wins over the dates in some of its messages");
	f = (struct bk_time_finder){0};
	for (int i = 0; i < 5; i++) {
		bk_time_finder_vote(&f,
		    bk_text_bytes("1615295107 ends 2022-01-01 00:00:00"));
		if (i == 0)
			bk_time_finder_vote(&f, bk_text_bytes("1615295107 x"));
	}
	bk_time_finder_choose(&f);
	expect(&f, "1615295107 ends 2022-01-01 00:00:00", MARCH_9);
}

static void
test_late_times(void)
{
	static const char *const lines[] = {"2021-03-09 14:05:07",
	    "[1615295107] x", (ACCESS("13:05:07")), "INFO 2021-03-09 14:05:07",
	    "INFO Mar  9 14:05:07 x", "INFO 9.3.2021 14:05:07 port 1:5000",
	    "INFO 20210309T130507Z", "type=X msg=audit(1615295107.000:7777):",
	    "INFO 2021/03/09 14:05:07", "INFO 09-Mar-2021 14:05:07",
	    "# Time: 210309 14:05:07", "a: E0309 14:05:07.000000 1 main.go:7]"};
	struct bk_time_finder f;
	char padded[300];

	tap_case("the first lines with times count after many without any");
	for (size_t i = 0; i < LENGTH(lines); i++) {
		f = (struct bk_time_finder){.is_implied = true,
		    .context.now_ms = MARCH_9 + HOUR};
		for (int n = 0; n < 3 * BK_TIME_SAMPLE; n++)
			(void)find(&f, "17/06/09 20:10:40 x", 19);
		(void)find(&f, lines[i], strlen(lines[i]));
		expect(&f, lines[i], MARCH_9);
	}

	tap_case("a time may begin at any of the first 255 bytes");
	for (size_t i = 0; i < 2; i++) {
		int found = 0;

		for (int at = 2; at < 260; at++) {
			int len = sprintf(padded, "%-*s%s", at, "->",
			    i == 0 ? "Mar 09, 2021 2:05:07 PM" :
				     "20210309T130507Z");

			f = (struct bk_time_finder){0};
			found += find(&f, padded, (size_t)len) == MARCH_9;
		}
		is_int(found, 253, "format %zu", i);
	}
}

/* The files list changes up to 2037 at most, so the later years test their rules. */
static void
test_tz_database(void)
{
	static const char *const names[] = {"Europe/Berlin", "Europe/Dublin",
	    "America/St_Johns", "America/Nuuk", "America/Santiago",
	    "Asia/Kathmandu", "Australia/Lord_Howe", "Etc/GMT+5"};

	tap_case("named zones have the same offsets as in the C library");
	for (size_t i = 0; i < LENGTH(names); i++) {
		const struct bk_tz_file *z = bk_tz_file_find(names[i]);
		int wrong = z == NULL;
		struct tm tm;

		(void)setenv("TZ", names[i], 1);
		tzset();
		for (time_t t = 2100002400; z != NULL && t < 2240000000;
		     t += 1800)
			wrong += localtime_r(&t, &tm)->tm_gmtoff !=
			    bk_tz_file_offset(z, t);
		is_int(wrong, 0, "%s", names[i]);
	}
	ok(bk_tz_file_find("Europe") == NULL &&
		bk_tz_file_find("leapseconds") == NULL,
	    "other files are refused");
}

/* Split `text`, which arrives in pieces of `step` bytes. Describe each entry by its
 * number of lines, and "t" if it has its own time. */
static const char *
shape(const char *text, size_t step, size_t max)
{
	struct bk_framing_spec spec = {.delim = "\n",
	    .delim_len = 1,
	    .max = max,
	    .split = true,
	    .line_time = true,
	    .multiline = true};
	struct bk_splitter *c = bk_splitter_new(&spec);
	size_t at = 0, n = 0, len, space;
	struct bk_buf again = {0};
	struct bk_split_entry cut;
	static char result[64];

	do {
		len = strnlen(text + at, step);
		memcpy(bk_splitter_reserve(c, &space), text + at, len);
		bk_splitter_commit(c, len);
		at += len;
		if (len == 0)
			bk_splitter_eof(c);
		while (bk_splitter_next(c, &cut) == BK_OK &&
		    n + 3 < sizeof(result)) {
			(void)bk_frame_put(&spec, cut.payload, cut.ended,
			    &again);
			result[n++] = (char)('1' + cut.more_lines);
			result[n++] =
			    cut.time.origin == BK_TIME_OWN ? 't' : '-';
		}
	} while (len > 0);
	is_mem(bk_buf_head(&again), bk_buf_len(&again), text, at, "the bytes");
	bk_buf_fini(&again);
	bk_splitter_free(c);
	result[n] = '\0';
	return (result);
}

#define ISO "2021-03-09 14:05:07"
#define JSON "{\"ts\":1615295107}\n"

static void
test_live_votes(void)
{
	struct bk_time_finder f = {0};

	tap_case("the first line of a live input does not settle the format");
	is_str(shape(ISO "\n" JSON JSON JSON JSON JSON, 1, 99), "1t1t1t1t1t1t",
	    "a start script");
	expect(&f, "expired on " ISO, MARCH_9);
	for (int i = 0; i < BK_TIME_SAMPLE + 10; i++)
		(void)find(&f, "text", 4);
	expect(&f, "expired on " ISO, 0);
}

static void
test_records(void)
{
	tap_case("records do not depend on how the input arrives");
	for (size_t step = 1; step < 200; step *= 3) {
		is_str(shape("a\n b\n c\n", step, 99), "1-1-1-", "no times");
		is_str(shape("h\n" ISO "\n\nsince " ISO "\n" ISO "\nend", step,
			   99),
		    "1-3t2t", "a date in a message");
		is_str(shape(ISO "\nabc\nd\ne\n" ISO "\n", step, 23), "2t2-1t",
		    "an oversized record");
		is_str(shape(ISO "\n01234567890123456789012\n" ISO, step, 20),
		    "1t1-1-1t", "an oversized line");
		is_str(shape(ISO "\nMar  9 14:05:07\n x\n", step, 99), "1t2t",
		    "another format");
		is_str(shape(ISO "\n" JSON "{}\nts=1615295107\n", step, 99),
		    "1t2t1t", "JSON and logfmt");
	}
	tap_case("the first lines decide where the time is");
	is_str(shape("# from " ISO "\n" ISO "\n", 999, 99), "1-1t", "a header");
	is_str(shape("aa\nbb\ncc\ndd\nborn " ISO "\ne\n", 999, 99),
	    "1-1-1-1-1-1-", "a rare date");
	is_str(shape(" INFO [a b] " ISO "\nsince " ISO "\nERROR [c] " ISO "\n",
		   999, 99),
	    "2t1t", "a later field");
}

#define DINNER "24.12.2020 18:00 Dinner\n"
#define DOTTED "09.03.2021 14:05:07\n"

static void
test_dotted_dates(void)
{
	tap_case("among other times, a dotted date belongs to a message");
	for (size_t step = 1; step < 999; step *= 30) {
		is_str(shape(ISO "\n" DINNER "[" DINNER ISO "\n", step, 999),
		    "3t1t", "a short list");
		is_str(shape(ISO "\n" DINNER DINNER DINNER DINNER DINNER ISO
				 "\n",
			   step, 999),
		    "6t1t", "a long list");
	}
	tap_case("a log with dotted dates keeps its times");
	is_str(shape(ISO "\n" DOTTED DOTTED, 999, 99), "1t1t1t", "a banner");
	is_str(shape(DINNER DINNER ISO "\n" DINNER, 999, 99), "1t1t1t1t",
	    "no seconds");
}

int
main(void)
{
	(void)setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
	tzset();
	test_formats();
	test_calendar();
	test_live_votes();
	test_records();
	test_second_format();
	test_quoted_times();
	test_error_level();
	test_leading_times();
	test_doubtful_beginnings();
	test_late_times();
	test_dotted_dates();
	test_tz_database();
	return (tap_done());
}
