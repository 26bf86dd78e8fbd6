/*
 * operand.h - operands that are a ledger id or the name of a log.
 *
 * A command that changes several logs checks them all with
 * bk_operands_check() first, so that a bad operand leaves the others unchanged.
 * A removal instead skips the operands that do not exist, as rm(1) does.
 */
#ifndef BK_OPERAND_H
#define BK_OPERAND_H

#include "connect/runtime.h"

struct bk_operand {
	const char *text; /* The operand as typed. */
	bool is_name;
	int64_t ledger_id; /* Used only if is_name is false. */
	/* The number of operands after this one. Only bk_operands_*() set it. */
	int nlater;
	/* Where bk_operand_fail() stores its status, or NULL. */
	enum bk_status *failure;
};

/* Return false if text is neither a ledger id nor a valid log name. */
bool bk_operand_parse(const char *text, struct bk_operand *t);
/* Like bk_operand_parse(), but exit with a usage error for an invalid operand.
 * Warn once about a name that contains a byte order mark. */
struct bk_operand bk_operand_require(const char *text);

/* Report a failure with the log or ledger, and return an exit status. */
int bk_operand_fail(const struct bk_operand *t, enum bk_status status);

/* Checks or changes one log or ledger. Reports any failure, and returns an exit
 * status. */
typedef int bk_operand_fn(struct bk_runtime *s, const struct bk_operand *t);

/* Check that the log or ledger exists and that its metadata can be read. */
bk_operand_fn bk_operand_exists;

/* Call fn for each of the n operands. Return the exit status of the last
 * failure, or 0. */
int bk_operands_apply(struct bk_runtime *s, char *const *operands, int n,
    bk_operand_fn *fn);
/* Like bk_operands_apply(), but overlap the calls as overlap.h describes. */
int bk_operands_overlap(struct bk_runtime *s, char *const *operands, int n,
    bk_operand_fn *fn);
/* Like bk_operands_apply(), for a function that changes nothing. After a
 * failure, also report that the other operands were left unchanged. */
int bk_operands_check(struct bk_runtime *s, char *const *operands, int n,
    bk_operand_fn *check);
/* Like bk_operands_check() with bk_operand_exists(), but overlap the requests. An operand
 * with undecodable metadata passes, and is left for the caller to report. */
int bk_operands_check_exist(struct bk_runtime *s, char *const *operands, int n);
/* Report an error and return EX_USAGE if a removal would skip an operand of the command
 * line that looks like an option or a limit. Otherwise return 0. */
int bk_operands_check_misplaced(struct bk_runtime *s, char *const *operands,
    int n);
/* Like bk_operands_check(), for a removal, and with overlapping calls. Move the
 * operands to be removed to the front, and set *n to their number. A missing operand is
 * left out and makes the result EX_NOINPUT. If the check reports undecodable metadata with
 * bk_operand_fail(), the operand is left out too, and the result is the check's exit status.
 * Any other failure sets *n to 0. */
int bk_operands_check_removal(struct bk_runtime *s, char **operands, int *n,
    bk_operand_fn *check);

#endif
