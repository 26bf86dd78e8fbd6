/*
 * named_log_params.h - combines the parameters that a writer passes with the
 * settings stored in a named log. The writer's parameters take precedence.
 */
#ifndef BK_NAMED_LOG_PARAMS_H
#define BK_NAMED_LOG_PARAMS_H

#include "client/name/named_log.h"

/* Fill in the fields of `p` that are 0 from the log's stored settings `c`. If
 * the quorum sizes are still 0, use the client's defaults. */
void bk_named_log_params_merge(struct bk_named_log_params *p,
    const struct bk_chain *c, const struct bk_client *client);
/* Return the settings for a new named log, taken from the writer's
 * parameters. */
struct bk_chain bk_named_log_params_chain(const struct bk_named_log_params *p);

#endif
