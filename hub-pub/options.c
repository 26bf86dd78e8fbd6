/* options.c - parses and checks the command line of hub-pub. */
#include "hub-pub/options.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "client/hub/hub_encrypt.h"
#include "client/hub/hub_unique.h"
#include "config/keys/keyring_file.h"
#include "config/opt/common.h"
#include "config/opt/opt.h"
#include "config/opt/value/timestamp.h"
#include "format/headers.h"
#include "format/topic_name.h"
#include "hub-pub/hint.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#define TOKENS "tisShR" /* letters allowed after % in the -o format */
#define LIST_TOKENS TOKENS "T"
#define LINE_TOKENS "tsh" /* letters allowed after % in the -i format */
/* Maximum length of an input line with -i. It is twice the maximum size of a
 * body and its headers, because the line may also hold a topic, and escaped or
 * encoded fields are longer than their values. */
#define LINE_MAX_BYTES (2 * (BK_HUB_BODY_MAX + BK_HUB_HEADER_MAX))
/* The same for -J. JSON escapes a byte with up to 6, and may list headers twice. */
#define JSON_MAX_BYTES (6 * BK_HUB_BODY_MAX + 10 * BK_HUB_HEADER_MAX)
#define WINDOW_MAX 16384
/* A shorter --wait is raised to this value, because even a healthy hub may need
 * this long to respond. */
#define WAIT_MIN (2 * BK_SECOND)

static struct {
	struct bk_ingest_opts feed;
	struct bk_opt_list headers, cancel;
	const char *line, *window, *keep, *wait, *hub, *keyring_file;
	const char *delay, *at, *unique;
	bool dry_run, probe, list, json, yes, lossy;
} given;

static struct bk_opt table[] = {
    {'m', "message", BK_OPT_TEXT, .value = &given.feed.message, .arg = "TEXT",
	.help = "publish TEXT instead of reading standard input"},
    {'0', "null", BK_OPT_FLAG, .value = &given.feed.framing.null,
	.help = "split the input at NUL bytes instead of newlines"},
    {'d', "delimiter", BK_OPT_TEXT, .value = &given.feed.framing.delim,
	.arg = "DELIM",
	.help = "split the input at DELIM: \\n"
		" \\t \\0 \\xNN"},
    {'r', "framed", BK_OPT_FLAG, .value = &given.feed.framing.framed,
	.help = "read messages that have a 4-byte length prefix"},
    {'w', "whole", BK_OPT_FLAG, .value = &given.feed.framing.whole,
	.help = "publish each FILE, or all input, as one message"},
    {0, "raw", BK_OPT_OPTTEXT, BK_OPT_BRIEF, &given.feed.framing.raw,
	.arg = "SIZE", .help = "publish binary input in chunks as it arrives"},
    {0, "multiline", BK_OPT_OPTTEXT, BK_OPT_BRIEF,
	&given.feed.framing.multiline, .arg = "REGEX",
	.help = "publish a stack trace with the line before it"},
    {'i', "input", BK_OPT_TEXT, .value = &given.line, .arg = "FORMAT",
	.help = "parse each line by FORMAT, such as '%t\\t%s'"},
    {'J', "json", BK_OPT_FLAG, BK_OPT_BRIEF, &given.json,
	.help = "read the JSON lines that hub-sub -J prints"},
    {'H', "header", BK_OPT_LIST, .value = &given.headers, .arg = "NAME=VALUE",
	.help = "add this header to every message"},
    {0, "delay", BK_OPT_TEXT, .value = &given.delay, .arg = "TIME",
	.help = "publish after TIME, such as 10m or 30d"},
    {0, "at", BK_OPT_TEXT, .value = &given.at, .arg = "WHEN",
	.help = "publish at WHEN, such as 'monday 09:00'"},
    {0, "unique", BK_OPT_TEXT, BK_OPT_BRIEF, &given.unique, .arg = "ID",
	.help = "store one message for ID within ten minutes"},
    BK_LOSSY_OPT(given.lossy),
    {0, "list", BK_OPT_FLAG, BK_OPT_BRIEF, &given.list,
	.help = "list the topic's delayed messages"},
    {0, "cancel", BK_OPT_LIST, BK_OPT_BRIEF, &given.cancel, .arg = "IDS",
	.help = "cancel delayed messages: 7,10-12 or all"},
    {'o', "format", BK_OPT_TEXT, .value = &given.feed.format, .arg = "FORMAT",
	.help = "print FORMAT for each stored message: %i %s\\n"},
    {'T', "tee", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.feed.tee,
	.help = "copy each message to standard output once stored"},
    {0, "unacked", BK_OPT_TEXT, .value = &given.feed.unacked, .arg = "FILE",
	.help = "save unacknowledged messages to FILE"},
    {0, "wait", BK_OPT_OPTTEXT, BK_OPT_ATTACHED_TIME, &given.wait,
	.arg = "TIME", .help = "wait through outages instead of failing"},
    {'n', "dry-run", BK_OPT_FLAG, .value = &given.dry_run,
	.help = "count messages and list hubs without publishing"},
    {0, "probe", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.probe,
	.help = "print the round-trip time of a test message in ms"},
    {0, "keep", BK_OPT_TEXT, .value = &given.keep, .arg = "RULE",
	.help = "set the topic's retention: 7d, 100M, 1000 or none"},
    {'y', "yes", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.yes,
	.help = "do not ask for confirmation"},
    {0, "split", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.feed.framing.split,
	.help = "split input that exceeds the message size limit"},
    {0, "skip-empty", BK_OPT_FLAG, BK_OPT_HIDDEN,
	&given.feed.framing.skip_empty,
	.help = "do not publish empty messages"},
    {0, "window", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN, &given.window,
	.arg = "N[,BYTES]",
	.help = "limit the unacknowledged messages and bytes"},
    BK_KEYRING_OPT(given.keyring_file, "encrypt messages with the key in FILE"),
    BK_HUBS_OPT(given.hub),
    BK_COMMON_OPTS_WITHOUT_TLS,
    BK_OPT_END,
};

