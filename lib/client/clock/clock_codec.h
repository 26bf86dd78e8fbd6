/* clock_codec.h - the stored form of a clock history, which bk-wire(7) describes. */
#ifndef BK_CLOCK_CODEC_H
#define BK_CLOCK_CODEC_H

#include "base/buf.h"
#include "client/clock/clock_history.h"

/* Append the history to `out`. Return 0, or -1 when out of memory. */
int bk_clock_history_encode(const struct bk_clock_history *h,
    struct bk_buf *out);
/* Lines that are unknown or malformed are ignored. */
void bk_clock_history_decode(struct bk_bytes data, struct bk_clock_history *h);

#endif
