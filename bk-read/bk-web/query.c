/*
 * query.c - checks a request's options and logs against a table, and builds an argument vector.
 *
 * A request is {"options": [["find", "x"], ["merge"]], "logs": ["app"], "utc": true}. Each option
 * becomes one argument, so a value can never be taken for an option. The commands check the values.
 */
#include "bk-read/bk-web/query.h"

#include "base/xalloc.h"
#include "connect/operand.h"

#include <assert.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

struct command {
	const char *name;
	/* Each list ends with NULL. */
	const char *const *words, *const *flags, *const *valued;
};

#define LIST(...) ((const char *const[]){__VA_ARGS__, nullptr})

/* These are the options that the page uses. Add none that names a file, a bookie or a cluster, or
 * that changes anything. */
static const struct command commands[] = {
    {"read", LIST("bk-read", "-J"),
	LIST("fields", "follow-name", "ignore-case", "journal", "merge",
	    "print-period", "tally"),
	LIST("before", "count", "every", "find", "format", "from", "grep",
	    "match", "number", "since", "stats", "unless", "until", "where")},
    {"logs", LIST("bk-ledger", "logs", "-J"), LIST(nullptr), LIST("match")},
};

const struct command *
query_command(const char *name)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(*commands); i++)
		if (strcmp(name, commands[i].name) == 0)
			return (&commands[i]);
	return (nullptr);
}

static bool
is_listed(const char *name, const char *const *list)
{
	while (*list != nullptr && strcmp(*list, name) != 0)
		list++;
	return (*list != nullptr);
}

[[gnu::format(printf, 2, 3)]] static enum query_result
refuse(struct query *q, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	(void)vsnprintf(q->refusal, sizeof(q->refusal), format, ap);
	va_end(ap);
	return (QUERY_INVALID);
}

[[gnu::format(printf, 2, 3)]] static enum query_result
add_argument(struct query *q, const char *format, ...)
{
	va_list ap;
	char *argument;

	XARRAY_RESERVE(q->argv, q->capacity, q->argc + 2);
	va_start(ap, format);
	xcheck(vasprintf(&argument, format, ap) == -1);
	va_end(ap);
	q->argv[q->argc++] = argument;
	q->argv[q->argc] = nullptr;
	return (QUERY_OK);
}

/* The command finds the settings of the environment and the config files by itself. */
static enum query_result
add_setting(struct query *q, const struct bk_opt *o)
{
	bool is_setting =
	    (o->flags & BK_OPT_CONFIG) != 0 || strcmp(o->name, "config") == 0;

	if (!is_setting || o->origin != BK_FROM_LINE)
		return (QUERY_OK);
	if (o->kind == BK_OPT_SIZE)
		return (add_argument(q, "--%s=%" PRId64, o->name,
		    *(const int64_t *)o->value));
	assert(o->kind == BK_OPT_TEXT);
	return (add_argument(q, "--%s=%s", o->name,
	    *(const char *const *)o->value));
}

static enum query_result
add_option(struct query *q, const struct command *c, json_t *option)
{
	const char *name, *value = nullptr;

	if (json_unpack(option, "[s!]", &name) == -1 &&
	    json_unpack(option, "[ss!]", &name, &value) == -1)
		return (refuse(q,
		    "Each option must be an array of one or two strings."));
	if (value == nullptr && is_listed(name, c->flags))
		return (add_argument(q, "--%s", name));
	if (value != nullptr && is_listed(name, c->valued))
		return (add_argument(q, "--%s=%s", name, value));
	return (
	    refuse(q, "bk-web does not allow the option --%.64s %s a value.",
		name, value != nullptr ? "with" : "without"));
}

/* The commands use the same parser. A valid name does not begin with a hyphen. */
static enum query_result
add_log(struct query *q, const json_t *log)
{
	const char *name = json_string_value(log);
	struct bk_operand operand;

	if (name == nullptr)
		return (refuse(q, "Each log name must be a string."));
	if (!bk_operand_parse(name, &operand) || !operand.is_name)
		return (refuse(q, "'%.128s' is not a valid log name.", name));
	return (add_argument(q, "%s", name));
}

static enum query_result
add_arguments(struct query *q, const struct command *c,
    const struct bk_opt *own, const json_t *options, const json_t *logs)
{
	enum query_result r = QUERY_OK;

	for (size_t i = 0; r == QUERY_OK && c->words[i] != nullptr; i++)
		r = add_argument(q, "%s", c->words[i]);
	for (size_t i = 0; r == QUERY_OK && own[i].name != nullptr; i++)
		r = add_setting(q, &own[i]);
	for (size_t i = 0; r == QUERY_OK && i < json_array_size(options); i++)
		r = add_option(q, c, json_array_get(options, i));
	for (size_t i = 0; r == QUERY_OK && i < json_array_size(logs); i++)
		r = add_log(q, json_array_get(logs, i));
	return (r);
}

static bool
is_optional_array(const json_t *value)
{
	return (value == nullptr || json_is_array(value));
}

/* jansson refuses a NUL in a string, which would cut an argument short. */
enum query_result
query_parse(struct query *q, const struct command *c, const struct bk_opt *own,
    struct bk_bytes body)
{
	json_error_t error;
	json_t *options = nullptr, *logs = nullptr;
	json_auto_t *root =
	    json_loadb(body.len > 0 ? (const char *)body.data : "", body.len,
		JSON_REJECT_DUPLICATES, &error);
	int is_utc = false;

	*q = (struct query){};
	if (root == nullptr &&
	    json_error_code(&error) == json_error_null_character)
		return (refuse(q, "A search cannot contain a NUL character."));
	if (root == nullptr ||
	    json_unpack_ex(root, &error, 0, "{s?o s?o s?b !}", "options",
		&options, "logs", &logs, "utc", &is_utc) == -1)
		return (refuse(q, "The request is not a valid query: %s.",
		    error.text));
	if (!is_optional_array(options) || !is_optional_array(logs))
		return (refuse(q, "The options and the logs must be arrays."));
	q->is_utc = is_utc;
	return (add_arguments(q, c, own, options, logs));
}

void
query_fini(struct query *q)
{
	for (size_t i = 0; i < q->argc; i++)
		free(q->argv[i]);
	free(q->argv);
}
