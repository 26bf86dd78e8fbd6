/*
 * typed.c - tests the line reader for manually edited files (base/text/text.h), and
 * the parsers of sizes, times and access rights.
 */
#include "base/text/text.h"
#include "config/opt/opt.h"
#include "crypto/rights.h"
#include "t/lib/tap.h"

#define SECOND INT64_C(1000000000)
#define BYTES(s) ((struct bk_bytes){(const uint8_t *)(s), sizeof(s) - 1})

/* Read the input in chunks of 1 to 5 bytes, and compare the lines with `want`.
 * `want` has "NUMBER:TEXT|" for each line, and ends with "!" if reading must
 * fail. */
static void
reads(struct bk_bytes in, const char *want)
{
	for (size_t step = 1; step <= 5; step++) {
		struct bk_text t = {.more = true,
		    .comments = BK_COMMENTS_CONFIG};
		char got[256] = "", *line;
		size_t n = 0;

		for (size_t at = 0; t.more; at += step) {
			t.more = at + step < in.len;
			t.input = (struct bk_bytes){in.data + at,
			    t.more ? step : in.len - at};
			while ((line = bk_text_next(&t)) != NULL)
				n += (size_t)snprintf(got + n, sizeof(got) - n,
				    "%u:%s|", t.number, line);
		}
		got[n] = t.why != NULL ? '!' : '\0';
		is_str(got, want, "lines are read in chunks of %zu bytes",
		    step);
		bk_text_fini(&t);
	}
}

static void
test_lines(void)
{
	tap_case("text is split into lines in every supported encoding");
	reads(BYTES("a\r\n\r\nb\rc\nd"), "1:a|3:b|4:c|5:d|");
	reads(BYTES("\ufeff# x\n\u00a0voil\u00e0\u00a0\n"), "2:voil\u00e0|");
	reads(BYTES("a='x # y' # it's\nb it's # isn't"),
	    "1:a='x # y'|2:b it's|");
	reads(BYTES("\xff\xfex\0\r\0\n\0\x0a\x01\xac\x20"),
	    "1:x|2:\u010a\u20ac|");
	reads(BYTES("\xfe\xff\xd8\x3d\xde\0\0\n"), "1:\U0001f600|");
	reads(BYTES("\xfe\xff\xd8\x3d\0x"), "!");
	reads(BYTES("\xfe\xff\xde\0\0x"), "!");
	reads(BYTES("\xfe\xff\0x\0\n\xd8\x3d"), "1:x|!");
	reads(BYTES("\xff\xfex\0y"), "!");
	reads(BYTES("a\nb\0c\nd\n"), "1:a|!");
}

static void
test_secrets(void)
{
	tap_case("secrets are compared in full");
	ok(bk_text_same_secret(BYTES("x\0y"), BYTES("x\0y")),
	    "equal binary secrets match");
	ok(!bk_text_same_secret(BYTES("x\n\0y"), BYTES("x")),
	    "bytes after a NUL count");
	ok(!bk_text_same_secret(BYTES("x\ny"), BYTES("x\nz")),
	    "a second line counts");
	ok(!bk_text_same_secret(BYTES("x #y"), BYTES("x")),
	    "a secret has no comment");
	ok(!bk_text_same_secret(BYTES(""), BYTES("x")),
	    "an empty secret differs");
}

static void
test_values(void)
{
	static const struct {
		int (*parse)(const char *, int64_t *, const char **);
		const char *text;
		int64_t value;
		const char *why;
	} cases[] = {
	    {bk_parse_size, "10MB", 10 << 20, NULL},
	    {bk_parse_size, " 10 MiB\r", 10 << 20, NULL},
	    {bk_parse_size, "10\u00a0mb", 10 << 20, NULL},
	    {bk_parse_size, "1.5G", 3 << 29, NULL},
	    {bk_parse_size, ".1k", 102, NULL},
	    {bk_parse_size, "9223372036854775807 bytes", INT64_MAX, NULL},
	    {bk_parse_size, "1,5G", 0, "comma"},
	    {bk_parse_size, "1.000", 0, "cannot have a fraction"},
	    {bk_parse_size, "0.0001k", 0, "too small"},
	    {bk_parse_size, "10Mbit", 0, "not a size"},
	    {bk_parse_time, "30 Days", 2592000 * SECOND, NULL},
	    {bk_parse_time, "1h30m", 5400 * SECOND, NULL},
	    {bk_parse_time, "1H 30M", 5400 * SECOND, NULL},
	    {bk_parse_time, "1.5h", 5400 * SECOND, NULL},
	    {bk_parse_time, "5min", 300 * SECOND, NULL},
	    {bk_parse_time, "0.25", SECOND / 4, NULL},
	    {bk_parse_time, "1M", 0, "minutes or months"},
	    {bk_parse_time, "1 year", 0, "vary in length"},
	    {bk_parse_time, "1h30", 0, "needs a unit"},
	    {bk_parse_time, "1:30", 0, "needs a unit"},
	    {bk_parse_time, "1 000ms", 0, "needs a unit"},
	    {bk_parse_time, "1m1h", 0, "not a time"},
	    {bk_parse_time, "15250w6d", 0, "too large"},
	    {bk_parse_count, " 12\r", 12, NULL},
	    {bk_parse_count, "10,000", 0, "comma"},
	};

	tap_case("sizes and times are parsed, and ambiguous ones are rejected");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *why;
		int64_t n = -1;
		int r = cases[i].parse(cases[i].text, &n, &why);

		if (cases[i].why == NULL)
			is_int(n, cases[i].value, "value %zu is parsed", i);
		else
			ok(r == -1 && strstr(why, cases[i].why) != NULL,
			    "%s is refused with the reason", cases[i].text);
	}
}

static void
test_rights(void)
{
	char text[] = "Publish = \"a b\", SUBSCRIBE=c, add= read",
	     comma[] = ",";
	struct bk_rights r;

	tap_case("rights may have quotes, commas and any letter case");
	is_int(bk_rights_parse(&r, text, &(const char *){NULL}), 0,
	    "typed rights are parsed");
	ok(bk_rights_allow(&r, BK_MAY_PUBLISH, BYTES("a b")),
	    "a pattern may be quoted");
	ok(bk_rights_allow(&r, BK_MAY_SUBSCRIBE, BYTES("c")),
	    "a comma separates rights");
	ok(!bk_rights_allow(&r, BK_MAY_ADD, BYTES("read")),
	    "an empty pattern grants nothing");
	bk_rights_fini(&r);
	is_int(bk_rights_parse(&r, comma, &(const char *){NULL}), -1,
	    "a comma alone does not grant all rights");
}

int
main(void)
{
	test_lines();
	test_secrets();
	test_values();
	test_rights();
	return (tap_done());
}
