/* timestamp.c - tests the parser of points in time. */
#include "config/opt/value/timestamp.h"

#include "format/format.h"
#include "t/lib/tap.h"

#include <stdlib.h>

/* Saturday, 2026-12-26T23:30:00.250Z. In central Europe, it is already Sunday. */
#define NOW INT64_C(1798327800250)
#define EUROPE "CET-1CEST,M3.5.0,M10.5.0/3"
/* A time zone in which midnight is skipped when daylight saving time begins,
 * and occurs twice when it ends. */
#define CUBA "CST5CDT,M3.2.0/0,M11.1.0/1"

static int (*parse)(const char *, int64_t, int64_t *,
    const char **) = bk_parse_timestamp;

static void
parses(const char *text, const char *want)
{
	struct bk_buf got = {0};
	const char *why = "";
	int64_t ms;

	if (!ok(parse(text, NOW, &ms, &why) == 0, "'%s' %s", text, why))
		return;
	ok(bk_put_time(&got, ms) == 0 && bk_buf_put_u8(&got, 0) == 0,
	    "the time is formatted");
	is_str((const char *)bk_buf_head(&got), want, "'%s'", text);
	bk_buf_fini(&got);
}

static void
refuses(const char *text, const char *reason)
{
	const char *why = "";
	int64_t ms;

	if (is_int(parse(text, NOW, &ms, &why), -1, "'%s' is refused", text))
		ok(strstr(why, reason) != NULL, "'%s' %s", text, why);
}

/* Call check(text, want) for each of the texts that follow `want`. */
#define EACH(check, want, ...) \
	do { \
		const char *const texts[] = {__VA_ARGS__, NULL}; \
		for (const char *const *t = texts; *t != NULL; t++) \
			check(*t, want); \
	} while (0)

static void
test_relative(void)
{
	tap_case("a duration counts back from now, or ahead with + or 'in'");
	EACH(parses, "2026-12-26T23:30:00.250Z", "now", " NOW\r\n", "0s");
	EACH(parses, "2026-12-26T23:20:00.250Z", "10m", "-10m", "10 min",
	    "10 Minutes AGO", "600s ago", "now-10m", "now - 10m", "\u221210m",
	    "10\u00a0minutes\t ago");
	EACH(parses, "2026-12-26T22:00:00.250Z", "1h30m", "1.5h",
	    "1 hour 30 minutes ago");
	EACH(parses, "2026-12-26T22:30:00.250Z", "an hour ago", "1H");
	parses("2 hours ago", "2026-12-26T21:30:00.250Z");
	parses("3 days ago", "2026-12-23T23:30:00.250Z");
	parses("a week ago", "2026-12-19T23:30:00.250Z");
	EACH(parses, "2026-12-26T23:30:05.250Z", "+5s", "in 5 seconds",
	    "now+5s");

	tap_case("@SECONDS is Unix time");
	parses("@0", "1970-01-01T00:00:00.000Z");
	parses("@1798081200", "2026-12-24T03:00:00.000Z");
	parses("@1798081200.05", "2026-12-24T03:00:00.050Z");
	parses("@1798081200.123999999", "2026-12-24T03:00:00.123Z");
	refuses("@1798081200123", "too large for seconds");
	EACH(refuses, "not a Unix time", "@", "@x", "@-1", "@1e9", "@1.2.3");
}

