/*
 * read_back.h - keeps an encoder of metadata from writing what its decoder refuses.
 *
 * The decoder alone defines which values are valid. An encoder ends by passing its
 * output to that decoder, so the two cannot disagree.
 */
#ifndef BK_READ_BACK_H
#define BK_READ_BACK_H

#include "base/buf.h"
#include "base/status.h"

/* Decodes `data`, discards the value, and returns the decoder's result. */
typedef enum bk_status bk_trial_decode_fn(struct bk_bytes data);

/* Finish an encoder that has appended to `out` from the length `before` on, with the result
 * `rc`. Return 0 if `rc` is 0 and `decode` accepts the new bytes. Otherwise remove them and
 * return -1. If the decoder has refused them, errno is EINVAL. */
int bk_read_back(struct bk_buf *out, size_t before, int rc,
    bk_trial_decode_fn *decode);
/* Convert the errno of a failed encoder to BK_EINVAL or BK_ENOMEM. */
enum bk_status bk_encoder_error(void);

#endif
