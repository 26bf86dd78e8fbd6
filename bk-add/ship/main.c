/* main.c - the entry point and the command line of bk-ship. */
#include "bk-add/command/classic.h"
#include "bk-add/ship/files/ship.h"

#include <string.h>

static bool is_plain;

static struct bk_opt table[] = {
    FOLLOW_OPT(0),
    EXCLUDE_OPT(0),
    {0, "plain", BK_OPT_FLAG, .value = &is_plain,
	.help = "ignore the times and stack traces in the lines", .added = 6},
    DRY_RUN_OPT("count the bytes to store; store nothing"),
    RECORD_OPTS(BK_OPT_BRIEF, BK_OPT_BRIEF),
    CONTAINER_OPT(BK_OPT_BRIEF),
    ROTATED_OPT(BK_OPT_BRIEF),
    METRICS_OPT(BK_OPT_BRIEF),
    DELIMITER_OPTS(BK_OPT_HIDDEN),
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

static struct input_options input;

static void
set_input(struct options *o, const char *source)
{
	input =
	    (struct input_options){.match = o->has_many_logs ? source : NULL,
		.excluded = given.excluded.values,
		.nexcluded = given.excluded.n,
		.rotated = command_pattern("--rotated", &given.rotations),
		.history = given.history};
	o->input = &input;
	o->source = source;
	o->is_source_path = true;
}

static void
set_classic_input(struct options *o)
{
	set_input(o,
	    given.match != NULL ? given.match : o->feed.input.files[0]);
}

static void
parse(struct options *o, int argc, char **argv)
{
	char **operands = command_read(&program, o, argc, argv);
	struct bk_framing_opts *framing = &given.feed.framing;
	bool is_implied = !is_plain && framing->line_time == NULL &&
	    framing->multiline == NULL;

	if (operands[0] == NULL || operands[1] == NULL)
		bk_usage("missing %s",
		    operands[0] == NULL ? "log name" : "file");
	if (operands[2] != NULL)
		bk_usage("too many operands; put the pattern in quotes");
	given.history = given.reuse_ledger = true;
	if (!is_plain && framing->line_time == NULL)
		framing->line_time = "";
	if (!is_plain && framing->multiline == NULL)
		framing->multiline = "";
	o->has_many_logs = strpbrk(operands[1], "*?[") != NULL;
	set_input(o, operands[1]);
	command_configure(o, operands[0], operands[1],
	    o->has_many_logs ? argv + argc : operands + 1);
	o->feed.input.framing.is_implied = is_implied;
}

int
main(int argc, char **argv)
{
	struct options o;
	int status;

	if (forward_accept())
		classic_parse(&o, argc, argv, set_classic_input);
	else
		parse(&o, argc, argv);
	status = ship_run(&o);
	options_fini(&o);
	return (status);
}
