/*
 * target.c - classifies the paths of the metadata store.
 *
 * A path with an id counts only if it is spelled as the programs spell it, so that each
 * ledger and chain has one path.
 */
#include "bk-bookied/bk-gate/rules/rules_impl.h"

#include "meta/ledger/mark_node.h"

#include <ctype.h>
#include <string.h>

/* The patterns apply to the part of a path after the root. In them, '#' stands for digits,
 * '@' for a number without leading zeros, '%' for hexadecimal digits, and '*' for the rest
 * of a component. */
static const struct {
	const char *pattern;
	enum target_kind kind;
} patterns[] = {
    {"-bk/names/*", TARGET_NAME},
    {"-bk/chains/@", TARGET_CHAIN},
    {"-bk/chains/@/p#", TARGET_PAGE},
    {"-bk/chains/@/holder", TARGET_LOCK},
    {"-bk/names", TARGET_NAMES},
    {"-bk/indexes/#", TARGET_INDEXES},
    {"-bk/indexes/#/*", TARGET_INDEX},
    {"-bk/waiting/#-%", TARGET_WAITER},
    {"-bk/shippers/%", TARGET_SHIPPER},
    {"-bk/shippers/%/running", TARGET_RUNNING},
    {"", TARGET_PUBLIC},
    {"/LAYOUT", TARGET_PUBLIC},
    {"/INSTANCEID", TARGET_PUBLIC},
    {"/available", TARGET_PUBLIC},
    {"/cookies", TARGET_PUBLIC},
    {"/idgen-long", TARGET_PUBLIC},
    {"/available/*", TARGET_PUBLIC},
    {"/cookies/*", TARGET_PUBLIC},
    {"/available/readonly/*", TARGET_PUBLIC},
    {"-bk/dedicated", TARGET_PUBLIC},
    {"-bk/loading", TARGET_PUBLIC},
    {"-bk/region", TARGET_PUBLIC},
    {"-bk/restored", TARGET_PUBLIC},
    {"-bk/restoring", TARGET_PUBLIC},
    {"-bk/forced", TARGET_PUBLIC},
    {"-bk/hubs", TARGET_PUBLIC},
    {"-bk/on-demand", TARGET_PUBLIC},
    {"-bk/orders", TARGET_PUBLIC},
    {"-bk/renamed", TARGET_PUBLIC},
    {"-bk/restricted", TARGET_PUBLIC},
    {"-bk/forced/*", TARGET_PUBLIC},
    {"-bk/hubs/*", TARGET_PUBLIC},
    {"-bk/on-demand/*", TARGET_PUBLIC},
    {"-bk/orders/*", TARGET_PUBLIC},
    {"-bk/renamed/*", TARGET_PUBLIC},
    {"-bk/running/*", TARGET_PUBLIC},
    {"-bk/orders/*/read-only", TARGET_PUBLIC},
    {"-bk/orders/*/retire", TARGET_PUBLIC},
    {"-bk/replication-off", TARGET_PUBLIC},
    {"/underreplication/disable", TARGET_PUBLIC},
    {"/underreplication/lostBookieRecoveryDelay", TARGET_PUBLIC},
    {"-bk", TARGET_DIRECTORY},
    {"-bk/chains", TARGET_CHAINS},
    {"-bk/shippers", TARGET_DIRECTORY},
    {"-bk/waiting", TARGET_DIRECTORY},
    {"/idgen", TARGET_DIRECTORY},
    {"/underreplication", TARGET_DIRECTORY},
};

/* Return how many characters of `text` one character of a pattern matches. */
static size_t
match_length(char wanted, const char *text)
{
	switch (wanted) {
	case '@':
		return (*text == '0' ? 1 : strspn(text, "0123456789"));
	case '#':
		return (strspn(text, "0123456789"));
	case '%':
		return (strspn(text, "0123456789abcdef"));
	case '*':
		return (strcspn(text, "/"));
	default:
		return (*text == wanted);
	}
}

/* The extended patterns of fnmatch() recurse for each digit, and overflow a fiber's stack. */
static bool
matches(const char *pattern, const char *text)
{
	for (size_t n; *pattern != '\0'; pattern++, text += n)
		if ((n = match_length(*pattern, text)) == 0)
			return (false);
	return (*text == '\0');
}

