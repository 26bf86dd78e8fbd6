/* opt_impl.h - what the files opt*.c share. Private to lib/tool. */
#ifndef BK_OPT_IMPL_H
#define BK_OPT_IMPL_H

#include "tool/opt/opt.h"

/* Remember who is to be named in usage errors. */
void bk_opt_help_init(const struct bk_program *p);
/* Answers on stdout; each ends the program. */
void bk_opt_help(const struct bk_program *p) __attribute__((noreturn));
void bk_opt_version(const struct bk_program *p) __attribute__((noreturn));
void bk_opt_table(const struct bk_program *p) __attribute__((noreturn));

/* What the command line left open: environment and config files. 0, or -1 after
 * saying what is wrong in a file. */
int bk_opt_fill(const struct bk_program *p);

/* Returns a copy that is never freed, or NULL if text is NULL. */
char *bk_opt_keep(const char *text);
/* Expands a leading "~" or "~USER". */
const char *bk_opt_expand_home(const char *path);
/* Like bk_opt_set(), but first resolves a path or an address list. literal is the
 * value as written in a file or variable, and NULL for the command line. Also fails
 * if a directory name is ambiguous, or if data is stored under its literal spelling. */
int bk_opt_set_typed(struct bk_opt *o, const char *value, const char *literal,
    enum bk_opt_origin origin, const char *where, const char **why);

/* No option for people. */
bool bk_opt_internal(const struct bk_opt *o);

/* The option whose long name is most like text, or NULL if none is. */
const struct bk_opt *bk_opt_nearest(const struct bk_program *p,
    const char *text);

#endif
