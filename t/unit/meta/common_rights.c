/* common_rights.c - tests the rights that remain if two lists of admitted keys are combined. */
#include "meta/admission/admitted.h"

#include "t/lib/tap.h"

static void
check(const char *ours, const char *theirs, const char *expected)
{
	struct bk_admitted l = {}, other = {};

	(void)bk_admitted_add(&l, "web", (uint8_t[BK_PUBLIC_KEY]){1}, ours);
	(void)bk_admitted_add(&l, "db", (uint8_t[BK_PUBLIC_KEY]){2}, ours);
	(void)bk_admitted_add(&other, "web", (uint8_t[BK_PUBLIC_KEY]){3},
	    theirs);
	is_int(bk_admitted_narrow(&l, &other, NULL, NULL), BK_OK, "the status");
	is_str(l.keys[0].rights, expected, "'%s' and '%s'", ours, theirs);
	is_str(l.keys[1].rights, ours, "a machine that only one list has");
	bk_admitted_fini(&l);
	bk_admitted_fini(&other);
}

static void
test_long_lists(void)
{
	char a[BK_ADMITTED_RIGHTS_MAX] = "own add", b[sizeof(a)] = "own read";
	struct bk_admitted l = {}, other = {};

	tap_case("the result fits a line, and keeps its limits");
	for (int i = 0; i < 300; i++) {
		size_t n = strlen(a), m = strlen(b);

		(void)snprintf(a + n, sizeof(a) - n, " read=a%d", i);
		(void)snprintf(b + m, sizeof(b) - m, " add=b%d", i);
	}
	(void)snprintf(b + strlen(b), sizeof(b) - strlen(b), " max-logs=1");
	(void)bk_admitted_add(&l, "web", (uint8_t[BK_PUBLIC_KEY]){1}, a);
	(void)bk_admitted_add(&other, "web", (uint8_t[BK_PUBLIC_KEY]){1}, b);
	is_int(bk_admitted_narrow(&l, &other, NULL, NULL), BK_OK, "the status");
	ok(strlen(l.keys[0].rights) <= BK_ADMITTED_RIGHTS_MAX, "the length");
	ok(strstr(l.keys[0].rights, " max-logs=1") != NULL, "the limit");
	bk_admitted_fini(&l);
	bk_admitted_fini(&other);
}

int
main(void)
{
	tap_case("a right remains only if both lists give it");
	check("own read add", "own", "own");
	check("own read add", "own add relay", "own add");
	check("own admin", "own monitor", "own monitor");
	check("own read", "own a-later-right read", "own");
	check("own read", "", "own");
	tap_case("rights that the other list includes keep their text");
	check("own READ=a, add='b'", "own add read", "own READ=a, add='b'");
	tap_case("the narrower of two patterns remains");
	check("own read", "own read=a*", "own read=a*");
	check("own read=a* add=b1", "own read=ab* add=b?",
	    "own add=b1 read=ab*");
	check("own read=a*", "own read=a?", "own read=a?");
	check("own read=a*", "own read=*b", "own");
	check("own read=[ab]", "own read=*]", "own");
	check("own publish", "own publish='a b' publish='\"c d'",
	    "own publish=\"a b\" publish='\"c d'");
	check("own publish", "own publish='a read'", "own publish=\"a read\"");
	tap_case("the lower of two limits remains, which may be the default");
	check("own max-logs=7", "own max-logs=5", "own max-logs=5");
	check("own max-sessions=2000", "own", "own");
	check("own max-growth=1G", "own", "own");
	check("own", "own max-growth=1M", "own max-growth=1M");
	check("own read max-growth=1G", "own max-growth=2G",
	    "own max-growth=1G");
	test_long_lists();
	return (tap_done());
}
