/* rights_limits.c - tests the borders of rights: invalid values, names and comparisons. */
#include "crypto/rights.h"
#include "t/lib/tap.h"

#define COUNT(array) (sizeof(array) / sizeof(*(array)))

static bool
parse(struct bk_rights *rights, const char *host, const char *text)
{
	const char *mistake;
	char copy[100];

	(void)snprintf(copy, sizeof(copy), "%s", text);
	return (bk_rights_parse_for(rights, host, copy, &mistake) == 0);
}

static bool
allows(const char *text, enum bk_right right, const char *name)
{
	struct bk_rights rights;
	bool is_allowed =
	    ok(parse(&rights, "web", text), "%s is valid", text) &&
	    bk_rights_allow(&rights, right, bk_text_bytes(name));

	bk_rights_fini(&rights);
	return (is_allowed);
}

static void
test_invalid(void)
{
	static const char *const texts[] = {"max-logs=", "max-logs=0",
	    "max-logs=1x", "max-logs=4294967297", "max-logs=\"1", "max-logs",
	    "max-growth=", "max-growth=\"1", "max-growth=0", "max-growth=x",
	    "own=x", "\"own", "relay=x", "monitor=x", "add=\"x"};
	char longest[BK_HOST_MAX + 2] = "";
	struct bk_rights rights;

	tap_case("invalid limits and patterns are refused");
	for (size_t i = 0; i < COUNT(texts); i++)
		ok(!parse(&rights, "web", texts[i]), "%s", texts[i]);

	tap_case("only a valid host name can own logs");
	ok(!bk_host_name_valid("") && !bk_host_name_valid("-web") &&
		!bk_host_name_valid(".web") && !bk_host_name_valid("web*"),
	    "invalid names");
	memset(longest, 'x', BK_HOST_MAX);
	ok(bk_host_name_valid(longest), "the longest name");
	longest[BK_HOST_MAX] = 'x';
	ok(!bk_host_name_valid(longest), "a longer one");
}

static void
test_names(void)
{
	static char name[1002];

	tap_case("a right covers only the names that it matches");
	ok(allows("read=a[1]", BK_MAY_READ, "a[1]"), "the pattern itself");
	ok(!allows("own", BK_MAY_READ, "web"), "an own log has a prefix");
	memset(name, 'x', 1000);
	ok(allows("read=*", BK_MAY_READ, name), "the longest name");
	name[1000] = 'x';
	ok(!allows("read=*", BK_MAY_READ, name), "a longer one");

	tap_case("admin includes monitor, and no other right does");
	ok(allows("admin", BK_MAY_MONITOR, ""), "admin");
	ok(!allows("add read publish subscribe relay", BK_MAY_MONITOR, ""),
	    "the others");
}

static void
test_patterns(void)
{
	struct bk_rights r;

	tap_case("the patterns of a right are listed without any others");
	ok(parse(&r, "web", "own add=x read=a read=b"), "valid rights");
	is_str(bk_rights_pattern(&r, BK_MAY_READ, 0), "a", "the first");
	is_str(bk_rights_pattern(&r, BK_MAY_READ, 1), "b", "the second");
	is_str(bk_rights_pattern(&r, BK_MAY_READ, 2), NULL, "the end");
	bk_rights_fini(&r);
}

static void
test_comparisons(void)
{
	static const struct {
		const char *rights, *other_host, *other;
		bool includes, equals;
	} cases[] = {
	    {"read=a", "web", "read=a", true, true},
	    {"read=a", "web", "read=b", false, false},
	    {"read=a", "web", "add=a", false, false},
	    {"read", "web", "read=a", true, false},
	    {"read=a", "web", "read", false, false},
	    {"read add", "web", "read", true, false},
	    {"read", "web", "", false, false},
	    {"", "web", "", true, true},
	    {"own", "web", "own read", false, false},
	    {"own", "web", "own", true, true},
	    {"add read", "web", "own", true, false},
	    {"own read=a", "db", "own", false, false},
	};

	tap_case("rights are compared by what they cover");
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct bk_rights a, b;

		ok(parse(&a, "web", cases[i].rights), "valid rights");
		ok(parse(&b, cases[i].other_host, cases[i].other),
		    "and others");
		is_int(bk_rights_include(&a, &b), cases[i].includes,
		    "'%s' includes '%s'", cases[i].rights, cases[i].other);
		is_int(bk_rights_equal(&a, &b), cases[i].equals,
		    "'%s' equals '%s'", cases[i].rights, cases[i].other);
		bk_rights_fini(&a);
		bk_rights_fini(&b);
	}
}

int
main(void)
{
	test_invalid();
	test_names();
	test_patterns();
	test_comparisons();
	return (tap_done());
}
