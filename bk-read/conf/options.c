/* options.c - parses and validates the command line of bk-read. */
#include "bk-read/conf/options.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-read/conf/find_from.h"
#include "config/keys/keyring_file.h"
#include "config/keys/password.h"
#include "config/opt/common.h"
#include "config/opt/opt.h"
#include "config/opt/value/timestamp.h"
#include "connect/operand.h"
#include "connect/runtime.h"
#include "format/topic_name.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#define TOKENS "sSRlencbT{"

static struct {
	struct bk_printer_opts print;
	const char *range, *number, *cursor, *bookie, *wait, *password_file,
	    *keyring_file, *since, *until, *from;
	bool raw, follow, follow_name, verify, recover, unconfirmed, merge;
	bool ignore_case, any, journal, fields, print_period;
	struct bk_opt_list match, exclude, find, find_from, grep, omit, where,
	    unless, before;
	bool tally;
	struct bk_opt_list stats;
	int64_t count, context, length, every;
} given = {.count = -1, .context = -1, .length = -1, .every = -1};

static struct bk_opt table[] = {
    {'f', "follow", BK_OPT_FLAG, .value = &given.follow,
	.help = "wait for new entries until the writer finishes"},
    {'F', "follow-name", BK_OPT_FLAG, .value = &given.follow_name,
	.help = "like -f, but also wait for later writers"},
    {'n', "number", BK_OPT_TEXT, .value = &given.number, .arg = "[+]N",
	.help = "print the last N entries; +N skips the first N"},
    {'c', "count", BK_OPT_INT, BK_OPT_BRIEF, &given.count, .arg = "N",
	.help = "stop after N entries", .min = 0, .max = INT64_MAX},
    {0, "range", BK_OPT_TEXT, BK_OPT_BRIEF, &given.range, .arg = "FROM:TO",
	.help = "print entries FROM to TO, counted from 0"},
    {0, "from", BK_OPT_TEXT, BK_OPT_BRIEF, &given.from, .arg = "LEDGER:ENTRY",
	.help = "start at this position, as printed by -o %l:%e"},
    {0, "before", BK_OPT_LIST, BK_OPT_BRIEF, &given.before,
	.arg = "LEDGER:ENTRY",
	.help = "end that ledger's log before this position"},
    {0, "since", BK_OPT_TEXT, .value = &given.since, .arg = "WHEN",
	.help = "start at WHEN: 10m, today, 03:00, 2026-12-24"},
    {0, "until", BK_OPT_TEXT, BK_OPT_BRIEF, &given.until, .arg = "WHEN",
	.help = "stop before WHEN, even with -f or -F"},
    {0, "for", BK_OPT_TIME, BK_OPT_BRIEF, &given.length, .arg = "TIME",
	.help = "stop TIME after --since"},
    {0, "print-period", BK_OPT_FLAG, BK_OPT_BRIEF, &given.print_period,
	.help = "print the period as absolute times, and exit"},
    {0, "find", BK_OPT_LIST, .value = &given.find, .arg = "TEXT",
	.help = "print the entries that have TEXT as whole words"},
    {0, "find-from", BK_OPT_LIST, BK_OPT_BRIEF, &given.find_from, .arg = "FILE",
	.help = "print the entries that have any line of FILE"},
    {0, "any", BK_OPT_FLAG, BK_OPT_BRIEF, &given.any,
	.help = "require only one of the --find texts"},
    {0, "grep", BK_OPT_LIST, .value = &given.grep, .arg = "REGEX",
	.help = "print the entries that match REGEX (PCRE2)"},
    {0, "where", BK_OPT_LIST, .value = &given.where, .arg = "TEST",
	.help = "select by a field: 'status>=500', level=error"},
    {0, "unless", BK_OPT_LIST, BK_OPT_BRIEF, &given.unless, .arg = "TEST",
	.help = "leave out the entries whose field passes TEST"},
    {0, "context", BK_OPT_INT, BK_OPT_BRIEF, &given.context, .arg = "N",
	.help = "also print N entries before and after each match", .min = 0,
	.max = INT32_MAX},
    {0, "omit", BK_OPT_LIST, BK_OPT_BRIEF, &given.omit, .arg = "REGEX",
	.help = "leave out the entries that match REGEX"},
    {'i', "ignore-case", BK_OPT_FLAG, BK_OPT_BRIEF, &given.ignore_case,
	.help = "ignore the case of letters in TEXT and REGEX"},
    {0, "match", BK_OPT_LIST, .value = &given.match, .arg = "PATTERN",
	.help = "read the logs whose names match, such as 'app.*'"},
    {0, "exclude", BK_OPT_LIST, BK_OPT_BRIEF, &given.exclude, .arg = "PATTERN",
	.help = "leave these logs out of --match"},
    {0, "merge", BK_OPT_FLAG, BK_OPT_BRIEF, &given.merge,
	.help = "print the entries of all logs in time order"},
    {0, "tally", BK_OPT_FLAG, .value = &given.tally,
	.help = "count entries, in all, by -o or by --every TIME"},
    {0, "stats", BK_OPT_LIST, BK_OPT_BRIEF, &given.stats, .arg = "KEY",
	.help = "like --tally, with the sum and percentiles of KEY"},
    {0, "every", BK_OPT_TIME, BK_OPT_BRIEF, &given.every, .arg = "TIME",
	.help = "with --tally or --stats, use intervals of TIME"},
    {'o', "format", BK_OPT_TEXT, .value = &given.print.format, .arg = "FORMAT",
	.help = "print FORMAT for each entry: %l:%e %T{iso} %s\\n"},
    {'J', "json", BK_OPT_FLAG, .value = &given.print.json,
	.help = "print one JSON object per entry"},
    {0, "fields", BK_OPT_FLAG, BK_OPT_BRIEF, &given.fields,
	.help = "with -J, add the fields of each entry"},
    {0, "journal", BK_OPT_FLAG, BK_OPT_BRIEF, &given.journal,
	.help = "print a stored systemd journal as journalctl does"},
    {'0', "null", BK_OPT_FLAG, BK_OPT_BRIEF, &given.print.framing.null,
	.help = "end entries with NUL instead of newline"},
    {'d', "delimiter", BK_OPT_TEXT, BK_OPT_HIDDEN, &given.print.framing.delim,
	.arg = "DELIM", .help = "end entries with DELIM: \\n \\t \\0 \\xNN"},
    {'r', "framed", BK_OPT_FLAG, BK_OPT_BRIEF, &given.print.framing.framed,
	.help = "prefix each entry with its 4-byte length"},
    {0, "raw", BK_OPT_FLAG, BK_OPT_BRIEF, &given.raw,
	.help = "print the payloads without separators"},
    {0, "cursor", BK_OPT_TEXT, .value = &given.cursor, .arg = "FILE",
	.help = "resume at the position in FILE, and update it"},
    {0, "wait", BK_OPT_OPTTEXT, BK_OPT_BRIEF, &given.wait, .arg = "TIME",
	.help = "wait for the log; with -f or -F, through outages"},
    {0, "verify", BK_OPT_FLAG, BK_OPT_BRIEF, &given.verify,
	.help = "compare all replicas; exit 1 if they differ"},
    {0, "bookie", BK_OPT_TEXT, BK_OPT_HIDDEN, &given.bookie, .arg = "BOOKIE",
	.help = "read from this bookie only"},
    {0, "unconfirmed", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.unconfirmed,
	.help = "also read entries that are not yet confirmed"},
    {0, "recover", BK_OPT_FLAG, BK_OPT_BRIEF, &given.recover,
	.help = "fence and close the last ledger before reading"},
    {0, "password-file", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
	&given.password_file, .arg = "FILE",
	.help = "read the ledger password from FILE",
	.env = "BK_PASSWORD_FILE"},
    BK_KEYRING_OPT(given.keyring_file, "decrypt entries with the keys in FILE"),
    BK_COMMON_OPTS,
    BK_OPT_END,
};

