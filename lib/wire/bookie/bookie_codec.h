/*
 * bookie_codec.h - the codecs for bookie protocols v2 and v3, as called by
 * bookie_msg.c. Private to lib/wire.
 */
#ifndef BK_BOOKIE_CODEC_H
#define BK_BOOKIE_CODEC_H

#include "wire/bookie/bookie_msg.h"

/*
 * The decoders and encoders of each protocol version. They behave like
 * bk_request_decode() and the related functions in bookie_msg.h. If `body_last`
 * is true, an encoder writes every field except the entry body, which the
 * caller must send next.
 */
enum bk_status bk_v2_request_decode(const uint8_t *p, size_t len,
    struct bk_request *req);
enum bk_status bk_v2_response_decode(const uint8_t *p, size_t len,
    struct bk_response *resp);
int bk_v2_request_encode(const struct bk_request *req, struct bk_buf *out);
int bk_v2_response_encode(const struct bk_response *resp, bool body_last,
    struct bk_buf *out);

enum bk_status bk_v3_request_decode(const uint8_t *p, size_t len,
    struct bk_request *req);
enum bk_status bk_v3_response_decode(const uint8_t *p, size_t len,
    struct bk_response *resp);
int bk_v3_request_encode(const struct bk_request *req, struct bk_buf *out);
int bk_v3_response_encode(const struct bk_response *resp, bool body_last,
    struct bk_buf *out);

/* Decode an AuthMessage, which both protocol versions use. The plugin name and
 * the payload are required. Return BK_OK or BK_EPROTO. */
enum bk_status bk_auth_message_decode(struct bk_bytes bytes,
    struct bk_bytes *plugin, struct bk_bytes *payload);

/* Start a frame in `out`. Its payload consists of `inline_len` bytes in `out`,
 * followed by `extra` bytes that the caller sends separately. Return a pointer
 * to the payload, or NULL with errno set to ENOMEM or EMSGSIZE. After filling
 * in the payload, call bk_buf_commit(out, 4 + inline_len). */
uint8_t *bk_frame_begin(struct bk_buf *out, size_t inline_len, size_t extra);

#endif
