/* opt_impl.h - what the files opt*.c share. Private to lib/tool. */
#ifndef BK_OPT_IMPL_H
#define BK_OPT_IMPL_H

#include "tool/opt.h"

/* Remember who is to be named in usage errors. */
void bk_opt_help_init(const struct bk_program *p);
/* Answers on stdout; each ends the program. */
void bk_opt_help(const struct bk_program *p) __attribute__((noreturn));
void bk_opt_version(const struct bk_program *p) __attribute__((noreturn));
void bk_opt_table(const struct bk_program *p) __attribute__((noreturn));

/* What the command line left open: environment and config files. 0, or -1 after
 * saying what is wrong in a file. */
int bk_opt_fill(const struct bk_program *p);

/* Returns a copy that lives as long as the program. */
char *bk_opt_keep(const char *text);
/* Expands a leading "~" or "~USER". */
const char *bk_opt_expand_home(const char *path);
/* Returns the path or address list that a value means, or any other value
 * unchanged. literal is the value as it stands in a file or variable, and NULL for
 * the command line. Returns NULL with *why if a directory name is ambiguous, or if
 * data is stored under its literal spelling. */
const char *bk_opt_resolve(const struct bk_opt *o, const char *value,
    const char *literal, const char **why);

/* No option for people. */
bool bk_opt_internal(const struct bk_opt *o);

/* The option whose long name is most like text, or NULL if none is. */
const struct bk_opt *bk_opt_nearest(const struct bk_program *p,
    const char *text);

#endif