static void
test_calendar(void)
{
	tap_case("day words and times of day refer to the local day");
	EACH(parses, "2026-12-26T23:00:00.000Z", "today", "Today", "midnight",
	    "00:00", "12am", "yesterday 24:00");
	parses("yesterday", "2026-12-25T23:00:00.000Z");
	parses("tomorrow", "2026-12-27T23:00:00.000Z");
	EACH(parses, "2026-12-27T02:00:00.000Z", "03:00", "3:00", "03:00:00",
	    "3am", "3:00 A.M.", "today 03:00");
	EACH(parses, "2026-12-26T14:00:00.000Z", "yesterday 15:00",
	    "15:00 yesterday", "yesterday at 3 pm");
	EACH(parses, "2026-12-27T11:00:00.000Z", "noon", "12:00 PM");

	tap_case("a zone also decides which day is today");
	parses("today UTC", "2026-12-26T00:00:00.000Z");
	EACH(parses, "2026-12-26T03:00:00.000Z", "03:00Z", "03:00 utc");
	parses("03:00 +09:00", "2026-12-26T18:00:00.000Z");

	tap_case("a date alone is the start of that local day");
	EACH(parses, "2026-12-23T23:00:00.000Z", "2026-12-24", "2026/12/24",
	    "24.12.2026", "12/24/2026", "24 Dec 2026", "24-DEC-2026",
	    "24.Dec.2026", "December 24th, 2026", "Dec. 24");
	EACH(parses, "2026-05-04T22:00:00.000Z", "2026-5-5", "05/05/2026");
	parses("2028-02-29", "2028-02-28T23:00:00.000Z");

	tap_case("a date and time is local unless it has a zone");
	EACH(parses, "2026-12-24T02:00:00.000Z", "2026-12-24 03:00",
	    "2026-12-24T03:00:00", " 2026-12-24   3:00 ", "2026-12-24T03",
	    "2026-12-24T02:00:00Z", "2026-12-24t02:00:00z",
	    "2026-12-24 02:00 UTC", "2026-12-24T03:00:00+01:00",
	    "2026-12-24 03:00 +0100", "2026-12-24 03:00+01",
	    "2026-12-24 04:00 UTC+2", "2026-12-23T20:30:00-05:30",
	    "2026-12-24T02:00:00-00:00", "2026-12-24T01:59:60Z",
	    "20261224T020000Z", "2026-12-24 03:00:00 +0100 CET",
	    "Thu Dec 24 03:00:00 CET 2026", "Thu, 24 Dec 2026 02:00:00 GMT",
	    "24/Dec/2026:02:00:00 +0000", "[24/Dec/2026:02:00:00 +0000]",
	    "Thu, 24 Dec 2026 02:00:00 +0000 (UTC)",
	    "Thu, 24 Dec 2026 03:00:00 +0100 (CET)", "Dec 24 03:00:00");
	parses("2026-07-01 03:00", "2026-07-01T01:00:00.000Z");
	EACH(parses, "2026-12-24T03:00:07.120Z", "2026-12-24T03:00:07.12Z",
	    "2026-12-24 04:00:07,120", "2026-12-24T03:00:07.120999999+00:00");

	tap_case("any abbreviation of the local time zone is accepted");
	setenv("TZ", "WITA-8", 1);
	parses("Thu Dec 24 10:00:00 WITA 2026", "2026-12-24T02:00:00.000Z");
	setenv("TZ", EUROPE, 1);
}

static void
test_weekdays(void)
{
	tap_case("a weekday is the most recent one, which may be today");
	EACH(parses, "2026-12-20T23:00:00.000Z", "monday", "Mon",
	    "last monday");
	EACH(parses, "2026-12-22T01:00:00.000Z", "last tuesday 02:00",
	    "tues 2am", "02:00 LAST Tue.", "tuesday at 02:00");
	parses("sunday", "2026-12-26T23:00:00.000Z");
	parses("sunday 09:00", "2026-12-27T08:00:00.000Z");
	parses("sunday UTC", "2026-12-20T00:00:00.000Z");

	tap_case("'last' and 'next' never mean today");
	parses("last sunday", "2026-12-19T23:00:00.000Z");
	parses("last saturday", "2026-12-25T23:00:00.000Z");
	parses("next sunday", "2027-01-02T23:00:00.000Z");
	parses("next monday", "2026-12-27T23:00:00.000Z");
	EACH(refuses, "needs a weekday", "last", "last week", "next 03:00");
	EACH(refuses, "is not a time like", "monday 3", "mon tue",
	    "last thu 2026-12-24");
}

