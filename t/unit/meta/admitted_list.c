/* admitted_list.c - tests what a list of admitted keys refuses to read or to merge. */
#include "t/lib/fixtures/admitted_text.h"
#include "t/lib/tap.h"

#define COUNT(array) (sizeof(array) / sizeof(*(array)))

static void
test_invalid(void)
{
	static const char *const texts[] = {"key web\n", "key web* #1 own\n",
	    "key web #1! own\n", "key web AAAA own\n", "key web #1\n",
	    "other web #1 own\n", "key\n", "key web #1 own"};
	struct bk_admitted l;

	tap_case("a list with an invalid line is refused as a whole");
	for (size_t i = 0; i < COUNT(texts); i++)
		is_int(bk_admitted_decode(bk_text_bytes(
					      admitted_text(texts[i])),
			   &l),
		    BK_EBADMETA, "%s", texts[i]);
}

static void
check_list(struct bk_admitted *l, const char *wanted)
{
	struct bk_buf text = {0};
	const char *expanded = admitted_text(wanted);

	(void)bk_admitted_encode(l, &text);
	ok(bk_bytes_equal(bk_buf_content(&text), bk_text_bytes(expanded)),
	    "the list is '%.*s' instead of '%s'", (int)bk_buf_len(&text),
	    bk_buf_head(&text), wanted);
	bk_buf_fini(&text);
	bk_admitted_fini(l);
}

static void
test_merge(void)
{
	static const char *const cases[][3] = {
	    {"key web #1 own\n", "key db #2 own\nkey db #3 own\n",
		"key web #1 own\nkey db #2 own\nkey db #3 own\n"},
	    {"revoked db #2\n", "key db #2 own\n", "revoked db #2\n"},
	    {"key db #2 own\n", "revoked db #2\n", "revoked db #2\n"},
	    {"revoked db #2\nkey db #2 own\n", "", "revoked db #2\n"},
	    {"key web #1 own\n", "key db #1 own\n", "key web #1 own\n"},
	    {"key web #1 own\n", "key web #2 own\n", "key web #1 own\n"},
	    {"key web #1 own\n", "key web.eu #2 own\n", "key web #1 own\n"},
	    {"key web.eu #1 own\n", "key web #2 own\n", "key web.eu #1 own\n"},
	    {"key a.b #1 own\n", "key a_b #2 own\n", "key a.b #1 own\n"},
	};

	tap_case("a merge admits no revoked key, and no rival for any log");
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct bk_admitted l = admitted_list(cases[i][0]);
		struct bk_admitted saved = admitted_list(cases[i][1]);

		is_int(bk_admitted_merge(&l, &saved), BK_OK, "merge %zu", i);
		check_list(&l, cases[i][2]);
		bk_admitted_fini(&saved);
	}
}

static void
test_revocation(void)
{
	static const char all[] =
	    "key web #1 own\nkey db #2 own\nkey web #3 own\n";
	struct bk_admitted l = admitted_list(all);

	tap_case("a revocation covers the keys of one machine");
	ok(bk_admitted_overlap(&l, "web") == NULL, "it does not rival itself");
	(void)bk_admitted_revoke(&l, "web", admitted_key(4));
	check_list(&l, all);
	l = admitted_list(all);
	(void)bk_admitted_revoke(&l, "web", admitted_key(3));
	check_list(&l, "revoked web #1\nkey db #2 own\nkey web #3 own\n");
	l = admitted_list(all);
	(void)bk_admitted_revoke(&l, "web", NULL);
	check_list(&l, "revoked web #1\nrevoked web #3\nkey db #2 own\n");
}

int
main(void)
{
	test_invalid();
	test_merge();
	test_revocation();
	return (tap_done());
}
