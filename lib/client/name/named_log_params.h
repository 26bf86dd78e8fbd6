/*
 * named_log_params.h - combines the parameters that a writer passes with the
 * settings stored in a named log. The writer's parameters take precedence.
 */
#ifndef BK_NAMED_LOG_PARAMS_H
#define BK_NAMED_LOG_PARAMS_H

#include "client/name/named_log.h"

/* Fill the fields of p that are 0 from the log's settings. Quorum sizes that
 * the log does not set either come from the client's defaults. */
void bk_named_log_params_merge(struct bk_named_log_params *p,
    const struct bk_chain *c, const struct bk_client *client);
/* Return the settings for a new named log, taken from the writer's
 * parameters. */
struct bk_chain bk_named_log_params_chain(const struct bk_named_log_params *p);

#endif
