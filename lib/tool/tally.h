/*
 * tally.h - counts the entries or messages in the input, and their bytes, for
 * dry runs.
 */
#ifndef BK_TALLY_H
#define BK_TALLY_H

#include "tool/input.h"

/* Validates an entry or message. Returns 0, or -1 with the reason in *why. */
typedef int bk_tally_fn(void *arg, const struct bk_input_item *item,
    const char **why);

/* Read all input and print its item count, total bytes and largest item size,
 * as the lines "WHAT N", "bytes N" and "largest N". WHAT is the text `what`.
 * `check` validates each entry or message and may be NULL. Returns the exit
 * status, after logging any invalid input. */
int bk_tally(const struct bk_input_spec *spec, const char *what,
    bk_tally_fn *check, void *arg);

#endif