static const char *const examples[] = {
    "echo 'ERROR disk full' | bk-add app",
    "bk-read -F -n 10 --find ERROR app",
    NULL,
};

static const struct bk_program program = {
    .name = "bk-read",
    .usage = "[OPTION]... NAME|LEDGER...",
    .purpose = "Write the entries of named logs or ledgers to standard output.",
    .examples = examples,
    .opts = table,
};

#define PAIR_SIZE 64

/* Copies the part of `pair` before its colon to `first`, and returns the part
 * after the colon. Returns NULL if there is no colon or the text is too long. */
static const char *
split_pair(const char *pair, char first[PAIR_SIZE])
{
	char *colon;

	if (strlen(pair) >= PAIR_SIZE ||
	    (colon = strchr(strcpy(first, pair), ':')) == NULL)
		return (NULL);
	*colon = '\0';
	return (colon + 1);
}

/* Parses --range FROM:TO. Either bound may be omitted. */
static void
parse_range(struct options *o)
{
	char text[PAIR_SIZE];
	const char *to;

	o->from = 0;
	o->to = INT64_MAX;
	if (given.range == NULL)
		return;
	if ((to = split_pair(given.range, text)) == NULL)
		bk_usage("range '%s' is not FROM:TO", given.range);
	if ((text[0] != '\0' &&
		bk_parse_int(text, 0, INT64_MAX, &o->from) != 0) ||
	    (*to != '\0' && bk_parse_int(to, 0, INT64_MAX, &o->to) != 0))
		bk_usage(
		    "range '%s' is not FROM:TO; each bound must be a whole number, 0 or more",
		    given.range);
	if (o->from > o->to)
		bk_usage("range '%s' is empty: FROM is greater than TO",
		    given.range);
}

