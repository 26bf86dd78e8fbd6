/*
 * headers.h - the headers of a message as people write them, "name=value" and
 * "a=1,b=2", and as the hubs' protocol has them (hedwig.h).
 */
#ifndef BK_HEADERS_H
#define BK_HEADERS_H

#include "wire/hedwig.h"

/* Append "a=1,b=2" to an encoded Map, or nothing for an empty text. A value
 * reaches to the next comma, or, of a single one, to the end. 0, or -1 with
 * errno EINVAL (a name or its "=" is missing) or ENOMEM. */
int bk_headers_parse(struct bk_bytes text, struct bk_buf *map);
int bk_header_parse(struct bk_bytes text, struct bk_buf *map);

/* Append the properties of an encoded MessageHeader as "a=1,b=2"; or as a JSON
 * object, where the value of what is not UTF-8 stands as base64 under the name
 * with "_b64" behind it. 0, or -1 when out of memory. */
int bk_headers_put_text(struct bk_bytes header, struct bk_buf *out);
int bk_headers_put_json(struct bk_bytes header, struct bk_buf *out);

#endif
