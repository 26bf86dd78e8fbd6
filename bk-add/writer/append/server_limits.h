/* server_limits.h - the limits of a new log, including those that a gate's server sets. */
#ifndef ADD_SERVER_LIMITS_H
#define ADD_SERVER_LIMITS_H

#include "bk-add/writer/conf/options.h"
#include "meta/store/meta.h"

/* Return the limit in bytes or ns, or 0 for none. The server's setting has the lowest
 * priority. The store must have responded before. */
int64_t server_limits_size(const struct bk_meta *m, const struct options *o);
int64_t server_limits_time(const struct bk_meta *m, const struct options *o);

#endif