static struct bk_entry_position
parse_position(const char *option, const char *text)
{
	struct bk_entry_position at;
	char ledger[PAIR_SIZE];
	const char *entry;

	if ((entry = split_pair(text, ledger)) == NULL ||
	    bk_parse_int(ledger, 0, INT64_MAX, &at.ledger_id) != 0 ||
	    bk_parse_int(entry, 0, INT64_MAX, &at.entry_id) != 0)
		bk_opt_invalid(option, text,
		    "is not LEDGER:ENTRY, such as 7:0");
	return (at);
}

static int
compare_ends(const void *left, const void *right)
{
	struct bk_entry_position a = ((const struct log_end *)left)->at;
	struct bk_entry_position b = ((const struct log_end *)right)->at;

	if (a.ledger_id != b.ledger_id)
		return (a.ledger_id < b.ledger_id ? -1 : 1);
	return ((a.entry_id > b.entry_id) - (a.entry_id < b.entry_id));
}

static void
parse_before(struct options *o)
{
	size_t n = given.before.n;

	if (n == 0)
		return;
	if (o->follow || given.cursor != NULL || o->recover)
		bk_usage(
		    "--before cannot be used with -f, -F, --cursor or --recover");
	o->ends = xcalloc(n, sizeof(*o->ends));
	for (size_t i = 0; i < n; i++)
		o->ends[i].at =
		    parse_position("before", given.before.values[i]);
	qsort(o->ends, n, sizeof(*o->ends), compare_ends);
	o->nends = 1;
	for (size_t i = 1; i < n; i++)
		if (o->ends[i].at.ledger_id !=
		    o->ends[o->nends - 1].at.ledger_id)
			o->ends[o->nends++] = o->ends[i];
}

static void
parse_from(struct options *o)
{
	if (given.from == NULL)
		return;
	o->position = parse_position("from", given.from);
	if (given.range != NULL || given.number != NULL)
		bk_usage("use only one of --from, -n and --range");
	if (o->several)
		bk_usage("--from applies to one log or ledger; for several, "
			 "use --cursor");
	o->has_position = true;
}

bool
options_parse_source(const char *source, int64_t *ledger_id)
{
	struct bk_operand t;

	if (strpbrk(source, "*?[") != NULL)
		bk_usage(
		    "'%s' is not a valid ledger id or log name; to read the logs that match a pattern, use --match",
		    source);
	t = bk_operand_require(source);
	if (!t.is_name)
		*ledger_id = t.ledger_id;
	return (!t.is_name);
}

/* Applies --for. */
static void
parse_length(struct options *o)
{
	if (given.length < 0)
		return;
	if (given.since == NULL)
		bk_usage("--for needs --since, where the period begins");
	if (given.until != NULL)
		bk_usage("use only one of --for and --until");
	o->until = o->since + given.length / BK_MS;
}

static void
parse_window(struct options *o)
{
	int64_t now_ms = bk_wall_ms();
	const char *why;

	o->by_time = given.since != NULL || given.until != NULL;
	o->since = INT64_MIN;
	o->until = INT64_MAX;
	if (given.since != NULL &&
	    bk_parse_timestamp(given.since, now_ms, &o->since, &why) != 0)
		bk_opt_invalid("since", given.since, why);
	if (given.until != NULL &&
	    bk_parse_until(given.until, given.since, now_ms, &o->until, &why) !=
		0)
		bk_opt_invalid("until", given.until, why);
	parse_length(o);
	o->began = now_ms;
	o->since_is_time_of_day =
	    given.since != NULL && bk_timestamp_is_time_of_day(given.since);
	if (o->since > o->until)
		bk_usage("--since '%s' is later than --until '%s'", given.since,
		    given.until);
}

