/*
 * opt_type.h - the types of option values and operands.
 *
 * A type is named by its placeholder in --help, such as FILE or TIME. It alone
 * decides what the shell completes, whether "~" is expanded, and which words
 * after a space look like a part of the value.
 */
#ifndef BK_OPT_TYPE_H
#define BK_OPT_TYPE_H

#define BK_TYPE_NAME_MAX 64

/* The completions that the shell generates itself. The lower bits are those of
 * complete.h. */
enum {
	BK_COMPLETE_FILES = 0x100,
	BK_COMPLETE_FOLDERS = 0x200,
	BK_COMPLETE_COMMANDS = 0x400,
};

enum {
	BK_TYPE_PATH = 1, /* A leading "~" is expanded. */
	BK_TYPE_GLOB = 2, /* The path may contain wildcards. */
	BK_TYPE_SIZE = 4,
	BK_TYPE_TIME = 8,
	BK_TYPE_DATE = 16,
	/* The value is a number, optionally followed by a comma and a size. */
	BK_TYPE_PAIR = 32,
	BK_TYPE_RETENTION = 64, /* The value decides which data is deleted. */
	BK_TYPE_SELECTS = 128,  /* The value can replace the operands. */
	/* The completions apply only to an operand, because an option's NAME or
	 * LEDGER may mean something else. */
	BK_TYPE_OPERAND = 256,
};

struct bk_opt_type {
	const char *name;
	unsigned traits;
	unsigned completes;
	const char *keywords; /* Further completions, separated by "|". */
};

/* Return the type with this placeholder. NULL and an unknown placeholder yield a
 * type that needs no special handling. */
const struct bk_opt_type *bk_opt_type(const char *name);
/* Return whether the type `name` has one of the traits. */
bool bk_opt_type_has(const char *name, unsigned traits);
/* Find the placeholder for operand n, counted from 0, in a usage line. For
 * "[OPTION]... NAME|LEDGER [FILE]...", that is "NAME|LEDGER" for operand 0 and
 * "FILE" for all later ones. Return false if there is no such operand. */
bool bk_opt_operand_type(const char *usage, int n, char word[BK_TYPE_NAME_MAX]);

#endif
