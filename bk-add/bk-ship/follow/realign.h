/*
 * realign.h - compares a file with the lines that the log has of a generation,
 * to find out where to continue after the file was shortened or edited.
 */
#ifndef ADD_REALIGN_H
#define ADD_REALIGN_H

#include "bk-add/bk-ship/follow/stored.h"
#include "bk-add/bk-ship/source/source.h"

/* Compare source->suspect with source->wanted, blocking. After an error, the result
 * is ALIGN_DIFFERENT. */
enum bk_status realign(const struct stored_log *log,
    const struct source *source, struct alignment *result);

/* Set *is_stored if the file at the source's path is the start of the lines that the log has
 * of the generation `p`, and is more than a header. This blocks. Return only errors that
 * may be transient. */
enum bk_status realign_copy(const struct stored_log *log,
    const struct source *source, const struct progress *p, bool *is_stored);

#endif
