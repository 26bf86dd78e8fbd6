/*
 * intern.h - byte strings that are the same in many places, kept once for the
 * whole hub: subscriber ids, and preferences of subscriptions. A string is
 * known by a number from 1 on, and goes with its last use.
 */
#ifndef HUB_NAMES_H
#define HUB_NAMES_H

#include "base/buf.h"

#include <stdint.h>

struct names;

/* NULL when out of memory. */
struct names *names_new(void);
void names_free(struct names *n);
/* The number of a string, one use more; 0 when out of memory. */
uint32_t names_use(struct names *n, struct bk_bytes text);
/* One use more of a number; one less. */
void names_again(struct names *n, uint32_t number);
void names_drop(struct names *n, uint32_t number);
/* The number if it is in use, or 0; no use more. */
uint32_t names_find(const struct names *n, struct bk_bytes text);
/* Valid until the last use ends. */
struct bk_bytes names_text(const struct names *n, uint32_t number);
/* Bytes in use, for figures. */
size_t names_bytes(const struct names *n);

#endif
