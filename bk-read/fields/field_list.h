/* field_list.h - lists all fields of an entry, for --fields. */
#ifndef READ_FIELD_LIST_H
#define READ_FIELD_LIST_H

#include "bk-read/fields/fields.h"

struct field_list;

/* The options are not copied. */
struct field_list *field_list_new(const struct field_options *o);
void field_list_free(struct field_list *l); /* Accepts nullptr. */
/* Appends the JSON member "fields" and, if needed, "fields_b64" and "fields_omitted", each
 * with a comma. */
void field_list_put(struct field_list *l, struct bk_bytes payload,
    struct bk_buf *out);

#endif
