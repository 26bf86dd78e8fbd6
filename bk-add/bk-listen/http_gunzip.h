/* http_gunzip.h - decompresses the body of a request. */
#ifndef ADD_HTTP_GUNZIP_H
#define ADD_HTTP_GUNZIP_H

#include "base/status.h"

#include <stddef.h>

struct evbuffer;

/* Consume the gzip members in `in`, check their trailers, and add their content to `out`. Return
 * BK_OK,BK_ETOOBIG if `out` would exceed `max` bytes, or BK_EPROTO if the input is
 * corrupt or truncated. */
enum bk_status http_gunzip(struct evbuffer *in, struct evbuffer *out,
    size_t max);

#endif