static void
test_upcoming(void)
{
	tap_case("a scheduled time is the next occurrence");
	parse = bk_parse_upcoming;
	EACH(parses, "2026-12-26T23:40:00.250Z", "10m", "in 10 minutes");
	EACH(parses, "2026-12-27T08:00:00.000Z", "09:00", "sunday 09:00",
	    "dec 27 9am");
	EACH(parses, "2026-12-27T23:00:00.000Z", "midnight", "monday",
	    "tomorrow");
	EACH(parses, "2027-01-02T23:00:00.000Z", "sunday", "sunday 00:00",
	    "jan 3");

	tap_case("a scheduled time that is explicitly in the past stays there");
	parses("10m ago", "2026-12-26T23:20:00.250Z");
	EACH(parses, "2026-12-25T23:00:00.000Z", "yesterday", "last saturday",
	    "2026-12-26");
	parse = bk_parse_timestamp;
}

static void
test_missing_year(void)
{
	static const char *const periods[][4] = {
	    {"Dec 31 23:00", "Jan 1 01:00", "2026-12-31 23:00",
		"2027-01-01 01:00"},
	    {"Wed Dec 30", "Thu Dec 31", "2026-12-30", "2026-12-31"},
	    {"Dec 31", "Jan 20", "2026-12-31", "2027-01-20"},
	    {"Dec 31", "Dec 30", "2026-12-31", "2026-12-30"},
	    {"Jan 3 12:00", "Dec 31", "2027-01-03 12:00", "2027-12-31"},
	    {"Jan 3 12:01", "13:00", "2026-01-03 12:01", "2027-01-01 13:00"},
	    {"2026-12-30", "Dec 31", "2026-12-30", "2027-12-31"},
	    {"next monday", "Dec 31", "2027-01-04", "2027-12-31"},
	};
	int64_t now = 0, got = 0, want = 0;
	const char *why;

	tap_case(
	    "a period that would begin over two days ahead is in last year");
	(void)parse("2027-01-01 12:00", NOW, &now, &why);
	for (size_t i = 0; i < sizeof(periods) / sizeof(*periods); i++) {
		const char *const *p = periods[i];

		ok(parse(p[0], now, &got, &why) == 0 &&
			parse(p[2], now, &want, &why) == 0 && got == want,
		    "since %s", p[0]);
		ok(bk_parse_until(p[1], p[0], now, &got, &why) == 0 &&
			parse(p[3], now, &want, &why) == 0 && got == want,
		    "since %s until %s", p[0], p[1]);
	}
	ok(bk_parse_until("Dec 31", NULL, now, &got, &why) == 0 && got > now,
	    "an end alone stays in this year");
}

static void
test_clock_changes(void)
{
	tap_case(
	    "a local time that a clock change repeats or skips is refused");
	EACH(refuses,
	    "repeats this local time; add the offset from UTC, +02:00 before "
	    "the change or +01:00 after it",
	    "2026-10-25 02:00", "2026-10-25 02:59:59");
	EACH(refuses, "skips this local time", "2026-03-29 02:00",
	    "2026-03-29 02:59:59");
	parses("2026-10-25 01:59:59", "2026-10-24T23:59:59.000Z");
	parses("2026-10-25 03:00", "2026-10-25T02:00:00.000Z");
	parses("2026-03-29 01:59:59", "2026-03-29T00:59:59.000Z");
	parses("2026-03-29 03:00", "2026-03-29T01:00:00.000Z");
	EACH(parses, "2026-10-25T00:30:00.000Z", "2026-10-25 02:30+02:00",
	    "2026-10-25 02:30 CEST");
	parses("2026-10-25 02:30 CET", "2026-10-25T01:30:00.000Z");

	tap_case("a day whose midnight is repeated or skipped has a start");
	setenv("TZ", CUBA, 1);
	parses("2026-03-08", "2026-03-08T05:00:00.000Z");
	parses("2026-11-01", "2026-11-01T04:00:00.000Z");
	refuses("2026-11-01 00:00", "-04:00 before the change or -05:00");
	setenv("TZ", EUROPE, 1);
}

