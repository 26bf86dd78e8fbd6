/* tally.h - the input read and counted, for dry runs. */
#ifndef BK_TALLY_H
#define BK_TALLY_H

#include "tool/stream/input.h"

/* Sees an item; 0, or -1 with *why: it makes no sense. */
typedef int bk_tally_fn(void *arg, const struct bk_input_item *item,
    const char **why);

/* Read all of the input and print "WHAT N", "bytes N" and "largest N". check may
 * be NULL. The exit status; what is wrong has been reported. */
int bk_tally(const struct bk_input_spec *spec, const char *what,
    bk_tally_fn *check, void *arg);

#endif
