/* main.c - the entry point of bk-ledger, which dispatches to a subcommand. */
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"

#include "base/log/log.h"
#include "base/no_memory.h"
#include "base/xalloc.h"
#include "config/opt/common.h"
#include "config/opt/complete.h"
#include "config/opt/opt.h"
#include "config/opt/suggest.h"

#include <bsd/string.h>
#include <stdio.h>
#include <string.h>

struct command {
	const char *name;
	/* The description in --help, or NULL if the previous command's
	 * description covers this command too. */
	const char *help;
	int (*run)(int argc, char **argv);
};

static const struct command commands[] = {
    {"status", "show the cluster's health and fixes, or Prometheus metrics",
	command_status},
    {"metrics", NULL, command_metrics},
    {"logs", "list named logs with sizes and times, or list ledgers",
	command_logs},
    {"list", NULL, command_list},
    {"show", "show the metadata of a ledger or log, or a ledger's owner",
	command_show},
    {"owner", NULL, command_owner},
    {"du", "show log sizes or, with --disk, disk usage", command_du},
    {"create", "create a ledger or log; set quorum, rollover and retention",
	command_create},
    {"set", NULL, command_set},
    {"close", "close a ledger or named log whose writer has stopped",
	command_close},
    {"recover", NULL, command_recover},
    {"truncate", "delete a log's oldest ledgers, or whole ledgers or logs",
	command_truncate},
    {"delete", NULL, command_delete},
    {"export", "copy a named log to a file, and back", command_export},
    {"import", NULL, command_import},
    {"index", "index the words of named logs for bk-read --find",
	command_index},
    {"compact", "reclaim the disk space of deleted ledgers", command_compact},
    {"check", "find missing or corrupt replicas, or repair them",
	command_check},
    {"replicate", NULL, command_replicate},
    {"balance", "move ledgers from full disks to emptier ones",
	command_balance},
    {"bookies", "list all bookies, or show and administer one",
	command_bookies},
    {"bookie", NULL, command_bookie},
    {"cluster", "show, create, configure or destroy the cluster",
	command_cluster},
    {"backup", "copy all logs and topics to a directory, and back",
	command_backup},
    {"restore", NULL, command_restore},
    {"dump", "save and load the metadata, without the entries", command_dump},
    {"load", NULL, command_load},
    {"admit", "admit a machine's key, and revoke it", command_admit},
    {"revoke", NULL, command_revoke},
    {"keygen", "generate an encryption key for --seal", command_keygen},
    {"config", "validate settings and show where they come from",
	command_config},
    {NULL, NULL, NULL},
};

#define NCOMMANDS (sizeof(commands) / sizeof(commands[0]) - 1)

static const char *const examples[] = {
    "seq 1 9 | bk-add numbers",
    "bk-ledger show numbers",
    NULL,
};

/* Return the --help description of commands[i]. A command without one shares
 * the description of the preceding command. */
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

	(void)printf("usage: bk-ledger COMMAND [OPTION...] [OPERAND...]\n"
		     "Administer ledgers, named logs and bookies.\n");
	for (i = 0; i < NCOMMANDS; i++) {
		(void)strlcpy(names, commands[i].name, sizeof(names));
		if (i + 1 < NCOMMANDS && commands[i + 1].help == NULL) {
			(void)strlcat(names, ", ", sizeof(names));
			(void)strlcat(names, commands[++i].name, sizeof(names));
		}
		(void)printf("  %-18s%s\n", names, help_of(i));
	}
	(void)printf("Run 'bk-ledger COMMAND --help' for the options of a "
		     "command.\n");
	for (i = 0; examples[i] != NULL; i++)
		(void)printf("  $ %s\n", examples[i]);
}

/*
 * Handle a command line that does not start with a subcommand. Only --help and
 * --version are valid there.
 */
static int
run_without_command(int argc, char **argv)
{
	struct bk_opt opts[] = {BK_COMMON_OPTS, BK_OPT_END};
	struct bk_program program = {.name = "bk-ledger",
	    .usage = "COMMAND [OPTION...] [OPERAND...]",
	    .purpose = "administer ledgers, named logs and bookies",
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
		bk_usage("missing command");
	if (argv[i] != first)
		bk_usage("the command must come before its options: bk-ledger "
			 "%s [OPTION...]",
		    argv[i]);
	if (strcmp(first, "help") == 0 || strcmp(first, "version") == 0)
		bk_usage("unknown command '%s'; did you mean --%s?", first,
		    first);
	bk_usage("unknown command '%s'%s", first,
	    bk_suggest(first, "", &commands->name, sizeof(*commands)));
}

/* Prepare a shell completion request. If the first word is being completed,
 * offer the subcommands and exit. Otherwise rewrite "--complete -- COMMAND
 * WORD..." to "COMMAND --complete -- WORD...", so that the subcommand handles
 * it. */
static void
route_completion(int argc, char **argv)
{
	static char option[] = "--complete", end[] = "--";
	size_t i;

	if (argc < 4 || strcmp(argv[1], option) != 0 || argv[3][0] == '-')
		return;
	if (argc == 4) {
		bk_complete_begin(argv[3]);
		for (i = 0; i < NCOMMANDS; i++)
			bk_complete_offer(commands[i].name, help_of(i));
		bk_complete_end();
	}
	argv[1] = argv[3];
	argv[2] = option;
	argv[3] = end;
}

int
main(int argc, char **argv)
{
	size_t i;

	bk_log_init("bk-ledger", BK_LOG_WARNING, false);
	bk_no_memory_set_handler(bk_out_of_memory);
	bk_complete_set_source(bk_complete_from_store);
	route_completion(argc, argv);
	for (i = 0; argc > 1 && i < NCOMMANDS; i++)
		if (strcmp(argv[1], commands[i].name) == 0)
			return (finish_command(
			    commands[i].run(argc - 1, argv + 1)));
	return (run_without_command(argc, argv));
}
