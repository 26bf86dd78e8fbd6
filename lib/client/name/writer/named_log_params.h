/*
 * named_log_params.h - combines the parameters that a writer passes with the
 * settings stored in a named log. The writer's parameters take precedence.
 */
#ifndef BK_NAMED_LOG_PARAMS_H
#define BK_NAMED_LOG_PARAMS_H

#include "client/name/named_log.h"

/* The payload bytes and the age in nanoseconds at which a writer starts a new
 * ledger. A value of 0 means no limit. */
struct bk_roll_limit {
	int64_t bytes, age;
};

/* Return the parameters of a new ledger. Quorum sizes of 0 are replaced with
 * the log's settings `c`, or else with the client's defaults. */
struct bk_ledger_params bk_named_log_ledger_params(
    const struct bk_named_log_params *p, const struct bk_chain *c,
    const struct bk_client *client);
/* Return the rollover limits that the user set for the writer or the log. */
struct bk_roll_limit bk_named_log_user_limit(const struct bk_named_log_params *,
    const struct bk_chain *);
/* Return the size and age at which the writer starts a new ledger on its own.
 * These limits apply where the user has set none. If the log's metadata
 * requests a rollover (c->roll_requested), the size limit may be 1 byte, so
 * that any data triggers the rollover. `free_space` is the free disk space of
 * the ledger's fullest bookie. */
struct bk_roll_limit bk_named_log_automatic_limit(
    const struct bk_named_log_params *p, const struct bk_chain *c,
    int64_t free_space);
/* Return the settings for a new named log, taken from the writer's
 * parameters. */
struct bk_chain bk_named_log_params_chain(const struct bk_named_log_params *p);

#endif
