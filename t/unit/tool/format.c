/* format.c - tests format strings and the JSON encoders. */
#include "format/format.h"
#include "format/json.h"
#include "t/lib/tap.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

static const struct item {
	int64_t entry;
	const char *payload;
	size_t len;
} plain = {41, "hello", 5}, odd = {INT64_MIN, "a\0b\"\xff", 5};

static struct bk_bytes
bytes_of(const void *data, size_t len)
{
	struct bk_bytes b = {data, len};

	return (b);
}

static void
value(void *arg, char letter, struct bk_value *v)
{
	const struct item *item = arg;

	v->kind = BK_V_INT;
	switch (letter) {
	case 'e':
		v->number = item->entry;
		break;
	case 'S':
	case 'R':
		v->number = (int64_t)item->len;
		break;
	case 'T':
		v->number = 1234567890123;
		break;
	case 's':
		v->kind = BK_V_BYTES;
		v->bytes = bytes_of(item->payload, item->len);
		break;
	default:
		v->kind = BK_V_NONE;
	}
}

static void
formats(const char *text, const void *item, const char *want, size_t len)
{
	const char *why;
	struct bk_format *f = bk_format_parse(text, "eSRTsn", &why);
	struct bk_buf out;

	bk_buf_init(&out);
	if (!ok(f != NULL, "%s compiles", text))
		return;
	bk_format_put(f, value, (void *)(uintptr_t)item, &out);
	is_mem(out.data, bk_buf_len(&out), want, len, "the output of %s", text);
	bk_format_free(f);
	bk_buf_fini(&out);
}

#define FORMATS(text, item, want) formats(text, item, want, sizeof(want) - 1)

static void
refuses(const char *text, const char *want)
{
	const char *why = "";
	struct bk_format *f = bk_format_parse(text, "esT", &why);

	ok(f == NULL, "%s is rejected", text);
	ok(strstr(why, want) != NULL, "the reason is: %s", why);
	bk_format_free(f);
}

static void
test_formats(void)
{
	const char *why;
	struct bk_format *f;

	tap_case("format strings print their tokens and escapes");
	FORMATS("", &plain, "");
	FORMATS("100%%\\n", &plain, "100%\n");
	FORMATS("%e %s\\n", &plain, "41 hello\n");
	FORMATS("%S%s", &plain, "5hello");
	FORMATS("%R%s", &plain, "\0\0\0\5hello");
	FORMATS("%s", &odd, "a\0b\"\xff");
	FORMATS("%e", &odd, "-9223372036854775808");
	FORMATS("%s{hex}|%s{b64}|%s{json}", &odd,
	    "61006222ff|YQBiIv8=|\"a\\u0000b\\\"\\ufffd\"");
	FORMATS("%e{hex}%%{hex}", &plain, "29%{hex}");
	FORMATS("%n|%n{json}", &plain, "|null");
	FORMATS("%T{iso} %T", &plain, "2009-02-13T23:31:30.123Z 1234567890123");
	FORMATS("\\x41\\t\\0\\\\", &plain, "A\t\0\\");

	tap_case("a time can be printed in a strftime format, in local time");
	setenv("TZ", "CET-1", 1);
	FORMATS("%T{%F %H} %T{%-d.%m.\\t%T%z %%}%T{%s}", &plain,
	    "2009-02-14 00 14.02.\t00:31:30+0100 %1234567890");
	refuses("%T{%H", "'{%H';");
	refuses("%e{%H}", "'{%H}';");
	refuses("%T{%S.%3N}", "'%3N'");
	refuses("%T{%H%}", "'%'");
	refuses("%T{%H\\0}", "escape");
	refuses("%T{%9999Y}", "too long");

	tap_case("invalid format strings are rejected");
	refuses("%x", "%x");
	refuses("%", "ends in %");
	refuses("%s{rot13}", "rot13");
	refuses("%s{local}\\n", "'{local}';");
	refuses("%s{hex", "'{hex';");
	refuses("\\q", "escape");

	tap_case("bk_format_uses() finds the tokens of a format");
	f = bk_format_parse("%e %s", "es", &why);
	ok(bk_format_uses(f, 's') && !bk_format_uses(f, 'S'),
	    "only the tokens in the format are found");
	bk_format_free(f);
}