static void
test_refusals(void)
{
	char huge[4096] = "";

	tap_case("an ambiguous time is refused with the reason");
	EACH(refuses, "the day or the month may come first", "01/02/2026",
	    "1.2.2026", "01-02-2026 03:00");
	EACH(refuses, "four digits", "24/12/26", "26-12-24", "24 Dec 26");
	EACH(refuses, "a number needs a unit", "10", "0300", "2026", "20261224",
	    "1798081200", "3.30", "-5", "5 ago");
	EACH(refuses, "not a complete date", "12/24", "2026-12");
	EACH(refuses, "does not specify one day", "Dec 2026", "fri dec",
	    "monday today");
	EACH(refuses, "months and years vary", "1 month ago", "2y");
	refuses("5M", "minutes or months");
	refuses("1h30", "each part needs a unit");
	refuses("1,5h", "a comma");
	EACH(refuses, "abbreviation", "03:00 IST", "2026-12-24 03:00 CEST");
	refuses("03:00 Europe/Berlin", "set TZ");

	tap_case("a date or time that does not exist is refused");
	EACH(refuses, "no such month or day", "2026-02-29", "2026-13-01",
	    "2026-00-10", "2026-04-31", "2026-12-00", "13/13/2026");
	EACH(refuses, "from 00:00 to 24:00", "25:00", "03:60", "24:01",
	    "03:00:61");
	refuses("13:00 pm", "from 1 to 12");
	refuses("03:00+24:00", "offset");
	refuses("Fri, 24 Dec 2026", "weekday");

	tap_case("other text is refused with examples");
	memset(huge, '1', sizeof(huge) - 1);
	EACH(refuses, "is not a time like", "", " ", "ago", "soon", "UTC", "-",
	    "now 5s", "3:0", "03:000", "03:", "03:00 04:00", "03:00 ago",
	    "today yesterday", "today 2026-12-24", "today -1", "today 3",
	    "2026-12-24x", "2026-12-24T", "2026-12-24-03:00", "03:00+01:00 UTC",
	    "03:00Z+01:00", "99999999999:00", "\xff", huge, "[", "[]", "[03:00",
	    "03:00]");
	refuses("99999999999d", "too large");
}

static void
test_unknown_zone(void)
{
	const char *const known[] = {"", "UTC", "GMT0", "Europe/London",
	    ":Europe/London"};
	const char *const unknown[] = {"Europe/Berln", "Asia/Tokyo\r", "JST",
	    "+02:00"};

	tap_case("a local time is accepted with every valid form of TZ");
	for (size_t i = 0; i < sizeof(known) / sizeof(*known); i++) {
		setenv("TZ", known[i], 1);
		parses("2026-12-24 03:00", "2026-12-24T03:00:00.000Z");
	}

	tap_case("only a local time is refused if TZ names no zone");
	for (size_t i = 0; i < sizeof(unknown) / sizeof(*unknown); i++) {
		setenv("TZ", unknown[i], 1);
		EACH(parses, "2026-12-26T23:20:00.250Z", "10m",
		    "@1798327200.25", "23:20:00.25Z",
		    "2026-12-27 00:20:00.25 +01:00");
		EACH(refuses, "is not a known time zone", "03:00", "yesterday",
		    "monday", "2026-12-24 03:00");
	}
	setenv("TZ", EUROPE, 1);
}

int
main(void)
{
	setenv("TZ", EUROPE, 1);
	test_relative();
	test_calendar();
	test_weekdays();
	test_upcoming();
	test_missing_year();
	test_clock_changes();
	test_refusals();
	test_unknown_zone();
	return (tap_done());
}
