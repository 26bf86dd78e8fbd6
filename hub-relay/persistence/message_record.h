/* message_record.h - the fast encoder for the REC_MSG records of a log. */
#ifndef HUB_MESSAGE_RECORD_H
#define HUB_MESSAGE_RECORD_H

#include "hub-relay/persistence/record.h"
#include "wire/hedwig/hedwig.h"

/*
 * Append a REC_MSG with the fields of `r` and the encoded message `m` as its
 * body. The output is the same as that of record_put(). m->id must equal r->id.
 * Return the size of the encoded message, or 0 when out of memory.
 */
size_t message_record_put(const struct record *r,
    const struct bk_hub_message *m, struct bk_buf *out);

#endif
