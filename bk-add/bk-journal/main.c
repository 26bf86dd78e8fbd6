/* main.c - the entry point and the command line of bk-journal. */
#include "bk-add/bk-journal/journal_operands.h"
#include "bk-add/bk-journal/run.h"
#include "bk-add/writer/command/parse.h"

static struct bk_opt table[] = {
    FOLLOW_OPT,
    RULE_OPTS,
    METRICS_OPT,
    LINGER_OPT,
    WAIT_OPT(BK_OPT_BRIEF),
    READY_FD_OPT,
    BK_OPT_END,
};

static const char *const examples[] = {
    "bk-journal -F 'journal.%h'",
    "bk-journal logins -- -u ssh",
    "bk-journal problems -- --since yesterday -p warning",
    NULL,
};

static const struct bk_program program = {
    .name = "bk-journal",
    .usage = "[OPTION]... NAME [-- FILTER...]",
    .purpose =
	"Store each entry of the systemd journal once, as a line of JSON.",
    .examples = examples,
    .opts = table,
};

static struct journal_options input;

static void
parse(struct options *o, int argc, char **argv)
{
	char **operands;

	given.linger = DEFAULT_LINGER;
	operands = command_read(&program, o, argc, argv);
	if (*operands == NULL)
		bk_usage("missing log name");
	journal_operands_parse(&input.operands,
	    (const char *const *)operands + 1, given.follow);
	o->journal = &input;
	o->source = "journal";
	o->has_cursors = true;
	given.feed.framing.line_time = "";
	command_configure(o, operands[0], NULL, operands + 1);
}

int
main(int argc, char **argv)
{
	struct options o;
	int status;

	parse(&o, argc, argv);
	status = journal_run(&o);
	journal_operands_fini(&input.operands);
	options_fini(&o);
	return (status);
}