/* Returns whether payloads go as plain text to a terminal that may show colours. */
static bool
may_colour(const struct options *o)
{
	const char *refusal = getenv("NO_COLOR"), *term = getenv("TERM");
	const struct bk_printer_opts *p = &given.print;

	return ((refusal == NULL || *refusal == '\0') &&
	    (term == NULL || strcmp(term, "dumb") != 0) && !p->json &&
	    !p->framing.framed && !given.raw && !o->tally &&
	    (p->format == NULL || strstr(p->format, "%s{") == NULL) &&
	    isatty(STDOUT_FILENO));
}

static bool
has_framing(void)
{
	const struct bk_framing_opts *f = &given.print.framing;

	return (given.raw || f->null || f->delim != NULL || f->framed);
}

static void
add_key(struct bk_opt_list *keys, const char *key)
{
	XARRAY_GROW(keys->values, keys->n);
	keys->values[keys->n++] = key;
}

static void
parse_stats(struct options *o)
{
	if (given.stats.n == 0)
		return;
	if (given.tally)
		bk_usage("use only one of --tally and --stats");
	if (given.stats.n > 1)
		bk_usage("--stats summarizes one key, so give it only once");
	o->stats = given.stats.values[0];
	if (*o->stats == '\0')
		bk_usage("option --stats: the key is empty");
}

static void
list_output_keys(struct options *o)
{
	const struct bk_format *format = o->printer.format;

	for (size_t i = 0; format != NULL && bk_format_key(format, i) != NULL;
	     i++)
		add_key(&o->output_keys, bk_format_key(format, i));
	if (o->stats != NULL)
		add_key(&o->output_keys, o->stats);
}

static void
parse_output(struct options *o)
{
	const struct bk_printer_opts *p = &given.print;
	bool has_other_format = p->format != NULL || has_framing();

	o->journal = given.journal;
	parse_stats(o);
	o->tally = given.tally || o->stats != NULL;
	o->lists_fields = given.fields;
	if (given.fields && (!p->json || o->tally))
		bk_usage(
		    "--fields needs -J, and cannot be used with --tally or --stats");
	if (o->tally) {
		if (has_framing())
			bk_usage(
			    "%s prints rows, so it cannot be used with -0, -d, -r or --raw; use -J",
			    options_tally_name(o));
		/* -J applies to the rows, and -o to the entries that they count. */
		o->tally_json = p->json;
		given.print.json = false;
	} else if (o->journal && has_other_format)
		bk_usage(
		    "--journal sets the output format, so it cannot be used with -0, -d, -r, --raw or -o");
	if (given.raw)
		given.print.framing.raw = "";
	bk_printer_configure(p, TOKENS, &o->printer);
	list_output_keys(o);
}

static void
check_text(const char *text)
{
	if (*text == '\0')
		bk_usage(
		    "option --find: the text is empty; to match every entry, use --grep ''");
	if (strchr(text, '\n') != NULL)
		bk_usage(
		    "option --find: the text contains a newline; use --grep");
}

/* Returns the keys of --where, --unless, -o and --stats. The caller frees the array. */
static struct bk_opt_list
list_keys(const struct options *o)
{
	struct bk_opt_list keys = {0};
	size_t n = 0;
	const char *const *tested =
	    o->where != NULL ? where_keys(o->where, &n) : NULL;

	for (size_t i = 0; i < n; i++)
		add_key(&keys, tested[i]);
	for (size_t i = 0; i < given.unless.n; i++)
		add_key(&keys, unless_key(o->unless, i));
	for (size_t i = 0; i < o->output_keys.n; i++)
		add_key(&keys, o->output_keys.values[i]);
	return (keys);
}

/* Parses --where and --unless, and makes them the matcher's further test. */
static void
parse_conditions(struct options *o, struct matcher_spec *spec)
{
	if (given.where.n > 0) {
		spec->further = &where_ops;
		spec->further_state = o->where =
		    where_new("where", given.where, &o->field_options);
		if (o->where == NULL)
			exit(bk_runtime_fail(BK_ENOMEM, "%s", "search"));
	}
	if (given.unless.n > 0) {
		spec->further = &unless_ops;
		spec->further_state = o->unless =
		    unless_new(given.unless, &o->field_options, o->where);
		if (o->unless == NULL)
			exit(bk_runtime_fail(BK_ENOMEM, "%s", "search"));
	}
}

