/*
 * health.h - the findings of "bk-ledger status", and their output.
 *
 * Each check has a state, a one-line summary and some numbers for the JSON
 * output. Each problem belongs to a check, and has a command that fixes it and
 * possibly an alternative.
 */
#ifndef LEDGER_HEALTH_H
#define LEDGER_HEALTH_H

#include <stddef.h>
#include <stdint.h>

enum health_check {
	HEALTH_METADATA,
	HEALTH_BOOKIES,
	HEALTH_DISK,
	HEALTH_REPLICAS,
	HEALTH_REPAIR,
	HEALTH_COLLECTION,
	HEALTH_HUBS,
	HEALTH_SHIPPERS, /* This check is printed only if it has a finding. */
	/* These two checks are printed only if they have a summary. */
	HEALTH_GATE,
	HEALTH_BACKUP,
	HEALTH_CHECKS
};

struct health_style {
	bool json;
	bool human;  /* Print sizes with units, even if not on a terminal. */
	bool all;    /* Print all problems, even if they exceed one screen. */
	bool strict; /* A warning also makes health_finish() return false. */
	bool omits_checks; /* The text has only the problems and warnings. */
};

struct health;

/* Create a report in which the state of every check is "unknown". */
struct health *health_new(const struct health_style *style);
/* Add a command-line option, such as --cluster, to include in every bk-ledger
 * command that the report suggests. */
void health_option(struct health *h, const char *name, const char *value);

/* Append text to the one-line summary of a check. health_summary() also sets the
 * state of a check without problems to "ok". health_unknown() sets it to
 * "unknown", and is for a check that could not be completed. */
void health_summary(struct health *h, enum health_check check, const char *fmt,
    ...) __attribute__((format(printf, 3, 4)));
void health_unknown(struct health *h, enum health_check check, const char *fmt,
    ...) __attribute__((format(printf, 3, 4)));
/* Append text to the summary of a check, and leave its state unchanged. */
void health_note(struct health *h, enum health_check check, const char *fmt,
    ...) __attribute__((format(printf, 3, 4)));
/* Discard the summary and the numbers of a check that is repeated. */
void health_reset(struct health *h, enum health_check check);
/* Add "key": value to the results of `check` in the JSON output. */
void health_number(struct health *h, enum health_check check, const char *key,
    int64_t value);
/* Format a number of bytes in the style of the report, and return `text`. */
const char *health_size(const struct health *h, int64_t bytes, char text[32]);

/* Record a problem that `check` found. Problems with the same `fmt` count as
 * one kind. If not all problems fit on the screen, the first of each kind has
 * priority. */
void health_problem(struct health *h, enum health_check check, const char *fmt,
    ...) __attribute__((format(printf, 3, 4)));
/* Record a finding that leaves the cluster healthy. The functions below treat it
 * as a problem, except health_has_problem() and health_finish(). */
void health_warning(struct health *h, enum health_check check, const char *fmt,
    ...) __attribute__((format(printf, 3, 4)));
/* Record a warning with its fix that does not fail even a strict report. A report that
 * omits the checks omits it too. */
void health_reminder(struct health *h, enum health_check check,
    const char *text, const char *command, const char *note);
/*
 * Attach a suggested command to the most recently recorded problem. A second
 * call attaches an alternative command. `note` says where or when to run the
 * command, and may be "".
 *
 * health_fix() takes a complete shell command. health_fix_ledger() builds a
 * bk-ledger command from `words`, which start with the subcommand, and from
 * `operand`, which it quotes and which may be NULL.
 */
void health_fix(struct health *h, const char *command, const char *note);
void health_fix_ledger(struct health *h, const char *words, const char *operand,
    const char *note);
/* Extend the most recent command with the shell text `syntax`, and then with
 * `word`, which is quoted and may be NULL. */
void health_fix_append(struct health *h, const char *syntax, const char *word);

bool health_is_strict(const struct health *h);
bool health_has_problem(const struct health *h);
size_t health_count_problems(const struct health *h);
/* Sort the problems from the index `first` on by check. Call this after checks that
 * ran concurrently, so that the report does not depend on their timing. */
void health_sort_problems(struct health *h, size_t first);
/* Move the problems from the index `first` on to the earlier index `to`. */
void health_move_problems(struct health *h, size_t first, size_t to);

/* Print the report and free it. Return whether it had no problem and, if it is
 * strict, no warning. */
bool health_finish(struct health *h);

#endif
