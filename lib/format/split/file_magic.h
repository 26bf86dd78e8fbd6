/* file_magic.h - recognizes compressed, binary and UTF-16 files by their first bytes. */
#ifndef BK_FILE_MAGIC_H
#define BK_FILE_MAGIC_H

#include "base/buf.h"

#define BK_FILE_MAGIC_SIZE 16 /* This many bytes identify every format. */

/* Return the name of the compression format of a file that begins with `start`, such as
 * "gzip", or NULL if it has none. */
const char *bk_file_compression(struct bk_bytes start);
/* Return whether a file is in UTF-16. `start` should have its first few lines. */
bool bk_file_is_utf16(struct bk_bytes start);
/* Return whether a file is binary, judging by its first few lines. UTF-16 may count too. */
bool bk_file_is_binary(struct bk_bytes start);

#endif
