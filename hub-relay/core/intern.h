/*
 * intern.h - a table of interned, reference-counted byte strings.
 *
 * Subscriber ids and subscription preferences repeat across many topics, so the
 * hub stores each distinct value once. A string is identified by a nonzero
 * number, and is freed when its last reference is dropped.
 */
#ifndef HUB_INTERN_H
#define HUB_INTERN_H

#include "base/buf.h"

#include <stdint.h>

struct intern_table;

/* Return an empty table. */
struct intern_table *intern_new(void);
void intern_free(struct intern_table *n);
/* Intern a string and take a reference. Return its number. */
uint32_t intern_string(struct intern_table *n, struct bk_bytes text);
/* Take or drop one reference to an interned string. */
void intern_ref(struct intern_table *n, uint32_t number);
void intern_unref(struct intern_table *n, uint32_t number);
/* Return the number that identifies an interned string, without taking a
 * reference. Return 0 if the string is not interned. */
uint32_t intern_find(const struct intern_table *n, struct bk_bytes text);
/* Return a string's bytes, which stay valid until its last reference is
 * dropped. */
struct bk_bytes intern_text(const struct intern_table *n, uint32_t number);
/* Return the table's memory use in bytes. */
size_t intern_bytes(const struct intern_table *n);

#endif
