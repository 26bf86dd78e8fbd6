/*
 * reload.h - rereads a daemon's settings, and warns about each change that
 * takes effect only at the next start.
 */
#ifndef BK_RELOAD_H
#define BK_RELOAD_H

#include "config/opt/common.h"

/* Record the settings that bk_opt_parse() has just read. `live` lists the
 * daemon's own settings that it applies on a reload, and ends with NULL. */
void bk_reload_init(const struct bk_program *p, const char *const *live);
/* Like bk_opt_reload(), but leave bk_common unchanged and store its new values
 * in *common, for bk_trust_config_reload(). */
int bk_reload_options(const struct bk_program *p, int argc, char **argv,
    struct bk_common *common);
/* Warn that a reload has changed nothing, after its error has been logged. */
void bk_reload_report_failure(void);

#endif
