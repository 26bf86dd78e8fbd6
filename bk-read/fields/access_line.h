/* access_line.h - splits a line of the common or combined access log. */
#ifndef READ_ACCESS_LINE_H
#define READ_ACCESS_LINE_H

#include "base/buf.h"

enum access_field {
	ACCESS_CLIENT,
	ACCESS_USER,
	ACCESS_METHOD,
	ACCESS_PATH,
	ACCESS_QUERY,
	ACCESS_STATUS,
	ACCESS_BYTES,
	ACCESS_REFERER,
	ACCESS_AGENT,
	ACCESS_FIELDS
};

extern const char *const access_keys[ACCESS_FIELDS];

/* Returns whether the line has that format. The values keep their escapes, and an absent
 * one has NULL data. `wanted` has a bit for each field; the other values may be left unset. */
bool access_line_split(struct bk_bytes line, unsigned wanted,
    struct bk_bytes values[ACCESS_FIELDS]);

#endif
