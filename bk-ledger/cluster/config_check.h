/*
 * config_check.h - validates a setting on behalf of the programs that use it.
 */
#ifndef LEDGER_CONFIG_CHECK_H
#define LEDGER_CONFIG_CHECK_H

#include "tool/opt/config.h"

/* Returns why the value is invalid, or NULL. The value of a numeric setting is
 * stored in *number. */
const char *config_check(const struct bk_setting *s,
    const struct bk_config_line *line, int64_t *number);

#endif