static const char *const examples[] = {
    "hub-sub -s billing -c 0 orders refunds    # subscribe first",
    "echo '{\"id\":1}' | hub-pub -H host=web1 orders",
    "printf 'orders\\tone\\nrefunds\\ttwo\\n' | hub-pub -i '%t\\t%s'",
    NULL,
};

static const struct bk_program program = {
    .name = "hub-pub",
    .usage = "[OPTION]... TOPIC [FILE]...",
    .purpose = "Publish lines of input to a topic.",
    .examples = examples,
    .opts = table,
};

/*
 * Parse one retention rule of --keep. The unit selects the kind of limit: "10min"
 * is an age, "10M" a size and "10" a message count. If two rules set the same
 * limit, the smaller value applies.
 */
static void
parse_rule(const char *rule, struct bk_hub_retention *keep)
{
	const char *why, *ignored;
	int64_t n = 0, *limit = NULL;

	if (bk_parse_count(rule, &n, &why) == 0) {
		limit = &keep->count;
	} else if (rule[strspn(rule, "0123456789. ")] == '\0') {
		why = "has no unit";
	} else if (bk_parse_time(rule, &n, &why) == 0) {
		if ((why = bk_limit_ambiguity(rule, true)) == NULL)
			limit = &keep->age_ms;
		n /= BK_MS;
	} else if (bk_parse_size(rule, &n, &ignored) == 0) {
		limit = &keep->bytes;
	}
	if (limit == NULL || n < 1)
		bk_usage(
		    "option --keep: '%s' %s; give an age (7d), a size (100M), "
		    "a count (1000) or none",
		    rule, limit == NULL ? why : "is too small");
	if (*limit == 0 || n < *limit)
		*limit = n;
}

/* Return whether the first comma in a --keep value looks like part of a number,
 * as in "1,500" or "1,5G". A comma normally separates limits, so the leading
 * "1" would be read as "keep only one message". */
static bool
has_numeric_comma(const char *text)
{
	static const char digits[] = "0123456789";
	size_t before = strspn(text, digits), after;

	if (before == 0 || before > 3 || text[before] != ',')
		return (false);
	text += before + 1;
	after = strspn(text, digits);
	if (text[after] == '\0' || text[after] == ',')
		return (after > 0);
	return (*text == '0' ||
	    (before == 1 && (after == 1 || after == 2) &&
		text[after - 1] == '5'));
}

