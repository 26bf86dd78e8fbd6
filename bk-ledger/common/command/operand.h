/* operand.h - checks the operands of a subcommand before it connects. */
#ifndef LEDGER_OPERAND_H
#define LEDGER_OPERAND_H

#include "config/opt/opt.h"
#include "connect/operand.h"

/* The option --match, whose values go to the struct bk_opt_list `list`. */
#define MATCH_OPT(list) \
	{ \
		0, "match", BK_OPT_LIST, \
		    .value = &(list), .arg = "PATTERN", \
		    .help = \
			"select the logs whose names match, such as 'app.*'" \
	}

/* A list of operands that owns their texts. */
struct operands {
	char **texts;
	size_t n;
};

/* Append a copy of `text`. */
void operands_add(struct operands *list, const char *text);
/* Fill the empty `list` with the n operands, and then as operands_match() does. */
int operands_select(struct operands *list, struct bk_runtime *s,
    char **operands, int n, const struct bk_opt_list *patterns);
/* Append the logs that match one of the patterns and are not in the list. `s` is NULL
 * if there is no cluster. A pattern that matches no log or operand is an error. Report errors, and
 * return an exit status. */
int operands_match(struct operands *list, struct bk_runtime *s,
    const struct bk_opt_list *patterns);
void operands_fini(struct operands *list);
/* Report the result of changing a log, and return an exit status. `is_matched` means that the
 * user has not named the log. It is then no error if the log has been deleted meanwhile. */
int operand_report_change(const char *name, enum bk_status status,
    bool is_matched);
/* Do the same for a listing, which also omits a matched log that this key may not see. */
int operand_report_listing(const char *name, enum bk_status status,
    bool is_matched);
/* Exit with a usage error if a pattern is empty, and warn about foreign syntax. */
void operand_check_patterns(const struct bk_opt_list *patterns);

/* Exit with a usage error unless all n operands are ledger ids or log names. */
void operand_require_all(char **operands, int n);

/* Exit with a usage error unless all n operands are log names. */
void operand_require_names(char **operands, int n);

/* Prompt with the action, its n operands and `amount`, which may be NULL; see
 * bk_confirm(). */
void operand_confirm(const char *action, char **operands, int n,
    const char *amount);

#endif
