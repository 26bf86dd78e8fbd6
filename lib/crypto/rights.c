/* rights.c - parses the rights of a peer and checks requests against them. */
#include "crypto/rights.h"

#include "base/array.h"
#include "base/text/quantity.h"
#include "base/text/text.h"
#include "crypto/hashed_name.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Maximum length of a topic name. The limit for named logs is lower. */
#define NAME_MAX_BYTES 1000
#define HOST_CHARACTERS \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"
/* The size of a host's name with a hyphen, a hash and a dot. */
#define PREFIX_SIZE (BK_HOST_MAX + BK_NAME_HASH_DIGITS + 3)
#define DEFAULT_MAX_GROWTH (UINT64_C(256) << 20)

struct bk_grant {
	enum bk_right right;
	/* Shell pattern for topic or log names; NULL matches any name. */
	char *pattern;
	bool is_own; /* The grant covers only the peer's own logs. */
};

static const char *const right_names[BK_NRIGHTS] = {
    [BK_MAY_ADD] = "add",
    [BK_MAY_READ] = "read",
    [BK_MAY_PUBLISH] = "publish",
    [BK_MAY_SUBSCRIBE] = "subscribe",
    [BK_MAY_MANAGE] = "admin",
    [BK_MAY_ADMIN] = "admin",
    [BK_MAY_RELAY] = "relay",
    [BK_MAY_MONITOR] = "monitor",
};

static const struct {
	const char *name;
	uint32_t standard;
} key_limits[BK_NKEY_LIMITS] = {
    [BK_MAX_SESSIONS] = {"max-sessions", 1000},
    [BK_MAX_LOGS] = {"max-logs", 100000},
    [BK_MAX_WATCHES] = {"max-watches", 100000},
};

const char *
bk_right_name(enum bk_right right)
{
	return (right_names[right]);
}

bool
bk_right_takes_name(enum bk_right right)
{
	return (right < BK_MAY_ADMIN);
}

const char *
bk_key_limit_name(enum bk_key_limit limit)
{
	return (key_limits[limit].name);
}

static enum bk_right
find_right(const char *word)
{
	enum bk_right right = BK_MAY_ADD;

	while (
	    right < BK_NRIGHTS && !bk_text_same_name(word, right_names[right]))
		right++;
	return (right);
}

/* Return the name pattern at the start of *rest. Advance *rest past the pattern
 * and an optional comma. */
static char *
parse_pattern(char **rest, const char **mistake)
{
	const char *start = *rest;
	char separator, *pattern = bk_text_word(rest, "", &separator);
	size_t len = pattern != NULL ? strlen(pattern) : 0;

	if (pattern == start && len > 0 && pattern[len - 1] == ',')
		pattern[len - 1] = '\0';
	else if (**rest == ',')
		++*rest;
	if (pattern == start && strchr(start, ',') != NULL)
		*mistake = "the comma is taken as part of the pattern; write "
			   "each right separately, as in 'read=a read=b', or "
			   "quote the pattern";
	return (pattern);
}

static int
add_grant(struct bk_rights *r, struct bk_grant grant, const char *pattern)
{
	if (BK_ARRAY_GROW(r->all, r->n) == -1)
		return (-1);
	if (pattern != NULL && (grant.pattern = strdup(pattern)) == NULL)
		return (-1);
	r->all[r->n++] = grant;
	return (0);
}

static int
add_own(struct bk_rights *r, const char *host)
{
	if (r->host == NULL && (r->host = strdup(host)) == NULL)
		return (-1);
	if (add_grant(r, (struct bk_grant){BK_MAY_ADD, NULL, true}, NULL) == -1)
		return (-1);
	return (add_grant(r, (struct bk_grant){BK_MAY_READ, NULL, true}, NULL));
}

static const char repeated_limit[] =
    "a limit is given twice; keep only one value";

static int
parse_limit(uint32_t *limit, char **rest, const char **mistake)
{
	char separator, *digits = bk_text_word(rest, ",", &separator);
	size_t len = digits != NULL ? strspn(digits, "0123456789") : 0;

	if (*limit != 0)
		*mistake = repeated_limit;
	if (len > 0 && len <= 9 && digits[len] == '\0' &&
	    (*limit = (uint32_t)strtoul(digits, NULL, 10)) > 0)
		return (0);
	errno = EINVAL;
	return (-1);
}

