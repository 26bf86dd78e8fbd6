/* time_keys.h - finds the keys under which JSON and logfmt lines have their time. */
#ifndef BK_TIME_KEYS_H
#define BK_TIME_KEYS_H

#include "base/buf.h"

/* Advance *rest, which begins as a whole line, to the value of the next such key.
 * Return the number of the key, or 0 at the end. A lower number is more specific.
 * The keys of nested objects and the text in strings are skipped. */
int bk_time_key_next(struct bk_bytes *rest, bool is_json);
const char *bk_time_key_name(int key);
/* Return the text of a value without its opening quote. */
struct bk_bytes bk_time_key_value(struct bk_bytes rest);

#endif
