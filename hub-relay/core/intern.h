/*
 * intern.h - byte strings that are the same in many places, kept once for the
 * whole hub: subscriber ids, and preferences of subscriptions. A string is
 * known by a number from 1 on, and goes with its last use.
 */
#ifndef HUB_INTERN_H
#define HUB_INTERN_H

#include "base/buf.h"

#include <stdint.h>

struct intern_table;

/* NULL when out of memory. */
struct intern_table *intern_new(void);
void intern_free(struct intern_table *n);
/* The number of a string, one use more; 0 when out of memory. */
uint32_t intern_string(struct intern_table *n, struct bk_bytes text);
/* One use more of a number; one less. */
void intern_ref(struct intern_table *n, uint32_t number);
void intern_unref(struct intern_table *n, uint32_t number);
/* The number if it is in use, or 0; no use more. */
uint32_t intern_find(const struct intern_table *n, struct bk_bytes text);
/* Valid until the last use ends. */
struct bk_bytes intern_text(const struct intern_table *n, uint32_t number);
/* Bytes in use, for figures. */
size_t intern_bytes(const struct intern_table *n);

#endif
