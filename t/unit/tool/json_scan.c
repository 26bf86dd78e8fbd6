/* json_scan.c - compares the JSON scanner with jansson on seeded random documents. */
#include "t/lib/json_oracle.h"
#include "t/lib/tap.h"

#define LENGTH(array) (sizeof(array) / sizeof(*(array)))
#define DOCUMENTS 20000

static unsigned short seed[3];

static size_t
below(size_t n)
{
	return ((size_t)nrand48(seed) % n);
}

#define PUT_ONE(out, texts) \
	bk_buf_printf(out, "%s", (texts)[below(LENGTH(texts))])

static void
put_string(struct bk_buf *out)
{
	static const char *const parts[] = {"a", "key", "sixteen letters.", "{",
	    "}", "[", "]", ",", ":", " ", "\\\"", "\\\\", "\\/", "\\b", "\\f",
	    "\\n", "\\r", "\\t", "\\u0041", "\\u00E9", "\\u20ac",
	    "\\ud83d\\ude00", "\xc3\xa9", "\xf0\x9f\x98\x80"};

	bk_buf_put_u8(out, '"');
	for (size_t n = below(6); n > 0; n--)
		PUT_ONE(out, parts);
	bk_buf_put_u8(out, '"');
}

static void
put_value(struct bk_buf *out, int depth)
{
	static const char *const scalars[] = {"0", "-0", "7", "-12", "1.5",
	    "0.001", "1e9", "2E-3", "1.25e+2", "12345678901234567890", "true",
	    "false", "null", "\"\\u0000\""};
	static const char *const spaces[] = {"", "", "", "", " ", "\t",
	    "\r\n "};
	size_t kind = depth == 0 ? below(2) :
	    depth > 4            ? 2 + below(4) :
				   below(6);

	PUT_ONE(out, spaces);
	if (kind < 2) {
		bk_buf_put_u8(out, kind == 0 ? '{' : '[');
		for (size_t i = 0, n = below(5); i < n; i++) {
			bk_buf_printf(out, "%s", i > 0 ? "," : "");
			PUT_ONE(out, spaces);
			if (kind == 0) {
				put_string(out);
				PUT_ONE(out, spaces);
				bk_buf_put_u8(out, ':');
			}
			put_value(out, depth + 1);
		}
		bk_buf_put_u8(out, kind == 0 ? '}' : ']');
	} else if (kind < 4) {
		put_string(out);
	} else {
		PUT_ONE(out, scalars);
	}
	PUT_ONE(out, spaces);
}

/* Replaces or deletes a byte, or cuts the document off. */
static void
damage(struct bk_buf *b)
{
	static const char bytes[] = "{}[]\",:\\ 0-.eEx\f";
	size_t at = below(b->end), kind = below(4);

	if (kind == 0)
		b->end = at + 1;
	else if (kind == 1)
		memmove(b->data + at, b->data + at + 1, --b->end - at);
	else
		b->data[at] = (uint8_t)bytes[below(sizeof(bytes))];
}

/* Returns whether bk_json_next_plain() does what bk_json_next_lenient() would. */
static bool
plain_agrees(struct bk_bytes text, size_t *nplain)
{
	struct bk_json_scan slow = bk_json_scan(text), fast = slow;
	struct bk_json_member got[3], want;
	bool initials[UINT8_MAX + 1];

	memset(initials, true, sizeof(initials));
	do {
		size_t n =
		    bk_json_next_plain(&fast, initials, got, LENGTH(got));

		for (size_t i = 0; i < n; i++, ++*nplain)
			if (!bk_json_next_lenient(&slow, &want) ||
			    want.key_has_escapes ||
			    !bk_bytes_equal(got[i].key, want.key) ||
			    !bk_bytes_equal(got[i].value, want.value))
				return (false);
		if (fast.at != slow.at || fast.has_begun != slow.has_begun)
			return (false);
	} while (bk_json_next_lenient(&fast, &want) &&
	    bk_json_next_lenient(&slow, &want));
	return (true);
}

