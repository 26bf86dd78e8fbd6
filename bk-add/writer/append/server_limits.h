/* server_limits.h - the limits of a new log, including those that the cluster's server sets. */
#ifndef ADD_SERVER_LIMITS_H
#define ADD_SERVER_LIMITS_H

#include "bk-add/writer/conf/options.h"
#include "connect/runtime.h"

/* Get the limits, each of which is 0 for none, blocking. The server's settings have the lowest
 * priority. The store must have responded before. */
enum bk_status server_limits_get(const struct bk_runtime *s,
    const struct options *o, int64_t *bytes, int64_t *age_ms);

#endif