static int
parse_max_growth(struct bk_rights *r, char **rest, const char **mistake)
{
	char separator, *size = bk_text_word(rest, ",", &separator);
	const char *ignored;
	int64_t bytes;

	if (size == NULL || bk_parse_size(size, &bytes, &ignored) == -1 ||
	    bytes == 0) {
		errno = EINVAL;
		return (-1);
	}
	if (r->max_growth != 0)
		*mistake = repeated_limit;
	r->max_growth = (uint64_t)bytes;
	return (0);
}

static int
parse_right(struct bk_rights *r, const char *host, char **rest,
    const char **mistake)
{
	struct bk_grant grant = {BK_NRIGHTS, NULL, false};
	const char *equals = strchr(*rest, '='), *pattern = NULL, *word;
	char separator;

	if ((word = bk_text_word(rest, "=,", &separator)) != NULL)
		grant.right = find_right(word);
	if (word != NULL && separator != '=' &&
	    bk_text_same_name(word, "own") && host != NULL &&
	    bk_host_name_valid(host))
		return (add_own(r, host));
	if (word != NULL && separator == '=') {
		for (size_t i = 0; i < BK_NKEY_LIMITS; i++)
			if (bk_text_same_name(word, key_limits[i].name))
				return (
				    parse_limit(&r->limits[i], rest, mistake));
		if (bk_text_same_name(word, "max-growth"))
			return (parse_max_growth(r, rest, mistake));
		/* A blank directly after "=" ends the pattern. For example,
		 * "add= read" is the right "add" with an empty pattern,
		 * followed by the right "read". */
		if (equals == word + strlen(word) && *rest > equals + 1)
			pattern = "";
		else if ((pattern = parse_pattern(rest, mistake)) == NULL)
			grant.right = BK_NRIGHTS;
	}
	if (grant.right == BK_MAY_MANAGE && pattern == NULL)
		grant.right = BK_MAY_ADMIN;
	if (grant.right == BK_NRIGHTS ||
	    (pattern != NULL && !bk_right_takes_name(grant.right))) {
		errno = EINVAL;
		return (-1);
	}
	if (pattern != NULL && *pattern == '\0')
		*mistake = "a right with an empty pattern grants nothing; "
			   "write the pattern directly after '='";
	return (add_grant(r, grant, pattern));
}

int
bk_rights_parse(struct bk_rights *r, char *text, const char **mistake)
{
	return (bk_rights_parse_for(r, NULL, text, mistake));
}

int
bk_rights_parse_for(struct bk_rights *r, const char *host, char *text,
    const char **mistake)
{
	*r = (struct bk_rights){0};
	while (text[bk_text_blanks(text)] != '\0')
		if (parse_right(r, host, &text, mistake) == -1) {
			bk_rights_fini(r);
			return (-1);
		}
	return (0);
}

void
bk_rights_fini(struct bk_rights *r)
{
	int saved = errno;

	for (size_t i = 0; i < r->n; i++)
		free(r->all[i].pattern);
	free(r->all);
	free(r->host);
	*r = (struct bk_rights){0};
	errno = saved;
}

bool
bk_name_matches(const char *pattern, const char *name)
{
	return (strcmp(pattern, name) == 0 || fnmatch(pattern, name, 0) == 0);
}

bool
bk_host_name_valid(const char *host)
{
	size_t len = strspn(host, HOST_CHARACTERS);

	return (len > 0 && len <= BK_HOST_MAX && host[len] == '\0' &&
	    *host != '-' && *host != '.');
}

/* Write the text that follows "WORD." in the names of a host's logs for single
 * files. %h adds a hash to a host name with an underscore, so such a host has a
 * second prefix, which `hashed` selects. */
static void
own_prefix(const char *host, bool hashed, char prefix[PREFIX_SIZE])
{
	if (hashed && strchr(host, '_') != NULL)
		bk_hashed_name(host, PREFIX_SIZE - 2, prefix);
	else
		(void)snprintf(prefix, PREFIX_SIZE - 1, "%s", host);
	for (; *prefix != '\0'; prefix++)
		if (*prefix == '.')
			*prefix = '_';
	memcpy(prefix, ".", 2);
}

