/* message_record.h - the fast encoder for the REC_MSG records of a log. */
#ifndef HUB_MESSAGE_RECORD_H
#define HUB_MESSAGE_RECORD_H

#include "hub-relay/persistence/record.h"
#include "wire/hedwig.h"

/* Append the same bytes as record_put() would for the REC_MSG `r`, if its body
 * were the encoding of `m`. The message must have the id of the record. Return the
 * size of the encoded message, or 0 when out of memory. */
size_t message_record_put(const struct record *r,
    const struct bk_hub_message *m, struct bk_buf *out);

#endif
