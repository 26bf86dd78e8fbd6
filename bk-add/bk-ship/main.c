/* main.c - the entry point and the command line of bk-ship. */
#include "bk-add/bk-ship/content/preview.h"
#include "bk-add/bk-ship/files/ship.h"
#include "bk-add/bk-ship/operands.h"
#include "bk-add/writer/command/parse.h"
#include "bk-add/writer/fs/fs.h"
#include "format/time/time_zones.h"

#include <stdlib.h>
#include <sysexits.h>

static struct bk_opt_list excluded, rotated;
static const char *log_name;
static bool is_plain, is_preview;

static struct bk_opt table[] = {
    FOLLOW_OPT,
    {0, "exclude", BK_OPT_LIST, .value = &excluded, .arg = "GLOB",
	.help = "leave out these files; repeatable"},
    {0, "plain", BK_OPT_FLAG, .value = &is_plain,
	.help = "ignore the times and stack traces in the lines"},
    DRY_RUN_OPT("count the bytes to store; store nothing"),
    RECORD_OPTS,
    RULE_OPTS,
    {0, "preview", BK_OPT_FLAG, BK_OPT_BRIEF, &is_preview,
	.help = "take no NAME; print each FILE as it would be stored"},
    CONTAINER_OPT(BK_OPT_BRIEF),
    {0, "rotated", BK_OPT_LIST, BK_OPT_BRIEF, &rotated, .arg = "GLOB",
	.help = "also look for rotated files in this directory or glob"},
    {0, "log", BK_OPT_TEXT, BK_OPT_HIDDEN, &log_name, .arg = "NAME",
	.help = "use NAME instead of the first operand, unless empty"},
    METRICS_OPT,
    DELIMITER_OPTS(BK_OPT_HIDDEN),
    LINGER_OPT,
    WAIT_OPT(BK_OPT_BRIEF),
    READY_FD_OPT,
    BK_OPT_END,
};

static const char *const examples[] = {
    "bk-ship app /var/log/app.log",
    "bk-ship 'app.%h.%f' '/var/log/app/*.log'",
    "bk-ship -F 'app.%h.%f' '/var/log/app/*.log'",
    NULL,
};

static const struct bk_program program = {
    .name = "bk-ship",
    .usage = "[OPTION]... NAME FILE...",
    .purpose =
	"Store each line of log files once, with its time and its stack trace.",
    .examples = examples,
    .opts = table,
};

static struct ship_options input;
static struct operands operands;

static void
check_patterns(const char *option, const struct bk_opt_list *list)
{
	for (size_t i = 0; i < list->n; i++) {
		if (*list->values[i] == '\0')
			bk_usage("%s needs a pattern", option);
		operands_check_pattern(option, list->values[i]);
	}
}

static void
set_input(struct options *o)
{
	check_patterns("--exclude", &excluded);
	check_patterns("--rotated", &rotated);
	if (rotated.n > 1)
		bk_usage(
		    "--rotated can be given only once; use a wider pattern, or run one bk-ship for each");
	input = (struct ship_options){.excluded = excluded.values,
	    .nexcluded = excluded.n,
	    .cwd = excluded.n > 0 ? fs_resolve(".") : NULL,
	    .rotated = rotated.n > 0 ? rotated.values[0] : NULL,
	    .record_start = given.feed.framing.multiline};
	o->ship = &input;
	o->is_source_path = true;
}

/* A unit cannot omit an option whose variable is empty, so "--name=" selects the default. */
static void
forget_if_empty(const char **value)
{
	if (*value != NULL && *value != bk_opt_no_value && **value == '\0')
		*value = NULL;
}

/* Turn on the times and records, unless an option decides about them. A delimiter already
 * says where an entry ends. */
static struct bk_framing_spec
imply_framing(struct bk_framing_opts *framing)
{
	struct bk_framing_spec implied = {.implies_times = !is_plain &&
		framing->line_time == NULL,
	    .implies_records = !is_plain && framing->multiline == NULL &&
		!framing->null && framing->delim == NULL};

	if (implied.implies_times)
		framing->line_time = "";
	if (implied.implies_records)
		framing->multiline = "";
	return (implied);
}

static void
configure_log(struct options *o, char **words)
{
	static char *files[2];
	const char *name;

	if (words[0] == NULL || words[1] == NULL)
		bk_usage("missing %s", words[0] == NULL ? "log name" : "file");
	forget_if_empty(&log_name);
	name = log_name != NULL ? log_name : words[0];
	given.reuse_ledger = true;
	set_input(o);
	operands_read(&operands, &input, name, words + 1);
	o->source = operands.first;
	o->has_many_logs = operands.has_many;
	/* A fileset opens a log again if its file returns, but the descriptor is written once. */
	if (operands.has_many || given.ready_fd == -1)
		input.match = operands.selections;
	o->warns_of_file_name = operands.selections == NULL;
	files[0] = input.match == NULL ? operands.first : NULL;
	command_configure(o, name, operands.first, files);
}

/* Return the operands. */
static char **
parse(struct options *o, int argc, char **argv)
{
	struct bk_framing_spec implied;
	char **words;

	given.linger = DEFAULT_LINGER;
	words = command_read(&program, o, argc, argv);
	forget_if_empty(&given.feed.framing.line_time);
	forget_if_empty(&given.feed.framing.multiline);
	implied = imply_framing(&given.feed.framing);
	if (!is_preview)
		configure_log(o, words);
	else if (words[0] == NULL)
		bk_usage("missing file");
	else
		command_configure_input(o, words);
	o->feed.input.framing.implies_times = implied.implies_times;
	o->feed.input.framing.implies_records = implied.implies_records;
	o->feed.input.framing.needs_known_zone = true;
	return (words);
}

int
main(int argc, char **argv)
{
	struct options o;
	char **words = parse(&o, argc, argv);
	int status = is_preview ? preview_files(&o.feed.input.framing, words) :
				  ship_run(&o);

	options_fini(&o);
	operands_fini(&operands);
	free(input.cwd);
	if (!bk_local_zone_is_missing())
		return (status);
	/* The zone may have been needed before the splitter returned any entry. */
	bk_local_zone_report(true);
	return (EX_CONFIG);
}
