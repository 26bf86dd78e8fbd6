/*
 * hedwig_codec.h - helpers shared by the hub protocol's encoders and decoders.
 *
 * A *_write() function encodes fields at p and returns the end of its output.
 * The matching *_max_size() function gives the space that p must have.
 */
#ifndef BK_HEDWIG_CODEC_H
#define BK_HEDWIG_CODEC_H

#include "wire/core/pb.h"
#include "wire/hedwig/hedwig.h"

/* An upper bound on the space that all integers, tags and lengths take in one
 * frame. The contents of bytes fields are not included. */
#define BK_HUB_SMALL 512

size_t bk_hub_message_max_size(const struct bk_hub_message *m);
uint8_t *bk_hub_message_write(const struct bk_hub_message *m, uint8_t *p);

size_t bk_hub_prefs_max_size(const struct bk_hub_prefs *p);
uint8_t *bk_hub_prefs_write(const struct bk_hub_prefs *prefs, uint8_t *p);

/* Encode or decode a MessageSeqId. The decoder returns false if it is
 * malformed. */
uint8_t *bk_hub_id_write(uint8_t *p, uint32_t number, uint64_t id,
    struct bk_bytes vector);
bool bk_hub_id_decode(struct bk_bytes bytes, uint64_t *id,
    struct bk_bytes *vector);

/* Return whether an encoded Map is well-formed. The hub must check this because
 * it forwards maps unchanged. A subscriber would disconnect each time it
 * received a malformed map. */
bool bk_hub_map_valid(struct bk_bytes map);
/*
 * Return whether an encoded MessageHeader, including its Map of properties, is
 * well-formed.
 */
bool bk_hub_header_valid(struct bk_bytes header);

static inline uint8_t *
bk_hub_put_uint(uint8_t *p, uint32_t number, uint64_t v)
{
	return (p + bk_pb_put_varint(p, number, v));
}

/* Write an integer field, unless v is 0. */
static inline uint8_t *
bk_hub_put_nonzero(uint8_t *p, uint32_t number, uint64_t v)
{
	return (v != 0 ? bk_hub_put_uint(p, number, v) : p);
}

/* Write a bytes field, unless v.data is NULL. */
static inline uint8_t *
bk_hub_put_bytes(uint8_t *p, uint32_t number, struct bk_bytes v)
{
	return (v.data != NULL ? p + bk_pb_put_bytes(p, number, v) : p);
}

/* Finish a frame whose content runs from `payload` to `end`. Store its length
 * in the four bytes before `payload`, and commit the frame to `out`. Return 0,
 * or -1 with errno set to EMSGSIZE. */
int bk_hub_frame_end(struct bk_buf *out, uint8_t *payload, const uint8_t *end);

#endif
