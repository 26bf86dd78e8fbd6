/*
 * unfinished.h - recognizes a file that an earlier run has shipped as a named operand, and that
 * was rotated away or compressed since. A pattern that the shell has expanded lacks such a file.
 */
#ifndef ADD_UNFINISHED_H
#define ADD_UNFINISHED_H

#include "bk-add/bk-ship/content/origin.h"
#include "bk-add/bk-ship/follow/ship_options.h"
#include "bk-add/bk-ship/source/watch.h"

/* Return whether the file of `origin` is such a file, a wildcard among the present operands
 * could have matched it, and one of its versions may have lines that its position `p` lacks. */
bool unfinished_has_lines(struct watch *w, const struct ship_options *in,
    const struct origin *origin, const struct position *p);
/* Return the member `settings` of struct origin for this run. It is neither 0 nor 1. */
uint64_t unfinished_settings(const struct options *o);

#endif
