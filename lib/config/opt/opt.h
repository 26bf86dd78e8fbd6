/*
 * opt.h - command-line options. Each program has one option table, which drives
 * parsing, --help, shell completion and the check against its manual page.
 *
 * In decreasing precedence, a value comes from the command line, the option's
 * environment variable, the config files (config.h) or the built-in default.
 * "bk-ledger config" shows each value with its origin.
 */
#ifndef BK_OPT_H
#define BK_OPT_H

#include "base/text/quantity.h"

#include <stddef.h>
#include <stdint.h>

enum bk_opt_kind {
	BK_OPT_FLAG, /* bool */
	/* int: how often the option was given, such as 2 for -v -v */
	BK_OPT_COUNT,
	BK_OPT_TEXT, /* const char *: a string */
	/* int64_t: an integer in the option's range from `min` to `max` */
	BK_OPT_INT,
	/* int64_t: a size in bytes, written like 64k, 1M or 2G */
	BK_OPT_SIZE,
	/* int64_t: a duration in ns, written like 100ms, 5s, 10m or 30d. A
	 * number without a unit means seconds. */
	BK_OPT_TIME,
	/* const char *: an optional value, as in --raw[=SIZE]. The variable is
	 * set to bk_opt_no_value if the option is given without a value. Such
	 * an option has no short form. */
	BK_OPT_OPTTEXT,
	BK_OPT_LIST, /* struct bk_opt_list: all values of a repeated option */
};

/* An empty string, whose address tells "--name" from "--name=". */
extern const char bk_opt_no_value[];

struct bk_opt_list {
	const char **values;
	size_t n;
};

enum {
	BK_OPT_CONFIG = 1, /* Can also be set in a config file (config.h). */
	BK_OPT_HIDDEN = 2, /* Omitted from --help, but in the manual page. */
	/* An optional time after a space, as in "--wait 5s", is refused instead
	 * of causing a warning, because the program would write to "5s". */
	BK_OPT_ATTACHED_TIME = 4,
	/* --help shows only the option's name, without a description. All such
	 * options are listed together. */
	BK_OPT_BRIEF = 8,
	/* The size or time decides which data is deleted, so it needs an unambiguous
	 * unit; see bk_limit_ambiguity(). */
	BK_OPT_RETENTION = 16,
	BK_OPT_NONE = 32, /* The limit can be "none", which is stored as 0. */
	/* The option selects logs or topics, so the command needs no operand. */
	BK_OPT_SELECTS = 64,
};

/* The sources of a value, in increasing precedence. */
enum bk_opt_origin {
	BK_FROM_DEFAULT,
	BK_FROM_SYSTEM, /* /etc/bk/config */
	BK_FROM_USER,   /* $XDG_CONFIG_HOME/bk/config */
	BK_FROM_FILE,   /* the config file named by -C or BK_CONFIG */
	BK_FROM_ENV,
	BK_FROM_LINE,
};

struct bk_opt {
	char letter;      /* The short option, or 0. */
	const char *name; /* long name */
	enum bk_opt_kind kind;
	unsigned flags;
	void *value;      /* The variable to set, initialized to the default. */
	const char *arg;  /* Type of the value (opt_type.h); NULL for flags. */
	const char *help; /* Short description for --help. */
	const char *env;  /* environment variable, or NULL */
	/* The allowed range of an integer, size or time. If min and max are
	 * both 0, the range is taken from the table in settings.c; an option
	 * that is not in that table accepts any non-negative value. */
	int64_t min, max;
	/* Where the value came from; set by the parser. */
	enum bk_opt_origin origin;
	/* Location of the value, such as "/etc/bk/config:3"; set by the
	 * parser. */
	const char *where;
};

/* Terminates an option table. */
#define BK_OPT_END \
	{ \
		0 \
	}

