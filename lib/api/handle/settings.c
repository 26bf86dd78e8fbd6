/* settings.c - parses the settings of connections and handles. */
#include "api/handle/consumer.h"

#include "base/os/clock.h"
#include "base/text/text.h"
#include "config/keys/keyring_file.h"
#include "config/keys/password.h"
#include "config/opt/config.h"
#include "config/opt/value/timestamp.h"

#include <errno.h>

/* The settings that are given as text. NULL means that the value is inherited. */
struct texts {
	const char *digest, *password_file, *keyring_file, *seek, *since;
};

/* clang-format off */
#define HANDLE_OPTS(s, t) \
	{0, "ensemble", BK_OPT_INT, BK_OPT_CONFIG, .value = &(s)->ensemble}, \
	{0, "write-quorum", BK_OPT_INT, BK_OPT_CONFIG, \
	    .value = &(s)->write_quorum}, \
	{0, "ack-quorum", BK_OPT_INT, BK_OPT_CONFIG, \
	    .value = &(s)->ack_quorum}, \
	{0, "roll-size", BK_OPT_SIZE, BK_OPT_CONFIG, \
	    .value = &(s)->roll_size}, \
	{0, "roll-time", BK_OPT_TIME, BK_OPT_CONFIG, \
	    .value = &(s)->roll_time}, \
	{0, "window", BK_OPT_INT, .value = &(s)->window, .min = 1, \
	    .max = BK_API_WINDOW_MAX}, \
	{0, "digest", BK_OPT_TEXT, BK_OPT_CONFIG, .value = &(t).digest}, \
	BK_LOSSY_OPT((s)->is_lossy), \
	BK_PASSWORD_OPT((t).password_file), \
	BK_KEYRING_OPT((t).keyring_file, NULL)
/* clang-format on */

/* The tables of the options that a function accepts. Any of them may be NULL. */
#define TABLES 3

/* A line such as "priority urgent bulk" would otherwise name a single topic. */
static int
set_value(struct bk_opt *o, const struct bk_config_line *line, const char **why)
{
	if (o->kind == BK_OPT_LIST && line->value != NULL &&
	    strpbrk(line->value, " \t,") != NULL &&
	    strcmp(line->literal + strspn(line->literal, "=: \t"),
		line->value) == 0) {
		*why =
		    "give one value per line, and quote a value that has a blank or a comma";
		return (-1);
	}
	return (bk_config_set(o, line, BK_FROM_LINE, why));
}

static int
set_option(void *arg, const struct bk_config_line *line, const char **why)
{
	struct bk_opt **tables = arg;

	for (size_t i = 0; i < TABLES; i++)
		for (struct bk_opt *o = tables[i]; o != NULL && o->name != NULL;
		     o++)
			if (bk_text_same_name(o->name, line->name))
				return (set_value(o, line, why));
	*why = "this function has no such setting; see libbk(3)";
	return (-1);
}

static int
parse(struct bk_api_call *call, struct bk_opt *tables[TABLES])
{
	char why[BK_API_TEXT];

	if (call->settings == NULL ||
	    bk_config_text(call->settings, strlen(call->settings), "settings",
		set_option, tables, why, sizeof(why)) == 0)
		return (BK_OK);
	return (bk_api_fail(call->why, BK_INVALID, "%s", why));
}

static int
load_password(struct bk_api_call *call, const char *path,
    struct bk_api_settings *s)
{
	char failed[512];
	enum bk_status status = bk_password_load(path, &s->password_file,
	    &s->password, &s->has_password, failed);

	if (status == BK_OK)
		return (BK_OK);
	return (
	    bk_api_fail(call->why, BK_INVALID, "password file %s: %s", failed,
		status == BK_ESYS ? strerror(errno) : bk_status_text(status)));
}

static bool
exceeds(int64_t size, int64_t limit)
{
	return (limit != 0 && size > limit);
}

/* Check the values, and read the files that the settings name. */
static int
load(struct bk_api_call *call, const struct texts *t, struct bk_api_settings *s)
{
	int result = BK_OK;

	if (exceeds(s->write_quorum, s->ensemble) ||
	    exceeds(s->ack_quorum, s->ensemble) ||
	    exceeds(s->ack_quorum, s->write_quorum))
		return (bk_api_fail(call->why, BK_INVALID,
		    "the settings must satisfy ensemble >= write-quorum >= ack-quorum"));
	if (t->digest != NULL && bk_digest_parse(t->digest, &s->digest) == -1)
		return (bk_api_fail(call->why, BK_INVALID,
		    "digest: '%s' is not crc32c, crc32, hmac or dummy",
		    t->digest));
	if (t->password_file != NULL || s == &call->c->settings)
		result = load_password(call, t->password_file, s);
	if (result != BK_OK || t->keyring_file == NULL)
		return (result);
	s->owns_keyring = true;
	result =
	    bk_api_exit_result(bk_keyring_open(t->keyring_file, &s->keyring));
	return (bk_api_report_logged(call,
	    result == BK_NOT_FOUND ? BK_INVALID : result));
}

