/* suggest.h - guesses which option, setting or command a user meant. */
#ifndef BK_SUGGEST_H
#define BK_SUGGEST_H

#include <stddef.h>

/*
 * Return the words to append to an error about the unknown name `typed`, such as
 * "; did you mean --window?", or "" if there is no likely answer. The result is
 * thread-local.
 *
 * `names` points at the name in the first row of a table whose rows have `size`
 * bytes, and whose last name is NULL. `prefix` is printed before each name.
 */
const char *bk_suggest(const char *typed, const char *prefix,
    const char *const *names, size_t size);

#endif
