/* json_line.c - checks that hub-pub reads a line alike with and without Jansson's help. */
#include "hub-pub/json_line.c"

#include "t/lib/tap.h"

#define LENGTH(array) (sizeof(array) / sizeof(*(array)))
#define PUT_ONE(out, texts) \
	bk_buf_printf(out, "%s", (texts)[below(LENGTH(texts))])
#define LETTERS_32 "kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk"
#define LONG_KEY ("\\n" LETTERS_32 LETTERS_32 LETTERS_32 LETTERS_32 LETTERS_32)

static constexpr int LINES = 50000;
static unsigned short seed[3];

static size_t
below(size_t n)
{
	return ((size_t)nrand48(seed) % n);
}

static void
put_string(struct bk_buf *out)
{
	static const char *const parts[] = {"", "a", "aw==", "\\/w==", "YWJj",
	    "_b64", "\\\"", "\\\\", "\\n", "\\u0000", "\\ud83d\\ude00",
	    "\xc3\xa9", "}, and sixteen letters"};
	static const char *const flaws[] = {"\\x00", "\\ud83d", "\\ude00",
	    "\\q", "\\u12", "\t", "\x7f", "\xff", "\xc0\x80", "\xed\xa0\x80",
	    "\xf4\x90\x80\x80"};

	bk_buf_put_u8(out, '"');
	for (size_t n = 1 + below(3) / 2; n > 0; n--)
		if (below(40) > 0)
			PUT_ONE(out, parts);
		else
			PUT_ONE(out, flaws);
	bk_buf_put_u8(out, '"');
}

static void
put_value(struct bk_buf *out, int depth)
{
	static const char *const scalars[] = {"0", "-0", "-1", "1.5", "17e11",
	    "1800000000000.001", "99999999999999999999", "1e999", "1e-999",
	    "1e-07", "2E+12", "1e309", "1e", "1e+", "1e1e", "NaN", "-Infinity",
	    "true", "null"};
	static const char *const keys[] = {"k", "k", "l", "m", "k_b64",
	    "\\u006b", "\\u006C", "\xc3\xa9", "\\u00e9", "\\u0000", "",
	    LONG_KEY};
	size_t kind = depth > 5 ? 2 + below(6) : below(8);

	if (kind < 2) {
		bk_buf_put_u8(out, kind == 0 ? '{' : '[');
		for (size_t i = 0, n = below(4); i < n; i++) {
			bk_buf_printf(out, "%s", i > 0 ? ", " : "");
			if (kind == 0)
				bk_buf_printf(out,
				    "\"%s\":", keys[below(LENGTH(keys))]);
			put_value(out, depth + 1);
		}
		bk_buf_put_u8(out, kind == 0 ? '}' : ']');
	} else if (kind < 7) {
		put_string(out);
	} else if (below(30) > 0) {
		PUT_ONE(out, scalars);
	} else {
		bk_buf_printf(out, "1%0*d", (int)below(500), 0);
	}
}

static void
put_line(struct bk_buf *out)
{
	static const char *const keys[] = {"topic", "topic_b64", "payload",
	    "payload_b64", "p\\u0061yload", "headers", "headers", "headers_b64",
	    "due_ts", "other", LONG_KEY};
	static const char *const members[] = {"\"payload\":\"x\"",
	    "\"payload\":\"\",\"headers\":{\"a\":\"1\",\"b_b64\":\"/w==\"}",
	    "\"payload\":\"\",\"headers\":{\"a\":1,\"b\":\"2\",\"a\":\"3\"}",
	    "\"payload\":\"\",\"headers_b64\":[[\"aw==\",\"\\/w==\"]]",
	    "\"id\":1"};
	static const char *const ends[] = {"}", "}", "}", "}", "}", " } ",
	    "}\r", "}\t", "}x", ",}"};

	bk_buf_put_u8(out, '{');
	PUT_ONE(out, members);
	for (size_t n = below(3); n > 0; n--) {
		bk_buf_printf(out, ",\"%s\":", keys[below(LENGTH(keys))]);
		put_value(out, 1);
	}
	PUT_ONE(out, ends);
	if (below(8) == 0)
		bk_buf_head(out)[below(bk_buf_len(out))] = (uint8_t)below(256);
	if (below(30) == 0)
		out->end -= below(bk_buf_len(out));
}

static bool
is_same(const struct bk_buf *a, const struct bk_buf *b)
{
	return (bk_bytes_equal(bk_buf_content(a), bk_buf_content(b)));
}

static bool
has_same_parts(const struct json_line *a, const struct json_line *b)
{
	return (a->has_topic == b->has_topic && a->due.kind == b->due.kind &&
	    a->due.ms == b->due.ms && is_same(&a->topic, &b->topic) &&
	    is_same(&a->body, &b->body) && is_same(&a->map, &b->map));
}

int
main(void)
{
	struct json_line ours = {}, theirs = {};
	int accepted = 0, differing = 0;

	tap_case("random lines have the result that Jansson's form gives");
	for (int i = 0; i < LINES; i++) {
		struct bk_buf line = {};
		const char *text, *why, *expected;

		put_line(&line);
		text = (const char *)bk_buf_head(&line);
		why = json_line_parse(&ours, bk_buf_content(&line));
		expected = parse_unusual(&theirs, text, bk_buf_len(&line));
		accepted += why == nullptr;
		if (why == nullptr || expected == nullptr ?
			why != expected || !has_same_parts(&ours, &theirs) :
			strcmp(why, expected) != 0) {
			printf("# %.*s\n", (int)bk_buf_len(&line), text);
			differing++;
		}
		bk_buf_fini(&line);
	}
	ok(differing == 0, "no result differs");
	ok(accepted > LINES / 5 && accepted < LINES / 5 * 4,
	    "many lines are accepted, and many are refused");
	json_line_fini(&ours);
	json_line_fini(&theirs);
	return (tap_done());
}
