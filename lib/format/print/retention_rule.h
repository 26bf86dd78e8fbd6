/* retention_rule.h - prints a topic's retention policy as a --keep rule. */
#ifndef BK_RETENTION_RULE_H
#define BK_RETENTION_RULE_H

#include "wire/hedwig/hedwig.h"

/* Write a rule such as "7d,100M" or "none" to the empty buffer `out`. */
void bk_put_retention_rule(struct bk_buf *out,
    const struct bk_hub_retention *keep);

#endif
