/* opt_impl.h - functions that the option, config and completion code share. */
#ifndef BK_OPT_IMPL_H
#define BK_OPT_IMPL_H

#include "config/opt/opt.h"

/* Set the program whose name appears in usage errors. */
void bk_opt_help_init(const struct bk_program *p);
/* Print the help, the version or the option table to standard output, and
 * exit. */
[[noreturn]] void bk_opt_help(const struct bk_program *p);
[[noreturn]] void bk_opt_version(const struct bk_program *p);
[[noreturn]] void bk_opt_table(const struct bk_program *p);

#define OUT_OF_MEMORY "cannot be stored: out of memory"

/* Allocate memory that lasts as long as the profile (profile.h), or return
 * NULL. */
void *bk_opt_allocate(size_t size);
/* Return a copy of an option's text in such memory, or NULL if text is NULL.
 * Once the profile lacks memory, every copy is empty. */
char *bk_opt_keep(const char *text);
/* Returns `path` with a leading "~" or "~USER" replaced by the home
 * directory. */
const char *bk_opt_expand_home(const char *path);
/*
 * Set an option from text that a user typed. This works like bk_opt_set(), but
 * first expands "~" in paths and trims blanks in address lists. A directory
 * name is rejected if it looks like a typing error.
 *
 * `literal` is the value exactly as written in a config file or environment
 * variable, with any quotes or "=". It is NULL for the command line. If data
 * exists in a directory of that exact name, the value is rejected, so that the
 * program does not start without its data.
 */
int bk_opt_set_typed(struct bk_opt *o, const char *value, const char *literal,
    enum bk_opt_origin origin, const char *where, const char **why);
/* Expand "~" in the operands that the usage line declares as paths. */
void bk_opt_resolve_operands(const struct bk_program *p, char **operands,
    int n);

/* Record whether the arguments in `rest`, which ends with NULL, continue the
 * size or time `value` of an option. `value` is NULL if the option has none. */
void bk_opt_find_split(const struct bk_opt *o, const char *value,
    char *const *rest);
/* Exit with a usage error if one of the command's operands could be the unit of
 * the value before it. Warn if it could be an optional value. */
void bk_opt_check_split(const struct bk_program *p, int noperands);
/* In a shipped systemd unit, warn about each variable that nearly matches one of its own. */
void bk_opt_check_unit_variables(void);

/* Return whether an option is for internal use and must not be suggested to
 * users. */
bool bk_opt_internal(const struct bk_opt *o);

#endif
