/* record_text.h - turns users' text into the fields of a shipper's record. */
#ifndef ADD_RECORD_TEXT_H
#define ADD_RECORD_TEXT_H

#include "base/buf.h"

/* Append `text` and a NUL, and escape the bytes that a terminal or Prometheus would not
 * accept. */
void record_text_put(struct bk_buf *out, const char *text);

#endif
