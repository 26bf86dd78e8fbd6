/*
 * holes.h - finds the parts of a file that no application has written.
 *
 * The file system reports the holes of a plain file in whole blocks, so the NUL bytes
 * around a hole count as part of it. A compressed file has a long run of NUL bytes in the
 * place of a hole.
 */
#ifndef ADD_HOLES_H
#define ADD_HOLES_H

#include "bk-add/bk-ship/content/content.h"

/* Return whether a hole begins in or right after the *len bytes that were just
 * read at `offset`. If so, set *len to the number of bytes before the hole. */
bool content_find_hole(struct content *c, const uint8_t *data, size_t *len,
    int64_t offset);
/* Move *offset to the next byte that is not NUL, or to the end of the file. The
 * work of one call is limited; return false if another call must continue it. */
bool content_skip_hole(struct content *c, int64_t *offset);
/* Return the size of an uncompressed file without a hole at its end, which an
 * application may still fill. `known` is an earlier result, or 0. */
int64_t content_data_end(struct content *c, int64_t known);
/* Like content_data_end(), but also leave out NUL bytes at the end that occupy space on the
 * disk, as those of a preallocated file do. */
int64_t content_used_end(struct content *c, int64_t known);
/* Return the size of the holes between two offsets, without their NUL bytes that
 * occupy space on the disk. */
int64_t content_hole_bytes(struct content *c, int64_t start, int64_t end);

#endif
