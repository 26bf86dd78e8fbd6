/* rights.c - tests the parsing and checking of a peer's rights. */
#include "crypto/rights.h"
#include "t/lib/tap.h"

#include <stdlib.h>

static struct bk_rights rights;
static const char *host;

static int
parse(const char *words)
{
	char *text = strdup(words);
	int r;

	if (text == NULL)
		abort();
	bk_rights_fini(&rights);
	r = bk_rights_parse_for(&rights, host, text, &(const char *){NULL});
	free(text);
	return (r);
}

static bool
may(enum bk_right right, const char *name)
{
	return (bk_rights_allow(&rights, right, bk_text_bytes(name)));
}

static void
test_own(void)
{
	static const char *const foreign[] = {"", "a.b", ".a.b", "x.y.a.b",
	    "web.a.b.c", "web.a_b", "web.a.bc", "web.a_bc.x", "web.a",
	    "web.a.x"};

	tap_case("own covers the logs that are named after the peer");
	is_int(parse("own"), -1, "own needs a name");
	host = "10.0.*";
	is_int(parse("own"), -1, "a pattern is not a name");
	host = "a.b";
	is_int(parse("own=x"), -1, "own takes no pattern");
	is_int(parse("own"), 0, "own is valid");
	ok(may(BK_MAY_ADD, "web.a.b") && may(BK_MAY_READ, "web.a_b.x.log"),
	    "both forms are allowed");
	for (size_t i = 0; i < sizeof(foreign) / sizeof(*foreign); i++)
		ok(!may(BK_MAY_ADD, foreign[i]) &&
			!may(BK_MAY_READ, foreign[i]),
		    "'%s' is not allowed", foreign[i]);
	ok(!may(BK_MAY_PUBLISH, "web.a.b"), "own covers no topic");

	tap_case("a peer with own only appends, unless it has admin");
	ok(parse("own add") == 0 && bk_rights_append_only(&rights), "own add");
	ok(parse("own admin") == 0 && !bk_rights_append_only(&rights),
	    "own admin");
	ok(parse("add=x") == 0 && !bk_rights_append_only(&rights), "add=x");

	tap_case("admin with a pattern only manages the matching logs");
	ok(parse("own admin=kv*") == 0 && bk_rights_append_only(&rights),
	    "the peer still only appends");
	ok(may(BK_MAY_MANAGE, "kv1") && !may(BK_MAY_MANAGE, "other") &&
		!may(BK_MAY_MANAGE, ""),
	    "it manages only those logs");
	ok(!may(BK_MAY_ADMIN, "kv1") && !may(BK_MAY_MONITOR, "kv1") &&
		!may(BK_MAY_ADD, "kv1") && !may(BK_MAY_READ, "kv1"),
	    "it has no other right for them");
	ok(parse("admin") == 0 && may(BK_MAY_MANAGE, "other"),
	    "the unlimited admin manages every log");
	is_int(parse("add=x"), 0, "add=x");

	tap_case("limits have defaults only with own");
	is_int(bk_rights_limit(&rights, BK_MAX_LOGS), UINT32_MAX, "no limit");
	is_int(parse("own max-logs=7"), 0, "a limit is valid");
	is_int(bk_rights_limit(&rights, BK_MAX_LOGS), 7, "the given limit");
	is_int(bk_rights_limit(&rights, BK_MAX_SESSIONS), 1000, "the default");
	ok(parse("max-logs=0") == -1 && parse("max-logs=1x") == -1 &&
		parse("max-logs") == -1,
	    "a limit is a positive number");

	tap_case("max-growth is a size, with a default only with own");
	ok(parse("add") == 0 && bk_rights_max_growth(&rights) == UINT64_MAX,
	    "no limit");
	ok(parse("own") == 0 && bk_rights_max_growth(&rights) == 256 << 20,
	    "the default");
	ok(parse("own max-growth=8G read") == 0 &&
		bk_rights_max_growth(&rights) == UINT64_C(8) << 30,
	    "the given limit");
	ok(parse("max-growth=0") == -1 && parse("max-growth=1x") == -1 &&
		parse("max-growth=-1") == -1 && parse("max-growth=") == -1 &&
		parse("max-growth") == -1,
	    "it is a positive size");

	tap_case("hosts overlap if a log would belong to both");
	ok(bk_own_logs_overlap("a", "a.b") && bk_own_logs_overlap("a.b", "a") &&
		bk_own_logs_overlap("a.b", "a_b") &&
		bk_own_logs_overlap("a.b", "a_b.c"),
	    "these overlap");
	ok(!bk_own_logs_overlap("a.b", "a.c") &&
		!bk_own_logs_overlap("a", "ab") &&
		!bk_own_logs_overlap("a.b", "a.b.c"),
	    "these do not");
}

int
main(void)
{
	tap_case("an empty list grants all rights");
	is_int(parse(""), 0, "an empty list is valid");
	ok(may(BK_MAY_ADD, "") && may(BK_MAY_RELAY, ""),
	    "add and relay are allowed");

	tap_case("a right with a name applies only to that name");
	is_int(parse("add=orders read"), 0, "a right may have a name");
	ok(may(BK_MAY_ADD, "orders") && !may(BK_MAY_ADD, "orders2"),
	    "only that name is allowed");
	ok(!may(BK_MAY_ADD, ""), "an empty name is not allowed");
	ok(may(BK_MAY_READ, "orders2") && may(BK_MAY_READ, ""),
	    "a right without a name allows all names");
	ok(bk_rights_by_name(&rights, BK_MAY_ADD) &&
		!bk_rights_by_name(&rights, BK_MAY_READ) &&
		!bk_rights_by_name(&rights, BK_MAY_PUBLISH),
	    "only add is limited by name");

	tap_case("a right can have several patterns");
	is_int(parse("read=eu.* read=us.*"), 0, "a right may be repeated");
	ok(may(BK_MAY_READ, "eu.x") && may(BK_MAY_READ, "us.x") &&
		!may(BK_MAY_READ, "asia.x"),
	    "only matching names are allowed");

	tap_case("no pattern covers a name that is empty or contains a NUL");
	is_int(parse("read=* add=orders"), 0, "a pattern may match every name");
	ok(!may(BK_MAY_READ, ""), "the empty name is not allowed");
	ok(!bk_rights_allow(&rights, BK_MAY_ADD,
	       (struct bk_bytes){(const uint8_t *)"orders\0x", 8}),
	    "the text before a NUL does not count");

	test_own();

	tap_case("invalid rights are rejected");
	is_int(parse("monitor=x"), -1, "monitor takes no name");
	is_int(parse("relay=x"), -1, "relay takes no name");
	is_int(parse("write"), -1, "an unknown right is rejected");
	bk_rights_fini(&rights);
	return (tap_done());
}
