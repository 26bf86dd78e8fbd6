/*
 * textproto.h - the protobuf text format, for protobuf-c messages.
 *
 * Apache BookKeeper uses this format for ledger metadata of version 2, cookies,
 * records of under-replicated ledgers, repair locks and auditor votes. Only the
 * field types that those messages use are supported: int32, int64, enum, bytes
 * and repeated messages.
 *
 * Like Java's parser, the decoder accepts any white space, comments, fields in
 * any order (the last duplicate wins), enums by name or number, both kinds of
 * quotes, adjacent string literals and lists in brackets. Unknown fields and
 * missing required fields are errors. The encoder matches Java's output: one
 * field per line, in field number order, indented by two spaces.
 */
#ifndef BK_TEXTPROTO_H
#define BK_TEXTPROTO_H

#include "base/buf.h"
#include "base/status.h"

#include <protobuf-c/protobuf-c.h>

/* Parse text into a new message *m, which the caller frees with
 * protobuf_c_message_free_unpacked(). Return BK_OK, BK_ENOMEM, or BK_EBADMETA
 * with a static message in *why (if why is not NULL). */
enum bk_status bk_text_decode(struct bk_bytes text,
    const ProtobufCMessageDescriptor *type, ProtobufCMessage **m,
    const char **why);

/* Append m to out as text. Return 0, or -1 with errno set to ENOMEM. */
int bk_text_encode(const ProtobufCMessage *m, struct bk_buf *out);

#endif
