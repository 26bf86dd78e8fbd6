/*
 * complete.h - shell completion. The program computes the candidates from its
 * option table and usage line, and the scripts in lib/tool/completion only
 * display them.
 *
 * "PROGRAM --complete" lists the options as "OPTION<TAB>PLACEHOLDER" lines.
 * "PROGRAM --complete -- WORD..." prints the candidates for the last word as
 * "CANDIDATE<TAB>HELP" lines. A line "<TAB>FILE", "<TAB>DIR" or "<TAB>COMMAND"
 * tells the shell to complete file, directory or command names itself.
 *
 * Completion writes nothing to the terminal, starts no daemon, and times out
 * after one second.
 */
#ifndef BK_COMPLETE_H
#define BK_COMPLETE_H

#include "config/opt/opt.h"

/* Kinds of shell completions that must be fetched from the cluster. */
enum {
	BK_COMPLETE_NAMES = 1,
	BK_COMPLETE_LEDGERS = 2,
	BK_COMPLETE_BOOKIES = 4,
	BK_COMPLETE_TOPICS = 8,
};

/* A function that fetches shell completions from the cluster. It calls
 * bk_complete_offer() for each object of the given kinds, and prints nothing
 * itself. */
typedef void bk_complete_source_fn(const struct bk_program *p, unsigned kinds);

/* Offers named logs, ledgers and bookies from the metadata store. */
bk_complete_source_fn bk_complete_from_store;
/* Offers topics from the running hubs. */
bk_complete_source_fn bk_complete_from_hubs;

/* Set the function that fetches completion candidates, such as topic names,
 * from the cluster. By default none are fetched. Call this before
 * bk_opt_parse(). */
void bk_complete_set_source(bk_complete_source_fn *words);

/* Offer `word` as a completion candidate, with a description in `help` that may
 * be empty. The word is ignored unless it starts with the prefix that the user
 * typed. */
void bk_complete_offer(const char *word, const char *help);

/* Print the completion candidates for words[n - 1], and exit. n must be at
 * least 1. */
[[noreturn]] void bk_complete(const struct bk_program *p, int n, char **words);
/* Complete a subcommand name: call bk_complete_begin() with the typed prefix,
 * bk_complete_offer() for each command, and then bk_complete_end(), which
 * prints the candidates and exits. */
void bk_complete_begin(const char *typed);
[[noreturn]] void bk_complete_end(void);

#endif
