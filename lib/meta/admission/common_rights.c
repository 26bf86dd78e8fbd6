/* common_rights.c - narrows the rights of machines to those that two lists both give. */
#include "meta/admission/admitted.h"

#include "base/text/quantity.h"

#include <bsd/string.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define TEXT_SIZE (BK_ADMITTED_RIGHTS_MAX + 1)
/* The limits need no more, and must not be displaced by patterns. */
#define LIMITS_SIZE 128

/* Return whether each name that matches `inner` also matches `outer`. In doubt, return
 * false. A "*" in `outer` can stand for the wildcards of `inner`, but a "?" cannot. */
static bool
contains(const char *outer, const char *inner)
{
	if (strpbrk(inner, "*?[\\") == NULL)
		return (bk_name_matches(outer, inner));
	return (strcmp(outer, inner) == 0 ||
	    (strpbrk(outer, "?[\\") == NULL && strpbrk(inner, "[\\") == NULL &&
		fnmatch(outer, inner, 0) == 0));
}

/* A NULL pattern stands for all names. */
static bool
grants(const struct bk_rights *r, enum bk_right right, const char *pattern)
{
	const char *own;

	for (size_t i = 0;
	     pattern != NULL && (own = bk_rights_pattern(r, right, i)) != NULL;
	     i++)
		if (contains(own, pattern))
			return (true);
	return (bk_rights_allow(r, right, (struct bk_bytes){}));
}

/* Return whether `outer` allows all that `inner` does. */
static bool
includes(const struct bk_rights *outer, const struct bk_rights *inner)
{
	const char *pattern;

	for (enum bk_right right = 0; right < BK_NRIGHTS; right++) {
		if (grants(inner, right, NULL) && !grants(outer, right, NULL))
			return (false);
		for (size_t i = 0;
		     (pattern = bk_rights_pattern(inner, right, i)) != NULL;
		     i++)
			if (!grants(outer, right, pattern))
				return (false);
	}
	for (enum bk_key_limit i = 0; i < BK_NKEY_LIMITS; i++)
		if (bk_rights_limit(inner, i) > bk_rights_limit(outer, i))
			return (false);
	return (bk_rights_max_growth(inner) <= bk_rights_max_growth(outer));
}

static int
parse(struct bk_rights *r, const char *host, const char *text)
{
	char copy[TEXT_SIZE];
	const char *ignored;

	(void)strlcpy(copy, text, sizeof(copy));
	return (bk_rights_parse_for(r, host, copy, &ignored));
}

/* Append a right to `text`, unless that grants it already or has no room. The first
 * spelling that the parser reads back as this pattern is used. */
static void
append(char text[TEXT_SIZE], const char *host, enum bk_right right,
    const char *pattern)
{
	static const char *const quotes[] = {"", "\"", "'"};
	size_t len = strlen(text), room = TEXT_SIZE - LIMITS_SIZE - len;
	struct bk_rights r;
	bool is_done =
	    parse(&r, host, text) == -1 || grants(&r, right, pattern);

	for (size_t i = 0; !is_done && i < sizeof(quotes) / sizeof(*quotes);
	     i++) {
		int n = pattern == NULL ?
		    snprintf(text + len, room, " %s", bk_right_name(right)) :
		    snprintf(text + len, room, " %s=%s%s%s",
			bk_right_name(right), quotes[i], pattern, quotes[i]);
		size_t before = r.n;
		struct bk_rights next = {};

		is_done = (size_t)n < room && parse(&next, host, text) == 0 &&
		    next.n == before + 1 && grants(&next, right, pattern);
		bk_rights_fini(&next);
		if (!is_done)
			text[len] = '\0';
	}
	bk_rights_fini(&r);
}

static void
append_patterns(char text[TEXT_SIZE], const char *host, enum bk_right right,
    const struct bk_rights *from, const struct bk_rights *other)
{
	const char *pattern;

	for (size_t i = 0;
	     (pattern = bk_rights_pattern(from, right, i)) != NULL; i++)
		if (grants(other, right, pattern))
			append(text, host, right, pattern);
}

/* A limit that a list omits counts with its default. */
static void
append_limits(char text[TEXT_SIZE], const struct bk_rights *a,
    const struct bk_rights *b)
{
	uint64_t growth = MIN(bk_rights_max_growth(a), bk_rights_max_growth(b));
	char word[LIMITS_SIZE];

	for (enum bk_key_limit i = 0; i < BK_NKEY_LIMITS; i++) {
		uint32_t n = MIN(bk_rights_limit(a, i), bk_rights_limit(b, i));

		(void)snprintf(word, sizeof(word), " %s=%" PRIu32,
		    bk_key_limit_name(i), n);
		if (n == a->limits[i] || n == b->limits[i])
			(void)strlcat(text, word, TEXT_SIZE);
	}
	if (growth == a->max_growth || growth == b->max_growth) {
		bk_print_size(word, sizeof(word), (int64_t)growth);
		(void)strlcat(text, " max-growth=", TEXT_SIZE);
		(void)strlcat(text, word, TEXT_SIZE);
	}
}

static void
intersect(char text[TEXT_SIZE], const char *host, const struct bk_rights *a,
    const struct bk_rights *b)
{
	(void)strlcpy(text, "own", TEXT_SIZE);
	for (enum bk_right right = 0; right < BK_NRIGHTS; right++) {
		if (grants(a, right, NULL) && grants(b, right, NULL))
			append(text, host, right, NULL);
		append_patterns(text, host, right, a, b);
		append_patterns(text, host, right, b, a);
	}
	append_limits(text, a, b);
}

/* Rights that this release cannot parse count as `own`. */
static int
parse_known(struct bk_rights *r, const struct bk_admitted_key *k)
{
	/* A failure leaves the rights without a host. */
	(void)parse(r, k->name, k->rights);
	if (r->host != NULL)
		return (0);
	bk_rights_fini(r);
	return (errno == ENOMEM ? -1 : parse(r, k->name, "own"));
}

static enum bk_status
narrow_key(struct bk_admitted_key *k, const struct bk_admitted_key *other,
    bool *has_changed)
{
	struct bk_rights ours = {}, theirs = {};
	enum bk_status status = BK_ENOMEM;
	char text[TEXT_SIZE], *copy;

	errno = 0;
	if (parse_known(&ours, k) == 0 && parse_known(&theirs, other) == 0)
		status = BK_OK;
	if (status == BK_OK && !includes(&theirs, &ours)) {
		intersect(text, k->name, &ours, &theirs);
		if ((copy = strdup(text)) != NULL) {
			free(k->rights);
			k->rights = copy;
			*has_changed = true;
		} else {
			status = BK_ENOMEM;
		}
	}
	bk_rights_fini(&ours);
	bk_rights_fini(&theirs);
	return (status);
}

enum bk_status
bk_admitted_narrow(struct bk_admitted *l, const struct bk_admitted *other,
    bk_admitted_narrowed *narrowed, void *arg)
{
	enum bk_status status = BK_OK;

	for (size_t i = 0; status == BK_OK && i < l->nkeys; i++) {
		struct bk_admitted_key *k = &l->keys[i];
		const struct bk_admitted_key *theirs =
		    bk_admitted_newest(other, k->name);
		bool has_changed = false;

		if (theirs != NULL)
			status = narrow_key(k, theirs, &has_changed);
		if (has_changed && narrowed != NULL)
			narrowed(arg, k);
	}
	return (status);
}