int
bk_api_configure(struct bk_api_call *call)
{
	struct bk_connection *c = call->c;
	struct texts t = {0};
	struct bk_opt table[] = {
	    HANDLE_OPTS(&c->settings, t),
	    {0, "timeout", BK_OPT_TIME, .value = &c->timeout, .min = BK_MS,
		.max = 86400 * BK_SECOND},
	    BK_HUBS_OPT(c->hub),
	    BK_BOOKIE_OPTS(c->common),
	    BK_CLUSTER_OPTS(c->common),
	    BK_OPT_END,
	};
	struct bk_opt *tables[TABLES] = {table};
	int result = parse(call, tables);

	if (result != BK_OK)
		return (result);
	if (bk_opt_fill(&(struct bk_program){.opts = table}) == -1)
		return (bk_api_report_logged(call, BK_INVALID));
	if (bk_hubs_put_command(table, &c->hub_command) == -1)
		return (bk_api_fail(call->why, BK_SYSTEM, "out of memory"));
	c->settings.digest = BK_DIGEST_CRC32C;
	return (load(call, &t, &c->settings));
}

int
bk_api_parse_since(const struct bk_api_call *call, const char *text,
    int64_t *since_ms)
{
	const char *why;

	if (bk_parse_timestamp(text, call->started_ms, since_ms, &why) == 0)
		return (BK_OK);
	return (
	    bk_api_fail(call->why, BK_INVALID, "since: '%s' %s", text, why));
}

static int
start_at_time(struct bk_api_call *call, const char *text,
    struct bk_api_start *start)
{
	int64_t since;

	if (bk_api_parse_since(call, text, &since) != BK_OK)
		return (BK_INVALID);
	if (since > bk_wall_ms())
		return (bk_api_fail(call->why, BK_INVALID,
		    "since: '%s' is in the future", text));
	*start = (struct bk_api_start){.seek = BK_SEEK_TIME,
	    .seek_to = since > 0 ? (uint64_t)since : 0};
	return (BK_OK);
}

static int
parse_start(struct bk_api_call *call, const struct texts *t,
    struct bk_api_start *start)
{
	*start = (struct bk_api_start){.seek = BK_SEEK_NONE};
	if (t->seek != NULL && t->since != NULL)
		return (bk_api_fail(call->why, BK_INVALID,
		    "the settings seek and since cannot be combined"));
	if (t->since != NULL)
		return (start_at_time(call, t->since, start));
	if (t->seek == NULL || strcmp(t->seek, "end") == 0)
		return (BK_OK);
	if (strcmp(t->seek, "start") != 0)
		return (bk_api_fail(call->why, BK_INVALID,
		    "seek: '%s' is not start or end", t->seek));
	start->seek = BK_SEEK_START;
	return (BK_OK);
}

int
bk_api_settings_load(struct bk_api_call *call, struct bk_api_settings *s,
    const struct bk_api_extra_settings *extra)
{
	static const struct bk_api_extra_settings none;
	const struct bk_api_extra_settings *e = extra != NULL ? extra : &none;
	struct texts t = {0};
	struct bk_opt table[] = {HANDLE_OPTS(s, t), BK_OPT_END};
	struct bk_opt starts[] = {
	    {0, "seek", BK_OPT_TEXT, .value = &t.seek},
	    {0, "since", BK_OPT_TEXT, .value = &t.since},
	    BK_OPT_END,
	};
	struct bk_opt *tables[TABLES] = {e->options, table,
	    e->start != NULL ? starts : NULL};
	/* This profile holds the texts only until their files are read. */
	struct bk_profile scratch = {.common = &call->c->common};
	int result;

	bk_api_settings_fini(s);
	*s = call->c->settings;
	s->password_file = (struct bk_buf){0};
	s->owns_keyring = false;
	bk_profile_use(&scratch);
	if ((result = parse(call, tables)) == BK_OK)
		result = load(call, &t, s);
	if (result == BK_OK && e->start != NULL)
		result = parse_start(call, &t, e->start);
	if (result == BK_OK && e->check != NULL)
		result = e->check(call);
	bk_profile_use(&call->c->profile);
	bk_profile_fini(&scratch);
	return (result);
}

void
bk_api_settings_fini(struct bk_api_settings *s)
{
	bk_text_unload(&s->password_file);
	if (s->owns_keyring)
		bk_keyring_close(s->keyring);
}
