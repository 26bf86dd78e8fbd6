/*
 * complete.c - derives completion candidates from a program's option table and
 * usage line.
 */
#include "config/opt/complete.h"

#include "base/buf.h"
#include "config/opt/opt_impl.h"
#include "config/opt/opt_type.h"

#include <ctype.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

/* Time limit for computing completions. It is short because the user is waiting
 * at a prompt. */
#define TIMEOUT_SECONDS 1
#define WORD_MAX_BYTES 64

static bk_complete_source_fn *cluster_source;
static const char *prefix;
static struct bk_buf output;

void
bk_complete_set_source(bk_complete_source_fn *words)
{
	cluster_source = words;
}

void
bk_complete_offer(const char *word, const char *help)
{
	/* Skip a name that contains a tab or newline, because candidates are
	 * printed as "CANDIDATE<TAB>HELP" lines. */
	if (strncmp(word, prefix, strlen(prefix)) == 0 &&
	    strpbrk(word, "\t\n") == NULL)
		(void)bk_buf_printf(&output, "%s\t%s\n", word, help);
}

static void
on_timeout(int signo)
{
	(void)signo;
	_exit(EX_TEMPFAIL);
}

void
bk_complete_begin(const char *typed)
{
	prefix = typed;
	bk_buf_init(&output);
	(void)signal(SIGALRM, on_timeout);
	(void)alarm(TIMEOUT_SECONDS);
}

/* Print all collected completion candidates and exit. Nothing is printed
 * earlier, so that a timeout cannot leave a misleading partial list. */
void
bk_complete_end(void)
{
	if (bk_buf_len(&output) > 0)
		(void)fwrite(bk_buf_head(&output), 1, bk_buf_len(&output),
		    stdout);
	exit(bk_close_stdout());
}

/* Return whether a word in a usage line is a literal keyword. Keywords are in
 * lower case, and placeholders such as FILE are in upper case. */
static bool
is_literal(const char *word)
{
	return (islower((unsigned char)*word) &&
	    word[strspn(word, "abcdefghijklmnopqrstuvwxyz-")] == '\0');
}

/* Interpret the usage text of an argument, such as "NAME|LEDGER". Each
 * lower-case alternative is a keyword and is offered as a completion.
 * Upper-case alternatives are placeholders. Returns a bit mask of the kinds of
 * objects that the placeholders stand for, such as files or ledgers. */
static unsigned
kinds_of(const char *text, bool operand)
{
	char copy[WORD_MAX_BYTES], *rest = copy, *word;
	unsigned found = 0;

	if (bk_opt_type(text)->keywords != NULL)
		text = bk_opt_type(text)->keywords;
	(void)snprintf(copy, sizeof(copy), "%s", text);
	while ((word = strsep(&rest, "|")) != NULL) {
		if (is_literal(word))
			bk_complete_offer(word, "");
		if (operand || !bk_opt_type_has(word, BK_TYPE_OPERAND))
			found |= bk_opt_type(word)->completes;
	}
	return (found);
}

/* The result of parsing the command line up to the word that is being
 * completed. */
struct typed {
	/* An option whose value is still missing, so that the next word on the
	 * command line is that value. NULL if there is no such option. */
	struct bk_opt *waits;
	int operands;
	bool ended; /* "--" has ended the options. */
};

/*
 * Apply an option that the user has already typed on the command line being
 * completed. This is needed because options such as --cluster determine which
 * cluster is asked for completion candidates.
 */
static void
apply_value(struct bk_opt *o, const char *text)
{
	const char *why;

	if (text != NULL && o->arg != NULL)
		(void)bk_opt_set_typed(o, text, NULL, BK_FROM_LINE,
		    "command line", &why);
}

static struct bk_opt *
long_option(const struct bk_program *p, const char *word, const char **value)
{
	char name[WORD_MAX_BYTES];

	(void)snprintf(name, sizeof(name), "%s", word + 2);
	name[strcspn(name, "=")] = '\0';
	*value = strchr(word, '=');
	*value += *value != NULL;
	return (bk_opt_find(p, name));
}