static void
parse_retention(const char *text, struct bk_hub_retention *keep)
{
	char copy[128], *at = copy;

	if (strcasecmp(text, "none") == 0)
		return;
	if (*text == '\0' || strlen(text) >= sizeof(copy))
		bk_usage("option --keep: '%s' is empty or too long", text);
	(void)strcpy(copy, text);
	while (at != NULL) {
		at += strspn(at, " ");
		if (has_numeric_comma(at))
			bk_usage("option --keep: '%s' is ambiguous because a "
				 "comma separates limits; write one number as "
				 "1.5G or 1500, or two limits as 5G,1",
			    text);
		parse_rule(strsep(&at, ","), keep);
	}
}

static void
parse_headers(struct bk_buf *map)
{
	for (size_t i = 0; i < given.headers.n; i++) {
		const char *text = given.headers.values[i];
		struct bk_bytes bytes = bk_text_bytes(text);

		if (bk_header_parse(bytes, map) == -1)
			bk_usage("option --header: '%s' is not in the form "
				 "NAME=VALUE",
			    text);
	}
	if (bk_buf_len(map) > BK_HUB_HEADER_MAX - 16)
		bk_usage("option --header: the headers exceed %d bytes in "
			 "total",
		    BK_HUB_HEADER_MAX - 16);
}

static void
parse_input_format(struct options *o)
{
	const char *why;

	o->json = given.json && o->task != TASK_LIST;
	if (o->json && (given.line != NULL || !options_read_input(o)))
		bk_usage("-J cannot be combined with %s",
		    given.line != NULL ? "-i" : task_option(o->task));
	if (given.line == NULL)
		return;
	o->line = bk_format_parse(given.line, LINE_TOKENS, &why);
	if (o->line == NULL || !bk_format_is_scannable(o->line, &why))
		bk_usage("option --input: %s", why);
}

/* Take the topic from the first operand, unless the -i format reads a topic
 * from each input line. With -J, the operand is optional. Return the
 * index of the next operand. */
static int
parse_topic(struct options *o, int first, int argc, char **argv)
{
	o->feed.target = "topics";
	if (o->line != NULL && bk_format_uses(o->line, 't') &&
	    options_read_input(o))
		return (first);
	if (first == argc && o->json)
		return (first);
	if (first == argc)
		bk_usage("missing TOPIC operand");
	o->topic = o->feed.target = bk_topic_argument(argv[first], true);
	return (first + 1);
}

static bool
manages_delayed(void)
{
	return (given.list || given.cancel.n > 0);
}

static void
parse_task(struct options *o)
{
	if (given.probe + given.dry_run + (given.keep != NULL) + given.list +
		(given.cancel.n > 0) >
	    1)
		bk_usage(
		    "--list, --cancel, --probe, --keep and -n cannot be combined");
	if (given.probe)
		o->task = TASK_PROBE;
	else if (given.dry_run)
		o->task = TASK_DRY_RUN;
	else if (given.keep != NULL) {
		o->task = TASK_KEEP;
		parse_retention(given.keep, &o->keep);
	} else if (given.list) {
		const struct bk_printer_opts print = {
		    .format = given.feed.format,
		    .json = given.json,
		};

		o->task = TASK_LIST;
		bk_printer_configure(&print, LIST_TOKENS, &o->printer);
		given.feed.format = NULL;
	} else if (given.cancel.n > 0) {
		o->task = TASK_CANCEL;
		bk_id_list_option("cancel", &given.cancel, &o->cancel);
	}
	/* The user may expect the headers to select messages. */
	if (manages_delayed() && given.headers.n > 0)
		bk_usage("%s cannot be combined with -H", task_option(o->task));
}

static struct bk_hub_due
parse_delay(const char *text)
{
	const char *why;
	int64_t ns;

	if (bk_parse_time(text, &ns, &why) == -1)
		bk_usage("option --delay: '%s' %s", text, why);
	return (
	    (struct bk_hub_due){BK_DUE_AFTER, ns / BK_MS + (ns % BK_MS != 0)});
}

/* A past time is no error, because a script's deadline may pass while it runs. */
static struct bk_hub_due
parse_date(const char *text)
{
	int64_t now_ms = bk_wall_ms(), ms;
	char date[BK_LOCAL_TIME];
	const char *why;

	if (bk_parse_upcoming(text, now_ms, &ms, &why) == -1)
		bk_usage("option --at: '%s' %s", text, why);
	if (ms > BK_HUB_DUE_MAX)
		bk_usage("option --at: '%s' is too far in the future", text);
	bk_local_time(ms, false, date);
	if (ms / 1000 < now_ms / 1000)
		bk_log(BK_LOG_WARNING,
		    "option --at: %s is in the past, so the messages are due at once",
		    date);
	else
		bk_log(BK_LOG_INFO, "the messages are due at %s", date);
	return ((struct bk_hub_due){BK_DUE_AT, MAX(ms, 0)});
}

