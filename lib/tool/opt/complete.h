/*
 * complete.h - what a shell offers for the word that is being typed. All of it
 * is decided here, from the option table and the usage line that --help shows;
 * a shell's own file (completion.*) asks, and shows the answer:
 *
 *	PROGRAM --complete              the table: "WORD<TAB>VALUE" a line
 *	PROGRAM --complete -- WORD...   what the last word may become: lines
 *	                                "WORD<TAB>HELP"; an empty WORD with
 *	                                FILE, DIR or COMMAND: those of the system
 *
 * It says nothing on the terminal, starts nothing, and gives up after a second.
 */
#ifndef BK_COMPLETE_H
#define BK_COMPLETE_H

#include "tool/opt/opt.h"

/* What only the cluster knows. */
enum {
	BK_WORDS_NAMES = 1,
	BK_WORDS_LEDGERS = 2,
	BK_WORDS_BOOKIES = 4,
	BK_WORDS_TOPICS = 8,
};

/* Calls bk_complete_offer() for each word of these kinds; says nothing. */
typedef void bk_words_cb(const struct bk_program *p, unsigned kinds);

/* Names, ledgers and bookies, from the store. */
bk_words_cb bk_words_of_store;
/* Topics, from the hubs that run. */
bk_words_cb bk_words_of_hubs;

/* For main() to say before the options are read: where such words come from.
 * Without it there are none. */
void bk_complete_from(bk_words_cb *words);

/* A word that fits; one that does not begin as what was typed is passed over.
 * help may be "". */
void bk_complete_offer(const char *word, const char *help);

/* Answer for the last of n > 0 words; ends the program. */
void bk_complete(const struct bk_program *p, int n, char **words)
    __attribute__((noreturn));
/* The same for a program whose first word is one of its commands: begins and
 * ends an answer that is all bk_complete_offer(). */
void bk_complete_begin(const char *typed);
void bk_complete_end(void) __attribute__((noreturn));

#endif