/* Return whether the log WORD.`rest` is an own log of `host`. */
static bool
owns(const char *host, const char *rest)
{
	char prefix[PREFIX_SIZE];

	for (int hashed = 0; hashed <= 1; hashed++) {
		own_prefix(host, hashed, prefix);
		if (strncmp(rest, prefix, strlen(prefix)) == 0)
			return (true);
	}
	return (strcmp(rest, host) == 0);
}

bool
bk_own_logs_overlap(const char *host, const char *other)
{
	char prefix[PREFIX_SIZE];

	for (int hashed = 0; hashed <= 1; hashed++) {
		own_prefix(other, hashed, prefix);
		if (owns(host, prefix))
			return (true);
	}
	return (owns(host, other) || owns(other, host));
}

/* Return whether grant g applies to this topic or log name. A name that is
 * empty, too long or contains a NUL matches no pattern. */
static bool
covers(const struct bk_rights *r, const struct bk_grant *g,
    struct bk_bytes name)
{
	char text[NAME_MAX_BYTES + 1], *rest = text;

	if (g->pattern == NULL && !g->is_own)
		return (true);
	if (name.len == 0 || name.len > NAME_MAX_BYTES ||
	    memchr(name.data, '\0', name.len) != NULL)
		return (false);
	memcpy(text, name.data, name.len);
	text[name.len] = '\0';
	if (!g->is_own)
		return (bk_name_matches(g->pattern, text));
	return (
	    *strsep(&rest, ".") != '\0' && rest != NULL && owns(r->host, rest));
}

bool
bk_rights_allow(const struct bk_rights *r, enum bk_right right,
    struct bk_bytes name)
{
	for (size_t i = 0; i < r->n; i++)
		if (r->all[i].right == right && covers(r, &r->all[i], name))
			return (true);
	if (right == BK_MAY_MONITOR || right == BK_MAY_MANAGE)
		return (bk_rights_allow(r, BK_MAY_ADMIN, name));
	return (r->n == 0);
}

bool
bk_rights_append_only(const struct bk_rights *r)
{
	return (r->host != NULL &&
	    !bk_rights_allow(r, BK_MAY_ADMIN, (struct bk_bytes){0}));
}

uint32_t
bk_rights_limit(const struct bk_rights *r, enum bk_key_limit limit)
{
	if (r->limits[limit] != 0)
		return (r->limits[limit]);
	return (r->host != NULL ? key_limits[limit].standard : UINT32_MAX);
}

uint64_t
bk_rights_max_growth(const struct bk_rights *r)
{
	if (r->max_growth != 0)
		return (r->max_growth);
	return (r->host != NULL ? DEFAULT_MAX_GROWTH : UINT64_MAX);
}

bool
bk_rights_include(const struct bk_rights *r, const struct bk_rights *other)
{
	for (size_t i = 0; i < other->n; i++) {
		const struct bk_grant *g = &other->all[i];

		if (g->is_own && r->host != NULL &&
		    strcmp(r->host, other->host) == 0)
			continue;
		if (!bk_rights_allow(r, g->right,
			bk_text_bytes(g->pattern != NULL ? g->pattern : "")))
			return (false);
	}
	return (other->n > 0 || r->n == 0);
}

bool
bk_rights_equal(const struct bk_rights *r, const struct bk_rights *other)
{
	for (size_t i = 0; i < r->n && i < other->n; i++) {
		const struct bk_grant *a = &r->all[i], *b = &other->all[i];

		if (a->right != b->right || a->is_own != b->is_own ||
		    (a->pattern == NULL) != (b->pattern == NULL) ||
		    (a->pattern != NULL && strcmp(a->pattern, b->pattern) != 0))
			return (false);
	}
	return (r->n == other->n);
}

bool
bk_rights_by_name(const struct bk_rights *r, enum bk_right right)
{
	for (size_t i = 0; i < r->n; i++)
		if (r->all[i].right == right &&
		    (r->all[i].pattern != NULL || r->all[i].is_own))
			return (true);
	return (false);
}

const char *
bk_rights_pattern(const struct bk_rights *r, enum bk_right right, size_t index)
{
	for (size_t i = 0; i < r->n; i++)
		if (r->all[i].right == right && r->all[i].pattern != NULL &&
		    index-- == 0)
			return (r->all[i].pattern);
	return (NULL);
}