/* Record a parsed token as "LETTER=VALUE;". */
static void
note(void *arg, char letter, struct bk_bytes value)
{
	struct bk_buf *noted = arg;

	bk_buf_printf(noted, "%c=", letter);
	bk_buf_put(noted, value.data, value.len);
	bk_buf_put_u8(noted, ';');
}

static void
scans(const char *text, const char *line, size_t len, const char *want,
    size_t want_len)
{
	struct bk_buf scratch, noted;
	const char *why;
	struct bk_format *f = bk_format_parse(text, "tsh", &why);
	int r;

	bk_buf_init(&scratch);
	bk_buf_init(&noted);
	ok(bk_format_is_scannable(f, &why), "%s is usable for input", text);
	r = bk_format_scan(f, bytes_of(len > 0 ? line : NULL, len), note,
	    &noted, &scratch, &why);
	if (want != NULL)
		is_mem(noted.data, bk_buf_len(&noted), want, want_len,
		    "the values parsed with %s", text);
	else
		ok(r == -1, "the line does not match %s: %s", text, why);
	bk_format_free(f);
	bk_buf_fini(&scratch);
	bk_buf_fini(&noted);
}

#define SCANS(text, line, want) \
	scans(text, line, sizeof(line) - 1, want, sizeof(want) - 1)
#define MISMATCHES(text, line) scans(text, line, sizeof(line) - 1, NULL, 0)

static void
check_not_scannable(const char *text)
{
	const char *why;
	struct bk_format *f = bk_format_parse(text, "tsh", &why);

	ok(!bk_format_is_scannable(f, &why), "%s is not usable for input: %s",
	    text, why);
	bk_format_free(f);
}

static void
test_scan(void)
{
	tap_case("input lines are parsed according to a format");
	SCANS("%s", "", "s=;");
	SCANS("%t\\t%s", "news\ta\tb\0\xff", "t=news;s=a\tb\0\xff;");
	SCANS("%t\\t%s", "\t", "t=;s=;");
	SCANS("<%t> (%h) %s.", "<a> (b=c) d.", "t=a;h=b=c;s=d;");
	SCANS("%t{hex} %s{b64}", "6100 YQBiIv8=", "t=a\0;s=a\0b\"\xff;");

	tap_case("lines that do not match the format are rejected");
	MISMATCHES("%t\\t%s", "no tab");
	MISMATCHES("%t\\t%s", "");
	MISMATCHES("<%t>", "a>");
	MISMATCHES("<%t>", "<a>b");
	MISMATCHES("%t{hex}", "6g");
	MISMATCHES("%s{b64}", "YQ");

	tap_case("ambiguous formats cannot be used for input");
	check_not_scannable("%t%s");
	check_not_scannable("%t %t");
	check_not_scannable("%s{json}");
}

static void
json(const char *text, size_t len, const char *want)
{
	struct bk_buf out;

	bk_buf_init(&out);
	bk_json_payload(&out, bytes_of(text, len));
	is_mem(out.data, bk_buf_len(&out), want, strlen(want), "as JSON: %s",
	    want);
	bk_buf_fini(&out);
}

static void
test_json(void)
{
	tap_case("payloads are written as JSON strings or base64");
	json("", 0, "\"payload\":\"\"");
	json("a\b\t\n\f\r\"\\/\x1f\x7f", 11,
	    "\"payload\":\"a\\b\\t\\n\\f\\r\\\"\\\\/\\u001f\x7f\"");
	json("gr\xc3\xbc\xc3\x9f \xe2\x82\xac \xf0\x9f\x98\x80", 15,
	    "\"payload\":\"gr\xc3\xbc\xc3\x9f \xe2\x82\xac "
	    "\xf0\x9f\x98\x80\"");
	json("a\0b", 3, "\"payload\":\"a\\u0000b\"");
	json("a\0b\"\xff", 5, "\"payload_b64\":\"YQBiIv8=\"");
}

