/*
 * row.h - rows of what a mode of bk-bookied prints: values split by tabs, or
 * with json one object a line.
 */
#ifndef BOOKIE_ROW_H
#define BOOKIE_ROW_H

#include <stdbool.h>
#include <stdint.h>

struct row;

/* NULL when out of memory; NULL is fine for the others, which then do
 * nothing. */
struct row *row_new(bool json);
/* Begin with the kind of thing it is, then its values in order, then end. */
void row_begin(struct row *r, const char *kind);
void row_int(struct row *r, const char *name, int64_t value);
void row_text(struct row *r, const char *name, const char *value);
void row_flag(struct row *r, const char *name, bool value);
void row_end(struct row *r);
void row_free(struct row *r);

#endif
