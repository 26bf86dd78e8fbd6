/* main.c - the table of subcommands. */
#include "bk-ledger/core/command.h"

#include "base/log.h"
#include "tool/opt/common.h"
#include "tool/opt/complete.h"
#include "tool/opt/opt.h"

#include <bsd/string.h>
#include <stdio.h>
#include <string.h>

struct command {
	const char *name;
	const char *help; /* NULL: on the line of the one before */
	int (*run)(int argc, char **argv);
};

static const struct command commands[] = {
    {"list", "ledgers, or those of a name", command_list},
    {"show", "one ledger or name in full", command_show},
    {"du", "what names take on the bookies' disks", command_du},
    {"owner", "the name that a ledger belongs to", command_owner},
    {"create", "an empty ledger, or a name with its settings", command_create},
    {"set", "what a name says of its ledgers, and keeps", command_set},
    {"close", "end a ledger or name whose writer is gone", command_close},
    {"recover", NULL, command_recover},
    {"truncate", "drop the oldest ledgers of a name", command_truncate},
    {"delete", "ledgers or names", command_delete},
    {"compact", "give back space that nothing needs", command_compact},
    {"check", "copies, and their digests", command_check},
    {"replicate", "give back the copies that are missing", command_replicate},
    {"bookies", "who stores", command_bookies},
    {"bookie", "one bookie's registration and cookie", command_bookie},
    {"cluster", "show the cluster, or make one", command_cluster},
    {"dump", "metadata as text, and from it", command_dump},
    {"load", NULL, command_load},
    {"metrics", "figures in Prometheus' text format", command_metrics},
    {"keygen", "a key that seals entries and messages", command_keygen},
    {"config", "settings and where they come from", command_config},
};

#define NCOMMANDS (sizeof(commands) / sizeof(commands[0]))

static const char *const examples[] = {
    "bk-ledger show numbers",
    "bk-ledger delete -y 12",
    NULL,
};

/* What a command is for. */
static const char *
help_of(size_t i)
{
	return (commands[i].help != NULL ? commands[i].help : help_of(i - 1));
}

static void
print_commands(void)
{
	char names[24];
	size_t i;

	(void)printf(
	    "usage: bk-ledger COMMAND [OPTION...] [OPERAND...]\n"
	    "Everything about ledgers, names and bookies but adding and "
	    "reading.\n");
	for (i = 0; i < NCOMMANDS; i++) {
		(void)strlcpy(names, commands[i].name, sizeof(names));
		if (i + 1 < NCOMMANDS && commands[i + 1].help == NULL) {
			(void)strlcat(names, ", ", sizeof(names));
			(void)strlcat(names, commands[++i].name, sizeof(names));
		}
		(void)printf("  %-16s%s\n", names, help_of(i));
	}
	(void)printf("'bk-ledger COMMAND --help' tells more.\n");
	for (i = 0; examples[i] != NULL; i++)
		(void)printf("  $ %s\n", examples[i]);
}

/* Options before the command: only those that ask about the program. */
static int
no_command(int argc, char **argv)
{
	struct bk_opt opts[] = {BK_COMMON_OPTS, BK_OPT_END};
	struct bk_program program = {.name = "bk-ledger",
	    .usage = "COMMAND [OPTION...] [OPERAND...]",
	    .purpose = "look after ledgers, names and bookies",
	    .examples = examples,
	    .opts = opts};
	const char *first = argv[1];
	int i;

	if (argc > 1 &&
	    (strcmp(argv[1], "-h") == 0 || strcmp(argv[1], "--help") == 0)) {
		print_commands();
		return (bk_close_stdout());
	}
	i = bk_opt_parse(&program, argc, argv);
	if (i == argc)
		bk_usage("no command");
	if (argv[i] != first)
		bk_usage("the command comes first: bk-ledger %s", argv[i]);
	bk_usage("'%s' is no command", first);
}

/* "--complete -- COMMAND WORD..." is asked of the command, as it asks for its
 * own words: "COMMAND --complete -- WORD...". Of the first word the answer is
 * ours. */
static void
turn_to_command(int argc, char **argv)
{
	static char ask[] = "--complete", end[] = "--";
	size_t i;

	if (argc < 4 || strcmp(argv[1], ask) != 0 || argv[3][0] == '-')
		return;
	if (argc == 4) {
		bk_complete_begin(argv[3]);
		for (i = 0; i < NCOMMANDS; i++)
			bk_complete_offer(commands[i].name, help_of(i));
		bk_complete_end();
	}
	argv[1] = argv[3];
	argv[2] = ask;
	argv[3] = end;
}

int
main(int argc, char **argv)
{
	size_t i;

	bk_log_init("bk-ledger", BK_LOG_WARNING, false);
	bk_complete_from(bk_words_of_store);
	turn_to_command(argc, argv);
	for (i = 0; argc > 1 && i < NCOMMANDS; i++)
		if (strcmp(argv[1], commands[i].name) == 0)
			return (commands[i].run(argc - 1, argv + 1));
	return (no_command(argc, argv));
}