static void
parse_search(struct options *o)
{
	size_t nfinds = given.find.n + given.find_from.n;
	size_t nexclusions = given.omit.n + given.unless.n;
	struct matcher_spec spec = {given.find, given.grep, given.omit,
	    .has_list = given.find_from.n > 0, .any = given.any,
	    .ignore_case = given.ignore_case, .journal = given.journal};

	o->field_options = (struct field_options){given.grep, given.ignore_case,
	    given.journal};
	if (nfinds == 0)
		bk_opt_warn_ignored((const char *[]){"any", NULL},
		    "without --find");
	if (nfinds + given.grep.n + given.where.n + nexclusions == 0) {
		bk_opt_warn_ignored((const char *[]){"ignore-case", NULL},
		    "without --find, --grep or --where");
	} else if (!given.verify) {
		for (size_t i = 0; i < given.find.n; i++)
			check_text(given.find.values[i]);
		parse_conditions(o, &spec);
		spec.keys = list_keys(o);
		spec.list = find_from_read(given.find_from);
		o->matcher = matcher_new(&spec);
		free(spec.keys.values);
		if (o->matcher == NULL)
			exit(bk_runtime_fail(BK_ENOMEM, "%s", "search"));
		o->colours = may_colour(o);
		if (bk_common.verbose == 1 && nexclusions == 0 &&
		    isatty(STDERR_FILENO))
			bk_log(BK_LOG_WARNING,
			    "-v means --verbose; to leave out the entries that match, use --omit REGEX");
	}
}

static void
parse_number(struct options *o)
{
	const char *n = given.number;
	int64_t *skip = o->by_time || o->matcher != NULL ? &o->skip : &o->from;

	o->last = -1;
	if (n == NULL)
		return;
	if (given.range != NULL)
		bk_usage("use only one of -n and --range");
	if (bk_parse_int(n[0] == '+' ? n + 1 : n, 0, INT64_MAX,
		n[0] == '+' ? skip : &o->last) != 0)
		bk_usage("option --number: '%s' is not N or +N", n);
}

static void
read_password(struct options *o)
{
	enum bk_status status = bk_password_read(given.password_file,
	    &o->password, &o->has_password);

	if (status != BK_OK)
		exit(bk_status_exit(status));
}

[[noreturn]] static void
refuse_cursor(const char *path, const char *why)
{
	bk_log(BK_LOG_ERROR, "cursor %s: %s", path, why);
	exit(EX_IOERR);
}

/* Returns the path that an update of the cursor replaces, or NULL for the null device.
 * Exits if the update would replace any other special file. */
static const char *
resolve_cursor(const char *path)
{
	static char target[PATH_MAX];
	struct stat st, null;

	if (*path == '\0')
		refuse_cursor(path, strerror(ENOENT));
	if (lstat(path, &st) == -1 || S_ISREG(st.st_mode) ||
	    stat(path, &st) == -1)
		return (path);
	if (S_ISCHR(st.st_mode) && stat("/dev/null", &null) == 0 &&
	    st.st_rdev == null.st_rdev)
		return (NULL);
	if (!S_ISREG(st.st_mode))
		refuse_cursor(path, "not a regular file");
	if (realpath(path, target) == NULL)
		refuse_cursor(path, strerror(errno));
	return (target);
}

/* Removes duplicate operands. The cursor file holds one position per log or
 * ledger, so two readers of the same one would overwrite each other's
 * position. */
static void
drop_repeated_sources(struct options *o)
{
	int n = 0;

	for (int i = 0; i < o->nsources; i++) {
		int first = 0;

		while (
		    first < n && strcmp(o->sources[first], o->sources[i]) != 0)
			first++;
		if (first == n)
			o->sources[n++] = o->sources[i];
	}
	o->nsources = n;
}

static void
check_patterns(const char *option, struct bk_opt_list patterns)
{
	for (size_t i = 0; i < patterns.n; i++) {
		if (patterns.values[i][0] == '\0')
			bk_usage("option --%s: the pattern is empty", option);
		bk_pattern_warn_syntax(option, patterns.values[i]);
	}
}

