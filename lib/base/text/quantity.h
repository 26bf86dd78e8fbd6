/* quantity.h - parses and formats numbers, sizes, times and booleans. */
#ifndef BK_QUANTITY_H
#define BK_QUANTITY_H

#include <stddef.h>
#include <stdint.h>

/* Parsers for values. Each returns 0, or -1 with a static reason in
 * *why, such as "is too large", to print after the value. Sizes ("64k", "1.5
 * GB") use powers of 1024. A time ("5s", "1h30m", "30 days") without a unit is
 * in seconds. */
int bk_parse_size(const char *text, int64_t *bytes, const char **why);
int bk_parse_time(const char *text, int64_t *ns, const char **why);
int bk_parse_bool(const char *text, bool *value, const char **why);
int bk_parse_count(const char *text, int64_t *n, const char **why);
/* Like bk_parse_time(), but replace *why only if the text resembles a duration. */
int bk_duration_scan(const char *text, int64_t *ns, const char **why);
/* Return whether `word` is a unit of size or time, including months and years. */
bool bk_is_unit(const char *word);
/* Return why a valid size or time may not limit the retention of data, or NULL if it
 * may. The reason is a missing unit, or the time unit "m". */
const char *bk_limit_ambiguity(const char *text, bool is_time);
/* Format a size or time exactly, in the largest unit that divides it: "64k",
 * "1s". */
void bk_print_size(char *out, size_t size, int64_t bytes);
void bk_print_time(char *out, size_t size, int64_t ns);
/* Format a rounded size for display: "1.5G", "71M". */
void bk_human_size(int64_t bytes, char out[16]);
/* Parse a decimal or 0x-prefixed integer from min to max. Returns 0, or -1 if
 * it is invalid. */
int bk_parse_int(const char *text, int64_t min, int64_t max, int64_t *out);

#endif
