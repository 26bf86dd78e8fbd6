/* skipped_values.h - counts and reports the values that an option cannot use as amounts. */
#ifndef READ_SKIPPED_VALUES_H
#define READ_SKIPPED_VALUES_H

#include "bk-read/fields/number.h"

/* A zeroed struct has counted nothing. */
struct skipped_values {
	int64_t count;
	/* The first value, escaped for printing and without a final NUL, and its kind. */
	struct bk_buf example;
	enum amount_kind kind;
};

/* Counts a value, and returns whether it is the first. */
bool skipped_values_add(struct skipped_values *s, struct bk_bytes value);
/* Adds the values that `later` has counted. */
void skipped_values_join(struct skipped_values *s,
    const struct skipped_values *later);
/* Warns that an option with this argument has skipped values that are not of the `wanted`
 * kind, if there are any. The warning has their number only if `is_final`. */
void skipped_values_warn(const struct skipped_values *s, const char *option,
    const char *argument, enum amount_kind wanted, bool is_final);
void skipped_values_fini(struct skipped_values *s);

/* Warns that `count` entries have a key beyond a flaw in their JSON, unless it is 0. */
void skipped_values_warn_unread(const char *option, int64_t count,
    const char *key);

#endif
