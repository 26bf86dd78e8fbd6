/*
 * config_check.h - checks whether the programs that use a setting would accept
 * its value.
 */
#ifndef LEDGER_CONFIG_CHECK_H
#define LEDGER_CONFIG_CHECK_H

#include "config/opt/config.h"

/* Returns why the value is invalid, or NULL. The value of a numeric setting is
 * stored in *number. */
const char *config_check(const struct bk_setting *s,
    const struct bk_config_line *line, int64_t *number);

#endif
