/* value_forms.h - recognizes the patterns and lists of other tools, which "=" takes literally. */
#ifndef READ_VALUE_FORMS_H
#define READ_VALUE_FORMS_H

#include "base/buf.h"

/* Returns a mask of the forms that a value in an entry has. */
unsigned value_forms_of(struct bk_bytes value);
/* Returns 0 unless the value of a condition looks like a pattern or a list. Otherwise returns
 * the forms which, if an entry's value has one, show that it may be meant literally. */
unsigned value_forms_suspected(struct bk_bytes value);

/* Appends an expression that matches the text. */
void value_forms_put_literal(struct bk_buf *out, struct bk_bytes text);
/* Appends an anchored expression for what a suspected value seems to mean. */
void value_forms_put_pattern(struct bk_buf *out, struct bk_bytes value);

#endif
