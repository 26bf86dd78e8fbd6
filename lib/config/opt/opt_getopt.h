/* opt_getopt.h - converts an option table to the arguments of getopt_long(3). */
#ifndef BK_OPT_GETOPT_H
#define BK_OPT_GETOPT_H

#include "config/opt/opt.h"

/* getopt_long(3) returns LONG_BASE plus the table index for a long option,
 * which cannot collide with a letter. */
#define LONG_BASE 256

/* Return the long options in one block, which the caller frees. Exits when out
 * of memory. */
struct option *bk_opt_long_options(const struct bk_program *p);
/* Build the option string. Its leading ":" distinguishes a missing value from
 * an unknown option. */
void bk_opt_short_options(const struct bk_program *p, char text[2 * 256 + 2]);

#endif
