/* region_guard.h - keeps a destructive command out of the wrong region. */
#ifndef HUB_REGION_GUARD_H
#define HUB_REGION_GUARD_H

#include "base/buf.h"
#include "hub-relay/core/options.h"

/* Return EX_OK, or log an error and return EX_CONFIG if --region on the command line
 * names another region than `actual`. The setting in a file is not checked, because
 * an operator who renames a region changes it before wiping the old region. */
int region_guard(const struct options *o, struct bk_bytes actual);

#endif
