/* rights.c - words behind a peer's key: what they allow, and which are none. */
#include "crypto/rights.h"
#include "t/lib/tap.h"

#include <stdlib.h>

static struct bk_rights rights;

static int
parse(const char *words)
{
	char *text = strdup(words);
	int r;

	if (text == NULL)
		abort();
	bk_rights_fini(&rights);
	r = bk_rights_parse(&rights, text);
	free(text);
	return (r);
}

static bool
may(enum bk_right right, const char *name)
{
	return (bk_rights_allow(&rights, right, bk_text_bytes(name)));
}

int
main(void)
{
	is_int(parse(""), 0, "there need not be any");
	ok(may(BK_MAY_ADD, "") && may(BK_MAY_RELAY, ""), "that is everything");
	is_int(parse("add=orders read"), 0, "a word may have a name");
	ok(may(BK_MAY_ADD, "orders") && !may(BK_MAY_ADD, "orders2"),
	    "then it is for that name");
	ok(!may(BK_MAY_ADD, ""), "and not for what has none");
	ok(may(BK_MAY_READ, "orders2") && may(BK_MAY_READ, ""),
	    "without one it is for all");
	ok(bk_rights_by_name(&rights, BK_MAY_ADD) &&
		!bk_rights_by_name(&rights, BK_MAY_READ) &&
		!bk_rights_by_name(&rights, BK_MAY_PUBLISH),
	    "it is told which need a name");
	is_int(parse("read=eu.* read=us.*"), 0, "there may be several");
	ok(may(BK_MAY_READ, "eu.x") && may(BK_MAY_READ, "us.x") &&
		!may(BK_MAY_READ, "asia.x"),
	    "and patterns");
	is_int(parse("admin=x"), -1, "administration is not by name");
	is_int(parse("relay=x"), -1, "nor is what hubs say");
	is_int(parse("write"), -1, "other words are none");
	bk_rights_fini(&rights);
	return (tap_done());
}
