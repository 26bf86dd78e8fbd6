/* limits_check.h - warns if --keep-size or --keep-time cannot take effect. */
#ifndef ADD_LIMITS_CHECK_H
#define ADD_LIMITS_CHECK_H

#include "bk-add/writer/conf/options.h"

/* Warn if the log exists with other retention limits than the options give. This blocks.
 * Return false if the log's metadata cannot be read now. */
bool limits_check(struct bk_client *c, const struct options *o);

#endif