static void
test_plain(void)
{
	static const char *const values[] = {"\"\"", "\"a,b\"", "7", "-1.5e3",
	    "null", "12345678901234567890.5", " \"sixteen letters.\"", " 0",
	    "\"\\\"\"", "[1]",
	    "\"This string is so long that a block of 64 bytes can lie inside it.\""};
	size_t nplain = 0;

	tap_case("the fast scan of plain members agrees with the general one");
	for (unsigned short i = 0; i < DOCUMENTS; i++) {
		struct bk_buf b = {0};

		memcpy(seed, (unsigned short[]){i, i, 2}, sizeof(seed));
		for (size_t k = 0, n = 1 + below(20); k < n; k++) {
			bk_buf_printf(&b, "%s\"%.*s\":",
			    k == 0       ? "{" :
				below(2) ? "," :
					   ", ",
			    (int)below(6), "key\\n");
			PUT_ONE(&b, values);
		}
		bk_buf_put_u8(&b, '}');
		if (below(2))
			damage(&b);
		ok(b.data[0] != '{' ||
			plain_agrees(bk_buf_content(&b), &nplain),
		    "seed %d: %.*s", i, (int)b.end, b.data);
		bk_buf_fini(&b);
	}
	ok(nplain > DOCUMENTS, "%zu members were plain", nplain);
}

static void
test_random(bool damages)
{
	int valid = 0;

	tap_case("the scanner agrees with jansson on %s documents",
	    damages ? "damaged" : "valid");
	for (unsigned short i = 0; i < DOCUMENTS; i++) {
		struct bk_buf b = {0};
		const char *problem;
		bool is_valid;

		memcpy(seed, (unsigned short[]){i, i, damages}, sizeof(seed));
		put_value(&b, 0);
		if (damages)
			damage(&b);
		problem = oracle_compare(bk_buf_content(&b), &is_valid);
		ok(problem == NULL, "seed %d: %s: %.*s", i, problem, (int)b.end,
		    b.data);
		valid += is_valid;
		bk_buf_fini(&b);
	}
	ok(damages ? valid > 0 && valid < DOCUMENTS / 2 : valid == DOCUMENTS,
	    "%d documents are valid", valid);
}

static void
test_escapes(void)
{
	static const char *const cases[][2] = {{"\\x22\\x5C\\xc3\\xa9\\x1b",
						   "\"\\\xc3\xa9\x1b"},
	    {"\\x41\\x2d\\q\\x2", "\\x41\\x2d\\q\\x2"},
	    {"\\u12 \\", "\\u12 \\"},
	    {"\\ud83dx\\ude00", "\xef\xbf\xbdx\xef\xbf\xbd"}};
	uint8_t text[64];

	tap_case("escapes that JSON lacks are decoded or kept");
	for (size_t i = 0; i < LENGTH(cases); i++) {
		size_t len = bk_json_unescape(bk_text_bytes(cases[i][0]), text);

		is_mem(text, len, cases[i][1], strlen(cases[i][1]), "%s",
		    cases[i][0]);
	}
}

static void
test_depth(void)
{
	static uint8_t text[2 * 2049];

	tap_case("the scanner has jansson's limit on the depth");
	for (size_t depth = 2048; depth <= 2049; depth++) {
		struct bk_json_scan s;
		struct bk_json_member m;
		json_t *theirs;

		memset(text, '[', depth);
		memset(text + depth, ']', depth);
		for (s = bk_json_scan((struct bk_bytes){text, 2 * depth});
		     bk_json_next(&s, &m);)
			;
		theirs = json_loadb((char *)text, 2 * depth, 0, NULL);
		is_int(s.is_valid, theirs != NULL, "depth %zu", depth);
		json_decref(theirs);
	}
}

int
main(void)
{
	test_random(false);
	test_random(true);
	test_plain();
	test_escapes();
	test_depth();
	return (tap_done());
}
