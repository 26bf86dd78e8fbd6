/* unusual_content.c - tests the recognition of unknown time formats, binary data and UTF-16. */
#include "bk-add/bk-ship/content/time_unknown.h"
#include "format/split/file_magic.h"
#include "t/lib/tap.h"

#define ISO "2021-03-09T14:05:07Z"
#define BYTES(text) \
	((struct bk_bytes){(const uint8_t *)(text), sizeof(text) - 1})

#define INDENTED_INSTANT \
	"{\n  \"instant\" : {\n    \"epochSecond\" : 1615295107\n  }\n}"

/* Examine `head` and `n` copies of `line`. */
static bool
is_unknown(const char *head, const char *line, int n)
{
	char text[8192];
	int len = sprintf(text, "%s", head);

	while (n-- > 0)
		len += sprintf(text + len, "%s\n", line);
	return (time_has_unknown_format(bk_text_bytes(text), BYTES("\n")));
}

static void
test_times(void)
{
	static const char *const unknown[] = {"03/09/2026 14:05:07 ERROR",
	    "3/9/2026 2:05:07 PM ERROR", "09.03.26 14:05 Fehler",
	    "03-09 14:05:07.811  1702  2395 D Window", "260309 140507 148 INFO",
	    "20260309-14:05:07:606|Step", "[03.09 14:05:07] open",
	    "26/03/09 14:05:07 INFO", "- 7 R02 2026-03-09-14.05.07.675872 R02",
	    "14:05:07.250 [main] INFO", "INFO 14:05:07 ready",
	    "INFO 00:00:05 ready", "INFO 9:05:07 ready",
	    "3/9/2026 0:00:05 ERROR", ("{\"when\":\"" ISO "\"}")};
	static const char *const fine[] = {"served", ISO,
	    "Mar  9 14:05:07 host", ("INFO " ISO), "link 00:11:22:33:44:55",
	    "from fe80::12:34:56", "2001:10:20:30::1 GET", "10.11.12.13:22 GET",
	    "version 10.20.30", "a.c:12:34: error", "ratio 16:10",
	    "ids 123456 123456", "45:67:89", "10.0.0.12 10.11.12.13",
	    "GET /12 10:5000", "\tat 14:05:07", "took 0:00:05",
	    "step 12 0:01:05.250", "[0:00:05] compiling"};

	tap_case("a time of day in an unknown format is noticed");
	for (size_t i = 0; i < sizeof(unknown) / sizeof(*unknown); i++) {
		ok(is_unknown("", unknown[i], 1), "%s", unknown[i]);
		ok(is_unknown(ISO "\n", unknown[i], 50), "banner, %s",
		    unknown[i]);
	}
	ok(is_unknown("03/09/2026 14:05:07 start\n", "served", 200),
	    "one line");

	tap_case(
	    "known times, addresses and times in messages are not reported");
	for (size_t i = 0; i < sizeof(fine) / sizeof(*fine); i++)
		ok(!is_unknown("", fine[i], 20), "%s", fine[i]);
	ok(!is_unknown("elapsed 00:01:23\n", "served", 20), "one duration");
	ok(!is_unknown("created: " ISO "\n", "a: b", 1),
	    "a known date in YAML");
	ok(!is_unknown(ISO " rows:\n", unknown[0], 5), "a quoted table");

	tap_case(
	    "Log4j2's indented JSON is noticed, unless a message quotes it");
	ok(is_unknown("", INDENTED_INSTANT, 3), "an instant");
	ok(is_unknown("", "{\n  \"timeMillis\" : 1615295107000\n}", 3),
	    "milliseconds");
	ok(!is_unknown(ISO " received:\n", INDENTED_INSTANT, 3), "a message");
	ok(!is_unknown("", "{\"instant\":{\"epochSecond\":1615295107}}", 3),
	    "compact lines");
	ok(!is_unknown("", "{\"stats\":{\"timeMillis\":11}}", 3),
	    "a duration in another program's JSON");
}

static void
test_encodings(void)
{
	tap_case("UTF-16 is recognized with and without a byte order mark");
	ok(bk_file_is_utf16(BYTES("\xff\xfe\x42\x30\n")), "little-endian mark");
	ok(bk_file_is_utf16(BYTES("\xfe\xff\x30\x42\0\n")), "big-endian mark");
	ok(bk_file_is_utf16(BYTES("t\0e\0x\0t\0\n")), "little-endian");
	ok(bk_file_is_utf16(BYTES("\0t\0e\0x\0t\0\n")), "big-endian");
	ok(!bk_file_is_utf16(BYTES("text\0\0\0\0\0\0\0\0\n")), "padding");
	ok(!bk_file_is_utf16(BYTES("")), "no text");

	tap_case(
	    "padded records are binary, but text with control bytes is not");
	ok(bk_file_is_binary(BYTES("\6\0\0\0ssh\0\0\0root\0\0\0\n")),
	    "a record");
	ok(!bk_file_is_binary(BYTES("a\n\0\0\0\0\0\0\0\0\0\0b\n")),
	    "a power failure");
	ok(!bk_file_is_binary(BYTES("a=1\1b=2\1c=3\1d=4\1\n")), "separators");
	ok(!bk_file_is_binary(BYTES("\033[1m\xe4\xf6\033[0m\r\n")), "colours");
}

int
main(void)
{
	test_times();
	test_encodings();
	return (tap_done());
}
