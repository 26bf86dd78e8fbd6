/* seal_option.h - the option --seal of hub-sub. */
#ifndef SUB_SEAL_OPTION_H
#define SUB_SEAL_OPTION_H

#include "hub-sub/conf/options.h"

/* Load the keys in the file `path`, which is NULL without the option. The task, the
 * subscriber and the count must be set. Exit on an error. */
void seal_option_parse(struct options *o, const char *path);

#endif