/* In a group of short options such as "-qd", find the first option that takes a
 * value. Returns NULL if there is none. */
static struct bk_opt *
short_option(const struct bk_program *p, const char *word, const char **value)
{
	while (*++word != '\0')
		for (struct bk_opt *o = p->opts; o->name != NULL; o++)
			if (o->letter == *word && o->arg != NULL) {
				*value = word[1] != '\0' ? word + 1 : NULL;
				return (o);
			}
	return (NULL);
}

static void
parse_word(const struct bk_program *p, struct typed *t, const char *word)
{
	const char *value = NULL;
	struct bk_opt *o;

	if (t->waits != NULL) {
		apply_value(t->waits, word);
		t->waits = NULL;
	} else if (t->ended || word[0] != '-' || word[1] == '\0') {
		t->operands++;
	} else if (strcmp(word, "--") == 0) {
		t->ended = true;
	} else {
		o = word[1] == '-' ? long_option(p, word, &value) :
				     short_option(p, word, &value);
		if (o == NULL)
			return;
		apply_value(o, value);
		if (o->arg != NULL && o->kind != BK_OPT_OPTTEXT &&
		    value == NULL)
			t->waits = o;
	}
}

static void
offer_options(const struct bk_program *p)
{
	char word[WORD_MAX_BYTES];

	for (const struct bk_opt *o = p->opts; o->name != NULL; o++) {
		(void)snprintf(word, sizeof(word), "--%s", o->name);
		if (!bk_opt_internal(o))
			bk_complete_offer(word, o->help);
	}
}

static unsigned
offer_operand(const struct bk_program *p, const struct typed *t)
{
	char word[BK_TYPE_NAME_MAX];

	if (t->ended && strstr(p->usage, "-- COMMAND") != NULL)
		return (BK_COMPLETE_COMMANDS);
	if (!bk_opt_operand_type(p->usage, t->operands, word))
		return (0);
	return (kinds_of(word, true));
}

/* If an operand can be either a log name or a ledger id, offer ledger ids only
 * after the user has typed a digit. A long list of ids would not be helpful. */
static unsigned
filter_kinds(unsigned wanted)
{
	if ((wanted & BK_COMPLETE_NAMES) != 0 &&
	    !isdigit((unsigned char)*prefix))
		wanted &= ~(unsigned)BK_COMPLETE_LEDGERS;
	return (wanted);
}

static void
offer_kinds(const struct bk_program *p, unsigned wanted)
{
	if ((wanted & BK_COMPLETE_FILES) != 0)
		(void)bk_buf_printf(&output, "\tFILE\n");
	if ((wanted & BK_COMPLETE_FOLDERS) != 0)
		(void)bk_buf_printf(&output, "\tDIR\n");
	if ((wanted & BK_COMPLETE_COMMANDS) != 0)
		(void)bk_buf_printf(&output, "\tCOMMAND\n");
	wanted = filter_kinds(wanted) & (BK_COMPLETE_FILES - 1);
	if (wanted != 0 && cluster_source != NULL && bk_opt_fill(p) == 0)
		cluster_source(p, wanted);
}

void
bk_complete(const struct bk_program *p, int n, char **words)
{
	const char *last = words[n - 1], *value = NULL;
	struct typed t = {0};
	struct bk_opt *o = NULL;
	unsigned wanted = 0;

	for (int i = 0; i < n - 1; i++)
		parse_word(p, &t, words[i]);
	if (t.waits == NULL && !t.ended && strncmp(last, "--", 2) == 0)
		o = long_option(p, last, &value);
	if (t.waits != NULL)
		o = t.waits;
	bk_complete_begin(value != NULL ? value : last);
	if (o != NULL && o->arg != NULL && (value != NULL || t.waits != NULL))
		wanted = kinds_of(o->arg, false);
	else if (last[0] == '-' && !t.ended)
		offer_options(p);
	else
		wanted = offer_operand(p, &t);
	offer_kinds(p, wanted);
	bk_complete_end();
}
