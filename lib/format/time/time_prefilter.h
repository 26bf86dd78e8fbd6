/* time_prefilter.h - quickly rules out the parts of a line in which no built-in format begins. */
#ifndef BK_TIME_PREFILTER_H
#define BK_TIME_PREFILTER_H

#include "base/buf.h"

/* A time in a field begins within this many bytes. */
#define BK_TIME_PREFIX_MAX 255
#define BK_TIME_UNIX_DIGITS 10

/* Return the built-in syntaxes that the first bytes of `text` allow, as bits 1 << syntax. */
unsigned bk_time_possible_syntaxes(struct bk_bytes text);
/* Return the length of the part of the line in which a built-in format could begin. The line
 * must not be empty. */
size_t bk_time_searchable_length(struct bk_bytes line);

#endif
