/* hub_patterns.h - compares a topic with shell patterns, as the hubs do. */
#ifndef BK_HUB_PATTERNS_H
#define BK_HUB_PATTERNS_H

#include "wire/hedwig/hedwig.h"

/* Return how many of `n` patterns match a topic. */
size_t bk_hub_patterns_count(const char *const *patterns, size_t n,
    struct bk_bytes topic);

#endif
