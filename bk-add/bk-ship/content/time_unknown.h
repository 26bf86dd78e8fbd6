/* time_unknown.h - notices lines whose times are in a format that is not built in. */
#ifndef TIME_UNKNOWN_H
#define TIME_UNKNOWN_H

#include "base/buf.h"

/* Return whether the lines of `text`, each of which ends with `delim`, have times of day
 * that no built-in format matches. A message that mentions one does not count. */
bool time_has_unknown_format(struct bk_bytes text, struct bk_bytes delim);

#endif
