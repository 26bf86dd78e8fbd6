/* format_parts.h - lets a caller rewrite the literal text and the values of a format. */
#ifndef BK_FORMAT_PARTS_H
#define BK_FORMAT_PARTS_H

#include "format/format.h"

/* The last `len` bytes of `out` are the encoded value of a token, or literal text if `letter`
 * is 0. `len` is never 0. Return 0, or -1 when out of memory. */
typedef int bk_part_fn(void *arg, char letter, struct bk_buf *out, size_t len);
/* Like bk_format_put(), but call rewrite() after each part, unless it is NULL. */
int bk_format_put_parts(const struct bk_format *f, bk_value_fn *value,
    bk_part_fn *rewrite, void *arg, struct bk_buf *out);

#endif
