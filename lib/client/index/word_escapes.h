/*
 * word_escapes.h - recognizes the escapes after which a word may begin, although they
 * end in a letter or digit:
 *
 * - \n, \r, \t and \uXXXX, as in JSON;
 * - #011, #012 and #015, as rsyslog writes them;
 * - a colour code: ESC, \u001b or #033, then "[", any of "0123456789;:", and "m" or "K".
 *
 * An index scans forwards and a matcher looks backwards, and both must find the same
 * escapes. A new kind of escape needs a higher BK_INDEX_KEYS_VERSION.
 */
#ifndef BK_WORD_ESCAPES_H
#define BK_WORD_ESCAPES_H

#include "base/buf.h"

#define BK_ESC '\033'

/* Return the length of the longest escape at the start of `text`, which must end with a
 * zero byte, or 0. */
size_t bk_escape_length(const uint8_t *text);
/* Return whether `text` ends with an escape. */
bool bk_ends_with_escape(struct bk_bytes text);
/* Return the first colour code in `text`, or NULL data. */
struct bk_bytes bk_find_colour(struct bk_bytes text);

#endif