struct bk_program {
	const char *name;
	const char *command; /* The subcommand, such as "list", or NULL. */
	const char *usage;   /* Synopsis, such as "[-0rw] NAME [FILE...]". */
	const char *purpose; /* One-line description for --help. */
	/* Three example commands for --help, followed by NULL. */
	const char *const *examples;
	/* The option table, which ends with BK_COMMON_OPTS (common.h) and
	 * BK_OPT_END. */
	struct bk_opt *opts;
};

/*
 * Parse the command line, the environment and the config files. Moves the
 * operands to the end of argv and returns the index of the first. If an option
 * is repeated, the last value wins. Also sets the program name for bk_log(),
 * and the log level from -q and -v.
 *
 * The function exits in these cases:
 *
 * - with 0 after --help or --version, or EX_IOERR if printing fails;
 * - with EX_USAGE after a usage error;
 * - with EX_CONFIG if a config file is unreadable or has an unknown name or
 *   invalid value.
 */
int bk_opt_parse(const struct bk_program *p, int argc, char **argv);

/* Set the options that the command line did not set, from the environment and
 * the config files. Returns 0, or -1 after logging an error. */
int bk_opt_fill(const struct bk_program *p);

/* Reload the configuration by parsing the options again into p's option table,
 * which must hold the default values. argv must have been accepted by
 * bk_opt_parse(). Returns 0, or -1 after logging an error in a config file.
 * After an error, the new values must not be used. */
int bk_opt_reload(const struct bk_program *p, int argc, char **argv);

/* Log a usage error, suggest --help, and exit with EX_USAGE. */
void bk_usage(const char *fmt, ...)
    __attribute__((format(printf, 1, 2), noreturn));

/* If the shell seems to have split an option's value into several arguments,
 * log how to quote it. Call this after reporting a bad operand. bk_usage() calls
 * it too. */
void bk_opt_suggest_quotes(void);
/* Return whether `operand` could be the rest of an option's size, time or count. */
bool bk_opt_may_be_value(const char *operand);
/* If `operand` looks like an option or a limit, return a phrase that says which, such
 * as "an option". Otherwise return NULL. `previous` is the operand before it, or NULL. */
const char *bk_opt_resemblance(const char *previous, const char *operand);

/* Warn if `text` contains a byte order mark or a carriage return, and return
 * whether it does. `what` names the text in the warning. */
bool bk_opt_warn_invisible(const char *what, const char *text);

/* Warn about each of the options in `names`, a list that ends with NULL, that
 * is on the command line. `when` completes the words "has no effect". */
void bk_opt_warn_ignored(const char *const *names, const char *when);

/* Report an option value that proves invalid after bk_opt_parse(). Exits with
 * EX_CONFIG if the value came from a config file, and with EX_USAGE if it came
 * from the command line or the environment. */
[[noreturn]] void bk_opt_invalid(const char *option, const char *value,
    const char *why);
/* Return the limit in ns that --wait[=TIME] sets: 0 if `value` is NULL, and
 * INT64_MAX if it is empty. Exits if the value is not a time. */
int64_t bk_opt_wait(const char *value);

/* Flush and close standard output. Every program calls this before exiting, to
 * detect errors such as a full disk. Returns 0, or EX_IOERR after logging the
 * error. A repeated call only returns the same result. */
int bk_close_stdout(void);

/* Return whether the running command has an option with this long name. */
bool bk_opt_exists(const char *name);
/* Return the source of the value of such an option, which must exist. */
enum bk_opt_origin bk_opt_origin_of(const char *name);
/* Return the option with this long name, or NULL. */
struct bk_opt *bk_opt_find(const struct bk_program *p, const char *name);

/* Set an option from text, unless a source with higher precedence has already
 * set it. `where` names the source, such as "FILE:LINE", and is not copied.
 * Returns 0, or -1 with the reason in *why. */
int bk_opt_set(struct bk_opt *o, const char *text, enum bk_opt_origin origin,
    const char *where, const char **why);

#endif