static void
parse_due(struct options *o)
{
	if (given.delay == NULL && given.at == NULL)
		return;
	if (given.delay != NULL && given.at != NULL)
		bk_usage("options --delay and --at are mutually exclusive");
	if (!options_read_input(o))
		bk_usage("--delay and --at cannot be combined with %s",
		    task_option(o->task));
	o->due =
	    given.at != NULL ? parse_date(given.at) : parse_delay(given.delay);
}

static void
parse_unique(struct options *o)
{
	if (given.unique == NULL)
		return;
	if (*given.unique == '\0')
		bk_usage("option --unique: the id is empty");
	if (!options_read_input(o))
		bk_usage("--unique cannot be combined with %s",
		    task_option(o->task));
	o->unique_key = bk_hub_unique_key(given.unique);
}

static void
parse_hubs(struct bk_hubs_config *h)
{
	h->hub = given.hub;
	h->cluster = bk_common.cluster;
	h->auth_file = bk_common.auth_file;
	h->existing = manages_delayed() && given.wait == NULL;
	/* By default, wait for a hub to appear if the cluster lists none. Do
	 * not enable that wait with --wait, which sets its own time limit, or
	 * with --probe, a health check that must report a missing hub at
	 * once. */
	h->await_hub = !given.probe && given.wait == NULL;
	if (given.wait != NULL)
		h->wait = h->timeout = MAX(bk_opt_wait(given.wait), WAIT_MIN);
	if (given.window == NULL)
		return;
	bk_window_configure(given.window, &h->window_messages,
	    &h->window_bytes);
	/* Reduce a --window above WINDOW_MAX without a warning. The value may
	 * come from a configuration file that is also used by bk-add, which
	 * accepts larger values. */
	if (h->window_messages > WINDOW_MAX)
		h->window_messages = WINDOW_MAX;
}

static void
parse_input(struct options *o, const char *const *files, size_t nfiles)
{
	struct bk_ingest_spec *f = &o->feed;

	size_t max =
	    given.keyring_file != NULL ? BK_HUB_ENCRYPTED_MAX : BK_HUB_BODY_MAX;

	f->what = "messages stored";
	f->input.item = "message";
	f->input.files = files;
	f->input.nfiles = nfiles;
	bk_ingest_configure(&given.feed,
	    o->json             ? JSON_MAX_BYTES :
		o->line != NULL ? LINE_MAX_BYTES :
				  max,
	    TOKENS, f);
	f->input.skips_blank = o->json;
	f->keep = f->format != NULL;
	if (o->json && f->input.framing.multiline)
		bk_usage(
		    "-J reads one message from each line and cannot be combined with --multiline");
	if (options_parse_lines(o) && given.feed.framing.raw != NULL)
		bk_usage("%s parses lines and cannot be combined with --raw",
		    o->json ? "-J" : "-i");
	if (!options_read_input(o) && (nfiles > 0 || f->input.message != NULL))
		bk_usage("%s cannot be combined with input files or -m",
		    task_option(o->task));
}

void
options_parse(struct options *o, int argc, char **argv)
{
	int first = bk_opt_parse(&program, argc, argv), status;

	memset(o, 0, sizeof(*o));
	o->yes = given.yes;
	o->lossy = given.lossy;
	parse_task(o);
	parse_due(o);
	parse_unique(o);
	parse_input_format(o);
	parse_headers(&o->headers);
	first = parse_topic(o, first, argc, argv);
	parse_input(o, (const char *const *)(argv + first),
	    (size_t)(argc - first));
	parse_hubs(&o->hubs);
	bk_ingest_save_at_exit(o->task == TASK_PUBLISH ? &o->feed : NULL);
	o->keyring = bk_keyring_load(given.keyring_file);
	hint_operands(o);
	if ((status = bk_input_check(&o->feed.input)) != 0)
		exit(status);
	bk_ingest_save_at_exit(NULL);
}

void
options_fini(struct options *o)
{
	bk_format_free(o->feed.format);
	bk_framing_fini(&o->feed.input.framing);
	bk_format_free(o->line);
	bk_printer_fini(&o->printer);
	bk_id_list_fini(&o->cancel);
	bk_buf_fini(&o->headers);
}