static void
test_utf8(void)
{
	static const struct {
		const char *text;
		size_t len;
		bool valid;
	} cases[] = {{"", 0, true}, {"\0", 1, true}, {"\x7f", 1, true},
	    {"\x80", 1, false}, {"\xc1\xbf", 2, false}, {"\xc2\x80", 2, true},
	    {"\xc2", 1, false}, {"\xe0\x9f\xbf", 3, false},
	    {"\xe0\xa0\x80", 3, true}, {"\xed\x9f\xbf", 3, true},
	    {"\xed\xa0\x80", 3, false}, {"\xef\xbf\xbf", 3, true},
	    {"\xef\xbf", 2, false}, {"\xf0\x8f\xbf\xbf", 4, false},
	    {"\xf0\x90\x80\x80", 4, true}, {"\xf4\x8f\xbf\xbf", 4, true},
	    {"\xf4\x90\x80\x80", 4, false}, {"\xf5\x80\x80\x80", 4, false},
	    {"\xf0\x90\x80", 3, false}, {"\xe2\x28\xa1", 3, false},
	    {"\xfe", 1, false}};

	tap_case("UTF-8 validation follows RFC 3629");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		is_int(bk_utf8_valid(bytes_of(cases[i].text, cases[i].len)),
		    cases[i].valid, "case %zu is %sUTF-8", i,
		    cases[i].valid ? "" : "not ");
	tap_case("the valid prefix ends at an invalid byte in any position");
	for (size_t at = 0; at < 20; at++) {
		uint8_t text[24] = "\xc3\xa9";

		text[2 + at] = 0x80;
		is_int((int)bk_utf8_span(text, sizeof(text)), (int)(2 + at),
		    "offset %zu", 2 + at);
	}
}

/* Escape a string one character at a time. */
static void
put_reference(struct bk_buf *out, const uint8_t *p, size_t len)
{
	static const char special[] = "\"\\\b\t\n\f\r", letters[] = "\"\\btnfr";
	const char *found;
	size_t n;

	(void)bk_buf_put_u8(out, '"');
	for (; len > 0; p += n, len -= n) {
		/* The shortest valid prefix is one character. */
		for (n = 1; n <= MIN(len, 4) && !bk_utf8_valid(bytes_of(p, n));
		     n++)
			continue;
		if (n > MIN(len, 4))
			n = 1;
		if (n > 1)
			(void)bk_buf_put(out, p, n);
		else if (*p != 0 && (found = strchr(special, *p)) != NULL)
			(void)bk_buf_printf(out, "\\%c",
			    letters[found - special]);
		else if (*p < 0x20 || *p >= 0x80)
			(void)bk_buf_printf(out, "\\u%04x",
			    *p < 0x20 ? *p : 0xfffd);
		else
			(void)bk_buf_put_u8(out, *p);
	}
	(void)bk_buf_put_u8(out, '"');
}

static void
test_random_strings(void)
{
	static const char *const parts[] = {"a", "plain text", "\"", "\\", "\n",
	    "\1", "\x1f", "\x7f", "\xc3\xa9", "\xe2\x82\xac",
	    "\xf0\x9f\x98\x80", "\xf0\x9f", "\x80", "\xff"};
	unsigned seed = 1;

	tap_case("random strings are escaped alike at every length and offset");
	for (int round = 0; round < 20000; round++) {
		struct bk_buf in = {0}, got = {0}, want = {0};
		size_t kinds =
			   1 + (size_t)round % (sizeof(parts) / sizeof(*parts)),
		       len;
		uint8_t *text;

		for (int n = rand_r(&seed) % (round % 100 == 0 ? 3000 : 90);
		     n >= 0; n--) {
			const char *part = parts[(size_t)rand_r(&seed) % kinds];

			(void)bk_buf_put(&in, part, strlen(part));
		}
		/* An exact allocation lets a sanitizer see a read past the end. */
		len = bk_buf_len(&in);
		text = memcpy(malloc(len), bk_buf_head(&in), len);
		put_reference(&want, text, len);
		(void)bk_json_string(&got, bytes_of(text, len));
		is_mem(bk_buf_head(&got), bk_buf_len(&got), bk_buf_head(&want),
		    bk_buf_len(&want), "string %d", round);
		bk_buf_fini(&got);
		(void)bk_json_payload(&got, bytes_of(text, len));
		is_int(memcmp(bk_buf_head(&got), "\"payload\":", 10) == 0,
		    bk_utf8_valid(bytes_of(text, len)), "payload %d is text",
		    round);
		bk_buf_fini(&in);
		bk_buf_fini(&got);
		bk_buf_fini(&want);
		free(text);
	}
}