static bool
consists_of(const char *text, const char *characters)
{
	return (text[strspn(text, characters)] == '\0');
}

static bool
has_prefix(const char *text, const char *prefix)
{
	return (strncmp(text, prefix, strlen(prefix)) == 0);
}

/* Return the number that the digits of `text` form, up to the first of the
 * characters `ends` that follows a digit. Return -1 if there is none. */
static int64_t
join_digits(const char *text, const char *ends)
{
	char digits[BK_PATH_MAX + 1];
	size_t n = 0;

	for (; *text != '\0' && (n == 0 || strchr(ends, *text) == NULL); text++)
		if (isdigit((unsigned char)*text))
			digits[n++] = *text;
	digits[n] = '\0';
	return (bk_digits_value(digits));
}

static struct target
find_id_node(const struct bk_tree *tree, const char *path, const char *rest)
{
	int64_t range =
	    has_prefix(rest, "/idgen-long/") ? join_digits(rest, "/") : 0;
	struct target t = {TARGET_UNLISTED, range, NULL};
	char expected[BK_PATH_MAX + 1];

	bk_idgen_path(tree, range, "", expected);
	if (range < 0 || range > INT32_MAX || !has_prefix(path, expected))
		return (t);
	rest = path + strlen(expected);
	if (*rest == '\0' && range > 0)
		t.kind = TARGET_ID_RANGE;
	else if (has_prefix(rest, "/ID-") && strchr(rest + 1, '/') == NULL)
		t.kind =
		    strcmp(rest, "/ID-") == 0 ? TARGET_ID_PREFIX : TARGET_ID;
	return (t);
}

static struct target
find_ledger_node(const struct bk_tree *tree, const char *path, const char *rest)
{
	static const char marks[] = "/underreplication/ledgers";
	bool is_mark = has_prefix(rest, marks);
	int64_t id = join_digits(is_mark ? strrchr(rest, '/') : rest, "");
	char expected[BK_PATH_MAX + 1] = "";

	if (is_mark ? consists_of(rest + strlen(marks), "/0123456789abcdef") :
		      *rest == '/' && consists_of(rest, "/0123456789"))
		return ((struct target){TARGET_DIRECTORY, -1, NULL});
	if (id >= 0 && is_mark)
		bk_mark_path(tree, id, BK_MARK_LEVELS + 1, expected);
	else
		(void)bk_ledger_path(tree, id, expected);
	if (strcmp(path, expected) != 0)
		return (find_id_node(tree, path, rest));
	return (
	    (struct target){is_mark ? TARGET_MARK : TARGET_LEDGER, id, NULL});
}

struct target
rules_target(const struct bk_tree *tree, const char *path)
{
	struct target t = {TARGET_UNLISTED, -1, NULL};
	const char *rest;

	if (!has_prefix(path, tree->root)) {
		/* This node assigns bookies to racks. */
		if (strcmp(path, "/bookies") == 0)
			t.kind = TARGET_PUBLIC;
		return (t);
	}
	rest = path + strlen(tree->root);
	for (size_t i = 0; i < sizeof(patterns) / sizeof(*patterns); i++) {
		if (!matches(patterns[i].pattern, rest))
			continue;
		t.kind = patterns[i].kind;
		t.id = join_digits(rest, "/-");
		if (has_prefix(rest, "-bk/") &&
		    (t.name = strchr(rest + strlen("-bk/"), '/')) != NULL)
			t.name++;
		return (t);
	}
	return (find_ledger_node(tree, path, rest));
}

bool
rules_is_chain_part(enum target_kind kind)
{
	return (kind >= TARGET_CHAIN && kind <= TARGET_WAITER);
}

struct bk_meta_op
rules_operation_of(const struct bk_meta_call *call)
{
	struct bk_meta_op op = {BK_OP_SET, call->path, call->data,
	    call->version, call->node};

	if (bk_meta_call_reads(call))
		op.kind = BK_OP_CHECK;
	else if (call->kind == BK_META_CALL_CREATE)
		op.kind = BK_OP_CREATE;
	else if (call->kind == BK_META_CALL_REMOVE)
		op.kind = BK_OP_DELETE;
	return (op);
}
