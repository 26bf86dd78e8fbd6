/*
 * pb.h - a minimal protobuf reader and writer for performance-critical frames.
 *
 * The reader iterates over the fields of a message in place, without copying or
 * allocating. The writer encodes into space that the caller has reserved.
 * Unlike generated code, decoders built on it can reject unknown values of
 * required enums and fields of the wrong size.
 */
#ifndef BK_PB_H
#define BK_PB_H

#include "base/buf.h"

#include <stdbool.h>
#include <stdint.h>

enum {
	BK_PB_VARINT = 0,
	BK_PB_FIXED64 = 1,
	BK_PB_BYTES = 2,
	BK_PB_FIXED32 = 5
};

struct bk_pb_field {
	uint32_t number;
	int wire;
	uint64_t varint;       /* the value, for wire type 0 */
	struct bk_bytes bytes; /* the value, for wire types 1, 2 and 5 */
};

/*
 * Read the next field. Return false at the end of the message or on malformed
 * data, which includes protobuf groups and field number 0. After a false
 * result, bk_cursor_done() is true only if the end of a valid message was
 * reached.
 */
bool bk_pb_next(struct bk_cursor *c, struct bk_pb_field *f);

/* Whether f is the field with this number and wire type. */
static inline bool
bk_pb_is(const struct bk_pb_field *f, uint32_t number, int wire)
{
	return (f->number == number && f->wire == wire);
}

/*
 * Write a varint field at p, where 20 bytes must be available, and return the
 * size of the field.
 */
size_t bk_pb_put_varint(uint8_t *p, uint32_t number, uint64_t v);
/* Write only the tag and length of a bytes field, and return their size. */
size_t bk_pb_put_head(uint8_t *p, uint32_t number, size_t len);
/* Write a complete bytes field, and return its size. */
size_t bk_pb_put_bytes(uint8_t *p, uint32_t number, struct bk_bytes bytes);

/*
 * Write a nested message whose length is not yet known. bk_pb_begin() starts
 * the field at p and returns where to write the content. bk_pb_end() takes the
 * end of the content, fills in the length and returns the end of the field.
 * `expect` is an estimate of the length. If the actual length needs a different
 * number of varint bytes, bk_pb_end() moves the content. Reserve 20 bytes in
 * addition to the content.
 */
struct bk_pb_part {
	uint8_t *content;
	size_t reserved; /* bytes reserved for the length */
};
uint8_t *bk_pb_begin(struct bk_pb_part *part, uint8_t *p, uint32_t number,
    size_t expect);
uint8_t *bk_pb_end(const struct bk_pb_part *part, uint8_t *end);

#endif
