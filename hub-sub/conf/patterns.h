/* patterns.h - compares a topic with the patterns of --match. */
#ifndef SUB_PATTERNS_H
#define SUB_PATTERNS_H

#include "hub-sub/conf/options.h"

/* Return how many of the patterns match a topic. */
size_t patterns_count(const struct options *o, struct bk_bytes topic);

#endif
