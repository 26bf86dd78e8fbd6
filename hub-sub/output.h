/* output.h - the destination that writes the messages to standard output. */
#ifndef SUB_OUTPUT_H
#define SUB_OUTPUT_H

#include "hub-sub/run.h"

/* Create the destination. Return NULL with errno on failure. */
struct destination *output_new(struct run *r);
/* Return the offset in the output at which the next message will begin. */
int64_t output_offset(const struct destination *d);
/* Return the offset from which the reader has certainly not read the output. */
int64_t output_unread_from(struct destination *d);

#endif