/* Handles the options that concern several logs. */
static void
parse_several(struct options *o)
{
	o->merge = given.merge;
	o->patterns = given.match.values;
	o->npatterns = given.match.n;
	o->excluded = given.exclude;
	if (given.exclude.n > 0 && given.match.n == 0)
		bk_usage(
		    "--exclude needs --match; to leave out entries, use --omit");
	check_patterns("match", given.match);
	check_patterns("exclude", given.exclude);
	if (o->follow || o->merge)
		drop_repeated_sources(o);
	o->several = o->nsources > 1 || o->npatterns > 0;
	o->discovers = o->follow_name && o->npatterns > 0;
	o->target = o->nsources > 0 ? o->sources[0] : o->patterns[0];
	if (o->follow && o->several && given.raw)
		bk_usage("--raw would mix the bytes of several logs; follow "
			 "one log, or use -r or -o");
	if (o->merge && (given.raw || o->verify))
		bk_usage("--merge cannot be used with --raw or --verify");
	if (o->recover && o->npatterns > 0)
		bk_usage("--recover stops the writer of each log, so it cannot "
			 "be used with --match; name the logs");
}

static void
parse_context(struct options *o)
{
	bool is_for_programs = given.print.json || has_framing();

	o->marks_matches = given.context >= 0 && o->matcher != NULL;
	if (given.context <= 0)
		return;
	o->context = given.context;
	o->separates = !is_for_programs && isatty(STDOUT_FILENO);
	if (given.find.n + given.find_from.n + given.grep.n + given.where.n ==
	    0)
		bk_usage("--context needs --find, --grep or --where");
	if (o->cursor != NULL || o->verify)
		bk_usage("--context cannot be used with --cursor or --verify");
	if (o->count >= 0 && o->several && (o->follow || o->merge))
		bk_usage(
		    "--context cannot be used with --count when several logs are merged or followed");
}

static void
parse_tally(struct options *o)
{
	if (!o->tally && given.every >= 0)
		bk_usage("--every needs --tally or --stats");
	if (!o->tally)
		return;
	if (o->follow)
		bk_usage(
		    "%s prints its result at the end, so it cannot be used with -f or -F; to count new entries, run it repeatedly with --cursor",
		    options_tally_name(o));
	if (o->verify || o->context > 0)
		bk_usage("%s cannot be used with --context or --verify",
		    options_tally_name(o));
	if (given.every < 0)
		return;
	if (given.every == 0 || given.every % BK_MS != 0)
		bk_usage(
		    "option --every: the time must be a whole number of milliseconds, at least 1ms");
	o->every = given.every / BK_MS;
}

void
options_parse(struct options *o, int argc, char **argv)
{
	int64_t ledger_id;
	int first = bk_opt_parse(&program, argc, argv);

	memset(o, 0, sizeof(*o));
	if (given.print_period) {
		o->prints_period = true;
		o->printer.json = given.print.json;
		parse_window(o);
		return;
	}
	if (first == argc && given.match.n == 0)
		bk_usage("missing ledger id or log name");
	o->sources = argv + first;
	o->nsources = argc - first;
	for (int i = 0; i < o->nsources; i++)
		(void)options_parse_source(o->sources[i], &ledger_id);
	parse_output(o);
	parse_range(o);
	parse_window(o);
	parse_search(o);
	parse_number(o);
	o->wait = given.wait != NULL;
	o->wait_for = bk_opt_wait(given.wait);
	read_password(o);
	o->keyring = bk_keyring_load(given.keyring_file);
	o->follow = given.follow || given.follow_name;
	o->follow_name = given.follow_name;
	o->verify = given.verify;
	o->recover = given.recover;
	o->unconfirmed = given.unconfirmed;
	o->bookie = given.bookie;
	if (given.cursor != NULL && !o->verify)
		o->cursor = resolve_cursor(given.cursor);
	o->count = given.count;
	parse_several(o);
	parse_from(o);
	parse_before(o);
	parse_context(o);
	parse_tally(o);
	if (o->verify)
		bk_opt_warn_ignored((const char *[]){"cursor", "count", "find",
					"find-from", "any", "grep", "omit",
					"where", "unless", "bookie", "format",
					"json", "null", "delimiter", "framed",
					"raw", "journal", "fields", NULL},
		    "with --verify");
	if (o->follow && o->verify)
		bk_usage("--verify cannot be used with -f or -F");
}