static bool
prints_like_printf(int64_t n)
{
	char want[BK_NUMBER_MAX + 1];
	uint8_t got[BK_NUMBER_MAX];

	(void)snprintf(want, sizeof(want), "%" PRId64, n);
	return (bk_bytes_equal(bk_text_bytes(want),
	    bytes_of(got, (size_t)(bk_write_number(got, n) - got))));
}

static void
test_numbers(void)
{
	int wrong = 0;

	tap_case("numbers are written as by printf()");
	/* These multiples put every value into both halves of eight digits. */
	for (int64_t i = 0; i <= 10000; i++)
		wrong +=
		    !prints_like_printf(i) + !prints_like_printf(i * -10001);
	for (int64_t n = INT64_C(1000000000000000000); n > 0; n /= 10)
		wrong += !prints_like_printf(n) + !prints_like_printf(n - 1);
	is_int(wrong, 0, "all numbers agree");
}

static void
test_objects(void)
{
	struct bk_buf out = {0};
	struct bk_json j = bk_json_begin(&out);

	tap_case("the JSON writer places commas and keeps values exact");
	bk_json_open(&j, "a\"", '[');
	bk_json_int(&j, NULL, INT64_MIN);
	bk_json_uint(&j, NULL, UINT64_MAX);
	bk_json_text(&j, NULL, "\x1b,");
	bk_json_open(&j, NULL, '{');
	bk_json_timestamp(&j, 0);
	bk_json_close(&j, '}');
	bk_json_text_or_null(&j, NULL, bk_text_bytes(""));
	bk_json_close(&j, ']');
	bk_json_exact(&j, "b", bk_text_bytes("\xff"));
	bk_json_bool(&j, "c", false);
	bk_json_timestamp(&j, 1);
	is_int(bk_json_end(&j), 0, "the object is complete");
	(void)bk_buf_put_u8(&out, 0);
	is_str((char *)out.data,
	    "{\"a\\\"\":[-9223372036854775808,18446744073709551615,"
	    "\"\\u001b,\",{},null],\"b\":\"\\ufffd\",\"b_b64\":\"/w==\","
	    "\"c\":false,\"ts\":1,\"time\":\"1970-01-01T00:00:00.001Z\"}\n",
	    "the text is as expected");
	bk_buf_fini(&out);
}

static void
test_like_jansson(void)
{
	json_t *object = json_object();
	struct bk_buf out = {0};
	struct bk_json j = bk_json_begin(&out);
	double value = 1e-9;
	char *want;

	tap_case("reals and upper-case escapes are written as by jansson");
	j.upper_hex = true;
	for (int c = 1; c < 128; c++) {
		char key[] = "?\\u001b";
		double real = c % 4 == 0 ? c - 4 : value;

		key[0] = (char)c;
		bk_json_real(&j, key, real);
		(void)json_object_set_new(object, key, json_real(real));
		value *= 1.4;
	}
	bk_json_close(&j, '}');
	(void)bk_buf_put_u8(&out, 0);
	want = json_dumps(object, JSON_COMPACT | JSON_REAL_PRECISION(6));
	is_str((char *)out.data, want, "both texts agree");
	free(want);
	json_decref(object);
	bk_buf_fini(&out);
}

int
main(void)
{
	test_formats();
	test_scan();
	test_json();
	test_utf8();
	test_random_strings();
	test_numbers();
	test_objects();
	test_like_jansson();
	return (tap_done());
}
